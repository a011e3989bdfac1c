"""Reads waiting entries, the walk-ins that may excuse a no-show, and the reservations of a site."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from sqlalchemy import Connection, bindparam
from sqlmodel import col, func, select

from nodes.domain.calendar import Window
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.session import Session
from nodes.domain.waiting.entry import WaitingEntry
from nodes.domain.waiting.used_days import KEPT_MS
from nodes.ports import Start
from nodes.store.models import IS_WAITING, ReservationRow, SessionRow, SiteRow, WaitingEntryRow
from nodes.store.queries import first_record, records

_USED_DAYS_MAX = 200_000
"""The most reservations that are loaded for one site: a week of a thousand busy points."""

_WITH_ID = select(WaitingEntryRow).where(WaitingEntryRow.id == bindparam("id"))
"""Built once, because waiting drivers read their entries often."""


class Loaded(NamedTuple):
    """The records that the waiting list keeps in memory. Entries and walk-ins are oldest first."""

    entries: list[WaitingEntry]
    walk_ins: list[Session]
    used_days: Sequence[tuple[str, Reservation]] = ()
    """The recent reservations of the sites that limit the days per week, each with its site's id."""


def load(start: Start) -> Loaded:
    """Return the entries that wait, and the walk-ins that are running or may count for a reservation in force."""
    waiting = select(WaitingEntryRow).filter(IS_WAITING)
    entries = waiting.order_by(col(WaitingEntryRow.epoch), col(WaitingEntryRow.number))
    return Loaded(records(start.connection, WaitingEntry, entries), _load_walk_ins(start), _load_used_days(start))


def _load_used_days(start: Start) -> list[tuple[str, Reservation]]:
    limited = select(SiteRow.id).where(col(SiteRow.max_days_per_week).is_not(None))
    recent = Window(start.now_ms - KEPT_MS, start.now_ms)
    found = []
    for site_id in start.connection.scalars(limited).all():
        point_ids = [point.id for point in start.points.values() if point.spec.site_id == site_id]
        found += [(site_id, held) for held in reservations_at(start.connection, point_ids, recent, _USED_DAYS_MAX)]
    return found


def _load_walk_ins(start: Start) -> list[Session]:
    at_sites = [point for point in start.points.values() if point.spec.site_id is not None]
    if not at_sites:
        return []
    could_start_ms = (
        held.start_ms - point.spec.terms.early_start_s * 1000
        for point in at_sites
        if (held := point.first()) is not None and held.status is ReservationStatus.RESERVED
    )
    ended_ms = col(SessionRow.ended_ms)
    is_recent = ended_ms.is_(None) | (ended_ms >= min([start.now_ms, *could_start_ms]))
    with_reservation = select(SessionRow).join(ReservationRow, col(ReservationRow.id) == SessionRow.reservation_id)
    is_walk_in = col(ReservationRow.created_ms) >= SessionRow.started_ms
    query = with_reservation.where(is_recent, is_walk_in).order_by(col(SessionRow.started_ms))
    return records(start.connection, Session, query)


def find_entry(connection: Connection, entry_id: str) -> WaitingEntry | None:
    """Return an entry."""
    return first_record(connection, WaitingEntry, _WITH_ID, id=entry_id)


def reservations_at(connection: Connection, point_ids: Iterable[str], span: Window, limit: int) -> list[Reservation]:
    """Return up to ``limit`` reservations that hold or have held part of a span, sorted by point and time."""
    until_ms = func.coalesce(ReservationRow.released_ms, ReservationRow.end_ms)
    in_span = select(ReservationRow).where(
        ReservationRow.start_ms < span.end_ms, until_ms > span.start_ms, until_ms > ReservationRow.start_ms
    )
    found: list[Reservation] = []
    for point_id in point_ids:
        of_point = in_span.where(ReservationRow.id >= f"{point_id}.r", ReservationRow.id < f"{point_id}.s")
        found += records(connection, Reservation, of_point.order_by(col(ReservationRow.start_ms)).limit(limit))
        if len(found) >= limit:
            break
    return found[:limit]
