"""The ``http`` object of adapters: sends and records requests to one target."""

import copy
import errno
import time
from collections.abc import Awaitable, Collection, Hashable, Mapping
from dataclasses import dataclass, field
from functools import partialmethod
from http.cookies import SimpleCookie
from math import inf
from typing import Any, Protocol
from urllib.parse import urlencode

import aiohttp
import orjson
from yarl import URL

from nodes.util.http_sessions import Connector, direct_session
from sim.errors import TargetError
from sim.studies.outside.corking import new_socket
from sim.studies.outside.hiding import Secrets

BODY_BYTES_MAX = 16_000_000
"""Size limit of a response's body: enough for a list of 50,000 points."""
KEPT_CHARS = 1_000
"""Number of recorded characters of a response: few, because a run reads hundreds of lists."""
OPTIONS = "json=, data=, params=, headers= and follow_redirects="
OWN_PROTOCOL = "CALL"
"""The method recorded for a call in which the adapter has talked to the server without ``http``."""
TCP = "tcp://"
"""Address prefix of a server that doesn't speak HTTP."""
_EXCERPT_CHARS = 160
_REDIRECTS_MAX = 5
_BUSY = (408, 429)
_OWN_ERRORS = (errno.EMFILE, errno.ENFILE, errno.EADDRNOTAVAIL)
"""Error numbers for a lack of files or ports on this machine."""


class NoDecision(Exception):
    """A request got no response, or a response that leaves the effect open. Adapters must not catch this exception."""


@dataclass(slots=True)
class Response:
    """A response, as passed to an adapter."""

    status: int = 0
    """The HTTP status; 0 if no response came."""
    text: str = "no response"
    """The body, or the reason why there is no response."""
    headers: Mapping[str, str] = field(default_factory=dict)

    def json(self) -> Any:
        """Return the body, parsed."""
        return orjson.loads(self.text)

    @property
    def ok(self) -> bool:
        """Whether the status is 2xx."""
        return 200 <= self.status < 300

    @property
    def is_redirect(self) -> bool:
        """Whether the status is 3xx."""
        return 300 <= self.status < 400

    @property
    def is_refusal(self) -> bool:
        """Whether the status is a 4xx that doesn't mean "busy"."""
        return 400 <= self.status < 500 and self.status not in _BUSY


@dataclass(slots=True, kw_only=True)
class Exchange(Response):
    """The record of a request and its response. Times are those of ``time.perf_counter``."""

    method: str
    target: str
    """Scheme, host and port."""
    path: str
    """The path with its query. For a broker, the topic."""
    body: str | None
    sent_headers: dict[str, str]
    sent_s: float = field(default_factory=time.perf_counter)
    done_s: float = inf
    is_own_fault: bool = False
    """Whether this machine couldn't open a connection."""
    is_connection_refused: bool = False

    @property
    def request(self) -> str:
        """The method and the address, without the query."""
        if self.method == OWN_PROTOCOL:
            return f"{self.path.removeprefix('/')} to {self.target}"
        return f"{self.method} {self.target}{self.path.partition('?')[0]}"

    def whole_request(self, without: Collection[str] = ()) -> tuple[object, ...]:
        """Return all that the server has got: method, address, body, and the headers that aren't in ``without``."""
        headers = ((name, value) for name, value in self.sent_headers.items() if name not in without)
        return self.method, self.target, self.path, self.body, *headers

    @property
    def outcome_text(self) -> str:
        """The status and the start of the body, on one line and without control characters."""
        excerpt = "".join(char if char.isprintable() else " " for char in self.text[:_EXCERPT_CHARS])
        status = self.status if self.status and self.method != OWN_PROTOCOL else ""
        return f"{status} {' '.join(excerpt.split())}".strip()

    def hide(self, secrets: Secrets) -> None:
        """Hide the passwords and tokens in the exchange."""
        self.sent_headers = secrets.hide_headers(self.sent_headers)
        self.path = secrets.hide(self.path, is_response=False)
        self.body = self.body and secrets.hide(self.body, is_response=False)
        self.text = secrets.hide(self.text, is_response=True)

    def __str__(self) -> str:
        return f"{self.request}: {self.outcome_text}"


class Broker(Protocol):
    """The MQTT broker as ``Http`` needs it. See ``sim.studies.outside.mqtt``."""

    def asker(self, exchanges: list[Exchange], timeout_s: float) -> Any:
        """Return the object that adapters know as ``http.mqtt``."""


class Http:
    """One driver's HTTP client for one target. Keeps cookies, default headers, and attributes set by the adapter."""

    def __init__(
        self,
        session: aiohttp.ClientSession,
        target: str,
        timeout_s: float,
        broker: Broker | None = None,
        refusals: Collection[int] = (),
    ) -> None:
        """``refusals`` are the statuses outside 4xx with which the server refuses."""
        self.session = session
        self.target = target
        self.host = URL(target).host
        self.port = URL(target).port
        self.was_used = False
        """Whether the adapter has begun a request. If no request is recorded all the same, an ``await`` is missing."""
        self.headers: dict[str, str] = {}
        self.exchanges: list[Exchange] = []
        self.chosen: list[Any] | None = None
        """The ids that the adapter has passed to ``got``."""
        self.timeout_s = timeout_s
        self.accepts_redirects = False
        """Whether a redirect is a decision, as after a form to sign in."""
        self._cookies: dict[str, str] = {}
        self._broker = broker
        self._refusals = refusals

    def for_call(self, exchanges: list[Exchange], timeout_s: float) -> Http:
        """Return a copy of the client with a separate record, because one driver's calls may overlap."""
        http = copy.copy(self)
        http.exchanges = exchanges
        http.timeout_s = timeout_s
        http.chosen = None
        http.was_used = False
        http.accepts_redirects = False
        return http

    def got(self, *points: Any) -> None:
        """Report which points the server has granted, for a server that chooses the points."""
        if not all(isinstance(point, Hashable) for point in points):
            raise TypeError(f"expected ids, as in http.got(first, second), found {points[0]!r:.80}")
        self.chosen = list(points)

    @property
    def mqtt(self) -> Any:
        """Sends requests over the scenario's broker."""
        if self._broker is None:
            raise TargetError("http.mqtt needs race.broker in the scenario, such as mqtt://127.0.0.1:1883")
        self.was_used = True
        return self._broker.asker(self.exchanges, self.timeout_s)

    async def request(
        self,
        method: str,
        path: str,
        *,
        json: Any = None,
        data: Mapping[str, Any] | str | None = None,
        params: dict[str, Any] | None = None,
        headers: dict[str, str] | None = None,
        follow_redirects: bool = False,
    ) -> Response:
        """Send a request. Raises ``NoDecision`` unless the status is 2xx, 3xx or a refusal."""
        if self.target.startswith(TCP):
            raise TargetError(f"{self.target} doesn't speak HTTP; connect to http.host and http.port, or use http://")
        if not path.startswith("/"):  # anything else could continue the target's host name
            raise TargetError(f"expected a path that begins with /, found {path!r}")
        url = URL(self.target + path).extend_query(params)
        body, body_headers = _encoded(json, data)
        response = await self._send(method, url, body, body_headers | (headers or {}))
        for _ in range(_REDIRECTS_MAX if follow_redirects else 0):
            if not response.is_redirect or "Location" not in response.headers:
                break
            url = url.join(URL(response.headers["Location"]))
            if not url.absolute or url.origin() != URL(self.target).origin():
                break
            if response.status not in (307, 308):
                method = "GET"
                body, body_headers = _encoded(None, None)
            response = await self._send(method, url, body, body_headers | (headers or {}))
        if not (response.ok or response.is_redirect or self.is_refusal(response)):
            raise NoDecision(self.exchanges[-1])
        return response

    def is_refusal(self, response: Response) -> bool:
        """Whether a response's status means that the server has done nothing."""
        return response.is_refusal or response.status in self._refusals

    def _begin(self, method: str, *arguments: Any, **options: Any) -> Awaitable[Response]:
        self.was_used = True
        return self.request(method, *arguments, **options)

    get = partialmethod(_begin, "GET")
    post = partialmethod(_begin, "POST")
    put = partialmethod(_begin, "PUT")
    patch = partialmethod(_begin, "PATCH")
    delete = partialmethod(_begin, "DELETE")

    async def _send(self, method: str, url: URL, body: str | None, own_headers: dict[str, str]) -> Response:
        cookies = "; ".join(f"{name}={value}" for name, value in self._cookies.items())
        headers = ({"Cookie": cookies} if cookies else {}) | self.headers | own_headers
        headers = {name: str(value) for name, value in headers.items()}
        exchange = Exchange(
            method=method, target=str(url.origin()), path=url.raw_path_qs, body=body, sent_headers=headers
        )
        self.exchanges.append(exchange)
        response = Response()
        try:
            timeout = aiohttp.ClientTimeout(self.timeout_s)
            async with self.session.request(
                method, url, data=body, headers=headers, allow_redirects=False, timeout=timeout
            ) as received:
                response = Response(received.status, await _read(received), received.headers)
                self._keep_cookies(received.cookies)
        except TimeoutError:
            response.text = "no response in time (race.timeout_ms)"
        except aiohttp.ClientError as error:
            response.text = f"no response: {error}"
            exchange.is_own_fault = isinstance(error, OSError) and error.errno in _OWN_ERRORS
            exchange.is_connection_refused = isinstance(error, OSError) and error.errno == errno.ECONNREFUSED
        exchange.done_s = time.perf_counter()
        exchange.status = response.status
        if "Location" in response.headers:
            exchange.headers = {"Location": response.headers["Location"]}
        exchange.text = response.text[:KEPT_CHARS]
        return response

    def _keep_cookies(self, cookies: SimpleCookie) -> None:
        for name, cookie in cookies.items():
            if cookie.value and cookie["max-age"] != "0":
                self._cookies[name] = cookie.coded_value
            else:
                self._cookies.pop(name, None)


def json_text(value: Any) -> str:
    """Return a value as JSON. A driver may be a key, although orjson doesn't take subclasses of ``str`` for strings there."""
    return orjson.dumps(value, option=orjson.OPT_NON_STR_KEYS).decode()


def _encoded(json: Any, data: Mapping[str, Any] | str | None) -> tuple[str | None, dict[str, str]]:
    """Return a request's body, and the ``Content-Type`` header."""
    if json is not None:
        return json_text(json), {"Content-Type": "application/json"}
    if isinstance(data, Mapping):
        return urlencode(data, doseq=True), {"Content-Type": "application/x-www-form-urlencoded"}
    if not isinstance(data, str | None):
        raise TypeError(f"expected data as a dict or a text, found {type(data).__name__}")
    return data, {}


async def _read(response: aiohttp.ClientResponse) -> str:
    body = bytearray()
    async for chunk in response.content.iter_any():
        body += chunk
        if len(body) > BODY_BYTES_MAX:
            raise aiohttp.ClientPayloadError(f"the body has more than {BODY_BYTES_MAX:,} bytes")
    return body.decode(errors="replace")


def open_session() -> aiohttp.ClientSession:
    """Return a session that shares no cookies, and never lets a request wait for a connection."""
    session = direct_session(
        # Servers close idle connections after 2 s or more; a request that meets the closing would be lost.
        Connector(limit=0, keepalive_timeout=1, socket_factory=new_socket),
    )
    # aiohttp would repeat a PUT or DELETE whose response was lost, and the refusal of that would hide the grant.
    session._retry_connection = False  # noqa: SLF001 - it has no option for that
    return session
