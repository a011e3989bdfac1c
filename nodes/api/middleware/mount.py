"""Middleware that passes the requests below a path to another application, before the API authenticates them."""

from collections.abc import Awaitable, Callable
from functools import cache

from starlette.types import ASGIApp, Receive, Scope, Send


class Mount:
    """ASGI middleware: passes requests below ``prefix`` to another application, which is created on first use."""

    def __init__(self, app: ASGIApp, prefix: str, create: Callable[[], ASGIApp]) -> None:
        self._app = app
        self._prefix = prefix
        self._mounted = cache(create)

    def __call__(self, scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        """Serve a request."""
        if scope["type"] == "http" and scope["path"].startswith(self._prefix):
            return self._mounted()(scope, receive, send)
        return self._app(scope, receive, send)
