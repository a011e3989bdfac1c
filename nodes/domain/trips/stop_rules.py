"""Rules for a trip's stop on one point: prepare, then commit or abort as the coordinator decides.

Only its owner's giving up ends a prepared stop otherwise. This is two-phase commit with presumed abort (Mohan, Lindsay and Obermarck,
*Transaction Management in the R* Distributed Database Management System*, 1986).
"""

from collections.abc import Sequence

from nodes.domain.commands import AbortStop, CommitStop, PrepareStop, Reserve
from nodes.domain.events import Event, ReservationConfirmed, ReservationPrepared, ReservationReleased
from nodes.domain.point import Point
from nodes.domain.point_rules import released
from nodes.domain.refusals import Refusal, ReservationPending, UnknownReservation
from nodes.domain.reservation import ReservationStatus
from nodes.domain.reservation_rules import reserve

TRIP_ABORTED = "trip-aborted"
"""Release reason: the trip was aborted. An owner that is in doubt about another stop of the trip may rely on this."""
STOP_REPLACED = "stop-replaced"
"""Release reason: the trip uses another point for this stop. It says nothing about the trip's decision."""
COORDINATOR_REMOVED = "coordinator-removed"
"""Release reason: an operator has removed the coordinator, so no decision will come."""
WINDOW_OVER = "window-over"
"""Release reason: the window has passed without a decision, and is of no use to the trip."""


def decide_stop(point: Point, command: PrepareStop | CommitStop | AbortStop, now_ms: int) -> Sequence[Event] | Refusal:
    """Decide a command about a trip's stop."""
    match command:
        case PrepareStop():
            prepared = prepare(point, command, now_ms)
            return prepared if isinstance(prepared, Refusal) else [prepared]
        case CommitStop():
            confirmed = commit(point, command)
            if point.spec.retired_ms is None or isinstance(confirmed, Refusal):
                return confirmed
            return [*confirmed, released(point.reservations[command.reservation_id], now_ms)]
        case AbortStop():
            return abort(point, command, now_ms)


def prepare(point: Point, command: PrepareStop, now_ms: int) -> ReservationPrepared | Refusal:
    """Prepare a window, under the same rules as a reservation. Each stop is prepared at most once at a time."""
    if (prepared := point.in_doubt.get((command.trip_id, command.stop))) is not None:
        return ReservationPending(prepared, command.trip_id)
    reserved = reserve(point, Reserve(command.driver_id, command.start_ms, command.end_ms), now_ms)
    if isinstance(reserved, Refusal):
        return reserved
    return ReservationPrepared(
        reservation_id=reserved.reservation_id,
        driver_id=reserved.driver_id,
        start_ms=reserved.start_ms,
        end_ms=reserved.end_ms,
        price_per_kwh_minor=reserved.price_per_kwh_minor,
        currency=reserved.currency,
        created_ms=reserved.created_ms,
        trip_id=command.trip_id,
        trip_stop=command.stop,
        trip_points=command.points,
        by_operator=command.by_operator or None,
        tariff_id=reserved.tariff_id,
        time_zone=reserved.time_zone,
    )


def commit(point: Point, command: CommitStop) -> Sequence[Event] | Refusal:
    """Confirm a prepared window. Idempotent."""
    reservation = point.reservations.get(command.reservation_id)
    if reservation is None or reservation.trip_id != command.trip_id:
        return UnknownReservation(command.reservation_id)
    if reservation.status is not ReservationStatus.PENDING:
        return []
    return [ReservationConfirmed(reservation.id)]


def abort(point: Point, command: AbortStop, now_ms: int) -> Sequence[Event] | Refusal:
    """Release a prepared window. Refused as unknown if the stop isn't in doubt, so a confirmed stop is not changed."""
    reservation_id = point.in_doubt.get((command.trip_id, command.stop))
    if reservation_id is None:
        return UnknownReservation(f"stop {command.stop} of {command.trip_id}")
    reason = command.without_decision or (STOP_REPLACED if command.is_replaced else TRIP_ABORTED)
    released_ms = min(now_ms, point.reservations[reservation_id].end_ms)  # what lies behind its end may be another's
    return [ReservationReleased(reservation_id, ReservationStatus.REJECTED, released_ms, reason)]
