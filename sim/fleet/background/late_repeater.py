"""A client that repeats other clients' requests long after their response, to test that idempotency keys are kept."""

from collections import deque
from collections.abc import Generator
from random import Random
from typing import Any, ClassVar

from simpy.events import Event

from nodes.requests.request import Request
from sim.fleet.background.background_client import BackgroundClient
from sim.fleet.client.fleet_client import FleetClient
from sim.records.history import Json

_REMEMBERED_MAX = 50
"""Number of latest requests from which one is chosen."""


class LateRepeater(BackgroundClient):
    """Sends a recent request again under its idempotency key, to any node, ``per_hour`` times on average.

    By then the key may have left the node's memory, or the node may have restarted.
    """

    class_name: ClassVar = "repeater"
    rate_key: ClassVar = "virtual.late_repeats_per_hour"

    def __init__(self, client: FleetClient, rng: Random, *, per_hour: float, until_s: float) -> None:
        super().__init__(client, rng, per_hour=per_hour, until_s=until_s)
        self._answered: deque[tuple[str, Request, Json]] = deque(maxlen=_REMEMBERED_MAX)

    def remember(self, f: str, request: Request, value: Json) -> None:
        """Keep a request that has got a decision, with the operation's name and arguments in the history."""
        self._answered.append((f, request, value))

    def _act(self) -> Generator[Event, Any]:
        """Repeat a random remembered request at a random node."""
        if self._answered:
            f, request, value = self._rng.choice(self._answered)
            node_id = self._rng.choice(self._client.city.node_ids)
            yield self._client.send_as_event(self._identities.new(), f, node_id, request, value)
