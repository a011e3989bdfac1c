"""Exception handlers: every error becomes problem details (RFC 9457)."""

import logging
import re
from contextlib import suppress
from typing import Any

from fastapi import FastAPI
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse
from fastapi.exceptions import RequestValidationError
from starlette.exceptions import HTTPException
from starlette.types import ASGIApp, Receive, Scope, Send

from nodes.api.request_handler import respond
from nodes.domain.ids import (
    BILL_ID_PATTERN,
    ENTRY_ID_PATTERN,
    POINT_ID_PATTERN,
    POINT_IDS_PATTERN,
    RESERVATION_ID_PATTERN,
    SESSION_ID_PATTERN,
    TRIP_ID_PATTERN,
)
from nodes.errors import RecargaError
from nodes.responses.problems import (
    BAD_REQUEST,
    BODY_TOO_LARGE,
    INTERNAL_ERROR,
    INVALID_REQUEST,
    METHOD_NOT_ALLOWED,
    NOT_FOUND,
    ProblemType,
    error_response,
    problem,
)
from nodes.util.logs import logged_path

_log = logging.getLogger(__name__)

_BY_STATUS: dict[int, ProblemType] = {404: NOT_FOUND, 405: METHOD_NOT_ALLOWED, 413: BODY_TOO_LARGE}
_ERRORS_MAX = 20
_EXPECTED_IDS = {
    POINT_ID_PATTERN: "a point's id with its node, such as server1.p02; GET /v1/points lists the ids",
    POINT_IDS_PATTERN: "points' ids with their nodes, such as server1.p01,server1.p02",
    RESERVATION_ID_PATTERN: "a reservation's id, such as server1.p02.r2-17",
    SESSION_ID_PATTERN: "a session's id, such as server1.p02.s2-18",
    TRIP_ID_PATTERN: "a trip's id, such as server1.trip.t2-5",
    ENTRY_ID_PATTERN: "a waiting entry's id, such as server1.waiting.w2-9",
    BILL_ID_PATTERN: "a bill's id, such as server1.b7; GET /v1/charges lists each session with its bill",
}
_OFFSET_WITHOUT_PLUS = re.compile(r"\d\d:\d\d(\.\d+)? \d\d(:?\d\d)?$")


EXPECTED_ERRORS = (RequestValidationError, HTTPException, RecargaError)
"""Exceptions that endpoints and FastAPI raise to refuse a request."""


def install(app: FastAPI) -> None:
    """Add the exception handlers to an application."""

    async def on_expected(http: HttpRequest, error: Exception) -> HttpResponse:
        return http_error(http, error)

    for kind in EXPECTED_ERRORS:
        app.add_exception_handler(kind, on_expected)


class UnexpectedErrors:
    """ASGI middleware: answers 500 if the application raises an error, and re-raises the error for the server's log.

    Starlette's ``ServerErrorMiddleware`` does the same, but wraps ``send`` for every request.
    """

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve a request."""
        try:
            await self._app(scope, receive, send)
        except Exception as error:
            if scope["type"] == "http":
                _log.error("%s %s: %s: %s", scope["method"], logged_path(scope["path"]), type(error).__name__, error)
                response = respond(problem(INTERNAL_ERROR, "unexpected error; the node's log has the details"))
                with suppress(Exception):  # the server refuses a second response, if one has begun
                    await response(scope, receive, send)
            raise


def http_error(http: HttpRequest, error: Exception) -> HttpResponse:
    """Return the response to a request refused with an exception in ``EXPECTED_ERRORS``."""
    if isinstance(error, RecargaError):
        return respond(error_response(error))
    if isinstance(error, RequestValidationError):
        errors = [_field_error(item) for item in error.errors()[:_ERRORS_MAX]]
        detail = "; ".join(f"{item['field']}: {item['message']}" for item in errors)
        return respond(problem(INVALID_REQUEST, detail, errors=errors))
    assert isinstance(error, HTTPException)
    if isinstance(error.__cause__, RecursionError):  # the depth at which the parser gives up depends on the Python
        return respond(problem(INVALID_REQUEST, "body: invalid JSON: nested too deeply"))
    kind = _BY_STATUS.get(error.status_code, BAD_REQUEST)
    response = respond(problem(kind, f"{http.method} {http.url.path[:200]}: {error.detail}"))
    response.headers.update(error.headers or {})
    if kind is METHOD_NOT_ALLOWED:
        response.headers["Allow"] = ", ".join(sorted(_allowed_methods(http)))
    return response


def _allowed_methods(http: HttpRequest) -> set[str]:
    """Return the methods of all routes with the request's path. Starlette names only the first route's methods."""
    routes = (route for route in http.app.routes if route.path_regex.match(http.scope["path"]))
    methods = {method for route in routes for method in route.methods}
    return methods | {"HEAD"} if "GET" in methods else methods


def _field_error(item: Any) -> dict[str, str]:
    """Return the field and the message of a validation error, without the invalid input."""
    where = [str(part) for part in item["loc"] if part not in ("body", "query", "path", "header")]
    if item["type"] == "json_invalid":
        return {"field": "body", "message": f"invalid JSON: {item.get('ctx', {}).get('error', 'syntax error')}"}
    return {"field": ".".join(where)[:200] or "body", "message": _message(item)[:500]}


def _message(item: Any) -> str:
    """Return the advice for a common mistake, or else pydantic's message."""
    given = item.get("input")
    if isinstance(given, bytes):  # FastAPI leaves a body of another content type unparsed
        return "expected JSON; send the header Content-Type: application/json"
    if expected := _EXPECTED_IDS.get(item.get("ctx", {}).get("pattern")):
        return f"expected {expected}"
    if item["loc"][0] == "query" and _OFFSET_WITHOUT_PLUS.search(str(given)):
        return "a + in a query means a space; write the time's offset with %2B, such as %2B01:00"
    return str(item["msg"]).removeprefix("Value error, ")
