"""Middleware that calls endpoints without FastAPI's routing and dependency resolution, which take longer than a reservation."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from typing import Any, Protocol, get_type_hints

import orjson
from fastapi import Request as HttpRequest
from fastapi import Response
from fastapi.routing import APIRoute
from starlette.routing import BaseRoute
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from nodes.api.errors import EXPECTED_ERRORS, http_error
from nodes.api.middleware.caller import identity_of
from nodes.api.operations import Operation
from nodes.requests.principal import Role

_API = "/v1/"
_ID = "{id}"
_ID_PART = 3
"""Index of the id among the segments of a path such as ``/v1/reservations/{id}/start``."""
_JSON = (b"content-type", b"application/json")


class DirectCalls:
    """ASGI middleware: directly calls endpoints that take no more than an id in the path, a JSON body and the request.

    Unusual requests go on to FastAPI, so that all errors have a single source: an invalid id or body, another content
    type, a query, a role without permission. Middleware that shall apply both to direct calls and to FastAPI's routes
    must enclose this middleware.
    """

    def __init__(
        self,
        app: ASGIApp,
        routes: Sequence[BaseRoute],
        permitted: Callable[[BaseRoute], frozenset[Role]] | None = None,
    ) -> None:
        """Index the API's routes. ``permitted`` returns a route's allowed roles, and is None without authentication."""
        self._app = app
        self._routes = {
            (method, route.path): route
            for route in routes
            if isinstance(route, APIRoute) and route.path.startswith(_API)
            for method in route.methods or ()
        }
        self._permitted = permitted
        self._endpoints: dict[tuple[str, str], _Endpoint | None] = {}
        """Endpoints of the routes used so far, by method and path; None if only FastAPI can call the route."""

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve a request."""
        if scope["type"] != "http" or scope["query_string"]:
            await self._app(scope, receive, send)
            return
        # 1. Find the endpoint, by the path as it is or with an id.
        key = (scope["method"], scope["path"])
        identifier = ""
        if key not in self._routes:
            parts = key[1].split("/")
            if len(parts) > _ID_PART:
                identifier = parts[_ID_PART]
                parts[_ID_PART] = _ID
                key = key[0], "/".join(parts)
        if key not in self._endpoints and (route := self._routes.get(key)) is not None:
            self._endpoints[key] = _endpoint_of(route, None if self._permitted is None else self._permitted(route))
        endpoint = self._endpoints.get(key)
        http = HttpRequest(scope, receive, send)
        if endpoint is None or not endpoint.permits(http):
            await self._app(scope, receive, send)
            return
        try:
            # 2. Validate id and body. If they are invalid, FastAPI reports the errors, and gets the body once more.
            message = None if endpoint.body is None else await receive()
            arguments = endpoint.arguments(http, identifier, message)
            if arguments is None:
                await self._app(scope, receive if message is None else replaying(message, receive), send)
                return
            # 3. Call it. Unexpected errors are handled by the application, as those of its routes are.
            scope["route"] = endpoint.route
            response = await endpoint.call(**arguments)
        except EXPECTED_ERRORS as error:
            response = http_error(http, error)
        await response(scope, receive, send)


class _Field(Protocol):
    """A parameter of an endpoint, as FastAPI describes it."""

    name: str

    def validate(self, value: Any) -> tuple[Any, list[Any]]:
        """Validate a value, and return the validated value and the errors."""


@dataclass(frozen=True, slots=True)
class _Endpoint:
    """An endpoint that can be called directly, and its parameters."""

    route: APIRoute
    call: Callable[..., Awaitable[Response]]
    roles: frozenset[Role] | None
    http: str | None
    """The name of the parameter for the request."""
    identifier: _Field | None
    body: _Field | None
    needs_body: bool

    def permits(self, http: HttpRequest) -> bool:
        """Whether the caller may use the endpoint, and may do so with this request's headers."""
        if isinstance(self.route, Operation) and self.route.refuses_mark(http.scope):
            return False
        if self.roles is None:
            return True
        identity = identity_of(http)
        return identity is not None and identity.principal.role in self.roles

    def arguments(self, http: HttpRequest, identifier: str, message: Message | None) -> dict[str, Any] | None:
        """Return the arguments of the call; None if FastAPI has to check the request.

        ``message`` holds the body, if the endpoint takes a body.
        """
        arguments: dict[str, Any] = {} if self.http is None else {self.http: http}
        if self.identifier is not None:
            arguments[self.identifier.name], errors = self.identifier.validate(identifier)
            if errors:
                return None
        if self.body is None or message is None:
            return arguments
        if message["type"] != "http.request" or message.get("more_body", False):
            return None
        content = message.get("body", b"")
        if not content:
            return None if self.needs_body else arguments
        if _JSON not in http.scope["headers"]:
            return None
        try:
            arguments[self.body.name], errors = self.body.validate(orjson.loads(content))
        except orjson.JSONDecodeError:
            return None
        return None if errors else arguments


def _endpoint_of(route: APIRoute, roles: frozenset[Role] | None) -> _Endpoint | None:
    """Return the endpoint of a route; None if only FastAPI can call the route."""
    takes = route.dependant
    has_more = takes.dependencies or takes.header_params or takes.cookie_params or len(takes.body_params) > 1
    needs_query = any(field.field_info.is_required() for field in takes.query_params)
    has_other_path = route.path.count("{") != len(takes.path_params) or (
        takes.path_params and route.path.split("/")[_ID_PART] != _ID
    )
    if has_more or needs_query or has_other_path or get_type_hints(route.endpoint).get("return") is not Response:
        return None
    body = next(iter(takes.body_params), None)
    return _Endpoint(
        route,
        route.endpoint,
        roles,
        takes.request_param_name,
        next(iter(takes.path_params), None),
        body,
        needs_body=body is not None and body.field_info.is_required(),
    )


def replaying(message: Message, receive: Receive) -> Receive:
    """Return an ASGI ``receive`` that replays ``message``, and then delegates to the original ``receive``."""
    left = [message]

    async def receive_again() -> Message:
        return left.pop() if left else await receive()

    return receive_again
