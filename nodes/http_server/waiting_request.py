"""An HTTP request that waits for its admission, before any middleware has seen the request."""

import re
from collections.abc import Callable
from functools import lru_cache

from uvicorn.protocols.http.httptools_impl import STATUS_LINE, RequestResponseCycle

from nodes.actors.admission import Admission, Source
from nodes.config import Limits
from nodes.errors import RequestError
from nodes.responses.problems import error_answer
from nodes.util.deadline_queue import left_ms

WAIT_KEY = "recarga.wait"
"""Key in the scope of a request that has waited. The value is the seconds waited, and the milliseconds left."""
TIMEOUT_MS_MIN = 1_000
"""Shortest timeout of clients.

Shorter timeouts are raised to this value, because a busy machine needs some time. Forwarded requests keep the client's
remaining time, which may be less.
"""
_PROBES = ("/v1/ping", "/healthz", "/readyz", "/availablez", "/metrics")
_POINT_IN_PATH = re.compile(rb"/v1/(?:points|reservations|sessions)/([a-z0-9-]{1,32}\.[a-z0-9-]{1,64})")
_POINT_IN_BODY = re.compile(rb'"point_id"\s*:\s*"([a-z0-9.-]{1,97})"')
_SEARCHED_BYTES_MAX = 512


class WaitingRequest:
    """A request that uvicorn has parsed, and that has no task yet. Implements ``Waiter``."""

    __slots__ = ("_cycle", "_start", "_timeout_ms")

    def __init__(self, cycle: RequestResponseCycle, start: Callable[[], None]) -> None:
        """Hold a request back. ``start`` passes the request to the application."""
        self._cycle = cycle
        self._start = start
        self._timeout_ms = 0

    def enqueue(self, admission: Admission, limits: Limits) -> None:
        """Put the request into its lane. Source and point are read without validation, and decide only the order."""
        scope = self._cycle.scope
        headers = dict(scope["headers"])
        is_forwarded = b"recarga-forwarded-by" in headers
        asked_ms = timeout_from(headers.get(b"recarga-timeout-ms", b"").decode("latin-1"))
        if asked_ms is not None and not is_forwarded:
            asked_ms = max(TIMEOUT_MS_MIN, asked_ms)
        self._timeout_ms = limits.wait_ms(asked_ms)
        if scope["path"].endswith(_PROBES):
            admission.enqueue(self, Source.PROBE, None, self._timeout_ms, is_change=False)
            return
        source = Source.PEER if is_forwarded else Source.CLIENT
        admission.enqueue(self, source, self._point_id(), self._timeout_ms, is_change=scope["method"] != "GET")

    def is_gone(self) -> bool:
        """Whether the connection has ended."""
        return self._cycle.transport.is_closing()

    def begin(self, waited_s: float) -> None:
        """Pass the request to the application, with the time that it has left."""
        self._cycle.scope[WAIT_KEY] = waited_s, left_ms(self._timeout_ms, waited_s)  # type: ignore[literal-required] # ASGI allows further keys
        self._start()

    def refuse(self, error: RequestError) -> None:
        """Send a prepared response, which needs no task, and let the connection go on with its next request."""
        cycle = self._cycle
        kind: type = type(error)
        head, body = _encoded(kind, str(error), tuple(cycle.default_headers), keeps_alive=cycle.keep_alive)
        cycle.transport.write(head if cycle.scope["method"] == "HEAD" else head + body)
        cycle.response_started = True
        cycle.response_complete = True
        if not cycle.keep_alive:
            cycle.transport.close()
        cycle.on_response()

    def _point_id(self) -> str | None:
        in_body = _POINT_IN_BODY.search(self._cycle.body, 0, _SEARCHED_BYTES_MAX)
        found = in_body or _POINT_IN_PATH.search(self._cycle.scope["raw_path"], 0, _SEARCHED_BYTES_MAX)
        return None if found is None else found[1].decode()


def timeout_from(text: str) -> int | None:
    """Return the milliseconds in the header ``Recarga-Timeout-Ms``, or None if the text is no such number."""
    return int(text) if text.isascii() and text.isdecimal() and len(text) <= 9 else None


@lru_cache(maxsize=8)
def _encoded(
    kind: type[RequestError], detail: str, default_headers: tuple[tuple[bytes, bytes], ...], *, keeps_alive: bool
) -> tuple[bytes, bytes]:
    """Return the head and the body of the response to an error."""
    error = kind(detail)
    answer = error_answer(error)
    headers = [
        *default_headers,
        (b"content-length", b"%d" % len(answer.body)),
        (b"content-type", b"application/problem+json"),
        (b"retry-after", b"%d" % error.retry_after_s),
    ]
    if not keeps_alive:
        headers.append((b"connection", b"close"))
    lines = b"".join(b"%s: %s\r\n" % header for header in headers)
    return STATUS_LINE[answer.status] + lines + b"\r\n", answer.body
