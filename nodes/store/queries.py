"""Reads records from a database: everything in force at start-up, and pages of a driver's or point's bookings.

Queries of the models run on a connection, not in an ORM session. That returns rows with the models' attributes, without
making and tracking objects that would only be converted to records.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from sqlalchemy import Connection, Row, literal_column
from sqlmodel import col, func, or_, select, tuple_

from nodes.domain._alerts import Alert, WebhookMessage
from nodes.domain.allotment import Allotment
from nodes.domain.calendar import Calendar, Entry
from nodes.domain.charging_rules import CLOSING_READING_MS
from nodes.domain.events import PointChanged, PointCreated
from nodes.domain.point import Point, PointSpec
from nodes.domain.reservation import IN_FORCE, Reservation, ReservationStatus
from nodes.domain.session import Session, SessionStatus
from nodes.domain.site import Site
from nodes.domain.station import Card, Station, _Withdrawal
from nodes.domain.trip import Trip
from nodes.ports import DriverBooking, JournalEvent
from nodes.requests.request import BookingKind, ReadBookings
from nodes.responses.answer import Answer, CachedResponse
from nodes.store._rows import row_reader
from nodes.store.codec import decode_event
from nodes.store.models import (
    HOLDS_WINDOW,
    OF_SETTINGS,
    AlertRow,
    AllotmentRow,
    AnswerRow,
    CardRow,
    JournalRow,
    PointRow,
    ReservationRow,
    RetentionRow,
    SessionRow,
    SiteRow,
    StationRow,
    TripRow,
    WebhookMessageRow,
    WithdrawalRow,
)

reservation_from = row_reader(Reservation)
"""Return a reservation from its row."""
session_from = row_reader(Session)
"""Return a session from its row."""
trip_from = row_reader(Trip)
"""Return a trip from its row."""
_station_from = row_reader(Station)
_card_from = row_reader(Card)
_site_from = row_reader(Site)
_allotment_from = row_reader(Allotment)
_point_from = row_reader(Point)

_IN_FORCE = tuple(sorted(status.value for status in IN_FORCE))
_ACTIVE = SessionStatus.ACTIVE.value


def load_points(connection: Connection, epoch: int, now_ms: int = 0) -> dict[str, Point]:
    """Return all points in that epoch, sorted by id, with their reservations and sessions in force, and the session that
    ended last if its closing reading may still come.
    """
    points = {row.id: _point_from(row) for row in connection.execute(select(PointRow).order_by(PointRow.id))}
    held = select(ReservationRow).filter(HOLDS_WINDOW)
    for row in connection.execute(held.order_by(ReservationRow.point_id, col(ReservationRow.start_ms))):
        points[row.point_id].reservations[row.id] = reservation_from(row)
    for point in points.values():
        point.epoch = epoch
        entries = [Entry(each.start_ms, each.end_ms, each.id) for each in point.reservations.values()]
        point.calendar = Calendar.from_sorted(entries)
        point.in_doubt = {
            (each.trip_id, each.trip_stop): each.id
            for each in point.reservations.values()
            if each.status is ReservationStatus.PENDING and each.trip_id is not None and each.trip_stop is not None
        }
    _load_sessions(connection, points, now_ms)
    return points


def _load_sessions(connection: Connection, points: dict[str, Point], now_ms: int) -> None:
    """Give each point its active session, the one that ended last, and those whose end its station has yet to report."""
    has_no_end = col(SessionRow.ended_ms).is_(None)  # for the index
    for row in connection.execute(select(SessionRow).where(has_no_end, SessionRow.status == _ACTIVE)):
        points[row.point_id].session = session_from(row)

    in_order = select(SessionRow).order_by(col(SessionRow.seq))
    is_recent = col(SessionRow.ended_ms) >= now_ms - CLOSING_READING_MS
    # As an expression, or SQLite would read all sessions by the index of points.
    point_id = col(SessionRow.point_id).concat(literal_column("''"))
    last = select(point_id, func.max(SessionRow.ended_ms)).where(is_recent).group_by(point_id)
    is_last = tuple_(point_id, col(SessionRow.ended_ms)).in_(last)
    for row in connection.execute(in_order.where(is_recent, is_last)):
        points[row.point_id].ended_session = session_from(row)

    is_open = col(SessionRow.station_id).is_not(None) & col(SessionRow.stop_reason).is_(None)
    by_point = select(SessionRow).order_by(SessionRow.point_id, col(SessionRow.seq))  # leads SQLite to ``session_open``
    for row in connection.execute(by_point.where(is_open, SessionRow.status != _ACTIVE)):
        point, session = points[row.point_id], session_from(row)
        if point.ended_session is not None and point.ended_session.id == session.id:
            session = point.ended_session  # one record of each
        point.open_sessions[session.id] = session


def load_stations(connection: Connection) -> list[Station]:
    """Return all stations, sorted by id."""
    return [_station_from(row) for row in connection.execute(select(StationRow).order_by(StationRow.id))]


def load_cards(connection: Connection) -> list[Card]:
    """Return all cards, sorted by identifier."""
    return [_card_from(row) for row in connection.execute(select(CardRow).order_by(CardRow.id))]


def load_withdrawals(connection: Connection) -> list[_Withdrawal]:
    """Return all withdrawals of cards, sorted by card."""
    return list(map(row_reader(_Withdrawal), connection.execute(select(WithdrawalRow).order_by(WithdrawalRow.id))))


def load_alerts(connection: Connection) -> tuple[list[Alert], list[WebhookMessage]]:
    """Return the alerts, and the webhook messages that wait, oldest first."""
    alerts = connection.execute(select(AlertRow).order_by(AlertRow.id)).all()
    messages = connection.execute(select(WebhookMessageRow).order_by(col(WebhookMessageRow.number)))
    return list(map(row_reader(Alert), alerts)), list(map(row_reader(WebhookMessage), messages))


def load_sites(connection: Connection) -> list[Site]:
    """Return all sites, sorted by id."""
    return [_site_from(row) for row in connection.execute(select(SiteRow).order_by(SiteRow.id))]


def load_allotments(connection: Connection) -> list[Allotment]:
    """Return all allotments, sorted by point."""
    return [_allotment_from(row) for row in connection.execute(select(AllotmentRow).order_by(AllotmentRow.id))]


def in_force(connection: Connection, point_id: str) -> tuple[int, list[Reservation]]:
    """Return a point's ``seq`` and its reservations in force, sorted by time; 0 and none if there is no such point."""
    query = (
        select(ReservationRow)
        .where(ReservationRow.point_id == point_id, col(ReservationRow.status).in_(_IN_FORCE))
        .order_by(col(ReservationRow.start_ms))
    )
    with connection.begin():  # one state of the database
        seq = connection.scalar(select(PointRow.seq).where(PointRow.id == point_id)) or 0
        return seq, [reservation_from(row) for row in connection.execute(query)]


def price_at(connection: Connection, point_id: str, at_ms: int) -> tuple[int, str] | None:
    """Return a point's price per kWh and its currency at a time; None if there was no such point."""
    spec = settings_at(connection, point_id, at_ms)
    return None if spec is None else (spec.price_per_kwh_minor, spec.currency)


def settings_at(connection: Connection, point_id: str, at_ms: int) -> PointSpec | None:
    """Return a point's settings at a time; None if there was no such point."""
    settings = select(JournalRow).where(JournalRow.point_id == point_id, JournalRow.at_ms <= at_ms).filter(OF_SETTINGS)
    row = connection.execute(settings.order_by(col(JournalRow.ver).desc()).limit(1)).one_or_none()
    if row is None:
        return None
    event = decode_event(row.type, row.data)
    assert isinstance(event, (PointCreated, PointChanged))
    return event.spec


def load_keys(connection: Connection, created_after_ms: int) -> list[str]:
    """Return the idempotency keys first used after that time."""
    return list(connection.scalars(select(AnswerRow.key).where(AnswerRow.created_ms > created_after_ms)))


def load_trips(connection: Connection) -> list[Trip]:
    """Return the trips that are under way (``Trip.is_under_way``), sorted by id."""
    is_under_way = or_(col(TripRow.settled).is_(False), col(TripRow.cancel_asked).is_(True))
    return [trip_from(row) for row in connection.execute(select(TripRow).where(is_under_way).order_by(TripRow.id))]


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
    """Return up to ``limit`` events with a higher ``ver`` than ``after_ver``, and than all that were removed."""
    removed_ver = select(func.max(RetentionRow.removed_ver)).where(RetentionRow.removed_ver > after_ver)
    is_later = col(JournalRow.ver) > func.coalesce(removed_ver.scalar_subquery(), after_ver)
    query = select(JournalRow).where(is_later).order_by(col(JournalRow.ver)).limit(limit)
    return [journal_event_from(row) for row in connection.execute(query)]


@dataclass(frozen=True, slots=True)
class _Source:
    """The model of one kind of booking."""

    model: type[ReservationRow | SessionRow | TripRow]
    made_ms: int
    """The column that orders them."""
    read: Callable[[Row[Any]], DriverBooking]
    active: tuple[str, ...] = ()
    """The statuses that count as in force."""
    marks: tuple[str, str] = ("", "")
    """Suffixes between which the ids of a point's bookings lie. Sessions have an index instead."""


_SOURCES = {
    BookingKind.RESERVATIONS: _Source(
        ReservationRow, ReservationRow.created_ms, reservation_from, _IN_FORCE, ("r", "s")
    ),
    BookingKind.SESSIONS: _Source(SessionRow, SessionRow.started_ms, session_from, (_ACTIVE,)),
    BookingKind.TRIPS: _Source(TripRow, TripRow.created_ms, trip_from),
}


def list_bookings(connection: Connection, query: ReadBookings) -> list[DriverBooking]:
    """Return a page of reservations, sessions or trips, newest first. Each page is found by an index."""
    source = _SOURCES[query.kind]
    model, made_ms = source.model, col(source.made_ms)
    page = select(model).order_by(made_ms.desc(), col(model.id).desc()).limit(query.limit)
    if query.driver_id is not None:
        page = page.where(model.driver_id == query.driver_id)
    if query.point_id is not None and model is SessionRow:
        page = page.where(SessionRow.point_id == query.point_id)
    elif query.point_id is not None:
        first, last = (f"{query.point_id}.{mark}" for mark in source.marks)
        page = page.where(model.id >= first, model.id < last)
    if query.is_active is not None and source.active:
        is_active = col(model.status).in_(source.active)
        page = page.where(is_active if query.is_active else ~is_active)
    if query.before is not None:
        page = page.where(tuple_(made_ms, col(model.id)) < query.before)
    return [source.read(row) for row in connection.execute(page)]
