"""Rules for reservations: reserve a window, cancel, and how much one driver may hold."""

from collections.abc import Iterable, Sequence, Sized
from dataclasses import replace

from nodes.domain import ids
from nodes.domain.calendar import Entry, Window
from nodes.domain.commands import Cancel, Reserve, ReserveNow
from nodes.domain.events import Event, ReservationMoved, ReservationPrepared, ReservationReleased, ReservationReserved
from nodes.domain.point import Point
from nodes.domain.refusals import (
    DepartureTooEarly,
    PointOccupied,
    PointRestricted,
    PointUnavailable,
    Refusal,
    ReservationOver,
    ReservationPending,
    TooLateToCancel,
    TooManyReservations,
    TooMuchReserved,
    UnknownReservation,
    WindowBeyondHorizon,
    WindowInPast,
    WindowInvalid,
    WindowTaken,
    WindowTooLong,
    WindowTooShort,
)
from nodes.domain.reservation import MOVED, Reservation, ReservationStatus
from nodes.domain.tariffs.rules import offer
from nodes.domain.waiting.entry import WaitingEntry

OPEN_ENDED_S = 7_200
"""Length of the first window of a driver who names no end.

Most cars are charged by then, and other drivers can plan around the window.
"""
OPEN_ENDED_STEP_S = 300
"""Minimum extension of an open-ended window, for points without ``late_stop_s``.

Shorter steps would write events all the time.
"""
START_TOLERANCE_MS = 60_000
"""How far in the past a window may start, because requests take time and clocks differ.

Such a window starts now. Its length is checked as requested.
"""


def reserve(point: Point, command: Reserve, now_ms: int) -> ReservationReserved | Refusal:
    """Reserve a window, if the point's terms allow the reservation and the window is free."""
    if (unavailable := out_of_service(point)) is not None:
        return unavailable
    if point.spec.is_restricted and not point.context.tariffs.admits(point.id, command.driver_id):
        return PointRestricted()
    if command.start_ms >= command.end_ms:
        return WindowInvalid(command.start_ms, command.end_ms)
    if command.start_ms < now_ms - START_TOLERANCE_MS or command.end_ms <= now_ms:
        return WindowInPast(command.start_ms, now_ms)
    if (unlawful := against_terms(point, command.start_ms, command.end_ms, now_ms)) is not None:
        return unlawful
    start_ms = max(command.start_ms, now_ms)
    end_ms = command.end_ms
    if (too_early := departure_too_early(command.departure_ms, start_ms)) is not None:
        return too_early
    if point.calendar.conflict(start_ms, end_ms) is not None:
        return window_taken(point, start_ms, end_ms, now_ms)
    price_minor, currency, tariff_id, zone, _ = offer(point.context.tariffs, point.spec, command.driver_id, start_ms)
    return ReservationReserved(
        reservation_id=ids.reservation_id(point.id, point.id_epoch, point.seq + 1),
        driver_id=command.driver_id,
        start_ms=start_ms,
        end_ms=end_ms,
        price_per_kwh_minor=price_minor,
        currency=currency,
        created_ms=now_ms,
        departure_ms=command.departure_ms,
        wanted_wh=command.wanted_wh,
        tariff_id=tariff_id,
        time_zone=zone,
        by_operator=command.by_operator or None,
    )


def departure_too_early(departure_ms: int | None, start_ms: int) -> DepartureTooEarly | None:
    """Return a refusal if the stated departure is before ``start_ms``, the start of the charge."""
    if departure_ms is not None and departure_ms < start_ms - START_TOLERANCE_MS:
        return DepartureTooEarly(departure_ms, start_ms)
    return None


def reserve_now(point: Point, command: ReserveNow, now_ms: int) -> ReservationReserved | Refusal:
    """Reserve from now on, for as long as requested, allowed and free."""
    terms = point.spec.terms
    end_ms = now_ms + min(command.duration_s, terms.max_window_s) * 1000
    taken = point.calendar.conflict(now_ms, end_ms)
    if taken is not None and taken.start_ms >= now_ms + terms.min_window_s * 1000:
        end_ms = taken.start_ms
    wish = Reserve(command.driver_id, now_ms, end_ms, command.departure_ms, command.wanted_wh, command.by_operator)
    reserved = reserve(point, wish, now_ms)
    return reserved if isinstance(reserved, Refusal) else replace(reserved, is_for_now=True)


def reserve_open_ended(point: Point, driver_id: str, now_ms: int) -> ReservationReserved | Refusal:
    """Reserve from now on for a driver who plugs in and names no end: for two hours, or less if the terms or the next
    reservation require it. ``extended_end_ms`` extends the window while the car charges.
    """
    terms = point.spec.terms
    next_start_ms = point.calendar.next_start(now_ms)
    end_ms = now_ms + 1000 * max(terms.min_window_s, min(OPEN_ENDED_S, terms.max_window_s))
    end_ms = end_ms if next_start_ms is None else min(end_ms, next_start_ms)
    if end_ms < (shortest_ms := now_ms + terms.min_window_s * 1000):
        return out_of_service(point) or window_taken(point, now_ms, shortest_ms, now_ms)
    reserved = reserve(point, Reserve(driver_id, now_ms, end_ms), now_ms)
    return reserved if isinstance(reserved, Refusal) else replace(reserved, open_ended=True)


def extended_end_ms(point: Point, reservation: Reservation, now_ms: int) -> int:
    """Return the extended end of a window whose session overruns, or the present end if no extension is possible.

    A window is extended once, by ``late_stop_s``. An open-ended window is extended until its end lies in the future
    again, up to the longest window. No extension reaches into another reservation.
    """
    terms = point.spec.terms
    end_ms = reservation.end_ms
    if reservation.open_ended:
        step_ms = 1000 * max(terms.late_stop_s, OPEN_ENDED_STEP_S)
        end_ms += step_ms * (1 + (now_ms - end_ms) // step_ms)
        end_ms = min(end_ms, reservation.start_ms + terms.max_window_s * 1000)
    elif not reservation.extended:
        end_ms += terms.late_stop_s * 1000
    next_start_ms = point.calendar.next_start(reservation.end_ms)
    return max(reservation.end_ms, end_ms if next_start_ms is None else min(end_ms, next_start_ms))


def cancel(point: Point, command: Cancel, now_ms: int) -> Sequence[Event] | Refusal:
    """Cancel a reservation, if the terms still allow it."""
    reservation = point.reservations.get(command.reservation_id)
    if reservation is None or not may_cancel(command, reservation):
        return UnknownReservation(command.reservation_id)
    if reservation.status is ReservationStatus.PENDING:
        return ReservationPending(reservation.id, reservation.trip_id or "")
    if reservation.status is not ReservationStatus.RESERVED:
        return ReservationOver(reservation.id, reservation.status)
    until_ms = point.cancel_until_ms(reservation)
    if point.has_charged_nearby(reservation):
        reason = "charged-nearby"
    elif now_ms > until_ms and not command.ignores_deadline:
        return TooLateToCancel(until_ms)
    elif command.by_operator:
        reason = MOVED if command.is_moved else "operator"
    else:
        reason = "driver" if reservation.entry_id is None else "declined"
    released_ms = min(now_ms, reservation.start_ms) if point.is_held(reservation) else now_ms  # a later time has a fee
    return [ReservationReleased(reservation.id, ReservationStatus.CANCELED, released_ms, reason)]


def unused(point: Point, reservation: Reservation) -> ReservationReleased:
    """Release a reservation whose driver hasn't come. Only a no-show costs anything."""
    status = ReservationStatus.CANCELED
    if point.has_charged_nearby(reservation):
        reason = "charged-nearby"
    elif point.is_excused(reservation):
        reason = "point-unavailable"
    elif reservation.entry_id is not None:
        reason = "not-taken"
    else:
        status = ReservationStatus.NO_SHOW
        reason = "no-show"
    return ReservationReleased(reservation.id, status, point.no_show_ms(reservation), reason)


def may_cancel(command: Cancel, reservation: Reservation) -> bool:
    """Whether the caller may cancel the reservation. Other callers are told that the reservation does not exist."""
    if command.driver_id not in (None, reservation.driver_id):
        return False
    return command.coordinator in (None, ids.owner_of(reservation.trip_id or ""))


def out_of_service(point: Point) -> PointUnavailable | None:
    """Return the refusal if the point is under maintenance or faulty."""
    status = point.out_of_service
    return None if status is None else PointUnavailable(status)


def point_occupied(point: Point, holder: Entry) -> PointOccupied:
    """Return the refusal of a start while another reservation holds the point."""
    held = point.reservations[holder.reservation_id]
    return PointOccupied(holder.end_ms, held.open_ended, point.unused_until_ms(held))


def window_taken(point: Point, start_ms: int, end_ms: int, now_ms: int) -> WindowTaken:
    """Return the refusal of an overlapping window, with the next free window of that length."""
    taken = point.calendar.conflict(start_ms, end_ms)
    assert taken is not None
    length_ms = end_ms - start_ms
    free_ms = point.calendar.next_free(start_ms, length_ms).start_ms
    is_soon = free_ms <= now_ms + point.spec.terms.horizon_s * 1000
    held = point.reservations[taken.reservation_id]
    return WindowTaken(
        taken_start_ms=taken.start_ms,
        taken_end_ms=taken.end_ms,
        next_free_start_ms=free_ms if is_soon else None,
        next_free_end_ms=free_ms + length_ms if is_soon else None,
        open_ended=held.open_ended,
        no_show_ms=point.unused_until_ms(held),
    )


def reservation_of(point: Point, reservation_id: str, driver_id: str | None) -> Reservation | None:
    """Return the reservation in force, if it exists and is the given driver's."""
    reservation = point.reservations.get(reservation_id)
    if reservation is None or driver_id not in (None, reservation.driver_id):
        return None
    return reservation


def against_terms(point: Point, start_ms: int, end_ms: int, now_ms: int) -> Refusal | None:
    """Return a refusal if the point's terms don't allow the window, else None."""
    terms = point.spec.terms
    length_ms = end_ms - start_ms
    if length_ms < terms.min_window_s * 1000:
        return WindowTooShort(length_ms, terms.min_window_s)
    if length_ms > terms.max_window_s * 1000:
        return WindowTooLong(length_ms, terms.max_window_s)
    latest_start_ms = now_ms + terms.horizon_s * 1000
    if start_ms > latest_start_ms:
        return WindowBeyondHorizon(start_ms, latest_start_ms)
    return None


def over_limit(point: Point, events: Sequence[Event], now_ms: int) -> Refusal | None:
    """Return a refusal if a command's events would give the driver more reservations or time than the terms allow.

    The terms of the requested point apply to the driver's total over all points of the node. The check is exact,
    because a node decides and applies one command at a time, whichever point the command is for.
    """
    event = events[0] if events else None
    if not isinstance(event, (ReservationReserved, ReservationPrepared, ReservationMoved)):
        return None
    wanted = Window(event.start_ms, event.end_ms)
    if (moved := given_up(point, event)) is not None:
        if _time_left_ms(wanted, now_ms) <= _time_left_ms(moved, now_ms):
            return None  # also if the limit was lowered meanwhile
        others = [held for held in _counted(point, event.driver_id, wanted, now_ms) if held is not moved]
        return _too_much(point, [*others, wanted], now_ms)
    if len(events) > 1:  # a walk-in: reservations for later don't keep a driver from charging now
        charging = [held for held in held_by(point, event.driver_id) if held.status is ReservationStatus.ACTIVE]
        if not charging:
            return None
        return _too_many(point, charging) or _too_much(point, [*charging, wanted], now_ms)
    return over_limit_with(point, event.driver_id, wanted, now_ms)


def given_up(point: Point, event: ReservationReserved | ReservationPrepared | ReservationMoved) -> Reservation | None:
    """Return the reservation whose window a driver gives up for an event's window, at this point or at another."""
    if isinstance(event, ReservationReserved):
        return point.context.holdings.get(event.driver_id, {}).get(event.replaces or "")
    return point.reservations.get(event.reservation_id)


def over_limit_with(point: Point, driver_id: str, wanted: Window, now_ms: int) -> Refusal | None:
    """Return the refusal of one more reservation or waiting entry of a driver, if the terms don't allow it."""
    terms = point.spec.terms
    if not (terms.max_reservations or terms.max_reserved_s):
        return None
    counted = _counted(point, driver_id, wanted, now_ms)
    return _too_many(point, counted) or _too_much(point, [*counted, wanted], now_ms)


def held_by(point: Point, driver_id: str) -> list[Reservation]:
    """Return the driver's reservations in force at the point's node, including stops in doubt and active
    reservations, but without overdue ones.
    """
    in_force = point.context.holdings.get(driver_id, {}).values()
    return [held for held in in_force if held.id not in point.context.points.get(held.point_id, point).overdue]


def entries_there(point: Point, driver_id: str, window: Window, now_ms: int) -> list[WaitingEntry]:
    """Return a driver's waiting entries that overlap a window, at the point or its site.

    A reservation of the window ends these entries.
    """
    overlapping = (entry for entry in point.context.line.of_driver(driver_id) if entry.window(now_ms).overlaps(window))
    site_id = point.spec.site_id
    return [
        entry
        for entry in overlapping
        if (entry.site_id == site_id if entry.point_id is None else is_neighbour(point, entry.point_id))
    ]


def is_neighbour(point: Point, other_id: str) -> bool:
    """Whether ``other_id`` is the point itself, or a point of the same site."""
    site = point.context.site_of(other_id)
    return other_id == point.id or (site is not None and site.id == point.spec.site_id)


def _counted(point: Point, driver_id: str, wanted: Window, now_ms: int) -> list[Reservation | Window]:
    """Return the reservations and waiting windows that count towards a driver's limits beside a wanted window.

    Waiting entries that the wanted window would end are left out.
    """
    ending = {entry.id for entry in entries_there(point, driver_id, wanted, now_ms)}
    waiting = (entry.window(now_ms) for entry in point.context.line.of_driver(driver_id) if entry.id not in ending)
    return [*held_by(point, driver_id), *waiting]


def _too_many(point: Point, held: Sized) -> TooManyReservations | None:
    most = point.spec.terms.max_reservations
    return TooManyReservations(len(held), most) if 0 < most <= len(held) else None


def _too_much(point: Point, windows: Iterable[Reservation | Window], now_ms: int) -> TooMuchReserved | None:
    most_s = point.spec.terms.max_reserved_s
    total_ms = sum(_time_left_ms(window, now_ms) for window in windows)
    return TooMuchReserved(total_ms, most_s) if 0 < most_s * 1000 < total_ms else None


def _time_left_ms(window: Reservation | Window, now_ms: int) -> int:
    return max(0, window.end_ms - max(window.start_ms, now_ms))
