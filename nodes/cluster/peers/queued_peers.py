"""The ``Peers`` port with a queue for each peer's connections."""

import asyncio
from dataclasses import dataclass

from nodes.config import Limits
from nodes.errors import NodeBusy
from nodes.ports import Clock, Peers
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.util.deadline_queue import EARLIER_WAIT_SHARE, AwaitedTurn, DeadlineQueue, Waiter, left_ms

BACKGROUND_REQUESTS_MAX = 8
"""Connections to a peer beyond ``peer_requests_max``, for the calls that bypass the queue, such as anti-entropy."""


@dataclass(slots=True)
class _Connections:
    """The connections to one peer."""

    free: int
    waiting: DeadlineQueue


class QueuedPeers:
    """Sends up to ``peer_requests_max`` requests to each peer at a time, and lets further requests wait.

    The queue is in front of the circuit breaker, so a wait says nothing about the peer's health. A request that has
    waited in vain was never sent, so its outcome is known.
    """

    def __init__(self, peers: Peers, clock: Clock, limits: Limits) -> None:
        self._peers = peers
        self._clock = clock
        self._limits = limits
        self._connections: dict[str, _Connections] = {}

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        """Send a request as soon as a connection is free. Raises ``NodeBusy`` if no connection is free in time."""
        connections = self._connections.get(node_id)
        if connections is None:
            waiting = DeadlineQueue(self._clock, _refuse, EARLIER_WAIT_SHARE)
            connections = _Connections(self._limits.peer_requests_max, waiting)
            self._connections[node_id] = connections
        if connections.free:
            connections.free -= 1
        else:
            timeout_ms = left_ms(timeout_ms, await self._wait(connections, request, timeout_ms))
        try:
            return await self._peers.ask(node_id, url, request, timeout_ms)
        finally:
            _release(connections)

    async def close(self) -> None:
        """Close the connections to all peers."""
        await self._peers.close()

    async def _wait(self, connections: _Connections, request: Request, timeout_ms: int) -> float:
        """Wait until another request passes its connection on, and return the seconds waited."""
        # A request that is sent at the last moment would time out with an unknown outcome.
        for_peer_ms = min(self._limits.breaker_patience_ms, timeout_ms) / 2
        turn = AwaitedTurn()
        connections.waiting.add(turn, request.point_id, (timeout_ms - for_peer_ms) / 1000)
        try:
            return await turn.waited_s
        except asyncio.CancelledError:
            # A connection may have been passed to this request just before the cancellation.
            has_connection = not turn.is_gone() and turn.waited_s.exception() is None
            if has_connection:
                _release(connections)
            raise


def _release(connections: _Connections) -> None:
    if not connections.waiting.begin_next():
        connections.free += 1


def _refuse(waiter: Waiter) -> None:
    waiter.refuse(NodeBusy("all connections to the point's owner are in use until after this request's deadline"))
