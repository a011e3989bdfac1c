"""Middleware that exempts the drivers' names of earlier versions from normalisation."""

from collections.abc import Awaitable, Container

from starlette.types import ASGIApp, Receive, Scope, Send

from nodes.util.names import stored_spellings


class StoredSpellings:
    """Passes a node's stored spellings to the validators of fields and tokens, which have no access to the node."""

    def __init__(self, app: ASGIApp, names: Container[str]) -> None:
        self._app = app
        self._names = names

    def __call__(self, scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        """Serve a request. The variable isn't reset, because each request sets it anew."""
        stored_spellings.set(self._names)
        return self._app(scope, receive, send)
