"""Rules for the line: whether a request or an entry fits a point, and who must give way to an entry."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from nodes.domain.calendar import Window
from nodes.domain.commands import Reserve, ReserveAny
from nodes.domain.events import Event, ReservationMoved, ReservationPrepared, ReservationReserved
from nodes.domain.point import Point
from nodes.domain.refusals import (
    AlreadyBooked,
    NoPointFits,
    OthersWaiting,
    PointOccupied,
    RecordChanged,
    Refusal,
    TooManyDays,
    TooManyReservations,
    TooMuchReserved,
    WindowBeyondHorizon,
    WindowTaken,
    WindowTooLong,
)
from nodes.domain.reservation_rules import entries_there, over_limit_with, reserve
from nodes.domain.waiting.entry import WaitingEntry, asked_window
from nodes.domain.waiting.site_limits import held_at_site, refusal_of_window

READY_WITHIN_MS = 900_000
"""A point whose station is offline, unavailable or occupied is given to nobody for a window that begins within this time."""
DRIVER_RETRY_MS = 4_000
"""Interval at which a point retries an entry that fails only because of its driver's other bookings.

Retries are needed because those bookings end at other points.
"""
TAKEN = (WindowTaken, PointOccupied)
"""The refusals which mean only that the point is taken: a free point would have served the request."""


class LookAgain(NamedTuple):
    """A request to retry an entry at ``at_ms``: its window is free, and it may fit by then without a change of the
    point.
    """

    at_ms: int


def suits(point: Point, wish: ReserveAny | WaitingEntry) -> bool:
    """Whether a point matches the point, or the site and connector, that a request or entry asks for."""
    if wish.point_id is not None:
        return wish.point_id == point.id
    spec = point.spec
    return spec.site_id == wish.site_id and spec.retired_ms is None and wish.connector in (None, spec.connector)


def reserve_any(point: Point, command: ReserveAny, now_ms: int) -> ReservationReserved | Refusal:
    """Reserve the whole window or duration at this point."""
    if not suits(point, command):
        return NoPointFits()
    window = asked_window(command.start_ms, command.end_ms, command.duration_s, now_ms)
    entry_ids = [entry.id for entry in entries_there(point, command.driver_id, window, now_ms)]
    if command.instead_of not in (None, *entry_ids):
        return RecordChanged()
    if others := [entry_id for entry_id in entry_ids if entry_id != command.instead_of]:
        return AlreadyBooked(others[0])
    reserved = _reserve(point, command, window, now_ms)
    if isinstance(reserved, ReservationReserved) and _is_held_back(point, window.start_ms, now_ms):
        return PointOccupied(now_ms)
    return reserved


def bookings(point: Point, now_ms: int) -> Iterator[ReservationReserved | LookAgain]:
    """Yield a reservation for each entry that fits, oldest first.

    The caller must apply each reservation before taking the next.
    """
    for entry, window in _with_free_time(point, now_ms):
        if _is_held_back(point, window.start_ms, now_ms):
            continue
        reserved = _reserve(point, entry, window, now_ms)
        if isinstance(reserved, ReservationReserved):
            yield replace(reserved, entry_id=entry.id, replaces=entry.replaces)
        elif (later_ms := _retry_ms(point, reserved, window, now_ms)) is not None and later_ms > now_ms:
            yield LookAgain(later_ms)


def _retry_ms(point: Point, refusal: Refusal, window: Window, now_ms: int) -> int | None:
    """Return when a refusal may end although the point doesn't change; None: never."""
    terms = point.spec.terms
    if isinstance(refusal, WindowBeyondHorizon):
        return window.start_ms - terms.horizon_s * 1000
    if isinstance(refusal, WindowTooLong):
        return window.end_ms - terms.max_window_s * 1000  # what is left of it is short enough by then
    if isinstance(refusal, (AlreadyBooked, TooManyReservations, TooMuchReserved, TooManyDays)):
        return now_ms + DRIVER_RETRY_MS
    return None


def others_waiting(point: Point, events: Sequence[Event], now_ms: int) -> OthersWaiting | None:
    """Return the refusal of a booking that would overtake an entry which waits only for the point's station."""
    event = events[0] if events else None
    if not isinstance(event, (ReservationReserved, ReservationPrepared, ReservationMoved)):
        return None
    wanted = Window(event.start_ms, event.end_ms)
    for entry, window in _with_free_time(point, now_ms):
        if window.overlaps(wanted) and not isinstance(_reserve(point, entry, window, now_ms), Refusal):
            return None if entry.driver_id == event.driver_id else OthersWaiting()
    return None


def is_promised(point: Point, wanted: Window, now_ms: int) -> bool:
    """Whether a relocated reservation is on its way to the point, and will take some of a window that is still free."""
    waiting = _with_free_time(point, now_ms)
    return any(entry.replaces is not None and window.overlaps(wanted) for entry, window in waiting)


def _with_free_time(point: Point, now_ms: int) -> Iterator[tuple[WaitingEntry, Window]]:
    """Yield the entries whose window is free at the point, oldest first.

    This is a cheap filter for entries that ``reserve`` would refuse.
    """
    if point.out_of_service is not None:
        return
    entries = point.context.line.entries
    conflict = point.calendar.conflict
    for entry in point.context.line.waiting_for(point.spec.site_id, [point.id]):
        # As ``entry.window``, which takes twice as long: this runs for thousands.
        start_ms = entry.start_ms if entry.start_ms is not None and entry.start_ms > now_ms else now_ms
        end_ms = entry.end_ms or now_ms + (entry.duration_s or 0) * 1000
        if conflict(start_ms, end_ms) is not None:
            continue
        is_waiting = now_ms < entry.wait_until_ms and entry.id in entries
        if is_waiting and suits(point, entry) and point.context.tariffs.admits(point.id, entry.driver_id):
            yield entry, Window(start_ms, end_ms)


def _reserve(
    point: Point, wish: ReserveAny | WaitingEntry, window: Window, now_ms: int
) -> ReservationReserved | Refusal:
    """Reserve a window for a request or an entry.

    ``WindowTaken`` is returned only if no other refusal applies, because only then may the driver wait.
    """
    driver_id = wish.driver_id
    by_operator = isinstance(wish, ReserveAny) and wish.by_operator
    reserved = reserve(point, Reserve(driver_id, *window, wish.departure_ms, wish.wanted_wh, by_operator), now_ms)
    if not isinstance(reserved, (ReservationReserved, WindowTaken)):
        return reserved
    if isinstance(reserved, ReservationReserved) and wish.site_id is not None:
        reserved = replace(reserved, is_any_point=True, asked_connector=wish.connector)
    if isinstance(reserved, ReservationReserved) and wish.end_ms is None:
        reserved = replace(reserved, is_for_now=True)
    if isinstance(wish, WaitingEntry) and wish.replaces is not None:
        return reserved  # the driver had this time before, so no limit applies
    for held in held_at_site(point, driver_id):
        if window.overlaps(Window(held.start_ms, held.end_ms)):
            return AlreadyBooked(held.id)
    over_limit = over_limit_with(point, driver_id, window, now_ms) or refusal_of_window(
        point, driver_id, window, now_ms
    )
    return over_limit or reserved


def _is_held_back(point: Point, start_ms: int, now_ms: int) -> bool:
    return point.station_state is not None and start_ms < now_ms + READY_WITHIN_MS
