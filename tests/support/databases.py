"""The content of a node's new SQLite file. Copying the content is far quicker than creating the tables."""

import sqlite3
from contextlib import closing
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

from nodes.store.sqlite.file import FLEETING
from nodes.store.sqlite.schema import schema_sql


@cache
def empty_database() -> bytes:
    """Return a database file with all tables of a node, and no rows. Small pages are quick to copy and to commit."""
    with TemporaryDirectory() as folder:
        path = Path(folder) / "empty.db"
        with closing(sqlite3.connect(path)) as connection:
            connection.executescript(";".join(["PRAGMA page_size = 1024", *FLEETING, schema_sql()]))
        return path.read_bytes()
