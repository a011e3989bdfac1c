"""The content of a node's new SQLite file. Copying the content is far quicker than creating the tables."""

import sqlite3
from contextlib import closing
from copy import deepcopy
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from sqlalchemy import Connection

from nodes.ports import Recovered
from nodes.store import database
from nodes.store.sqlite.file import FLEETING, SqliteFile
from nodes.store.sqlite.schema import schema_sql

_IS_COPY = "is_copy"
"""Key in a connection's ``info``: whether the file was copied just before it was opened."""
_first_starts: dict[tuple, Recovered] = {}
"""The state that a node reads from a new database, by the node's id and loaders."""


@cache
def empty_database() -> bytes:
    """Return a database file with all tables of a node, and no rows. Small pages are quick to copy and to commit."""
    with TemporaryDirectory() as folder:
        path = Path(folder) / "empty.db"
        with closing(sqlite3.connect(path)) as connection:
            connection.executescript(";".join(["PRAGMA page_size = 1024", *FLEETING, schema_sql()]))
        return path.read_bytes()


def copy_new_databases(patch: pytest.MonkeyPatch) -> None:
    """Let each new database without fsync begin as a copy of ``empty_database``, whose tables are read only once.

    Such databases belong to simulated nodes and to ``ThreadedStore``. Durable databases, and databases
    that are opened again, take the same path as in production.
    """
    open_file = SqliteFile.open
    check_file = SqliteFile.check
    create_tables = database.create_tables
    recover = database.Database._recover

    def open_copy(file: SqliteFile, holder: str) -> Connection:
        path = Path(file.name)
        is_copy = file._settings is FLEETING and _create_copy(path)
        connection = open_file(file, holder)
        connection.info[_IS_COPY] = is_copy
        return connection

    def check_unless_copy(file: SqliteFile, connection: Connection) -> set[str]:
        return set() if connection.info.get(_IS_COPY) else check_file(file, connection)

    def create_tables_unless_copy(connection: Connection) -> None:
        if not connection.info.get(_IS_COPY):
            create_tables(connection)

    def recover_copy(opened: database.Database, connection: Connection, now_ms: int, loaders) -> Recovered:
        if not connection.info.get(_IS_COPY):
            return recover(opened, connection, now_ms, loaders)
        key = (opened._node_id, tuple(loaders))
        if key not in _first_starts:
            _first_starts[key] = recover(opened, connection, now_ms, loaders)
        else:
            with connection.begin():
                opened._create(connection, now_ms)
                connection.exec_driver_sql("UPDATE node SET epoch = 1")
        return deepcopy(_first_starts[key])

    patch.setattr(database.Database, "_recover", recover_copy)
    patch.setattr(SqliteFile, "open", open_copy)
    patch.setattr(SqliteFile, "check", check_unless_copy)
    patch.setattr(database, "create_tables", create_tables_unless_copy)


def _create_copy(path: Path) -> bool:
    """Write an empty database unless the file exists, and return whether that succeeded. The store reports any failure."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("xb") as file:
            file.write(empty_database())
    except OSError:
        return False
    return True
