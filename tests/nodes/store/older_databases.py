"""Databases as older versions wrote them, on SQLite and PostgreSQL, and how two databases differ."""

import re
import sqlite3
import warnings
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from alembic.autogenerate import produce_migrations, render_python_code
from alembic.migration import MigrationContext
from sqlalchemy import URL, BigInteger, Connection, MetaData, NullPool, String, Text, create_engine, inspect, text

from nodes.store.models import Row
from nodes.store.schema_version import SCHEMA_VERSION

Place = Path | URL
"""The folder of ``server1.db``, or the database with the schema ``recarga_server1``."""
_FOLDER = Path(__file__).parent
_NAMES = [path.stem.removeprefix("schema_") for path in sorted(_FOLDER.glob("schema_*.sql"))]
DUMPS = {int(name): _FOLDER / f"schema_{name}.sql" for name in _NAMES if name.isdigit()}
"""The main dump of each schema version. ``schema_<version>_<subject>.sql`` is a further one, with other tables filled."""


@contextmanager
def connected(place: Place) -> Iterator[Connection]:
    if isinstance(place, Path):
        engine = create_engine(f"sqlite:///{place}/server1.db", poolclass=NullPool)
    else:
        engine = create_engine(place, poolclass=NullPool, connect_args={"options": "-c search_path=recarga_server1"})
    with engine.begin() as connection:
        yield connection


def clear(place: Place) -> None:
    if isinstance(place, Path):
        for path in place.iterdir():
            path.unlink()
        return
    with connected(place) as connection:
        connection.exec_driver_sql("drop schema if exists recarga_server1 cascade")


def write_older(place: Place, version: int, subject: str = "") -> None:
    """Write the database of ``schema_<version>.sql``, or of ``schema_<version>_<subject>.sql``.

    A dump that has only rows gets the tables of its version's main dump.
    """
    path = _FOLDER / f"schema_{version}_{subject}.sql" if subject else DUMPS[version]
    dump = path.read_text(encoding="utf-8")
    if "CREATE TABLE" not in dump:
        main_dump = DUMPS[version].read_text(encoding="utf-8")
        tables = re.sub(r"^INSERT .*?\);$", "", main_dump, flags=re.MULTILINE | re.DOTALL)
        dump = f"{tables}BEGIN;\n{dump}COMMIT;"
    if isinstance(place, Path):
        place.mkdir(exist_ok=True)
        with closing(sqlite3.connect(place / "server1.db")) as file:
            file.executescript(dump)
            file.execute("PRAGMA journal_mode = WAL")  # as every version did; any other file is a copy
        return
    with closing(sqlite3.connect(":memory:")) as memory, connected(place) as target:
        memory.executescript(dump)
        with create_engine("sqlite://", creator=lambda: memory).connect() as source:
            _copy_to_postgres(source, target)


def _copy_to_postgres(source: Connection, target: Connection) -> None:
    """Copy tables, with the types that every version gave them on PostgreSQL."""
    metadata = MetaData()
    with warnings.catch_warnings():  # the indexes are copied as text below
        warnings.filterwarnings("ignore", "Skipped unsupported reflection of expression-based index")
        metadata.reflect(source)
    target.exec_driver_sql("create schema recarga_server1")
    for table in metadata.sorted_tables:
        for column in table.c:
            if isinstance(column.type, String):
                column.type = Text(collation="C")
            elif column.primary_key:
                column.type = BigInteger()
                column.autoincrement = table.name == "idempotency_key"
        table.indexes.clear()
        table.create(target)
        if found := source.execute(table.select()).mappings().all():
            target.execute(table.insert(), found)
    todays = {index.name: index for table in Row.metadata.tables.values() for index in table.indexes}
    indexes = text("select name, sql from sqlite_master where type = 'index' and sql is not null")
    for name, statement in source.execute(indexes):
        if "instr(" in statement:  # an expression that each database spells differently
            todays[name].create(target)
        else:
            target.exec_driver_sql(statement.replace(" IS 0", " IS false").replace(" IS 1", " IS true"))


def all_rows(place: Place) -> dict[str, list[dict[str, Any]]]:
    with connected(place) as connection:
        return {
            name: [dict(row) for row in connection.exec_driver_sql(f"select * from {name} order by 1").mappings()]
            for name in inspect(connection).get_table_names()
        }


_DEFINITIONS = {
    "sqlite": """
        select 'column ' || t.name || '.' || c.name, c.type, c."notnull", c.dflt_value, c.pk
          from sqlite_master t, pragma_table_info(t.name) c where t.type = 'table'
        union select 'index ' || name, sql, '', '', '' from sqlite_master where type = 'index' and sql is not null""",
    "postgresql": """
        select 'column ' || table_name || '.' || column_name, data_type, is_nullable, column_default, collation_name
          from information_schema.columns where table_schema = current_schema
        union select 'index ' || indexname, indexdef, '', '', '' from pg_indexes where schemaname = current_schema""",
}


def definitions(place: Place) -> dict[str, list[Any]]:
    """Return every column and index. Unlike Alembic's comparison, this includes the conditions of partial indexes."""
    with connected(place) as connection:
        found = connection.exec_driver_sql(_DEFINITIONS[connection.dialect.name])
        return {name: [part for part in parts if part != ""] for name, *parts in found}


def missing_migration(migrated: Place, wanted: dict[str, list[Any]]) -> str:
    """Return how a database differs from a new one's definitions, and the migration to write; nothing if it doesn't."""
    has = definitions(migrated)
    differences = [
        f"  {name}: migrated {has.get(name)}, new {wanted.get(name)}"
        for name in sorted(has | wanted)
        if has.get(name) != wanted.get(name)
    ]
    if not differences:
        return ""
    with connected(migrated) as connection, warnings.catch_warnings():
        warnings.filterwarnings("ignore", ".*expression-based index")  # the differences above include such indexes
        context = MigrationContext.configure(connection)
        operations = produce_migrations(context, Row.metadata).upgrade_ops
        code = render_python_code(operations, sqlalchemy_module_prefix="", render_item=_render_text_type)
    return "\n".join(
        [
            "The models and the migrations disagree:",
            *differences,
            f"Add nodes/store/migrations/{SCHEMA_VERSION + 1:04}_<subject>.py (docs/contributing/recipes.md), or correct the migration",
            "that you have just added. Don't change one that databases have run. A draft of upgrade(op):",
            *(line for line in code.splitlines() if "###" not in line),
        ]
    )


def _render_text_type(kind: str, item: Any, _context: Any) -> str | bool:
    """Name text types as ``nodes.store.migrations._types`` does. False leaves an item to Alembic."""
    if kind != "type" or not isinstance(item, String):
        return False
    return "JSON_TEXT" if isinstance(item, Text) else "STRING"
