"""The fleet's HTTP client. Uses aiohttp, which sends four times as many requests per CPU second as httpx."""

from urllib.parse import urlencode

import aiohttp
from yarl import URL

from nodes.cluster.peers.http_encoding import TIMING_HEADER, answer_from, deadline_ms, http_request
from nodes.cluster.peers.http_peers import open_session
from nodes.requests.request import Request
from nodes.responses.answer import Answer
from sim.fleet.target import NoAnswerError, NotSentError, PointSearch
from sim.worlds.credentials import Credentials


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
        self._urls = {node: url.rstrip("/") for node, url in urls.items()}
        self._session = open_session(connections_max)
        self._credentials = credentials or Credentials()

    async def ask(self, node_id: str, request: Request, timeout_ms: int) -> Answer:
        """See ``Target.ask``."""
        http = http_request(request, deadline_ms(timeout_ms))
        headers = dict(http.headers) | self._credentials.of(request)
        answer = await self._send(node_id, http.method, http.path, headers, http.body, timeout_ms)
        self._credentials.learn(request, answer)
        return answer

    async def search_points(self, node_id: str, search: PointSearch, timeout_ms: int) -> Answer:
        """See ``Target.search_points``."""
        headers = {TIMING_HEADER: "?1"} | self._credentials.operator
        return await self._send(node_id, "GET", point_search_path(search), headers, b"", timeout_ms)

    async def read_view(self, node_id: str, point_id: str, timeout_ms: int) -> Answer:
        """See ``Target.read_view``."""
        return await self._send(node_id, "GET", f"/v1/points/{point_id}", self._credentials.operator, b"", timeout_ms)

    async def close(self) -> None:
        """Close all connections."""
        await self._session.close()

    async def _send(
        self, node_id: str, method: str, path: str, headers: dict[str, str], body: bytes, timeout_ms: int
    ) -> Answer:
        url = URL(self._urls[node_id] + path, encoded=True)
        timeout = aiohttp.ClientTimeout(total=timeout_ms / 1000)
        try:
            async with self._session.request(method, url, headers=headers, data=body, timeout=timeout) as response:
                return answer_from(response.status, response.headers, await response.read())
        except aiohttp.ClientConnectorError as error:
            raise NotSentError(str(error)) from error
        except TimeoutError as error:
            raise NoAnswerError("timeout") from error
        except aiohttp.ClientError as error:
            raise NoAnswerError("disconnected") from error
