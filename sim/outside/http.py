"""The ``http`` object of adapters: sends requests to one target, and records them."""

from dataclasses import dataclass, field
from functools import partialmethod
from typing import Any

import aiohttp
import orjson
from yarl import URL

from sim.errors import TargetError

BODY_BYTES_MAX = 16_000_000
"""Enough for a list of 50,000 points."""
_EXCERPT_CHARS = 160
_BUSY = (408, 429)


class NoDecision(Exception):
    """A request got no response, or one that leaves its effect open. Adapters let it pass."""


@dataclass(slots=True)
class Exchange:
    """A request and its response."""

    method: str
    target: str
    path: str
    """With the query."""
    body: str | None
    headers: dict[str, str]
    status: int = 0
    """0: no response came."""
    text: str = "no response"
    """The response's body, or why there is none."""

    def json(self) -> Any:
        """Return the response's body, parsed."""
        return orjson.loads(self.text)

    @property
    def ok(self) -> bool:
        """Whether the status is 2xx."""
        return 200 <= self.status < 300

    @property
    def is_refusal(self) -> bool:
        """Whether the status is a 4xx that doesn't mean "busy"."""
        return 400 <= self.status < 500 and self.status not in _BUSY

    @property
    def answer(self) -> str:
        """The status and the start of the body, on one line and without control characters."""
        excerpt = "".join(char if char.isprintable() else " " for char in self.text[:_EXCERPT_CHARS])
        return f"{self.status or ''} {' '.join(excerpt.split())}".strip()

    def __str__(self) -> str:
        return f"{self.method} {self.target}{self.path.partition('?')[0]}: {self.answer}"


@dataclass(slots=True)
class Http:
    """Sends the requests of one call of an adapter."""

    session: aiohttp.ClientSession
    target: str
    exchanges: list[Exchange] = field(default_factory=list)

    async def request(
        self,
        method: str,
        path: str,
        *,
        json: Any = None,
        params: dict[str, Any] | None = None,
        headers: dict[str, str] | None = None,
    ) -> Exchange:
        """Send a request. Raises ``NoDecision`` unless the status is 2xx or a refusal."""
        if not path.startswith("/"):  # anything else could continue the target's host name
            raise TargetError(f"expected a path that begins with /, found {path!r}")
        url = URL(self.target + path).extend_query(params)
        body = None if json is None else orjson.dumps(json).decode()
        headers = ({} if body is None else {"Content-Type": "application/json"}) | (headers or {})
        exchange = Exchange(method, str(url.origin()), url.raw_path_qs, body, headers)
        self.exchanges.append(exchange)
        try:
            async with self.session.request(method, url, data=body, headers=headers, allow_redirects=False) as response:
                exchange.text = await _read(response)
                exchange.status = response.status
        except TimeoutError:
            exchange.text = "no response in time (race.timeout_ms)"
        except aiohttp.ClientError as error:
            exchange.text = f"no response: {error}"
        if not exchange.ok and not exchange.is_refusal:
            raise NoDecision(exchange)
        return exchange

    get = partialmethod(request, "GET")
    post = partialmethod(request, "POST")
    put = partialmethod(request, "PUT")
    patch = partialmethod(request, "PATCH")
    delete = partialmethod(request, "DELETE")


async def _read(response: aiohttp.ClientResponse) -> str:
    body = bytearray()
    async for chunk in response.content.iter_any():
        body += chunk
        if len(body) > BODY_BYTES_MAX:
            raise aiohttp.ClientPayloadError(f"the body has more than {BODY_BYTES_MAX:,} bytes")
    return body.decode(errors="replace")


def open_session(timeout_s: float) -> aiohttp.ClientSession:
    """Return a session without cookies, so that drivers share nothing. 256 connections suffice for the largest crowd."""
    return aiohttp.ClientSession(
        # uvicorn and Node.js close idle connections after 5 s; a request that meets the closing would be lost
        connector=aiohttp.TCPConnector(limit=0, limit_per_host=256, keepalive_timeout=2),
        timeout=aiohttp.ClientTimeout(timeout_s),
        cookie_jar=aiohttp.DummyCookieJar(),
    )
