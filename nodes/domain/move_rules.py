"""Rules for moving a reservation: one event gives it another window on its point, or nothing changes."""

from collections.abc import Iterator, Sequence

from nodes.domain.calendar import Entry
from nodes.domain.commands import MoveReservation
from nodes.domain.events import Event, ReservationMoved
from nodes.domain.point import Point
from nodes.domain.refusals import (
    PointRestricted,
    Refusal,
    ReservationPending,
    TooLateToMove,
    UnknownReservation,
    WindowInPast,
    WindowInvalid,
    WindowTaken,
    WindowTooLong,
)
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.reservation_rules import START_TOLERANCE_MS, against_terms, out_of_service, reservation_of
from nodes.domain.tariffs.rules import Offer, offer


def move(point: Point, command: MoveReservation, now_ms: int) -> Sequence[Event] | Refusal:
    """Give a reservation another window, if the terms allow the window and it overlaps no other. Idempotent."""
    held = reservation_of(point, command.reservation_id, command.driver_id)
    if held is None:
        return UnknownReservation(command.reservation_id)
    if held.status is ReservationStatus.PENDING:
        return ReservationPending(held.id, held.trip_id or "")
    wished_ms = held.start_ms if command.start_ms is None else command.start_ms
    # A start that was a little in the past has become the time of its request. Asking for it again changes nothing.
    keeps_start = (
        wished_ms == held.start_ms or held.start_ms - START_TOLERANCE_MS <= wished_ms < held.start_ms <= now_ms
    )
    start_ms = held.start_ms if keeps_start else max(wished_ms, now_ms)
    end_ms = held.end_ms if command.end_ms is None else command.end_ms
    if keeps_start and end_ms == held.end_ms:
        return []
    if wished_ms >= end_ms:
        return WindowInvalid(wished_ms, end_ms)
    if end_ms <= now_ms or (not keeps_start and wished_ms < now_ms - START_TOLERANCE_MS):
        return WindowInPast(wished_ms, now_ms)
    refusal = (
        out_of_service(point)
        or _restricted(point, held, start_ms, end_ms)
        or too_late(point, held, start_ms, end_ms, now_ms)
        or _wrong_length(point, held, wished_ms, end_ms, now_ms)
        or _taken(point, held, start_ms, end_ms, now_ms)
    )
    if refusal is not None:
        return refusal
    price_minor, currency, tariff_id, zone, _ = price_after(point, held, start_ms)
    departure_ms = None if held.departure_ms is None else held.departure_ms + start_ms - held.start_ms
    window = held.id, held.driver_id, held.status, start_ms, end_ms
    return [ReservationMoved(*window, price_minor, currency, tariff_id, zone, departure_ms, command.by_operator)]


def too_late(point: Point, held: Reservation, start_ms: int, end_ms: int, now_ms: int) -> TooLateToMove | None:
    """Return the refusal of a move that would get round the cancellation deadline or a fee. Adding time is never late."""
    if held.status is ReservationStatus.ACTIVE:
        return None if start_ms == held.start_ms else TooLateToMove(held.start_ms)
    until_ms = point.cancel_until_ms(held)
    is_priced = held.tariff_id is not None and point.context.tariffs.versions[held.tariff_id].tariff.prices_reservations
    if is_priced and start_ms != held.start_ms:
        until_ms = min(until_ms, held.start_ms)  # from then on the driver owes the reservation's price
    gives_up_time = start_ms > held.start_ms or end_ms < held.end_ms
    return TooLateToMove(until_ms) if gives_up_time and now_ms > until_ms else None


def price_after(point: Point, held: Reservation, start_ms: int) -> Offer:
    """Return the price and tariff of a moved reservation.

    A reservation with a new start is priced like a new reservation, so that no price is kept for ever.
    """
    if start_ms == held.start_ms:
        return Offer(held.price_per_kwh_minor, held.currency, held.tariff_id, held.time_zone)
    return offer(point.context.tariffs, point.spec, held.driver_id, start_ms)


def _restricted(point: Point, held: Reservation, start_ms: int, end_ms: int) -> PointRestricted | None:
    """Return the refusal of a move to other time, if the point is now restricted to groups that exclude the driver."""
    takes_other_time = start_ms < held.start_ms or end_ms > held.end_ms
    return (
        PointRestricted() if takes_other_time and not point.context.tariffs.admits(point.id, held.driver_id) else None
    )


def _wrong_length(point: Point, held: Reservation, start_ms: int, end_ms: int, now_ms: int) -> Refusal | None:
    if held.status is not ReservationStatus.ACTIVE:
        return against_terms(point, start_ms, end_ms, now_ms)
    longest_s = point.spec.terms.max_window_s  # there is no shortest: a session can be stopped at any time
    is_too_long = end_ms > max(held.end_ms, start_ms + longest_s * 1000)
    return WindowTooLong(end_ms - start_ms, longest_s) if is_too_long else None


def _taken(point: Point, held: Reservation, start_ms: int, end_ms: int, now_ms: int) -> WindowTaken | None:
    """Return the refusal of an overlapping window, with the next free window if the reservation may move there."""
    taken = next(_others(point, held, start_ms), None)
    if taken is None or taken.start_ms >= end_ms:
        return None
    length_ms = end_ms - start_ms
    free_ms = start_ms
    for entry in _others(point, held, start_ms):
        if entry.start_ms >= free_ms + length_ms:
            break
        free_ms = entry.end_ms
    is_soon = free_ms <= now_ms + point.spec.terms.horizon_s * 1000
    is_offered = is_soon and too_late(point, held, free_ms, free_ms + length_ms, now_ms) is None
    other = point.reservations[taken.reservation_id]
    from_ms, until_ms = (free_ms, free_ms + length_ms) if is_offered else (None, None)
    return WindowTaken(taken.start_ms, taken.end_ms, from_ms, until_ms, other.open_ended, point.unused_until_ms(other))


def _others(point: Point, held: Reservation, from_ms: int) -> Iterator[Entry]:
    return (entry for entry in point.calendar.entries_from(from_ms) if entry.reservation_id != held.id)
