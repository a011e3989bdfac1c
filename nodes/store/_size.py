"""What a node's database takes on disk."""

from pathlib import Path

from sqlalchemy import Connection

_OF_SCHEMA = (
    "select sum(pg_total_relation_size(oid)) from pg_class"
    " where relkind = 'r' and relnamespace = to_regnamespace(quote_ident(current_schema))"
)


def size_bytes(connection: Connection) -> int:
    """Return the size of SQLite's file and log, or of the node's tables and indexes in PostgreSQL."""
    if connection.dialect.name == "sqlite":
        return sum(Path(f"{connection.engine.url.database}{suffix}").stat().st_size for suffix in ("", "-wal"))
    return int(connection.exec_driver_sql(_OF_SCHEMA).scalar() or 0)
