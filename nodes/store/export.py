"""Exports a database as JSON lines. The export reads in one transaction, and so is a consistent snapshot.

The first line identifies the snapshot, and the following lines are rows. The last line holds the number of rows:
without that line the stream is incomplete. An interrupted export resumes, in a new transaction, from its
``ExportPosition``.
"""

from base64 import urlsafe_b64decode, urlsafe_b64encode
from collections.abc import Generator, Iterator, Sequence
from dataclasses import astuple, dataclass
from enum import StrEnum
from typing import Any

import orjson
from pydantic import TypeAdapter
from sqlalchemy import Connection, tuple_
from sqlmodel import select

from nodes.store.models import NodeRow, RetentionRow, Row
from nodes.store.schema_version import SCHEMA_VERSION

_INTEGERS = range(2**63)


@dataclass(slots=True)
class ExportPosition:
    """The progress of an export, updated with every page. A new instance starts at the beginning."""

    export: str = ""
    node: str = ""
    schema_version: int = SCHEMA_VERSION
    ver: int = 0
    """The ``ver`` of the last event when the export began. The exported journal ends there."""
    removed_ver: int = 0
    """The ``ver`` up to which retention had removed events when the export began."""
    table: str = ""
    key: tuple[int | str, ...] = ()
    """Primary key of the last row exported so far, in ``table``."""
    rows: int = 0
    is_consistent: bool = True
    is_complete: bool = False

    def last_line(self) -> bytes:
        """Return the line that ends an unfinished part of an export, with the cursor for resuming."""
        cursor = urlsafe_b64encode(orjson.dumps(astuple(self)[:-1])).rstrip(b"=").decode()
        return orjson.dumps({"next_cursor": cursor}, option=orjson.OPT_APPEND_NEWLINE)


def position_of(cursor: str, export: str, node_id: str, ver: int) -> ExportPosition:
    """Decode an export's cursor, at a node whose last event is ``ver``. Raises ``ValueError`` with the reason."""
    fields = TypeAdapter(tuple[str, str, int, int, int, str, tuple[int | str, ...], int, bool])
    try:
        position = ExportPosition(*fields.validate_json(urlsafe_b64decode(cursor + "=="), strict=True))
    except ValueError:
        raise ValueError("expected the next_cursor of an export") from None
    if (position.export, position.node) != (export, node_id):
        raise ValueError(f"it belongs to another export than that of {export} at {node_id}")
    if position.schema_version != SCHEMA_VERSION or position.ver > ver:
        raise ValueError("the node was upgraded or restored since the export began; begin it again")
    table = Row.metadata.tables.get(position.table) if export in ("all", position.table) else None
    numbers = (position.ver, position.rows, *(part for part in position.key if isinstance(part, int)))
    if (
        table is None
        or [column.type.python_type for column in table.primary_key] != [type(part) for part in position.key]
        or not all(number in _INTEGERS for number in numbers)
    ):
        raise ValueError("expected the next_cursor of an export")
    return position


_ROWS_AT_ONCE = 500
_JOURNAL = "journal"
_Key = tuple[int | str, ...]
_Row = dict[str, Any]


class ExportedTable(StrEnum):
    """The tables that can be exported."""

    ALL = "all"
    NODE = "node"
    CHARGING_POINT = "charging_point"
    RESERVATION = "reservation"
    SESSION = "session"
    READING = "reading"
    SIGNED_VALUE = "signed_value"
    BILL = "bill"
    TRIP = "trip"
    JOURNAL = "journal"
    IDEMPOTENCY_KEY = "idempotency_key"


def export_lines(
    connection: Connection, wanted: ExportedTable, now_ms: int, position: ExportPosition | None = None
) -> Generator[bytes]:
    """Yield an export's lines, a few hundred at a time. The first chunk already has rows, if there are any.

    The journal comes last, and ends where it ended when the export began. The journal is by far the longest table and
    its rows don't change, so an export that resumes in the journal is still consistent.
    """
    position = position or ExportPosition()
    is_resumed = bool(position.key)
    names = sorted(Row.metadata.tables, key=lambda name: (name == _JOURNAL, name))
    names = names if wanted is ExportedTable.ALL else [wanted.value]
    with connection.begin():
        node = connection.execute(select(NodeRow)).one()
        head = {
            "export": wanted.value,
            "schema_version": node.schema_version,
            "node": node.id,
            "epoch": node.epoch,
            "ver": node.ver,
            "at_ms": now_ms,
        }
        if removed_ver := connection.scalar(select(RetentionRow.removed_ver)) or 0:
            head["removed_ver"] = removed_ver
        if is_resumed:
            names = names[names.index(position.table) :]
            if position.table == _JOURNAL:
                position.is_consistent &= removed_ver <= max(position.removed_ver, int(position.key[0]))
            else:
                position.is_consistent &= (node.ver, removed_ver) == (position.ver, position.removed_ver)
        else:
            position.export = wanted.value
            position.node = node.id
            position.ver = node.ver
            position.removed_ver = removed_ver
        before = _lines([head])
        for name in names:
            for rows, key in _pages(connection, name, position.key if name == position.table else (), position.ver):
                position.table = name
                position.key = key
                position.rows = position.rows + len(rows)
                yield before + _lines([{"table": name, "row": row} for row in rows])
                before = b""
        end: dict[str, object] = {"end": wanted.value, "rows": position.rows}
        if is_resumed:
            end["consistent"] = position.is_consistent
        position.is_complete = True
        yield before + _lines([end])


def _pages(connection: Connection, name: str, after: _Key, last_ver: int) -> Iterator[tuple[list[_Row], _Key]]:
    """Yield a table's rows in key order, in pages that bound memory use. Each page comes with its last key."""
    source = Row.metadata.tables[name]
    key = list(source.primary_key.columns)
    names = [str(column.name) for column in source.columns]  # SQLAlchemy's own type of text can't be a key in JSON
    query = source.select().order_by(*key).limit(_ROWS_AT_ONCE)
    if name == _JOURNAL:
        query = query.where(source.c.ver <= last_ver)
    while True:
        page = query.where(tuple_(*key) > after) if after else query
        rows = [dict(zip(names, row, strict=True)) for row in connection.execute(page)]
        if rows:
            after = tuple(rows[-1][column.name] for column in key)
            yield rows, after
        if len(rows) < _ROWS_AT_ONCE:
            return


def _lines(objects: Sequence[dict[str, object]]) -> bytes:
    return b"".join(orjson.dumps(record, option=orjson.OPT_APPEND_NEWLINE) for record in objects)
