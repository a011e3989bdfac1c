"""Rules that limit what one driver holds: the terms of the point that is asked, for all points of its node together.

They are exact because a node decides and applies one command at a time, whichever point it is for.
"""

from collections.abc import Sequence

from nodes.domain.events import Event, ReservationMoved, ReservationPrepared, ReservationReserved
from nodes.domain.point import Point
from nodes.domain.refusals import Refusal, TooManyReservations, TooMuchReserved
from nodes.domain.reservation import Reservation, ReservationStatus


def over_limit(point: Point, events: Sequence[Event], now_ms: int) -> Refusal | None:
    """Return the refusal of a driver's command whose events would give them more than the terms allow."""
    terms, event = point.spec.terms, events[0] if events else None
    if not isinstance(event, (ReservationReserved, ReservationPrepared, ReservationMoved)):
        return None
    held, wanted_ms = held_by(point, event.driver_id), _time_left_ms(event, now_ms)
    if isinstance(event, ReservationMoved):
        if wanted_ms <= _time_left_ms(point.reservations[event.reservation_id], now_ms):
            return None  # also if the limit was lowered meanwhile
        held = [each for each in held if each.id != event.reservation_id]
    else:
        if len(events) > 1:  # a walk-in: reservations for later don't keep a driver from charging now
            held = [each for each in held if each.status is ReservationStatus.ACTIVE]
            if not held:
                return None
        if 0 < terms.max_reservations <= len(held):
            return TooManyReservations(len(held), terms.max_reservations)
    total_ms = wanted_ms + sum(_time_left_ms(each, now_ms) for each in held)
    return TooMuchReserved(total_ms, terms.max_reserved_s) if 0 < terms.max_reserved_s * 1000 < total_ms else None


def held_by(point: Point, driver_id: str) -> list[Reservation]:
    """Return the driver's reservations in force at the point's node, also stops in doubt and those of running sessions."""
    return list(point.holdings.get(driver_id, {}).values())


def _time_left_ms(
    window: Reservation | ReservationReserved | ReservationPrepared | ReservationMoved, now_ms: int
) -> int:
    return max(0, window.end_ms - max(window.start_ms, now_ms))
