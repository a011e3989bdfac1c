"""Reads records from a database: everything in force at start-up, and pages of a driver's or point's bookings."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from sqlalchemy import Column, ColumnElement, Connection, Row, Table, and_, func, select, tuple_

from nodes.domain.calendar import Calendar, Entry
from nodes.domain.charging_rules import CLOSING_READING_MS
from nodes.domain.events import PointChanged, PointCreated
from nodes.domain.point import Point
from nodes.domain.reservation import IN_FORCE, Reservation, ReservationStatus
from nodes.domain.session import Session, SessionStatus
from nodes.domain.station import Card, Station
from nodes.domain.trip import Trip
from nodes.ports import DriverBooking, JournalEvent
from nodes.requests.request import BookingKind, ReadBookings
from nodes.responses.answer import Answer, CachedResponse
from nodes.store.codec import decode_event
from nodes.store.rows import row_reader
from nodes.store.tables import ANSWERS, CARDS, JOURNAL, OF_SETTINGS, POINTS, RESERVATIONS, SESSIONS, STATIONS, TRIPS

reservation_from: Callable[[Row[Any]], Reservation] = row_reader(Reservation)
"""Return a reservation from its row."""
session_from: Callable[[Row[Any]], Session] = row_reader(Session)
"""Return a session from its row."""
trip_from: Callable[[Row[Any]], Trip] = row_reader(Trip)
"""Return a trip from its row."""
_station_from: Callable[[Row[Any]], Station] = row_reader(Station)
_card_from: Callable[[Row[Any]], Card] = row_reader(Card)
_point_from: Callable[[Row[Any], int], Point] = row_reader(Point, "epoch")


def load_points(connection: Connection, epoch: int, now_ms: int = 0) -> dict[str, Point]:
    """Return all points, sorted by id, with their reservations and sessions in force, and the session that ended last if
    its closing reading may still come.
    """
    points = {row.id: _point_from(row, epoch) for row in connection.execute(select(POINTS).order_by(POINTS.c.id))}
    in_force = RESERVATIONS.c.status.in_([status.value for status in IN_FORCE])
    query = select(RESERVATIONS).where(in_force).order_by(RESERVATIONS.c.point_id, RESERVATIONS.c.start_ms)
    for row in connection.execute(query):
        points[row.point_id].reservations[row.id] = reservation_from(row)
    for point in points.values():
        entries = [Entry(each.start_ms, each.end_ms, each.id) for each in point.reservations.values()]
        point.calendar = Calendar.from_sorted(entries)
        point.in_doubt = {
            (each.trip_id, each.trip_stop): each.id
            for each in point.reservations.values()
            if each.status is ReservationStatus.PENDING and each.trip_id is not None and each.trip_stop is not None
        }
    for row in connection.execute(select(SESSIONS).where(SESSIONS.c.status == SessionStatus.ACTIVE.value)):
        points[row.point_id].session = session_from(row)
    is_recent = SESSIONS.c.ended_ms >= now_ms - CLOSING_READING_MS
    last = select(SESSIONS.c.point_id, func.max(SESSIONS.c.ended_ms)).where(is_recent).group_by(SESSIONS.c.point_id)
    is_last = tuple_(SESSIONS.c.point_id, SESSIONS.c.ended_ms).in_(last)
    ended = select(SESSIONS).where(is_recent, is_last).order_by(SESSIONS.c.seq)
    for row in connection.execute(ended):
        points[row.point_id].ended_session = session_from(row)
    is_open = SESSIONS.c.station_id.is_not(None) & SESSIONS.c.stop_reason.is_(None)
    is_over = SESSIONS.c.status != SessionStatus.ACTIVE.value
    for row in connection.execute(select(SESSIONS).where(is_open, is_over).order_by(SESSIONS.c.seq)):
        point, session = points[row.point_id], session_from(row)
        recent = point.ended_session
        is_same = recent is not None and recent.id == session.id
        point.open_sessions[session.id] = recent if recent is not None and is_same else session  # one record of each
    return points


def load_stations(connection: Connection) -> list[Station]:
    """Return all stations, sorted by id."""
    return [_station_from(row) for row in connection.execute(select(STATIONS).order_by(STATIONS.c.id))]


def load_cards(connection: Connection) -> list[Card]:
    """Return all cards, sorted by identifier."""
    return [_card_from(row) for row in connection.execute(select(CARDS).order_by(CARDS.c.id))]


def in_force(connection: Connection, point_id: str) -> tuple[int, list[Reservation]]:
    """Return a point's ``seq`` and its reservations in force, sorted by time; 0 and none if there is no such point."""
    query = (
        select(RESERVATIONS)
        .where(RESERVATIONS.c.point_id == point_id, RESERVATIONS.c.status.in_([status.value for status in IN_FORCE]))
        .order_by(RESERVATIONS.c.start_ms)
    )
    with connection.begin():  # one state of the database
        seq = connection.scalar(select(POINTS.c.seq).where(POINTS.c.id == point_id)) or 0
        return seq, [reservation_from(row) for row in connection.execute(query)]


def price_at(connection: Connection, point_id: str, at_ms: int) -> tuple[int, str] | None:
    """Return a point's price per kWh and its currency at a time; None if there was no such point."""
    of_point = JOURNAL.c.point_id == point_id, OF_SETTINGS, JOURNAL.c.at_ms <= at_ms
    query = select(JOURNAL).where(*of_point).order_by(JOURNAL.c.ver.desc()).limit(1)
    row = connection.execute(query).one_or_none()
    if row is None:
        return None
    event = decode_event(row.type, row.data)
    assert isinstance(event, (PointCreated, PointChanged))
    return event.spec.price_per_kwh_minor, event.spec.currency


def load_keys(connection: Connection, created_after_ms: int) -> list[str]:
    """Return the idempotency keys first used after that time."""
    return list(connection.scalars(select(ANSWERS.c.key).where(ANSWERS.c.created_ms > created_after_ms)))


def load_trips(connection: Connection) -> list[Trip]:
    """Return the trips that are not settled, or whose cancellation isn't, sorted by id."""
    in_flight = TRIPS.c.settled.is_(False) | TRIPS.c.cancel_asked.is_(True)
    return [trip_from(row) for row in connection.execute(select(TRIPS).where(in_flight).order_by(TRIPS.c.id))]


def cached_response_from(row: Row[Any]) -> CachedResponse:
    """Return a cached response from its row."""
    witness = None if row.epoch is None else (row.epoch, row.seq)
    answer = Answer(row.status, row.body.encode(), witness, row.location)
    return CachedResponse(row.key, row.fingerprint, answer, row.created_ms)


def journal_event_from(row: Row[Any]) -> JournalEvent:
    """Return an event from its journal row."""
    event = decode_event(row.type, row.data)
    return JournalEvent(row.ver, row.epoch, row.point_id, row.point_seq, row.at_ms, event)


def journal_after(connection: Connection, after_ver: int, limit: int) -> list[JournalEvent]:
    """Return up to ``limit`` events with a higher ``ver`` than ``after_ver``."""
    query = select(JOURNAL).where(JOURNAL.c.ver > after_ver).order_by(JOURNAL.c.ver).limit(limit)
    return [journal_event_from(row) for row in connection.execute(query)]


@dataclass(frozen=True, slots=True)
class _Source:
    """The table and index of one kind of booking."""

    rows: Table
    made_ms: Column[int]
    read: Callable[[Row[Any]], DriverBooking]
    active: tuple[str, ...] = ()
    """The statuses that count as in force."""
    marks: tuple[str, str] = ("", "")
    """Suffixes between which the ids of a point's bookings lie."""


def list_bookings(connection: Connection, query: ReadBookings) -> list[DriverBooking]:
    """Return a page of reservations, sessions or trips, newest first. Each page is found by an index."""
    source = _SOURCES[query.kind]
    rows, made_ms = source.rows, source.made_ms
    conditions: list[ColumnElement[bool]] = []
    if query.driver_id is not None:
        conditions.append(rows.c.driver_id == query.driver_id)
    if query.point_id is not None:
        first, last = (f"{query.point_id}.{mark}" for mark in source.marks)
        conditions.append(and_(rows.c.id >= first, rows.c.id < last))
    if query.is_active is not None and source.active:
        in_force = rows.c.status.in_(source.active)
        conditions.append(in_force if query.is_active else ~in_force)
    if query.before is not None:
        conditions.append(tuple_(made_ms, rows.c.id) < query.before)
    found = select(rows).where(*conditions).order_by(made_ms.desc(), rows.c.id.desc()).limit(query.limit)
    return [source.read(row) for row in connection.execute(found)]


_IN_FORCE = tuple(sorted(status.value for status in IN_FORCE))
_SOURCES = {
    BookingKind.RESERVATIONS: _Source(RESERVATIONS, RESERVATIONS.c.created_ms, reservation_from, _IN_FORCE, ("r", "s")),
    BookingKind.SESSIONS: _Source(
        SESSIONS, SESSIONS.c.started_ms, session_from, (SessionStatus.ACTIVE.value,), ("s", "t")
    ),
    BookingKind.TRIPS: _Source(TRIPS, TRIPS.c.created_ms, trip_from),
}
