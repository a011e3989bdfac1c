"""Bugs in moving a reservation, and in the limits on a driver's reservations."""

from collections.abc import Callable
from typing import TYPE_CHECKING

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.actors.envelopes import Envelope
    from nodes.actors.point_actor import PointActor
    from nodes.domain.commands import MoveReservation
    from nodes.domain.point import Point
    from nodes.domain.refusals import TooLateToMove
    from nodes.domain.reservation import Reservation
    from nodes.domain.tariffs.rules import Offer
    from nodes.responses.response import Response


@planted_bug("nodes.actors.point_actor:PointActor._act", "P4", budget_seeds=20)
def refused_move_gives_up(
    original: Callable[..., Response], actor: PointActor, envelope: Envelope, now_ms: int
) -> Response:
    """A move cancels first and reserves afterwards, so the old window is lost if the new window is taken.

    Reported as ``move-gave-up``.
    """
    from nodes.domain.commands import Cancel, MoveReservation
    from nodes.domain.decide import decide
    from nodes.domain.refusals import Refusal, WindowTaken
    from nodes.responses.problems import is_refusal

    response = original(actor, envelope, now_ms)
    action = envelope.request.action
    if isinstance(action, MoveReservation) and is_refusal(response, WindowTaken):
        released = decide(actor.point, Cancel(action.reservation_id), now_ms)
        if not isinstance(released, Refusal):
            actor._change(released, now_ms, None)
    return response


@planted_bug("nodes.domain.move_rules:move", "P4", budget_seeds=20)
def move_without_end_grows(
    original: Callable[..., object], point: Point, command: MoveReservation, now_ms: int
) -> object:
    """A move that names only a start also makes the reservation longer. Reported as ``move-changed-end``."""
    from dataclasses import replace

    held = point.reservations.get(command.reservation_id)
    is_grown = held is not None and command.end_ms is None and command.start_ms != held.start_ms
    return original(point, replace(command, end_ms=held.end_ms + 7_000) if held and is_grown else command, now_ms)


@planted_bug("nodes.actors.point_actor:PointActor._version_refusal", "P5", budget_seeds=20)
def late_change_obeyed(
    original: Callable[..., Response | None], actor: PointActor, envelope: Envelope, now_ms: int
) -> None:
    """A point ignores ``if_version``, so a delayed request overwrites a later one. Reported as ``version-ignored``."""


@planted_bug("nodes.domain.move_rules:price_after", "P9", budget_seeds=20, needs_tariffs=True)
def moved_at_old_price(original: Callable[..., Offer], point: Point, held: Reservation, start_ms: int) -> Offer:
    """A reservation keeps the original tariff however far the reservation is moved. Reported as ``tariff-differs``."""
    return original(point, held, held.start_ms)


@planted_bug("nodes.domain.move_rules:too_late", "P9", budget_seeds=20, needs_tariffs=True)
def move_dodges_fee(
    original: Callable[..., TooLateToMove | None],
    point: Point,
    held: Reservation,
    start_ms: int,
    end_ms: int,
    now_ms: int,
) -> TooLateToMove | None:
    """A late driver moves the start, and pays nothing for the time already kept free. Reported as ``fee-dodged``."""
    return original(point, held, start_ms, end_ms, min(now_ms, held.start_ms))


@planted_bug("nodes.domain.reservation_rules:held_by", "P8", budget_seeds=20, needs_trips=True)
def limit_per_point(original: Callable[..., list[Reservation]], point: Point, driver_id: str) -> list[Reservation]:
    """A driver's limits count only the reservations at the requested point. Reported as ``over-driver-limit``."""
    return [held for held in original(point, driver_id) if held.point_id == point.id]
