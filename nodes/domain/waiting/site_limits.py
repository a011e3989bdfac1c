"""A site's limits per driver: reservations at the same time, and days per week."""

from collections.abc import Sequence

from nodes.domain.calendar import Window
from nodes.domain.events import Event, ReservationMoved, ReservationPrepared, ReservationReserved
from nodes.domain.point import Point
from nodes.domain.refusals import Refusal, TooManyAtOnce, TooManyDays
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.reservation_rules import held_by, is_neighbour
from nodes.domain.sites.site import Site
from nodes.domain.tariffs.pricing.calendar import local_day
from nodes.domain.tariffs.rules import zone_of

_FIRST_MONDAY = 4
"""The day number of Monday, 5 January 1970, counted in days from 1 January 1970."""


def refusal_of_events(point: Point, events: Sequence[Event], now_ms: int) -> Refusal | None:
    """Return the refusal of a command that reserves or moves beyond the site's limits. A walk-in is never refused."""
    if len(events) != 1:
        return None
    event = events[0]
    if not isinstance(event, (ReservationReserved, ReservationPrepared, ReservationMoved)):
        return None
    wanted = Window(event.start_ms, event.end_ms)
    moved = point.reservations.get(event.reservation_id)
    if moved is not None and moved.start_ms <= wanted.start_ms and wanted.end_ms <= moved.end_ms:
        return None  # giving up time is allowed, even if the limits were lowered meanwhile
    return refusal_of_window(point, event.driver_id, wanted, now_ms, moved)


def refusal_of_window(
    point: Point, driver_id: str, wanted: Window, now_ms: int, moved: Reservation | None = None
) -> Refusal | None:
    """Return the refusal of one more window of a driver. ``moved`` is the reservation that would get the window."""
    site = point.tariffs.site_of(point.id)
    if site is None or not (site.max_parallel_reservations or site.max_days_per_week):
        return None
    held = [reservation for reservation in held_at_site(point, driver_id) if reservation is not moved]
    if site.max_parallel_reservations and _most_at_once(held, wanted) >= site.max_parallel_reservations:
        return TooManyAtOnce(site.max_parallel_reservations)
    if not site.max_days_per_week:
        return None
    starts_ms = [
        *(reservation.start_ms for reservation in held),
        *point.used_days.starts_ms(site.id, driver_id),
        *_waiting_starts_ms(point, site, driver_id, now_ms),
    ]
    other_days = _other_days_in_week(starts_ms, wanted.start_ms, zone_of(point.spec, site) or "UTC")
    return TooManyDays(site.max_days_per_week) if other_days >= site.max_days_per_week else None


def held_at_site(point: Point, driver_id: str) -> list[Reservation]:
    """Return a driver's reservations at a point and its site, except reservations that a broken point has made
    useless.
    """
    return [
        held
        for held in held_by(point, driver_id)
        if is_neighbour(point, held.point_id) and not _is_stranded(point, held)
    ]


def _is_stranded(point: Point, held: Reservation) -> bool:
    """Whether a reservation is for another point that doesn't work, and won't be relocated."""
    other = point.node_points.get(held.point_id, point)
    stays = held.status is ReservationStatus.RESERVED and not held.is_any_point
    return stays and point.is_working and not other.is_working


def _most_at_once(held: list[Reservation], wanted: Window) -> int:
    """Return the greatest number of reservations that hold one moment of the wanted window."""
    overlapping = [other for other in held if wanted.overlaps(Window(other.start_ms, other.end_ms))]
    moments_ms = [max(other.start_ms, wanted.start_ms) for other in overlapping]
    counts = (sum(other.start_ms <= at_ms < other.end_ms for other in overlapping) for at_ms in moments_ms)
    return max(counts, default=0)


def _waiting_starts_ms(point: Point, site: Site, driver_id: str, now_ms: int) -> list[int]:
    return [
        entry.window(now_ms).start_ms
        for entry in point.line.of_driver(driver_id)
        if entry.site_id == site.id or is_neighbour(point, entry.point_id or "")
    ]


def _other_days_in_week(starts_ms: list[int], wanted_ms: int, zone: str) -> int:
    """Return the number of days in the wanted day's week that have a start, or 0 if the wanted day already has a
    start.
    """
    wanted = local_day(wanted_ms, zone)
    days = {local_day(start_ms, zone) for start_ms in starts_ms}
    if wanted in days:
        return 0
    monday = wanted - (wanted - _FIRST_MONDAY) % 7
    return sum(monday <= day < monday + 7 for day in days)
