"""A driver who keeps trying to get more reservations than the limits of a site or a node allow."""

from collections.abc import Generator
from itertools import count
from typing import Any, ClassVar

from simpy.events import Event

from nodes.domain.commands import Cancel, Reserve
from nodes.domain.ids import owner_of, point_of
from nodes.requests.request import Request
from sim.fleet.background.background_client import BackgroundClient
from sim.fleet.client.fleet_client import FleetClient
from sim.records.history import Json

_DAY_MS = 86_400_000
_DAYS = 4
_CANCEL_SHARE = 0.05


class Hoarder(BackgroundClient):
    """Asks the sites' points, or all points if there is no site, for the same time on the next days.

    A point's failure or a node's restart may let such a request pass the limits.
    """

    class_name: ClassVar = "hoarder"
    rate_key: ClassVar = "virtual.hoarding_per_hour"

    def __init__(self, client: FleetClient) -> None:
        scenario = client.scenario
        rng = client.randomness.stream("hoarder")
        super().__init__(client, rng, per_hour=scenario.virtual.hoarding_per_hour, until_s=scenario.time.duration_s)
        self._held: list[str] = []
        self._keys = count()

    def _act(self) -> Generator[Event, Any]:
        """Ask for a point, or now and then cancel the oldest reservation."""
        client = self._client
        if self._held and self._rng.random() < _CANCEL_SHARE:
            oldest = self._held.pop(0)
            yield self._send("cancel", point_of(oldest), Cancel(oldest, self.class_name), {"id": oldest})
            return
        point = client.city.by_id[self._rng.choice(list(client.city.site_ids or client.city.by_id))]
        start_ms = client.start_ms + self._rng.randint(1, _DAYS) * _DAY_MS
        asked: Json = {
            "driver_id": self.class_name,
            "start_ms": start_ms,
            "end_ms": start_ms + point.term_ms("min_window_s"),
        }
        outcome = yield self._send("reserve", point.id, Reserve(**asked), asked)
        if outcome.kind == "ok":
            self._held.append(outcome.body["id"])

    def _send(self, function: str, point_id: str, action: Reserve | Cancel, asked: Json) -> Event:
        request = Request(point_id, action, f"{self._client.run_id}-hoarder-{next(self._keys)}")
        return self._client.send_as_event(self._identities.new(), function, owner_of(point_id), request, asked)
