"""The greedy caller: one client that takes as much of a node's core as the documented limits allow."""

from collections.abc import Generator
from typing import Any, ClassVar

from simpy.events import Event

from sim.fleet.background.background_client import BackgroundClient
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.target import PointSearch

_LARGEST_PAGE = 1_000
_RADIUS_M = 50_000.0


class GreedyCaller(BackgroundClient):
    """Asks the first node for its largest page of points, in bursts of ``fleet.greedy_burst_size`` lists at once."""

    class_name: ClassVar = "greedy"
    rate_key: ClassVar = "fleet.greedy_bursts_per_hour"

    @classmethod
    def of_scenario(cls, client: FleetClient) -> GreedyCaller:
        """Return the greedy caller that the client's scenario asks for."""
        scenario = client.scenario
        rng = client.randomness.stream("greedy")
        return cls(client, rng, per_hour=scenario.fleet.greedy_bursts_per_hour, until_s=scenario.time.duration_s)

    def _act(self) -> Generator[Event, Any]:
        """Send one burst, and wait for all its responses. A refused list is not repeated."""
        client = self._client
        if client.closing.triggered:
            return
        place = self._rng.choice(client.city.points).place
        search = PointSearch(place.lat, place.lon, _RADIUS_M, _LARGEST_PAGE, caller=self.class_name)
        node_id = client.city.node_ids[0]
        size = client.scenario.fleet.greedy_burst_size
        lists = [client.search_points(self._identities.new(), node_id, search) for _ in range(size)]
        yield client.environment.all_of(lists)
