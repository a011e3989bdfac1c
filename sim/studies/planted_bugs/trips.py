"""Bugs in the two-phase commit of trips: a trip is reserved in part or twice, or a stop stays in doubt."""

from collections.abc import Callable, Coroutine
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.domain.commands import Command
    from nodes.domain.decide import Decision
    from nodes.domain.point import Point
    from nodes.domain.trips.trip import TripStatus
    from nodes.features.trips.coordinator import Coordinator
    from nodes.features.trips.participant import InDoubtStops
    from nodes.features.trips.trip_store import ActiveTrip, TripStore
    from nodes.requests.actions import ReadDecision
    from nodes.requests.request import Request
    from nodes.responses.response import Response


@planted_bug("nodes.domain.decide:decide", "P3", budget_seeds=100, needs_trips=True)
def promise_expires_alone(original: Callable[..., Decision], point: Point, command: Command, now_ms: int) -> Decision:
    """A participant aborts a prepared stop by itself when the window begins, although the trip may be confirmed.
    Reported as ``unilateral-end`` and ``half-a-trip``.
    """
    from nodes.domain.commands import Tick
    from nodes.domain.events import ReservationReleased
    from nodes.domain.reservation import ReservationStatus

    if isinstance(command, Tick):
        for stop in point.reservations.values():
            if stop.status is ReservationStatus.PENDING and stop.start_ms <= now_ms:
                return [ReservationReleased(stop.id, ReservationStatus.CANCELED, now_ms, "expired")]
    return original(point, command, now_ms)


@planted_bug(
    "nodes.features.trips.trip_store:TripStore.durable",
    "P3",
    budget_seeds=200,
    scenario=("crash_at_commit_share",),
    needs_trips=True,
)
async def commit_before_decision_is_durable(
    original: Callable[..., Coroutine[Any, Any, None]], trip_store: TripStore, active: ActiveTrip
) -> None:
    """Participants and the driver learn that a trip is confirmed before the decision is on the coordinator's disk; a
    crash loses the decision and leaves stops confirmed. Reported as ``half-a-trip`` and ``trip-lost``.
    """
    from nodes.domain.trips.trip import TripStatus

    if active.trip.status is not TripStatus.CONFIRMED or active.trip.is_settled:
        await original(trip_store, active)


@planted_bug("nodes.features.trips.coordinator:Coordinator.decide", "P3", budget_seeds=300, needs_trips=True)
async def every_stop_belongs(
    original: Callable[..., Coroutine[Any, Any, tuple[TripStatus, bool]]], coordinator: Coordinator, query: ReadDecision
) -> tuple[TripStatus, bool]:
    """A participant in doubt is told that its stop belongs to a confirmed trip, even if the trip got another point for
    this stop.

    Reported as ``half-a-trip`` (one stop too many).
    """
    from nodes.domain.trips.trip import TripStatus

    status, _ = await original(coordinator, query)
    return status, status is TripStatus.CONFIRMED


@planted_bug("nodes.features.trips.preparation:Preparation._request", "P4", budget_seeds=10, needs_trips=True)
def stops_share_a_key(original: Callable[..., Request], self: Any, at: int, index: int, point_id: str) -> Request:
    """A coordinator prepares all stops of a trip under one idempotency key. Reported as ``two-effects``."""
    return replace(original(self, at, index, point_id), key=original(self, 0, 0, point_id).key)


@planted_bug(
    "nodes.features.trips.trip_store:TripStore.known",
    "P4",
    budget_seeds=100,
    scenario=("repeat_share",),
    needs_trips=True,
)
async def key_under_way_not_joined(
    original: Callable[..., Coroutine[Any, Any, ActiveTrip | Response | None]],
    trip_store: TripStore,
    key: str,
    fingerprint: str,
) -> ActiveTrip | Response | None:
    """A repeated idempotency key whose trip is still being decided begins another trip. Reported as ``two-effects``,
    ``two-answers`` and ``refused-and-reserved``.
    """
    from nodes.features.trips.trip_store import ActiveTrip

    known = await original(trip_store, key, fingerprint)
    return None if isinstance(known, ActiveTrip) else known


@planted_bug(
    "nodes.features.trips.participant:InDoubtStops.start", "P8", budget_seeds=200, scenario=("crash",), needs_trips=True
)
def doubts_forgotten_in_a_crash(original: Callable[..., None], in_doubt: InDoubtStops) -> None:
    """After a restart a participant does not ask for the decision on stops prepared before the restart.

    Reported as ``in-doubt-leaked``.
    """
