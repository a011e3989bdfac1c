"""Middleware for request ids and one log line per request.

The id is forwarded to other nodes. Installed only if logs are JSON.
"""

import logging
import re
import secrets
import time

from starlette.types import ASGIApp, Message, Receive, Scope, Send

from nodes.api.server.waiting_request import waited_s
from nodes.util.logs import RequestContext, logged_path, request_context

REQUEST_HEADER = "X-Request-Id"
TRIP_HEADER = "Recarga-Trip-Id"
_REQUEST = REQUEST_HEADER.lower().encode()
_TRIP = TRIP_HEADER.lower().encode()
_IS_ID = re.compile(rb"[A-Za-z0-9._:/+=@-]{1,128}")
"""Pattern of valid ids from callers. Such ids are copied into the log and the response."""
_TRIP_PATH = re.compile(r"/v1/trips/([a-z0-9.-]{1,128})")
_WATCHED = ("/healthz", "/readyz", "/availablez", "/metrics", "/v1/nodes", "/v1/ping")
"""Routes that monitoring, the keeper and peers call every few seconds, logged at level debug."""

_log = logging.getLogger("nodes.requests")


class RequestLog:
    """ASGI middleware: takes or creates a request's id, returns the id in a header, and logs the completed request."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve a request."""
        if scope["type"] != "http":
            await self._app(scope, receive, send)
            return
        in_flight = _context_of(scope)
        status = 0
        started_s = time.perf_counter() - waited_s(scope)

        async def send_with_id(message: Message) -> None:
            nonlocal status
            if message["type"] == "http.response.start":
                status = message["status"]
                message["headers"] = [*message.get("headers", ()), (_REQUEST, in_flight.request_id.encode())]
            await send(message)

        token = request_context.set(in_flight)
        try:
            await self._app(scope, receive, send_with_id)
        finally:
            _log_request(scope, status, 1000 * (time.perf_counter() - started_s))
            request_context.reset(token)


def carry(headers: dict[str, str]) -> None:
    """Add the ids of the present request and trip to the headers of a request to another node."""
    if (found := request_context.get()) is not None:
        headers[REQUEST_HEADER] = found.request_id
        if found.trip_id is not None:
            headers[TRIP_HEADER] = found.trip_id


def _context_of(scope: Scope) -> RequestContext:
    found = {name: value for name, value in scope["headers"] if name in (_REQUEST, _TRIP) and _IS_ID.fullmatch(value)}
    trip = _TRIP_PATH.match(scope["path"])
    trip_id = found[_TRIP].decode() if _TRIP in found else trip and trip[1]
    return RequestContext(found[_REQUEST].decode() if _REQUEST in found else secrets.token_hex(16), trip_id)


def _log_request(scope: Scope, status: int, took_ms: float) -> None:
    """Log the request without the query, which may name a driver."""
    level = logging.DEBUG if scope["path"] in _WATCHED else logging.INFO
    if not _log.isEnabledFor(level):
        return
    method = scope["method"]
    path = logged_path(scope["path"])
    extra = {"method": method, "path": path, "status": status, "ms": round(took_ms, 3)}
    by = next((value for name, value in scope["headers"] if name == b"recarga-forwarded-by"), None)
    if by is not None:
        extra["forwarded_by"] = by.decode("latin-1")[:64]
    _log.log(level, "%s %s %d", method, path, status, extra=extra)
