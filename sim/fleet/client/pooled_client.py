"""The fleet's client for real nodes, to each of which it has a limited number of connections."""

import asyncio
from collections.abc import Coroutine
from dataclasses import dataclass, field
from typing import Any

from simpy.events import Event

from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.engine.pacing import Pacer
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.request_client import Identity, ObservedVersion
from sim.fleet.client.request_outcome import RequestOutcome
from sim.fleet.client.volley import Call
from sim.records.history import Json

_TIDYING_MAX = 8
"""Maximum number of requests in flight at a node while the drivers tidy up. All drivers at once would overload it."""


@dataclass(slots=True)
class PooledClient(FleetClient):
    """A ``FleetClient`` that limits each node to ``client.connections_max`` connections.

    A request waits for a connection before being recorded as sent, so the wait counts as lateness of the load
    generator. In the HTTP library's own queue, the wait would be taken for network latency, and use up the request's
    timeout.
    """

    connections_max: int | None = field(default=None, kw_only=True)
    """Replaces ``client.connections_max``, which allows neither for crowds nor for the limit of open files."""
    connection_waits: int = field(init=False, default=0)
    """Number of scheduled requests that found no free connection."""
    _connections: dict[str, asyncio.Semaphore] = field(init=False, default_factory=dict)
    _tidying: dict[str, asyncio.Semaphore] = field(init=False, default_factory=dict)

    def send_as_event(
        self, caller: Identity, f: str, node_id: str, request: Request, value: Json, seen: ObservedVersion | None = None
    ) -> Event:
        """Send a request as soon as a connection is free; the returned event gets the ``RequestOutcome``.

        The target must await only futures, as ``HttpTarget`` does.
        """
        return self._event_of(self.send(caller, f, node_id, request, value, seen=seen))

    def record_sent(self, call: Call, sent_ns: int, answering: Coroutine[Any, Any, Response]) -> Event:
        """Record a call that is due now, and that left at ``sent_ns``; the event gets the ``RequestOutcome``."""
        caller, f, node_id, request, value = call
        due_ns = self.bridge.due_ns(self.environment.now)
        invoke = {"value": value, "point": request.point_id, "key": request.key}
        return self._event_of(self._send_and_record(caller, f, node_id, answering, due_ns, invoke, request, sent_ns))

    def _event_of(self, sending: Coroutine[Any, Any, RequestOutcome]) -> Event:
        bridge = self.bridge
        return bridge.event_without_task(sending) if isinstance(bridge, Pacer) else bridge.event_of(sending)

    async def _send_and_record(
        self,
        caller: Identity,
        f: str,
        node_id: str,
        answering: Coroutine[Any, Any, Response],
        intended_ns: int | None,
        invoke: Json,
        request: Request | None = None,
        sent_ns: int | None = None,
    ) -> RequestOutcome:
        """Wait for a free connection to the node, and then send and record the request as the base class does.

        Requests that only *tidy up* at the end of the run share a smaller pool. ``sent_ns`` is given for a request that
        has left.
        """
        if node_id not in self._connections:
            self._connections[node_id] = asyncio.Semaphore(self.connections_max or self.scenario.client.connections_max)
        connections = self._connections[node_id]
        is_tidying = intended_ns is not None and self.is_tidying(caller, intended_ns)
        if is_tidying:
            connections = self._tidying.setdefault(node_id, asyncio.Semaphore(_TIDYING_MAX))
        if connections.locked() and sent_ns is not None:  # a request that has left must be recorded at once
            connections = asyncio.Semaphore()
        if connections.locked() and intended_ns is not None and not is_tidying:
            self.connection_waits += 1
        try:
            async with connections:
                return await FleetClient._send_and_record(  # noqa: SLF001 - ``super()`` fails in a dataclass with slots
                    self, caller, f, node_id, answering, intended_ns, invoke, request, sent_ns
                )
        finally:
            answering.close()  # never started if the run ended during the wait
