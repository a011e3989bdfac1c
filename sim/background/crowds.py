"""Flash crowds: many drivers who want the same point at the same moment."""

from collections.abc import Generator
from random import Random
from typing import Any, ClassVar

from simpy.events import AllOf, Event

from nodes.domain.commands import Cancel, Reserve
from nodes.domain.point import Terms
from nodes.requests.request import Request
from sim.background.background_client import BackgroundClient
from sim.city.city import City
from sim.client.fleet_client import FleetClient
from sim.client.request_outcome import RequestOutcome

_BURST_S = (0.0, 0.002, 0.05)
"""Time within which all drivers of a crowd send their requests."""
_AHEAD_S = (60.0, 900.0)
_HOLD_S = (0.0, 3.0)
"""How long a driver keeps a reservation before cancelling it."""
_MS = 1000


class Crowds(BackgroundClient):
    """Flash crowds: ``size`` drivers reserve the same point at once, as after a concert, ``per_hour`` times on
    average.

    They all want the same window, or consecutive ones. Who succeeds cancels soon, so that vehicles lose no capacity.
    Crowds fill mailboxes, meet conflicting reservations that are not durable yet, and race cancellations with
    reservations.
    """

    class_name: ClassVar = "crowd"

    def __init__(self, client: FleetClient, rng: Random, *, per_hour: float, size: int, until_s: float) -> None:
        super().__init__(client, rng, per_hour=per_hour, until_s=until_s)
        self._size = size
        self._crowds = 0
        self.latest: Event | None = None
        """Triggers when all drivers of the latest crowd have finished; None: there was none yet."""

    @classmethod
    def of_scenario(cls, client: FleetClient) -> "Crowds":
        """Return the crowds that the client's scenario asks for."""
        scenario = client.scenario
        until_s = scenario.time.duration_s
        rng = client.randomness.stream("crowds")
        return cls(client, rng, per_hour=scenario.crowds_per_hour, size=scenario.crowd_size, until_s=until_s)

    def _act(self) -> Generator[Event, Any, None]:
        """Run one crowd: its drivers all want the same point, and the same window or consecutive ones."""
        rng = self._rng
        client = self._client
        if client.closing.triggered:
            return
        self._crowds += 1
        length_s = rng.randint(60, 600)
        start_ms = client.civil_ms() + int(rng.uniform(*_AHEAD_S) * _MS)
        point_id = client.city.favourite(rng).id
        spread_s = rng.choice(_BURST_S)
        terms = _terms_of(client.city, point_id)
        length_s = max(terms.min_window_s, min(terms.max_window_s, length_s))
        step_ms = rng.choice((0, length_s * _MS))
        drivers = []
        for number in range(self._size):
            name = f"crowd-{self._crowds}-{number}{client.driver_suffix}"
            from_ms = start_ms + number * step_ms
            action = Reserve(name, from_ms, from_ms + length_s * _MS)
            nodes = [rng.choice(client.city.node_ids) for _ in range(2)]
            delays_s = rng.uniform(0, spread_s), rng.uniform(*_HOLD_S)
            drivers.append(client.environment.process(self._driver(point_id, action, nodes, delays_s)))
        self.latest = AllOf(client.environment, drivers)
        yield self.latest

    def _driver(
        self, point_id: str, action: Reserve, nodes: list[str], delays_s: tuple[float, float]
    ) -> Generator[Event, Any, None]:
        """Reserve after the first delay; if that succeeds, cancel after the second."""
        client = self._client
        key = f"{self._client.run_id}-{action.driver_id}"
        yield client.environment.timeout(delays_s[0])
        value = {"driver_id": action.driver_id, "start_ms": action.start_ms, "end_ms": action.end_ms}
        request = Request(point_id, action, f"{key}-reserve")
        outcome: RequestOutcome = yield client.send_as_event(
            self._identities.new(), "reserve", nodes[0], request, value
        )
        if outcome.kind != "ok":
            return
        yield client.environment.timeout(delays_s[1])
        identifier = outcome.body["id"]
        request = Request(point_id, Cancel(identifier, action.driver_id), f"{key}-cancel")
        yield client.send_as_event(self._identities.new(), "cancel", nodes[1], request, {"id": identifier})


def _terms_of(city: City, point_id: str) -> Terms:
    """Return a point's own terms. Those of points files and of remote nodes are not the scenario's."""
    node_id, _, slug = point_id.partition(".")
    entry = next(entry for entry in city.files[node_id]["points"] if entry["id"] == slug)
    return Terms(**entry.get("terms", {}))
