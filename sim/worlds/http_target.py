"""The fleet's requests as HTTP."""

import asyncio
from collections.abc import Awaitable
from urllib.parse import urlencode

from nodes.cluster.peers.http_encoding import EPOCH_HEADER, TIMING_HEADER, deadline_ms, http_request, response_from
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.fleet.client.target import PointSearch
from sim.worlds.credentials import Credentials
from sim.worlds.http_client import HttpClient, PreparedRequest
from sim.worlds.http_client import Response as HttpResponse

_RESPONSE_HEADERS = ("ETag", "Location", "Retry-After", "Server-Timing", EPOCH_HEADER)
"""The response headers that ``response_from`` reads."""


def point_search_path(search: PointSearch) -> str:
    """Return path and query of a point search."""
    query: dict[str, str | int] = {
        "near": f"{search.lat:.6f},{search.lon:.6f}",
        "radius_m": round(search.radius_m),
        "limit": search.limit,
    }
    if search.free_from_ms is not None and search.free_until_ms is not None:
        query |= {"free_from": search.free_from_ms, "free_until": search.free_until_ms}
    if search.connector is not None:
        query["connector"] = search.connector.value
    return f"/v1/points?{urlencode(query)}"


class HttpTarget:
    """The ``Target`` port over HTTP, with up to ``connections_max`` connections to each node."""

    def __init__(self, urls: dict[str, str], connections_max: int, credentials: Credentials | None = None) -> None:
        self._clients = {node: HttpClient(url, connections_max, _RESPONSE_HEADERS) for node, url in urls.items()}
        self._credentials = credentials or Credentials()

    async def ask(self, node_id: str, request: Request, timeout_ms: int) -> Response:
        """Send a request to a node over HTTP, with the credentials that the request needs, and return the response."""
        return await self.response_to(request, self._clients[node_id].request(*self._as_http(request, timeout_ms)))

    def prepare(self, node_id: str, request: Request, timeout_ms: int) -> PreparedRequest:
        """Encode a request that is due soon, and get a connection for it."""
        return self._clients[node_id].prepare(*self._as_http(request, timeout_ms))

    async def wait_for_connections(self) -> None:
        """Wait until the prepared requests have their connections, for a few seconds at most."""
        await asyncio.gather(*(client.wait_for_connections() for client in self._clients.values()))

    async def response_to(self, request: Request, pending: Awaitable[HttpResponse]) -> Response:
        """Wait for the HTTP response to a request, and return the node's response that it carries."""
        response = response_from(*await pending)
        self._credentials.learn(request, response)
        return response

    def _as_http(self, request: Request, timeout_ms: int) -> tuple[str, str, dict[str, str], bytes, float]:
        http = http_request(request, deadline_ms(timeout_ms))
        headers = {**http.headers, **self._credentials.of(request)}
        return http.method, http.path, headers, http.body, timeout_ms / 1000

    async def search_points(self, node_id: str, search: PointSearch, timeout_ms: int) -> Response:
        """Search for points with ``GET /v1/points`` at a node, using the operator's credentials."""
        headers = {TIMING_HEADER: "?1"} | self._credentials.operator
        return await self._get(node_id, point_search_path(search), headers, timeout_ms)

    async def read_view(self, node_id: str, point_id: str, timeout_ms: int) -> Response:
        """Read a node's view of a point with ``GET /v1/points/{point_id}``, using the operator's credentials."""
        return await self._get(node_id, f"/v1/points/{point_id}", self._credentials.operator, timeout_ms)

    async def close(self) -> None:
        """Close all connections."""
        for client in self._clients.values():
            await client.close()

    async def _get(self, node_id: str, path: str, headers: dict[str, str], timeout_ms: int) -> Response:
        return response_from(*await self._clients[node_id].request("GET", path, headers, b"", timeout_ms / 1000))
