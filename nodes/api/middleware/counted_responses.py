"""Middleware that counts the application's responses for ``/metrics``."""

from collections.abc import Awaitable, Callable
from time import perf_counter

from starlette.types import ASGIApp, Message, Receive, Scope, Send

from nodes.actors.admission import Source
from nodes.api.server.route_table import RouteTable
from nodes.api.server.waiting_request import waited_s


class CountedResponses:
    """ASGI middleware: counts a response when it begins, with the time since the request has arrived.

    Health checks and scrapes of metrics aren't counted.
    """

    def __init__(self, app: ASGIApp, routes: RouteTable, count: Callable[[str, int, float], None]) -> None:
        self._app = app
        self._routes = routes
        self._count = count

    def __call__(self, scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        """Serve a request."""
        arrived_s = perf_counter() - waited_s(scope)

        def count_and_send(message: Message) -> Awaitable[None]:
            if message["type"] == "http.response.start":
                method = scope["method"]
                facts = getattr(scope.get("route"), "facts", None) or self._routes.find(method, scope["path"])[0]
                if method == "POST" or facts.source is not Source.PROBE:
                    self._count(facts.operation, message["status"], perf_counter() - arrived_s)
            return send(message)

        return self._app(scope, receive, count_and_send)
