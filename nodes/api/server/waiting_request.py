"""An HTTP request that waits for its admission as the bytes that have arrived.

Parsing a request into uvicorn's objects, and keeping these objects, would double the cost of a refusal.
"""

import re
from functools import lru_cache
from urllib.parse import unquote

import httptools
from starlette.types import Scope
from uvicorn.protocols.http.httptools_impl import STATUS_LINE

from nodes.actors.admission import Admission, Source
from nodes.api.server.route_table import OTHER, RouteTable
from nodes.config import Limits
from nodes.domain.ids import POINT_ID_PATTERN
from nodes.errors import Draining, RequestError
from nodes.responses.problems import error_response
from nodes.util.deadline_queue import Waiter

WAIT_KEY = "recarga.wait"
"""Key in the scope of a request that has waited. The value is the seconds waited, and the milliseconds left."""
TIMEOUT_MS_MIN = 1_000
"""Shortest timeout of clients.

Shorter timeouts are raised to this value, because a busy machine needs some time. Forwarded requests keep the client's
remaining time, which may be less.
"""
_READING_METHODS = ("GET", "HEAD", "OPTIONS")
_TIMEOUT = re.compile(rb"\nrecarga-timeout-ms:[ \t]*([0-9]{1,9})[ \t]*(?:\r|$)")
_HAS_BODY = re.compile(rb"\ncontent-length:[ \t]*[1-9]")
_PLACE = re.compile(POINT_ID_PATTERN.strip("^$"))
_PLACE_IN_BODY = re.compile(rf'"(?:point|site)_id"\s*:\s*"({_PLACE.pattern})"'.encode())
_SEARCHED_BYTES_MAX = 16_384


def enqueue(waiter: Waiter, data: bytes, admission: Admission, routes: RouteTable, limits: Limits) -> tuple[str, int]:
    """Put the request that begins with ``data`` into its lane. Returns its operation, and its timeout in milliseconds.

    Source and point are read without validation, because they decide only the order. A site counts as one point.
    """
    head, _, body = data[:_SEARCHED_BYTES_MAX].partition(b"\r\n\r\n")
    method, _, target = head.partition(b" HTTP/")[0].decode("latin-1").partition(" ")
    route, id_in_path = routes.find(method, unquote(target.partition("?")[0]))
    head = head.lower()
    is_forwarded = b"\nrecarga-forwarded-by:" in head
    asked = _TIMEOUT.search(head)
    shortest_ms = 0 if is_forwarded else TIMEOUT_MS_MIN
    timeout_ms = limits.wait_ms(None if asked is None else max(shortest_ms, int(asked[1])))
    if route.source is Source.PROBE:
        admission.enqueue_without_deadline(waiter, Source.PROBE)
    elif route is OTHER and b"\nsec-websocket-key:" in head:
        admission.enqueue_without_deadline(waiter, Source.STATION)
    else:
        source = Source.PEER if is_forwarded and route.source is Source.CLIENT else route.source
        point_id = _place_of(body, id_in_path if route.is_about_points else "")
        admission.enqueue(waiter, source, point_id, timeout_ms, is_change=method not in _READING_METHODS)
    return route.operation, timeout_ms


def _place_of(body: bytes, id_in_path: str) -> str | None:
    """Return the id of the point or site that a request names, if any."""
    if in_body := _PLACE_IN_BODY.search(body):
        return in_body[1].decode()
    return in_path[0] if (in_path := _PLACE.match(id_in_path)) else None


def waited_s(scope: Scope) -> float:
    """Return how long a request has waited for its admission."""
    return float(scope[WAIT_KEY][0]) if WAIT_KEY in scope else 0.0


def lacks_body(data: bytes) -> bool:
    """Whether the bytes are only the head of a request whose body follows at once, and may name the point."""
    if not data.endswith(b"\r\n\r\n"):
        return False
    head = data.lower()
    return _HAS_BODY.search(head) is not None and b"\nexpect:" not in head


def refusal_of(data: bytes, error: RequestError, default_headers: list[tuple[bytes, bytes]]) -> tuple[bytes, bool]:
    """Return the response that refuses the request in ``data``, and whether the connection can take further requests."""
    keeps_alive = not isinstance(error, Draining) and _Framing().is_one_persistent_request(data)
    kind: type = type(error)
    head, body = _encoded(kind, str(error), tuple(default_headers), keeps_alive=keeps_alive)
    return head if data.startswith(b"HEAD ") else head + body, keeps_alive


class _Framing:
    """Finds the end of a request with uvicorn's parser, but without collecting anything."""

    _parser: httptools.HttpRequestParser
    _requests = 0
    _keeps_alive = False

    def is_one_persistent_request(self, data: bytes) -> bool:
        """Whether the bytes are exactly one valid request, after which the connection stays open."""
        self._parser = httptools.HttpRequestParser(self)
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserError, httptools.HttpParserUpgrade:
            return False
        finally:
            del self._parser  # a reference cycle
        return self._requests == 1 and self._keeps_alive

    def on_message_begin(self) -> None:
        self._requests += 1

    def on_message_complete(self) -> None:
        self._keeps_alive = self._parser.should_keep_alive() and self._parser.get_http_version() == "1.1"


@lru_cache(maxsize=8)
def _encoded(
    kind: type[RequestError], detail: str, default_headers: tuple[tuple[bytes, bytes], ...], *, keeps_alive: bool
) -> tuple[bytes, bytes]:
    """Return the head and the body of the response to an error."""
    error = kind(detail)
    response = error_response(error)
    headers = [
        *default_headers,
        (b"content-length", b"%d" % len(response.body)),
        (b"content-type", b"application/problem+json"),
        (b"retry-after", b"%d" % error.retry_after_s),
    ]
    if not keeps_alive:
        headers.append((b"connection", b"close"))
    lines = b"".join(b"%s: %s\r\n" % header for header in headers)
    return STATUS_LINE[response.status] + lines + b"\r\n", response.body
