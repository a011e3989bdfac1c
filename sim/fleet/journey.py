"""A driver on a trip with several stops, which are reserved all or none: plan it, then travel, cancel or not show
up.
"""

from collections.abc import Generator
from dataclasses import dataclass, field, replace
from random import Random
from typing import Any

from simpy.events import Event

from nodes.domain.commands import Cancel
from nodes.domain.ids import owner_of
from nodes.requests.actions import CancelTrip, Nearby, PlanTrip, ReadTrip, StopWish, coordinator_of
from nodes.requests.request import Request
from nodes.util.backoff import backoff
from sim.fleet.charging_stay import CLOSING, Stay
from sim.fleet.client.request_outcome import RequestOutcome
from sim.fleet.driver import Driver
from sim.records.history import Json
from sim.scenario.vehicle_class import VehicleClass

_ALTERNATIVES = (2, 3)
_SAME_POINT_LATER_SHARE = 0.6
"""Share of refusals after which the driver accepts the same point at a later time, if the refusal names one."""
_MS = 1000


class Itinerary:
    """The stops that a driver asks for, adapted after each refusal.

    Stops are at points of different companies, in consecutive windows with time to drive in between.

    ``at`` is a stop's index in the trip.
    """

    def __init__(self, driver: Driver, rng: Random) -> None:
        self._driver = driver
        self._rng = rng
        self._kind: VehicleClass = driver.kind
        self.stops: tuple[StopWish, ...] = ()
        start_s = driver.now_s + driver.plan.lead_s
        for at in range(driver.plan.trip_stops):
            stay_s = driver.plan.stay_s if at == 0 else max(1.0, self._kind.stay_s.draw(rng))
            self.stops += (self._stop(at, *driver.window(start_s, start_s + stay_s)),)
            if driver.client.scenario.virtual.window_grid_s:
                stay_s = driver.simulated_s(self.stops[-1].end_ms) - start_s
            start_s += stay_s + max(0.0, self._kind.trip_drive_s.draw(rng))
        self._latest_ms = self.stops[0].start_ms + int(driver.plan.patience_s * _MS)

    def postpone_past_start(self) -> bool:
        """Move stops that would begin in the past. Return whether the start is still acceptable to the driver."""
        now_ms = self._driver.civil_ms(self._driver.now_s)
        if self.stops[0].start_ms < now_ms:
            self._postpone(0, self._driver.on_grid(now_ms))
        return self.stops[0].start_ms <= self._latest_ms

    def change(self, problem: dict[str, Any]) -> None:
        """Change the stop that a refusal names: to the next free window, or to another point.

        If the refusal names no stop, nothing changes and the same trip is requested again.
        """
        at = problem.get("stop", problem.get("failed_stop"))
        next_ms = problem.get("next_free_start_ms")
        if type(at) is not int or not 0 <= at < len(self.stops):
            return
        stop = self.stops[at]
        plan = self._driver.plan
        would_wait = plan.insists or self._rng.random() < _SAME_POINT_LATER_SHARE
        if would_wait and isinstance(next_ms, int) and 0 <= next_ms - stop.start_ms <= plan.patience_s * _MS:
            self._postpone(at, next_ms)
        else:
            self._replace(at, self._stop(at, stop.start_ms, stop.end_ms))

    def _postpone(self, at: int, start_ms: int) -> None:
        """Move a stop to a later start, and the following ones as far as necessary to keep their order."""
        for number in range(at, len(self.stops)):
            stop = self.stops[number]
            later_ms = max(0, start_ms - stop.start_ms)
            self._replace(number, replace(stop, start_ms=stop.start_ms + later_ms, end_ms=stop.end_ms + later_ms))
            start_ms = stop.end_ms + later_ms

    def _replace(self, at: int, stop: StopWish) -> None:
        self.stops = (*self.stops[:at], stop, *self.stops[at + 1 :])

    def _stop(self, at: int, start_ms: int, end_ms: int) -> StopWish:
        """Draw a stop: near a location, at one point, or at any of several points."""
        rng = self._rng
        kind = self._kind
        city = self._driver.client.city
        fleet = self._driver.client.scenario.fleet
        # The nearest point could be that of a station with drivers of its own, where this vehicle can't plug in.
        if rng.random() < kind.trip_near_share and not city.station_points:
            place = city.drivers_place(rng)
            return StopWish(start_ms, end_ms, (), Nearby(place.lat, place.lon, fleet.look_radius_m))
        wanted = rng.choice(_ALTERNATIVES) if rng.random() < kind.trip_any_of_share else 1
        node_id = rng.choice(self._other_nodes(self.stops[at - 1] if at else None))
        first = city.group(owner=node_id).choose(1, rng)
        others = city.group().choose(wanted - 1, rng, without=first)
        return StopWish(start_ms, end_ms, (*first, *self._driver.permitted(others)))

    def _other_nodes(self, before: StopWish | None) -> list[str]:
        """Return the companies other than the previous stop's, or all if there is only one."""
        owners = list(self._driver.client.city.by_owner)
        owners = self._driver.permitted(owners) or owners
        last = [] if before is None else [owner_of(point_id) for point_id in before.points[:1]]
        return [owner for owner in owners if owner not in last] or owners


_POLLS_MAX = 12
"""Maximum number of polls for a trip's decision. A node decides within 10 s."""
_POLL_S = (1.0, 8.0)
"""First and longest pause between two polls, in wall-clock seconds; doubled each time."""
_CANCEL_BEFORE_START_SHARE = 0.7
"""Share of cancellations before the trip begins; the others follow after its first stop."""


class Journey:
    """A vehicle's trip, as a part of its SimPy process."""

    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._rng: Random = driver.client.randomness.stream("journey", driver.plan.vehicle)
        self._stay = Stay(driver)

    def make(self) -> Generator[Event, Any]:
        """Plan the trip; then travel, cancel it or not show up, as the driver's plan says."""
        driver = self._driver
        plan = self._driver.plan
        itinerary = Itinerary(driver, self._rng)
        wished_s = driver.simulated_s(itinerary.stops[0].start_ms)
        trip = yield from self._plan_until_confirmed(itinerary)
        if trip is None:
            driver.give_up(self._wanted_wh * len(itinerary.stops))
        elif plan.cancels and self._rng.random() < _CANCEL_BEFORE_START_SHARE:
            yield from self._wait_until_random_time_before(trip["stops"][0])
            outcome = yield from self._cancel_trip(trip)
            driver.end("canceled" if outcome.kind == "ok" else "lost", error=outcome.error)
        elif not plan.shows_up:
            driver.end("no_show", attempts=driver.attempts)
        else:
            yield from self._visit_stops(trip, wished_s)

    def _plan_until_confirmed(self, itinerary: Itinerary) -> Generator[Event, Any, Json | None]:
        """Request the trip, adapted after each refusal, until it is confirmed or the driver gives up."""
        driver = self._driver
        while driver.attempts < driver.plan.attempts_max and not driver.client.closing.triggered:
            if not itinerary.postpone_past_start():
                return None
            outcome = yield from self._plan(itinerary.stops)
            if outcome.kind == "ok" and outcome.body["status"] == "CONFIRMED":
                trip: Json = outcome.body
                return trip
            itinerary.change(outcome.body if isinstance(outcome.body, dict) else {})
            yield from driver.think()
        return None

    def _plan(self, stops: tuple[StopWish, ...]) -> Generator[Event, Any, RequestOutcome]:
        """Request a trip with these stops and wait for the decision."""
        driver = self._driver
        driver.attempts += 1
        coordinator = coordinator_of(stops) or self._rng.choice(driver.client.city.node_ids)
        request = Request(coordinator, PlanTrip(driver.id, stops), driver.new_key())
        value = {"driver_id": driver.id, "coordinator": coordinator, "stops": [stop.body() for stop in stops]}
        outcome = yield from driver.send_with_retries("trip", request, value, patient=False)
        if not outcome.is_under_way:
            return outcome
        return (yield from self._poll_decision(outcome.body["id"]))

    def _poll_decision(self, trip_id: str) -> Generator[Event, Any, RequestOutcome]:
        """Poll a trip until it is decided, ``_POLLS_MAX`` times at most."""
        driver = self._driver
        outcome = RequestOutcome("info", error="not-decided")
        for polls in range(_POLLS_MAX):
            yield driver.client.environment.timeout(backoff(*_POLL_S, polls) * driver.client.scale)
            outcome = yield from driver.send_with_retries(
                "read", Request(trip_id, ReadTrip(trip_id, driver.id)), {"what": "trip"}
            )
            if outcome.kind == "ok" and outcome.body["status"] != "PENDING":
                break
            if outcome.error == "unknown-trip":  # presumed abort: the coordinator restarted before it had decided
                break
        return outcome

    def _cancel_trip(self, trip: Json) -> Generator[Event, Any, RequestOutcome]:
        """Cancel the stops that the terms still allow to cancel."""
        driver = self._driver
        value = {"id": trip["id"], "driver_id": driver.id}
        versions: dict[str, int] = {}
        if driver.client.scenario.virtual.is_exploration:  # only a stop's owner knows the stop's version
            for stop in trip["stops"]:
                if (seen := (yield from driver.read(stop["id"]))) is not None and seen["status"] == "RESERVED":
                    versions[stop["id"]] = seen["version"]
            value["if_stop"] = versions
        action = CancelTrip(trip["id"], driver.id, stop_versions=tuple(versions.items()))
        request = Request(trip["id"], action, driver.new_key(), if_version=trip.get("version"))
        outcome = yield from driver.send_with_retries("cancel_trip", request, value)
        # While the node is still cancelling (202), the same request polls for the result.
        for _ in range(_POLLS_MAX):
            if not outcome.is_under_way:
                break
            yield driver.client.environment.timeout(max(outcome.retry_after_s, _POLL_S[0]) * driver.client.scale)
            outcome = yield from driver.send_with_retries("cancel_trip", request, value)
        return outcome

    def _visit_stops(self, trip: Json, wished_s: float) -> Generator[Event, Any]:
        """Charge at each stop in turn, or cancel it on the way there. A driver who cancels the trip does so after one stop."""
        driver = self._driver
        rng = self._rng
        stops: list[Json] = trip["stops"]
        given_back = rng.randrange(len(stops)) if rng.random() < driver.kind.trip_give_back_share else None
        results = _StopResults()
        for at, stop in enumerate(stops):
            if at == given_back:
                yield from self._cancel_stop(stop)
                continue
            if rng.random() >= driver.kind.no_show_share:
                after_first_s = (stop["start_ms"] - stops[0]["start_ms"]) / _MS  # planned, so not counted as waiting
                yield from self._visit(stop, wished_s + after_first_s, results)
            if driver.plan.cancels:
                break
        if driver.plan.cancels:
            yield from self._cancel_trip(trip)
        driver.end(results.outcome, attempts=driver.attempts, stops=len(trip["stops"]), **results.facts)

    def _visit(self, stop: Json, wished_s: float, results: _StopResults) -> Generator[Event, Any]:
        """Charge at one stop. If the point cannot be used, continue to the next stop."""
        until_s = self._driver.simulated_s((stop["start_ms"] + stop["end_ms"]) // 2)
        results.wanted_wh += self._wanted_wh
        results.last = yield from self._stay.arrive(stop, until_s)
        if results.last.kind != "ok":
            return
        if not results.bills:
            results.waited_s = self._driver.now_s - wished_s
        results.last = yield from self._stay.charge(results.last.body, stop["end_ms"] / _MS)
        if results.last.kind == "ok":
            results.bills.append(results.last.body)

    @property
    def _wanted_wh(self) -> int:
        """Energy that the driver would charge at one stop, if a point and time are available."""
        return self._stay.wanted_wh

    def _cancel_stop(self, stop: Json) -> Generator[Event, Any]:
        """Cancel one stop; the others remain reserved."""
        driver = self._driver
        yield from self._wait_until_random_time_before(stop)
        request = Request(stop["point_id"], Cancel(stop["id"], driver.id), driver.new_key())
        yield from driver.send_with_retries("cancel", request, {"id": stop["id"]})

    def _wait_until_random_time_before(self, stop: Json) -> Generator[Event, Any]:
        left_s = max(0.0, self._driver.simulated_s(stop["start_ms"]) - self._driver.now_s)
        yield from self._driver.wait(self._rng.random() * left_s)


@dataclass(slots=True)
class _StopResults:
    """Results of the stops so far."""

    bills: list[Json] = field(default_factory=list)
    waited_s: float = 0.0
    """Waiting time at the first stop where the driver charged."""
    wanted_wh: int = 0
    """Energy wanted at all stops that the driver reached, including those where charging was not possible."""
    last: RequestOutcome | None = None
    """Outcome of the last request at a stop; None if the driver reached no stop."""

    @property
    def outcome(self) -> str:
        """The vehicle's outcome, as the history names it."""
        if self.bills:
            return "served"
        if self.last is None:
            return "no_show"
        if self.last is CLOSING:
            return "left"
        return "refused_at_start" if self.last.kind == "fail" else "lost"

    @property
    def facts(self) -> Json:
        """Details of the outcome for the history."""
        if not self.bills:
            error = "" if self.last is None else self.last.error
            return {"stops_served": 0, "error": error, "wanted_wh": self.wanted_wh}
        energy_wh, cost_minor = (sum(bill[name] for bill in self.bills) for name in ("energy_wh", "cost_minor"))
        sums = {"wanted_wh": self.wanted_wh, "energy_wh": energy_wh, "cost_minor": cost_minor}
        return {"stops_served": len(self.bills), "waited_s": round(self.waited_s, 1), **sums}
