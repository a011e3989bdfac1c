"""The actions that all drivers share: request with retries, search, wait."""

from collections.abc import Generator, Iterable
from functools import cached_property
from random import Random
from typing import Any, cast

from simpy.events import Event

from nodes.request import Request
from sim.fleet.client import FleetClient, Identity, ObservedVersion
from sim.fleet.plan import Plan
from sim.fleet.request_outcome import RequestOutcome
from sim.fleet.target import PointSearch
from sim.history import Json
from sim.scenario.vehicle_class import VehicleClass

_RETRY_S = 0.2
"""First pause before a retry, in wall-clock seconds; exponential backoff with jitter."""
_SEARCH_LIMIT = 50
_SITE_SEARCH_LIMIT = 1_000
"""The nodes' limit: who stands at a site sees all of its chargers."""
_MS = 1000
_NOT_SENT = RequestOutcome("fail", error="unreachable")


class Driver:
    """Sends the requests of one vehicle. Methods that take time are parts of its SimPy process."""

    def __init__(self, plan: Plan, client: FleetClient) -> None:
        self.plan = plan
        self.client = client
        self.id = f"driver-{plan.vehicle}"
        self.rng: Random = client.randomness.stream("act", plan.vehicle if plan.stream is None else plan.stream)
        self.attempts = 0
        """Number of reservations, trips or points tried."""
        self._identity = Identity(plan.vehicle, plan.class_name, plan.vehicle)
        self._node_index = plan.home
        self._observed: dict[str, ObservedVersion] = {}
        """Versions of the points in the driver's last search result."""

    @cached_property
    def kind(self) -> VehicleClass:
        """The settings of the driver's vehicle class."""
        return next(each for each in self.client.scenario.fleet.classes if each.name == self.plan.class_name)

    @property
    def now_s(self) -> float:
        """The civil time, in seconds since the scenario's start."""
        return self.client.environment._now  # noqa: SLF001 - hot path: the property is slower

    def new_key(self) -> str:
        """Return a new idempotency key."""
        return self._identity.next_key(self.client.run_id)

    def request(
        self, f: str, request: Request, value: Json, *, patient: bool = True
    ) -> Generator[Event, Any, RequestOutcome]:
        """Send a request, and repeat it with the same key, through another node, while its outcome is unknown.

        A ``patient`` driver also retries when the owner is unreachable or overloaded; others choose another point. A
        request that the node has accepted but not decided (202) is not repeated, because the caller can poll for the
        decision.
        """
        client = self.client
        outcome = _NOT_SENT
        for attempt in range(client.scenario.client.retries_max + 1):
            seen = self._observed.get(request.point_id) if f == "reserve" else None
            answered = client.request(self._identity, f, self._node_id, request, value, seen)
            # without nodes the answer is there at once, and yielding would only take time
            outcome = (yield answered) if not answered.processed else cast("RequestOutcome", answered.value)
            if f == "reserve" and outcome.kind == "fail" and outcome.witness is not None:
                self._observed = {request.point_id: (outcome.witness[0], outcome.witness[1], client.civil_ms())}
            if outcome.kind == "ok" or outcome.is_under_way:
                break
            if outcome.needs_another_node:
                self._node_index += 1
            elif not (patient and outcome.may_be_retried):
                break
            if attempt == client.scenario.client.retries_max:
                break
            pause_s = max(outcome.retry_after_s, _RETRY_S * 2**attempt * (0.5 + self.rng.random()))
            yield client.environment.timeout(pause_s * client.scale)
        return outcome

    def any_point(self) -> list[str]:
        """Draw a point by popularity that fits the vehicle, at the driver's site if there is one. Empty: none fits."""
        city, site = self.client.city, self.plan.site
        if site is None and self.plan.connectors is None:
            return [city.favourite(self.rng).id]
        return city.choose(self._fitting(city.by_id if site is None else site.points), 1, self.rng)

    def _fitting(self, ids: Iterable[str]) -> list[str]:
        """Return the points whose connector the vehicle can use."""
        wanted, by_id = self.plan.connectors, self.client.city.by_id
        return [each for each in ids if wanted is None or (each in by_id and by_id[each].connector in wanted)]

    def search_points(self, start_s: float | None, *, elsewhere: bool = False) -> Generator[Event, Any, RequestOutcome]:
        """Search for points that are free for the driver's stay; with None also for occupied ones.

        Drivers who come to a site see only its points; with ``elsewhere``, only others nearby.
        """
        plan, client = self.plan, self.client
        site = None if elsewhere else plan.site
        search = PointSearch(
            lat=plan.place.lat,
            lon=plan.place.lon,
            radius_m=client.scenario.fleet.look_radius_m if site is None else site.radius_m,
            limit=_SEARCH_LIMIT if site is None else _SITE_SEARCH_LIMIT,
            free_from_ms=None if start_s is None else self.civil_ms(start_s),
            free_until_ms=None if start_s is None else self.civil_ms(plan.end_of_stay_s(start_s)),
            connector=next(iter(plan.connectors))
            if plan.connectors is not None and len(plan.connectors) == 1
            else None,
        )
        answered = client.search_points(self._identity, self._node_id, search)
        outcome = (yield answered) if not answered.processed else cast("RequestOutcome", answered.value)
        if outcome.kind != "ok":
            self._node_index += 1
        else:
            if client.city.stations:
                others = {point.id for point in client.city.station_points}
                outcome.body["items"] = [item for item in outcome.body["items"] if item["id"] not in others]
            if plan.connectors is not None:
                fitting = frozenset(self._fitting(item["id"] for item in outcome.body["items"]))
                outcome.body["items"] = [item for item in outcome.body["items"] if item["id"] in fitting]
            if plan.site is not None and outcome.body["items"]:
                own = plan.site.point_set
                outcome.body["items"] = [item for item in outcome.body["items"] if (item["id"] in own) != elsewhere]
            now_ms = client.civil_ms()
            self._observed = {
                item["id"]: (witness[0], witness[1], now_ms)
                for item in outcome.body["items"]
                if (witness := item.get("witness"))
            }
        return outcome

    def wait(self, duration_s: float) -> Generator[Event, Any, None]:
        """Wait, at most until the run closes."""
        if duration_s > 0:
            yield from self.client.pause(duration_s)

    def think(self) -> Generator[Event, Any, None]:
        """Wait as long as drivers of this class do after a refusal, at most until the run closes."""
        yield from self.wait(self.kind.think_s.draw(self.rng))

    def end(self, outcome: str, **facts: Any) -> None:
        """Record how the vehicle ended."""
        decided_ms, wished_ms = self.civil_ms(self.plan.arrival_s), self.civil_ms(self.plan.wished_s)
        if self.plan.site is not None:
            facts["site"] = self.plan.site.name
        self.client.record_vehicle_outcome(self._identity, outcome, decided_ms=decided_ms, wished_ms=wished_ms, **facts)

    def civil_ms(self, simulated_s: float) -> int:
        """Convert simulated time to a node's civil time."""
        return self.client.start_ms + int(simulated_s * _MS)

    def simulated_s(self, civil_ms: int) -> float:
        """Convert a node's civil time to simulated time."""
        return (civil_ms - self.client.start_ms) / _MS

    @property
    def _node_id(self) -> str:
        nodes = self.client.city.node_ids
        return nodes[self._node_index % len(nodes)]
