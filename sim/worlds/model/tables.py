"""The databases that a run without nodes leaves: the nodes' own tables, without journal and idempotency keys."""

import sqlite3
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, contextmanager
from functools import cache
from importlib.resources import files
from pathlib import Path
from typing import Any

from nodes.domain.ids import owner_of
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.responses.record_json import compiled
from nodes.store.codec import json_text
from nodes.store.rows import row_items
from nodes.store.schema_version import SCHEMA_VERSION

_ROWS_AT_ONCE = 5_000
_TABLES = {Point: "charging_point", Reservation: "reservation", Session: "session"}
_COLUMNS = {record: row_items(record, "record") for record in _TABLES}
"""By record: the columns that it fills, and the expressions of their values. The others stay null."""
# Binding None, a bool or a member of an enumeration is slow: ``sqlite3`` looks for an adapter each time.
_COLUMNS[Reservation] |= {
    "status": "record.status._value_",
    "extended": "1 if record.extended else 0",
    "open_ended": "1 if record.open_ended else 0",
}
_COLUMNS[Session]["status"] = "record.status._value_"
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
"""Always null: a run without nodes has no OCPP stations."""
for _column in _OF_STATIONS:
    del _COLUMNS[Session][_column]
_ROW_OF: dict[type, Callable[[Any], tuple[Any, ...]]] = {
    record: compiled("record", f"({', '.join(columns.values())})", json_text=json_text)
    for record, columns in _COLUMNS.items()
}
_INSERTS = {
    record: f"INSERT OR REPLACE INTO {_TABLES[record]} ({', '.join(columns)})"  # noqa: S608 - our names
    f" VALUES ({', '.join('?' * len(columns))})"
    for record, columns in _COLUMNS.items()
}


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
    def open(cls, folder: Path, node_ids: Iterable[str], now_ms: int) -> "Iterator[ModelTables]":
        """Context manager that creates the databases, and writes and closes them at the end."""
        tables = cls(folder, node_ids, now_ms)
        try:
            yield tables
            for node_id, record in list(tables._waiting):
                tables._write(node_id, record)
        finally:
            for connection in tables._connections.values():
                connection.close()

    def add(self, record: Point | Reservation | Session) -> None:
        """Write a record in its present state."""
        key = owner_of(record.id), type(record)
        waiting = self._waiting[key]
        waiting.append(_ROW_OF[type(record)](record))
        if len(waiting) >= _ROWS_AT_ONCE:
            self._write(*key)

    def _write(self, node_id: str, record: type) -> None:
        rows, connection = self._waiting.pop((node_id, record)), self._connections[node_id]
        connection.execute("BEGIN")
        connection.executemany(_INSERTS[record], rows)
        connection.execute("COMMIT")


@cache
def _empty_database() -> bytes:
    """Return the file of a new node's database."""
    with closing(sqlite3.connect(":memory:")) as connection:
        connection.executescript((files("nodes.store.sqlite") / "schema.sql").read_text(encoding="utf-8"))
        connection.execute("INSERT INTO node VALUES ('', ?, 1, 0, 0, 0)", [SCHEMA_VERSION])
        connection.commit()
        return connection.serialize()
