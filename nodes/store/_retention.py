"""Reads what retention archives. Each query is bounded, and none needs an index of its own."""

from typing import Any

import orjson
from sqlalchemy import Connection, Executable, bindparam
from sqlmodel import col, func, select

from nodes.domain._retention import Period, PeriodQuery, Piece, Rows
from nodes.domain.events import SessionMetered
from nodes.domain.session import SessionStatus
from nodes.store.models import JournalRow, ReadingRow, SessionRow, StationEventRow

_VER, _AT_MS = col(JournalRow.ver), col(JournalRow.at_ms)
# These are built once: that takes longer than running them, and holds the GIL.
_EVENTS = select(JournalRow).where(_VER.between(bindparam("first"), bindparam("last"))).order_by(_VER)
_CLOSED = select(SessionRow.id, SessionRow.seq).where(
    col(SessionRow.id).in_(bindparam("ids", expanding=True)),
    SessionRow.status != SessionStatus.ACTIVE.value,
    col(SessionRow.station_id).is_(None) | col(SessionRow.stop_reason).is_not(None),
)
_READINGS = select(ReadingRow).where(ReadingRow.session_id == bindparam("id")).order_by(col(ReadingRow.at_ms))


def old_period(connection: Connection, query: PeriodQuery) -> Period | None:
    """See ``Store.find_old_period``."""
    first_ver = query.after_ver + 1
    plausible = select(_VER, _AT_MS).where(first_ver <= _VER, query.latest_ms >= _AT_MS).order_by(_VER).limit(1)
    first = connection.execute(plausible).first()
    if first is None:
        return None
    from_ms = first.at_ms - first.at_ms % query.length_ms
    until_ms, end_ver = from_ms + query.length_ms, first_ver + query.events_max
    if until_ms > query.ended_by_ms:
        return None
    next_ver = connection.scalar(plausible.where(end_ver > _VER, until_ms <= _AT_MS))
    if next_ver is None and end_ver > (connection.scalar(select(func.max(_VER))) or 0):
        return None
    return Period(from_ms, until_ms, first_ver, (next_ver or end_ver) - 1)


def piece(connection: Connection, first_ver: int, last_ver: int, rows_max: int) -> Piece:
    """See ``Store.read_piece``."""
    events = _rows(connection, _EVENTS, first=first_ver, last=min(last_ver, first_ver + rows_max - 1))
    session_ids = [_session_id(each) for each in events]
    named = sorted({each for each in session_ids if each is not None})
    last_seqs = {row.id: row.seq for row in connection.execute(_CLOSED, {"ids": named})} if named else {}
    found, count = Piece([], {}), 0
    for event, session_id in zip(events, session_ids, strict=True):
        found.events.append(event)
        count += 1
        is_last = last_seqs.get(session_id) == event["point_seq"]
        if session_id and is_last and (readings := _rows(connection, _READINGS, id=session_id)):
            found.readings[session_id] = readings
            count += len(readings)
        if count >= rows_max:
            break
    return found


def old_station_events(connection: Connection, after_id: int, until_ms: int, limit: int) -> Rows:
    """See ``Store.list_old_station_events``."""
    query = select(StationEventRow).where(StationEventRow.id > after_id, StationEventRow.last_ms < until_ms)
    return _rows(connection, query.order_by(col(StationEventRow.id)).limit(limit))


def _session_id(event: dict[str, Any]) -> str | None:
    """Return the session of which an event may be the last. Most are readings of a running one, and need no parsing."""
    may_be_last = event["type"].startswith("session.") and event["type"] != SessionMetered.type
    return orjson.loads(event["data"])["session_id"] if may_be_last else None


def _rows(connection: Connection, query: Executable, **parameters: Any) -> Rows:
    result = connection.execute(query, parameters)
    names = [str(name) for name in result.keys()]  # noqa: SIM118 - no dictionary
    return [dict(zip(names, row, strict=True)) for row in result.all()]
