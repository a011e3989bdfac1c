"""A driver's open tab of the web client, which reads their lists."""

from collections.abc import Generator
from contextlib import ExitStack
from typing import Any

from simpy.events import Event

from nodes.config import Limits
from nodes.requests.actions import BookingKind, ReadBookings
from nodes.requests.request import Request
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.request_client import Identity
from sim.fleet.client.target import ALL_NODES
from sim.fleet.plan import Plan

_REFRESH_S = 60.0
_FIRST_PROCESS = 10**12
"""First process number of tabs, beyond the numbers of vehicles, which may have a request open at the same time."""


class Tab:
    """Simulates a driver's open tab of the web client, which reads the lists of reservations and sessions.

    The tab reads on opening, after each of the driver's changes, and once a minute. The tab stays with one node while
    the node responds. That node is often not the vehicle's node, which would remember the requests it has forwarded.
    """

    def __init__(self, plan: Plan, client: FleetClient, driver_id: str, node_ids: list[str]) -> None:
        """Open the tab. ``node_ids`` are the nodes that the driver may use."""
        self._client = client
        self._driver_id = driver_id
        self._node_ids = node_ids
        self._rng = client.randomness.stream("tab_node", plan.vehicle)
        self._identity = Identity(plan.vehicle, plan.class_name, _FIRST_PROCESS + plan.vehicle)
        self._node_id = self._rng.choice(node_ids)
        self._map = ExitStack()
        self._is_open = True
        self._woken = client.environment.event()
        self._is_outdated = True
        self._process = client.environment.process(self._run())

    def refresh(self) -> None:
        """Read the lists again, now or after the read in progress."""
        self._is_outdated = True
        self._wake()

    def show(self, point_ids: list[str]) -> None:
        """Show these points on the tab's map, and subscribe to their events."""
        self._map.close()
        if self._client.watch is not None:
            self._map.enter_context(self._client.watch(self._node_id, point_ids))

    def close(self) -> Event:
        """Close the tab. The event triggers when it has read the last change."""
        self._is_open = False
        self._map.close()
        self._wake()
        return self._process

    def _wake(self) -> None:
        if not self._woken.triggered:
            self._woken.succeed()

    def _run(self) -> Generator[Event, Any]:
        """Read the driver's lists as a browser's tab does: periodically, and at once when they are outdated."""
        client = self._client
        page_size = int(client.scenario.virtual.limits.get("page_size", Limits().page_size))
        while self._is_outdated or (self._is_open and not client.closing.triggered):
            self._is_outdated = False
            self._woken = client.environment.event()
            for kind in (BookingKind.RESERVATIONS, BookingKind.SESSIONS):
                request = Request(ALL_NODES, ReadBookings(kind, page_size, self._driver_id))
                value = {"what": kind.value, "driver_id": self._driver_id}
                outcome = yield client.send_as_event(self._identity, "read", self._node_id, request, value)
                if outcome.needs_another_node:
                    self._node_id = self._rng.choice(self._node_ids)
            if not self._woken.triggered:
                yield from client.pause_until(self._woken, _REFRESH_S)
