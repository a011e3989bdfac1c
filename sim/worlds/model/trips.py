"""Trips with several stops, which are reserved all or none."""

from collections import Counter
from dataclasses import fields

from nodes.domain.commands import AbortStop, Cancel, CommitStop, PrepareStop
from nodes.domain.ids import trip_id
from nodes.domain.refusals import Refusal
from nodes.domain.reservation import Reservation
from nodes.domain.trips.trip import TripStatus, first_overlap
from nodes.requests.actions import CancelTrip, PlanTrip, StopWish
from nodes.responses.problem_types import PROBLEM_TYPES, ProblemType
from nodes.responses.problems import NO_POINT_FITS, STOPS_OVERLAP, TRIP_OVER, type_of
from nodes.responses.record_json import reservation_json
from sim.fleet.client.request_outcome import RequestOutcome
from sim.fleet.client.target import PointSearch
from sim.records.history import Json
from sim.worlds.model.points import ModelPoints

_CANDIDATES_MAX = 10
"""Maximum number of points tried for a stop near a place, like a node's ``trip_candidates_max``."""
_TRIPS_KEPT = 20_000
"""Number of confirmed trips that are remembered for cancellation. Older trips are assumed to be over."""


class ModelTrips:
    """Plans and cancels trips by the domain's rules for stops: prepare all of them, then commit or abort."""

    def __init__(self, points: ModelPoints) -> None:
        self._points = points
        self._begun: Counter[str] = Counter()
        """Number of trips by coordinator."""
        self._stops: dict[str, list[tuple[str, str]]] = {}
        """Points and reservations of the confirmed trips, oldest first."""

    def plan(self, coordinator: str, wish: PlanTrip, now_ms: int) -> RequestOutcome:
        """Reserve all stops of a trip, or none."""
        if (at := first_overlap([(stop.start_ms, stop.end_ms) for stop in wish.stops])) is not None:
            return _failed(STOPS_OVERLAP, stop=at)
        self._begun[coordinator] += 1
        identifier = trip_id(coordinator, 1, self._begun[coordinator])
        prepared: list[Reservation] = []
        for at, stop in enumerate(wish.stops):
            found = self._prepare(identifier, at, wish.driver_id, stop, now_ms)
            if isinstance(found, Reservation):
                prepared.append(found)
                continue
            for number, reservation in enumerate(prepared):
                self._points[reservation.point_id].execute(AbortStop(identifier, number), now_ms)
            kind = NO_POINT_FITS if found is None else type_of(type(found))
            members = {} if found is None else {field.name: getattr(found, field.name) for field in fields(found)}
            return _failed(kind, **members | {"trip_id": identifier, "stop": at})
        for reservation in prepared:
            self._points[reservation.point_id].execute(CommitStop(reservation.id, identifier), now_ms)
        self._stops[identifier] = [(reservation.point_id, reservation.id) for reservation in prepared]
        if len(self._stops) > _TRIPS_KEPT:
            del self._stops[next(iter(self._stops))]
        stops = [reservation_json(reservation) for reservation in prepared]
        return _trip(identifier, wish.driver_id, TripStatus.CONFIRMED, stops)

    def cancel(self, command: CancelTrip, now_ms: int) -> RequestOutcome:
        """Cancel the stops that the terms still allow to cancel."""
        stops = self._stops.pop(command.trip_id, [])
        results = [
            self._points[point_id].execute(Cancel(reservation_id, command.driver_id), now_ms)
            for point_id, reservation_id in stops
        ]
        canceled = [reservation_json(result) for result in results if isinstance(result, Reservation)]
        if not canceled:
            return _failed(TRIP_OVER if stops else PROBLEM_TYPES["unknown-trip"])
        return _trip(command.trip_id, command.driver_id, TripStatus.CANCELED, canceled)

    def _prepare(
        self, identifier: str, at: int, driver_id: str, stop: StopWish, now_ms: int
    ) -> Reservation | Refusal | None:
        """Reserve one stop at the first candidate point that accepts.

        If all candidates refuse, return the refusal that names the earliest free window. Return None if no point is
        near.
        """
        refusals: list[Refusal] = []
        for point_id in stop.points or self._nearby(stop, now_ms):
            command = PrepareStop(identifier, at, driver_id, stop.start_ms, stop.end_ms)
            result = self._points[point_id].execute(command, now_ms)
            if isinstance(result, Reservation):
                return result
            assert isinstance(result, Refusal), "a stop is prepared once"
            refusals.append(result)
        return min(refusals, key=_next_free_ms, default=None)

    def _nearby(self, stop: StopWish, now_ms: int) -> list[str]:
        assert stop.near is not None, "a stop names points or coordinates"
        near = stop.near
        window = (stop.start_ms, stop.end_ms)
        return self._points.search(PointSearch(near.lat, near.lon, near.radius_m, _CANDIDATES_MAX, *window), now_ms)


def _next_free_ms(refusal: Refusal) -> tuple[bool, int]:
    """Sort key: refusals that name the next free window first, the earliest before the others."""
    free_ms = getattr(refusal, "next_free_start_ms", None)
    return free_ms is None, free_ms or 0


def _trip(identifier: str, driver_id: str | None, status: TripStatus, stops: list[Json]) -> RequestOutcome:
    return RequestOutcome("ok", 200, {"id": identifier, "status": status, "driver_id": driver_id, "stops": stops})


def _failed(kind: ProblemType, **members: object) -> RequestOutcome:
    return RequestOutcome("fail", kind.status, {"type": kind.uri, **members}, kind.slug)
