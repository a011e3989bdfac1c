"""``Target``: the port through which vehicles reach the nodes, with its errors. ``sim.worlds`` implements it."""

from typing import Protocol

from nodes.domain.frozen import statically_frozen
from nodes.domain.point import Connector
from nodes.requests.request import Request
from nodes.responses.response import Response

ALL_NODES = ""
"""Placeholder for the node of a ``ReadBookings`` request: asks for the list of the whole network, as clients do."""


class NotSentError(Exception):
    """The request did not reach the node, so it certainly had no effect."""


class NoResponseError(Exception):
    """No response came, so the request may have had an effect. ``reason`` is ``timeout`` or ``disconnected``."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason


@statically_frozen
class PointSearch:
    """Search for points near a location, optionally free in a window."""

    lat: float
    lon: float
    radius_m: float
    limit: int
    free_from_ms: int | None = None
    free_until_ms: int | None = None
    connector: Connector | None = None
    caller: str = ""
    """Name of a caller that sends several searches at once. A simulated node gives these searches one turn."""


class Target(Protocol):
    """The nodes under test, as a client reaches them: over HTTP, or in the simulated network.

    A target only carries one request and its response. It neither retries nor records::

        request = Request("server2.p1", Reserve("ana", start_ms, end_ms), "key-1")
        answer = await target.ask("server1", request, timeout_ms=2_000)
        assert answer.status == 201
    """

    async def ask(self, node_id: str, request: Request, timeout_ms: int) -> Response:
        """Send a request to a node, which forwards it to the owner if necessary. Raises ``NotSentError`` or
        ``NoResponseError``.

        Waits for ``timeout_ms``. The node gets a slightly earlier deadline, so that its own timeout answer still
        arrives.
        """

    async def search_points(self, node_id: str, search: PointSearch, timeout_ms: int) -> Response:
        """Search a node's index for points, nearest first. Raises ``NotSentError`` or ``NoResponseError``."""

    async def read_view(self, node_id: str, point_id: str, timeout_ms: int) -> Response:
        """Read a node's local view of another node's point. Raises ``NotSentError`` or ``NoResponseError``."""
