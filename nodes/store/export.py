"""Export of a database as JSON lines, from one transaction and so of one moment.

The first line names that moment, every other line is a row, and the last one holds the number of rows: without it
the stream is incomplete.
"""

from collections.abc import Generator, Iterator, Sequence
from enum import StrEnum

import orjson
from sqlalchemy import Connection, tuple_
from sqlmodel import select

from nodes.store.models import NodeRow, Row

_ROWS_AT_ONCE = 500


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


def export_lines(connection: Connection, wanted: ExportedTable, now_ms: int) -> Generator[bytes, None, None]:
    """Yield lines, some hundred at a time."""
    names = sorted(Row.metadata.tables) if wanted is ExportedTable.ALL else [wanted.value]
    with connection.begin():
        node, count = connection.execute(select(NodeRow)).one(), 0
        head = {
            "schema_version": node.schema_version,
            "node": node.id,
            "epoch": node.epoch,
            "ver": node.ver,
            "at_ms": now_ms,
        }
        yield _lines([{"export": wanted.value, **head}])
        for name in names:
            for rows in _pages(connection, name):
                count += len(rows)
                yield _lines([{"table": name, "row": row} for row in rows])
        yield _lines([{"end": wanted.value, "rows": count}])


def _pages(connection: Connection, name: str) -> Iterator[list[dict[str, object]]]:
    """Yield a table's rows in order of its key, page by page, so that memory use is bounded."""
    source = Row.metadata.tables[name]
    key = list(source.primary_key.columns)
    names = [str(column.name) for column in source.columns]  # SQLAlchemy's own type of text can't be a key in JSON
    query = source.select().order_by(*key).limit(_ROWS_AT_ONCE)
    after = None
    while True:
        page = query if after is None else query.where(tuple_(*key) > after)
        rows = [dict(zip(names, row, strict=True)) for row in connection.execute(page)]
        if rows:
            yield rows
        if len(rows) < _ROWS_AT_ONCE:
            return
        after = tuple(rows[-1][column.name] for column in key)


def _lines(objects: Sequence[dict[str, object]]) -> bytes:
    return b"".join(orjson.dumps(each, option=orjson.OPT_APPEND_NEWLINE) for each in objects)
