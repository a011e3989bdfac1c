"""A site's limits per driver: reservations at the same time, and days per week."""

from collections.abc import Iterator, Sequence

from nodes.domain.calendar import Window
from nodes.domain.events import Event, ReservationMoved, ReservationPrepared, ReservationReserved
from nodes.domain.point import Point
from nodes.domain.refusals import Refusal, TooManyAtOnce, TooManyDays
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.reservation_rules import given_up, held_by, is_neighbour
from nodes.domain.sites.site import Site
from nodes.domain.tariffs.pricing.calendar import local_day
from nodes.domain.tariffs.rules import zone_of

OVER_LIMIT = "over-limit"
"""The reason of a reservation that was cancelled at its point's repair, because its driver has another by then."""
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
    moved = given_up(point, event)
    if moved is not None and moved.start_ms <= wanted.start_ms and wanted.end_ms <= moved.end_ms:
        return None  # giving up time is allowed, even if the limits were lowered meanwhile
    return refusal_of_window(point, event.driver_id, wanted, now_ms, moved)


def refusal_of_window(
    point: Point, driver_id: str, wanted: Window, now_ms: int, moved: Reservation | None = None
) -> Refusal | None:
    """Return the refusal of one more window of a driver. ``moved`` is the reservation that would get the window."""
    site = point.context.site_of(point.id)
    if site is None or not (site.max_parallel_reservations or site.max_days_per_week):
        return None
    held = [reservation for reservation in held_at_site(point, driver_id) if reservation is not moved]
    if site.max_parallel_reservations and _most_at_once(held, wanted) >= site.max_parallel_reservations:
        return TooManyAtOnce(site.max_parallel_reservations)
    if not site.max_days_per_week:
        return None
    booked_ms = [
        *(reservation.start_ms for reservation in held),
        *point.context.used_days.starts_ms(site.id, driver_id),
    ]
    with_waiting_ms = [*booked_ms, *_waiting_starts_ms(point, site, driver_id, now_ms)]
    # An entry secures no day against the driver's reservations, which a repair may have given back meanwhile.
    zone = zone_of(point.spec, site) or "UTC"
    other_days = max(
        _other_days_in_week(starts_ms, wanted.start_ms, zone) for starts_ms in (booked_ms, with_waiting_ms)
    )
    return TooManyDays(site.max_days_per_week) if other_days >= site.max_days_per_week else None


def refusal_of_relocation(target: Point, held: Reservation, now_ms: int) -> Refusal | None:
    """Return the refusal of a relocation that adds a reservation which the limits of the target's site haven't counted.

    Such a reservation is stranded, or comes from outside the site.
    """
    if is_neighbour(target, held.point_id) and not _is_stranded(target, held):
        return None
    return refusal_of_window(target, held.driver_id, Window(held.start_ms, held.end_ms), now_ms, held)


def beyond_limits(point: Point) -> Iterator[Reservation]:
    """Yield the reservations that name a point and take their drivers beyond the site's limits, the latest first.

    The caller may release each reservation before taking the next.
    """
    site = point.context.site_of(point.id)
    if site is None or not (site.max_parallel_reservations or site.max_days_per_week):
        return
    for held in sorted(filter(_stays_at_failure, point.reservations.values()), key=lambda held: -held.start_ms):
        others = _usable_beside(point, site, held)
        at_once = _most_at_once(others, Window(held.start_ms, held.end_ms))
        if 0 < (site.max_parallel_reservations or 0) <= at_once or _takes_a_day_too_many(point, site, held, others):
            yield held


def _usable_beside(point: Point, site: Site, held: Reservation) -> list[Window]:
    """Return the other windows that a reservation's driver can use at the site, or will get back by a relocation.

    The driver's other reservations of that point and day are left out, because cancelling only one would free no day.
    Overdue reservations count only against each other, because they all return if the clock is corrected.
    """
    zone = zone_of(point.spec, site) or "UTC"
    own = (point.id, local_day(held.start_ms, zone))
    with_overdue = point.context.holdings.get(held.driver_id, {}).values()
    in_force = with_overdue if held.id in point.overdue else held_by(point, held.driver_id)
    windows = [
        Window(other.start_ms, other.end_ms)
        for other in in_force
        if is_neighbour(point, other.point_id)
        and not _is_stranded(point, other)
        and (other.point_id, local_day(other.start_ms, zone)) != own
    ]
    relocating = (
        entry for entry in point.context.line.of_driver(held.driver_id) if entry.replaces and entry.site_id == site.id
    )
    return [*windows, *(entry.window(point.updated_ms) for entry in relocating)]


def _takes_a_day_too_many(point: Point, site: Site, held: Reservation, others: list[Window]) -> bool:
    starts_ms = [*(other.start_ms for other in others), *point.context.used_days.starts_ms(site.id, held.driver_id)]
    other_days = _other_days_in_week(starts_ms, held.start_ms, zone_of(point.spec, site) or "UTC")
    return 0 < (site.max_days_per_week or 0) <= other_days


def held_at_site(point: Point, driver_id: str) -> list[Reservation]:
    """Return a driver's reservations at a point and its site, except reservations that a broken point has made
    useless.
    """
    return [
        held
        for held in held_by(point, driver_id)
        if is_neighbour(point, held.point_id) and not (point.is_working and _is_stranded(point, held))
    ]


def _is_stranded(point: Point, held: Reservation) -> bool:
    """Whether a reservation is for another point that doesn't work, and won't be relocated."""
    other = point.context.points.get(held.point_id, point)
    return _stays_at_failure(held) and other is not point and not other.is_working


def _stays_at_failure(held: Reservation) -> bool:
    return held.status is ReservationStatus.RESERVED and not held.is_any_point


def _most_at_once(held: Sequence[Reservation | Window], wanted: Window) -> int:
    """Return the greatest number of reservations that hold one moment of the wanted window."""
    overlapping = [other for other in held if wanted.overlaps(Window(other.start_ms, other.end_ms))]
    moments_ms = [max(other.start_ms, wanted.start_ms) for other in overlapping]
    counts = (sum(other.start_ms <= at_ms < other.end_ms for other in overlapping) for at_ms in moments_ms)
    return max(counts, default=0)


def _waiting_starts_ms(point: Point, site: Site, driver_id: str, now_ms: int) -> list[int]:
    return [
        entry.window(now_ms).start_ms
        for entry in point.context.line.of_driver(driver_id)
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
