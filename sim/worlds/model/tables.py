"""The databases that a run without nodes leaves: the nodes' own tables, without journal and idempotency keys."""

import sqlite3
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from functools import cache
from importlib.resources import files
from pathlib import Path
from typing import Any

from nodes.domain.billing.bill import Bill
from nodes.domain.ids import owner_of
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.store.row_conversion import RowFormat
from nodes.store.schema_version import SCHEMA_VERSION

_ROWS_AT_ONCE = 5_000
_TABLES = {Point: "charging_point", Reservation: "reservation", Session: "session", Bill: "bill"}
_OF_STATIONS = (
    "station_id",
    "transaction_id",
    "id_tag",
    "stop_reason",
    "meter_start_wh",
    "meter_stop_wh",
    "meter_peak_wh",
    "start_key",
)
"""Columns that stay null, as a run without nodes has no OCPP stations. Binding None is slow in ``sqlite3``."""
_FORMATS = {record: RowFormat(record, without=_OF_STATIONS) for record in _TABLES}


class ModelTables:
    """Writes records into the database of their point's node, many at a time. Use ``open``."""

    def __init__(self, folder: Path, node_ids: Iterable[str], now_ms: int) -> None:
        self._connections: dict[str, sqlite3.Connection] = {}
        self._waiting: defaultdict[tuple[str, type], list[tuple[Any, ...]]] = defaultdict(list)
        for node_id in node_ids:
            path = folder / f"{node_id}.db"
            path.write_bytes(_empty_database())
            connection = self._connections[node_id] = sqlite3.connect(path, isolation_level=None)
            connection.execute("PRAGMA synchronous = OFF")
            connection.execute("PRAGMA journal_mode = MEMORY")
            connection.execute("UPDATE node SET id = ?, created_ms = ?, started_ms = ?", (node_id, now_ms, now_ms))

    @classmethod
    @contextmanager
    def open(cls, folder: Path, node_ids: Iterable[str], now_ms: int) -> Iterator[ModelTables]:
        """Context manager that creates the databases, and writes and closes them at the end."""
        tables = cls(folder, node_ids, now_ms)
        try:
            yield tables
            for node_id, record in list(tables._waiting):
                tables._write(node_id, record)
        finally:
            for connection in tables._connections.values():
                connection.close()

    def add(self, record: Point | Reservation | Session | Bill) -> None:
        """Write a record in its present state."""
        key = owner_of(record.id), type(record)
        waiting = self._waiting[key]
        waiting.append(_FORMATS[type(record)].values_of(record))
        if len(waiting) >= _ROWS_AT_ONCE:
            self._write(*key)

    def _write(self, node_id: str, record: type) -> None:
        rows = self._waiting.pop((node_id, record))
        connection = self._connections[node_id]
        columns = _FORMATS[record].columns
        places = ", ".join("?" * len(columns))
        insert = f"INSERT OR REPLACE INTO {_TABLES[record]} ({', '.join(columns)}) VALUES ({places})"  # noqa: S608 - our names
        connection.execute("BEGIN")
        connection.executemany(insert, map(_FORMATS[record].row, rows))
        connection.execute("COMMIT")


@cache
def _empty_database() -> bytes:
    """Return the file of a new node's database."""
    with closing(sqlite3.connect(":memory:")) as connection:
        connection.executescript((files("nodes.store.sqlite") / "schema.sql").read_text(encoding="utf-8"))
        insert = "INSERT INTO node (id, schema_version, epoch, ver, created_ms, started_ms) VALUES ('', ?, 1, 0, 0, 0)"
        connection.execute(insert, [SCHEMA_VERSION])
        connection.commit()
        return connection.serialize()
