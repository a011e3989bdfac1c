"""An HTTP request that waits for its admission as the bytes that have arrived.

Parsing a request into uvicorn's objects, and keeping these objects, would double the cost of a refusal.
"""

import re
from functools import lru_cache

import httptools
from uvicorn.protocols.http.httptools_impl import STATUS_LINE

from nodes.actors.admission import Admission, Source
from nodes.config import Limits
from nodes.errors import RequestError
from nodes.responses.problems import error_answer
from nodes.util.deadline_queue import Waiter

WAIT_KEY = "recarga.wait"
"""Key in the scope of a request that has waited. The value is the seconds waited, and the milliseconds left."""
TIMEOUT_MS_MIN = 1_000
"""Shortest timeout of clients.

Shorter timeouts are raised to this value, because a busy machine needs some time. Forwarded requests keep the client's
remaining time, which may be less.
"""
_PROBES = (b"/v1/ping", b"/healthz", b"/readyz", b"/availablez", b"/metrics")
_TIMEOUT = re.compile(rb"\nrecarga-timeout-ms:[ \t]*([0-9]{1,9})[ \t]*(?:\r|$)")
_HAS_BODY = re.compile(rb"\ncontent-length:[ \t]*[1-9]")
_POINT_IN_PATH = re.compile(rb"/v1/(?:points|reservations|sessions)/([a-z0-9-]{1,32}\.[a-z0-9-]{1,64})")
_POINT_IN_BODY = re.compile(rb'"point_id"\s*:\s*"([a-z0-9.-]{1,97})"')
_SEARCHED_BYTES_MAX = 16_384


def enqueue(waiter: Waiter, data: bytes, admission: Admission, limits: Limits) -> int:
    """Put the request that begins with ``data`` into its lane, and return the request's timeout in milliseconds.

    Source and point are read without validation, because they decide only the order.
    """
    head, _, body = data[:_SEARCHED_BYTES_MAX].lower().partition(b"\r\n\r\n")
    method_and_path = head.partition(b" http/")[0]
    is_forwarded = b"\nrecarga-forwarded-by:" in head
    asked = _TIMEOUT.search(head)
    shortest_ms = 0 if is_forwarded else TIMEOUT_MS_MIN
    timeout_ms = limits.wait_ms(None if asked is None else max(shortest_ms, int(asked[1])))
    if method_and_path.endswith(_PROBES):
        admission.enqueue_without_deadline(waiter, Source.PROBE)
    elif b"/ocpp/" in method_and_path:
        admission.enqueue_without_deadline(waiter, Source.STATION)
    else:
        source = Source.PEER if is_forwarded else Source.CLIENT
        named = _POINT_IN_BODY.search(body) or _POINT_IN_PATH.search(method_and_path)
        point_id = None if named is None else named[1].decode()
        admission.enqueue(waiter, source, point_id, timeout_ms, is_change=not head.startswith(b"get "))
    return timeout_ms


def lacks_body(data: bytes) -> bool:
    """Whether the bytes are only the head of a request whose body follows at once, and may name the point."""
    if not data.endswith(b"\r\n\r\n"):
        return False
    head = data.lower()
    return _HAS_BODY.search(head) is not None and b"\nexpect:" not in head


def refusal_of(data: bytes, error: RequestError, default_headers: list[tuple[bytes, bytes]]) -> tuple[bytes, bool]:
    """Return the response that refuses the request in ``data``, and whether the connection can take further requests."""
    keeps_alive = _Framing().is_one_persistent_request(data)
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
        except (httptools.HttpParserError, httptools.HttpParserUpgrade):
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
