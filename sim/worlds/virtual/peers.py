"""Clients of simulated nodes: the ``Peers`` port between nodes, and the fleet's ``Target`` port."""

from collections.abc import Callable, Coroutine, Mapping
from contextlib import nullcontext
from typing import Any, Protocol

from nodes.cluster.peers.http_encoding import deadline_ms
from nodes.cluster.peers.in_flight_limit import InFlightLimit
from nodes.errors import PeerTimeout, PeerUnreachable
from nodes.requests.actions import Ping
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.fleet.client.target import NoResponseError, NotSentError, PointSearch
from sim.scenario.quantities import VEHICLES
from sim.worlds.virtual.connections import BrokenError, Connections, Listener, RefusedError
from sim.worlds.virtual.network import Chance
from sim.worlds.virtual.node_adapter import NodeAdapter
from sim.worlds.virtual.partners.proxy import Proxy


class Peer(Listener, Protocol):
    """A host on which a node runs."""

    @property
    def adapter(self) -> NodeAdapter:
        """The adapter through which requests reach the listening node."""


async def _serve(
    connections: Connections, peer: Peer, request: Request, timeout_ms: int, forwarded_by: str | None
) -> Response:
    """Execute a request at a node, and report the response that the node is about to send."""
    response = await peer.adapter.ask(request, deadline_ms(timeout_ms), forwarded_by)
    connections.on_served(peer.machine, request, response)
    return response


class VirtualPeers:
    """The ``Peers`` port. ``find`` returns the host at a URL."""

    def __init__(
        self,
        node_id: str,
        connections: Connections,
        find: Callable[[str], Peer | None],
        *,
        requests_max: int,
        machine: str | None = None,
        proxy: Proxy | None = None,
    ) -> None:
        """``machine`` is the machine's name, if different from the node's id.

        ``proxy`` is given in a run with companies.
        """
        self.on_request: Callable[[str, Request], None] = lambda _node_id, _request: None
        """Called with the receiver's id and the request, for every request sent."""
        self.on_response: Callable[[str, Request, Response], None] | None = None
        """Called with this node's id, a request, and the response that has arrived."""
        self._node_id = node_id
        self._machine = machine or node_id
        self._connections = connections
        self._find = find
        self._proxy = proxy
        self._in_flight = InFlightLimit(requests_max)
        self._serial = 0

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        """Send a request over the simulated network to the node at ``url``, and return the response, whatever the status.

        Raises ``PeerUnreachable`` if the peer certainly did not act, and ``PeerTimeout`` if the peer may have acted.
        """
        peer = self._find(url.rstrip("/"))
        if peer is None:
            raise PeerUnreachable(node_id, f"no host has the address {url}")
        self._serial += 1
        self.on_request(node_id, request)
        self._connections.on_peer_request(self._machine, request)
        label = request.key or f"{type(request.action).__name__} {request.point_id} {self._serial}"
        passed_on = request if self._proxy is None else self._proxy.request(request)
        # Pings are not limited, as in nodes.cluster.peers.http_peers.
        with nullcontext() if isinstance(request.action, Ping) else self._in_flight.one_to(node_id):
            cpu = self._connections.cpus.get(self._machine)
            if cpu is not None:
                cpu.forward()
            try:
                response = await self._connections.call(
                    self._machine,
                    peer,
                    label,
                    lambda: _serve(self._connections, peer, passed_on, timeout_ms, self._node_id),
                    timeout_ms / 1000,
                    request.action,
                )
            except RefusedError as error:
                raise PeerUnreachable(node_id, str(error)) from error
            except BrokenError as error:
                raise PeerTimeout(node_id, error.reason) from error
            if cpu is not None:
                await cpu.turn()
            if self._proxy is not None:
                response = self._proxy.reply(node_id, self._node_id, request, response)
            if self.on_response is not None:
                self.on_response(self._node_id, request, response)
            return response

    async def close(self) -> None:
        """Do nothing: the simulated connections don't belong to this port."""


class VirtualTarget:
    """The ``Target`` port. Sends ``repeat_share`` of the requests that have an idempotency key twice."""

    def __init__(
        self, hosts: Mapping[str, Peer], connections: Connections, chance: Chance, *, repeat_share: float
    ) -> None:
        self.repeat_share = repeat_share
        self.on_response: Callable[[str, Request | None, Response], None] = lambda _node_id, _request, _response: None
        """Called with the node, the request and the response of every answered call.

        The request is None for searches and reads of views.
        """
        self._hosts = hosts
        self._connections = connections
        self._chance = chance
        self._serial = 0

    async def ask(self, node_id: str, request: Request, timeout_ms: int) -> Response:
        """Send a request to a node over the simulated network. Raises ``NotSentError`` or ``NoResponseError``."""
        host = self._hosts[node_id]
        label = request.key or self._label(request.point_id)

        def serve() -> Coroutine[Any, Any, Response]:
            return _serve(self._connections, host, request, timeout_ms, None)

        if request.key is not None and self.repeat_share and self._chance.of(label).random() < self.repeat_share:
            self._connections.on_copy(label)
            self._connections.send_copy(VEHICLES, host, f"{label} copy", serve, request.action)
        return await self._send(node_id, label, serve, timeout_ms, request.action, request)

    async def search_points(self, node_id: str, search: PointSearch, timeout_ms: int) -> Response:
        """Send a point search to a node over the simulated network. Raises ``NotSentError`` or ``NoResponseError``."""
        host = self._hosts[node_id]
        label = self._label("look")
        return await self._send(node_id, label, lambda: host.adapter.search_points(search), timeout_ms, search)

    async def read_view(self, node_id: str, point_id: str, timeout_ms: int) -> Response:
        """Read a node's view of a point over the simulated network. Raises ``NotSentError`` or ``NoResponseError``."""
        host = self._hosts[node_id]
        return await self._send(node_id, self._label(point_id), lambda: host.adapter.read_view(point_id), timeout_ms)

    async def _send(
        self,
        node_id: str,
        label: str,
        serve: Callable[[], Coroutine[Any, Any, Response]],
        timeout_ms: int,
        action: object = None,
        request: Request | None = None,
    ) -> Response:
        try:
            host = self._hosts[node_id]
            response = await self._connections.call(VEHICLES, host, label, serve, timeout_ms / 1000, action)
        except RefusedError as error:
            raise NotSentError(str(error)) from error
        except BrokenError as error:
            raise NoResponseError(error.reason) from error
        self.on_response(node_id, request, response)
        return response

    def _label(self, what: str) -> str:
        self._serial += 1
        return f"{what} {self._serial}"
