"""Reads stations and cards, and the history of stations."""

from typing import NamedTuple

from sqlalchemy import Connection, bindparam
from sqlmodel import col, select

from nodes.domain.history.retention import ArchivedReadings
from nodes.domain.session import Session
from nodes.domain.stations.history import EventQuery, NodeRun, OnlineSpan, StationEvent
from nodes.domain.stations.station import Card, Station, Withdrawal
from nodes.ports import Start
from nodes.store.models import (
    ArchivedReadingsRow,
    CardRow,
    NodeRunRow,
    OnlineSpanRow,
    SessionRow,
    StationEventRow,
    StationRow,
    WithdrawalRow,
)
from nodes.store.queries import all_records, first_record, records

_LATEST_TRANSACTION = (
    select(SessionRow)
    .where(SessionRow.station_id == bindparam("station"), SessionRow.transaction_id == bindparam("transaction"))
    .order_by(col(SessionRow.started_ms).desc())
    .limit(1)
)


class Loaded(NamedTuple):
    """The records that are loaded at the node's start. Each list is sorted by id."""

    stations: list[Station]
    cards: list[Card]
    withdrawals: list[Withdrawal]


def load(start: Start) -> Loaded:
    """Return all stations, cards, and withdrawals of cards."""
    connection = start.connection
    return Loaded(
        all_records(connection, Station, StationRow),
        all_records(connection, Card, CardRow),
        all_records(connection, Withdrawal, WithdrawalRow),
    )


def find_transaction(connection: Connection, station_id: str, transaction_id: str) -> Session | None:
    """Return the session of a station's transaction.

    If the station has reused the id, the latest session is returned.
    """
    return first_record(connection, Session, _LATEST_TRANSACTION, station=station_id, transaction=transaction_id)


def list_station_events(connection: Connection, query: EventQuery) -> list[StationEvent]:
    """Return events of stations, newest first."""
    page = select(StationEventRow).order_by(col(StationEventRow.id).desc()).limit(query.limit)
    if query.station_id is not None:
        page = page.where(StationEventRow.station_id == query.station_id)
    if query.kinds:
        page = page.where(col(StationEventRow.kind).in_([kind.value for kind in query.kinds]))
    if query.before is not None:
        page = page.where(StationEventRow.id < query.before)
    return records(connection, StationEvent, page)


def find_online_times(connection: Connection, station_id: str) -> tuple[list[OnlineSpan], list[NodeRun]]:
    """Return when a station was connected, and when the node ran."""
    spans = select(OnlineSpanRow).where(OnlineSpanRow.station_id == station_id)
    return records(connection, OnlineSpan, spans), records(connection, NodeRun, select(NodeRunRow))


def find_archived_readings(connection: Connection, session_id: str) -> ArchivedReadings | None:
    """Return the summary that remains of a session's archived readings, or None if the readings weren't archived."""
    query = select(ArchivedReadingsRow).where(ArchivedReadingsRow.id == session_id)
    return first_record(connection, ArchivedReadings, query)
