"""Serves an application below a path, such as ``/charging``, behind a proxy that doesn't remove the path."""

import re

from starlette.responses import RedirectResponse
from starlette.types import ASGIApp, Receive, Scope, Send

from nodes.errors import ConfigError

PREFIX_HEADER = b"x-forwarded-prefix"
"""Header with the path that a proxy has removed (sent by Traefik's StripPrefix, for example)."""
_PATH = re.compile(r"(?:/[A-Za-z0-9._~-]+)+")


class RootPath:
    """ASGI middleware: removes ``root_path`` from paths, and says so in ``X-Forwarded-Prefix``, as a proxy would.

    Requests without the prefix are served, too: health checks and other nodes don't come through the proxy.
    """

    def __init__(self, app: ASGIApp, root_path: str) -> None:
        self._app = app
        self._root = root_path

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve a request."""
        if scope["type"] == "http" and scope["path"] == self._root:  # relative links need the slash
            await RedirectResponse(f"{self._root}/", 308)(scope, receive, send)
            return
        if scope["type"] == "http" and scope["path"].startswith(f"{self._root}/"):
            headers = [header for header in scope["headers"] if header[0] != PREFIX_HEADER]
            scope = {
                **scope,
                "path": scope["path"].removeprefix(self._root),
                "raw_path": scope["raw_path"].removeprefix(self._root.encode()),
                "headers": [*headers, (PREFIX_HEADER, self._root.encode())],
            }
        await self._app(scope, receive, send)


def parse_root_path(text: str) -> str:
    """Return the path without a trailing slash; empty for no root path. Raises ``ConfigError``."""
    root_path = text.rstrip("/")
    if root_path and not is_path(root_path):
        raise ConfigError(f"--root-path: expected a path such as /charging, got {text[:100]!r}")
    return root_path


def is_path(text: str) -> bool:
    """Whether the text is a path that needs no escaping in headers and URLs."""
    return _PATH.fullmatch(text) is not None
