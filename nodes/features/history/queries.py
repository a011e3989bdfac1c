"""Reads erasures, and the history to archive. Each query for the archive is bounded, and needs no extra index."""

from typing import Any

import orjson
from sqlalchemy import Connection, Executable, bindparam
from sqlmodel import col, func, select

from nodes.domain.events import SessionMetered
from nodes.domain.history.erasure import Erasure
from nodes.domain.history.retention import Period, PeriodQuery, Piece, RetentionState, Rows
from nodes.domain.session import SessionStatus
from nodes.ports import Start
from nodes.store.models import (
    ErasureRow,
    JournalRow,
    ReadingRow,
    RetentionRow,
    SessionRow,
    StationEventRow,
)
from nodes.store.queries import all_records, first_record

_VER = col(JournalRow.ver)
_AT_MS = col(JournalRow.at_ms)
# These are built once: that takes longer than running them, and holds the GIL.
_EVENTS = select(JournalRow).where(_VER.between(bindparam("first"), bindparam("last"))).order_by(_VER)
_CLOSED = select(SessionRow.id, SessionRow.seq).where(
    col(SessionRow.id).in_(bindparam("ids", expanding=True)),
    SessionRow.status != SessionStatus.ACTIVE.value,
    col(SessionRow.station_id).is_(None) | col(SessionRow.stop_reason).is_not(None),
)
_READINGS = select(ReadingRow).where(ReadingRow.session_id == bindparam("id")).order_by(col(ReadingRow.at_ms))


def load(start: Start) -> list[Erasure]:
    """Return all erasures."""
    return all_records(start.connection, Erasure, ErasureRow)


def find_retention(connection: Connection) -> RetentionState | None:
    """Return how far history is archived. None: the node has never limited its history."""
    return first_record(connection, RetentionState, select(RetentionRow))


def find_old_period(connection: Connection, query: PeriodQuery) -> Period | None:
    """Return the period and range of events for the next archive file, or None if no file is due."""
    first_ver = query.after_ver + 1
    plausible = select(_VER, _AT_MS).where(first_ver <= _VER, query.latest_ms >= _AT_MS).order_by(_VER).limit(1)
    first = connection.execute(plausible).first()
    if first is None:
        return None
    from_ms = first.at_ms - first.at_ms % query.length_ms
    until_ms = from_ms + query.length_ms
    end_ver = first_ver + query.events_max
    if until_ms > query.ended_by_ms:
        return None
    next_ver = connection.scalar(plausible.where(end_ver > _VER, until_ms <= _AT_MS))
    if next_ver is None and end_ver > (connection.scalar(select(func.max(_VER))) or 0):
        return None
    return Period(from_ms, until_ms, first_ver, (next_ver or end_ver) - 1)


def read_piece(connection: Connection, first_ver: int, last_ver: int, rows_max: int) -> Piece:
    """Return the first events of a range, with the readings of the sessions that these events closed.

    The piece has about ``rows_max`` rows, but a session's readings are never split.
    """
    events = _rows(connection, _EVENTS, first=first_ver, last=min(last_ver, first_ver + rows_max - 1))
    session_ids = [_session_id(event) for event in events]
    named = sorted({session_id for session_id in session_ids if session_id is not None})
    last_seqs = {row.id: row.seq for row in connection.execute(_CLOSED, {"ids": named})} if named else {}
    found = Piece([], {})
    count = 0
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


def list_old_station_events(connection: Connection, after_id: int, until_ms: int, limit: int) -> Rows:
    """Return events of stations that last happened before a time, in order of id."""
    query = select(StationEventRow).where(StationEventRow.id > after_id, StationEventRow.last_ms < until_ms)
    return _rows(connection, query.order_by(col(StationEventRow.id)).limit(limit))


def _session_id(event: dict[str, Any]) -> str | None:
    """Return the id of the session whose last event this may be, else None.

    Most events are meter readings of a running session, and need no parsing.
    """
    may_be_last = event["type"].startswith("session.") and event["type"] != SessionMetered.type
    return orjson.loads(event["data"])["session_id"] if may_be_last else None


def _rows(connection: Connection, query: Executable, **parameters: Any) -> Rows:
    result = connection.execute(query, parameters)
    names = [str(name) for name in result.keys()]  # noqa: SIM118 - no dictionary
    return [dict(zip(names, row, strict=True)) for row in result.all()]
