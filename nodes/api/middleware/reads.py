"""Middleware for reads: answers HEAD like GET, without the body, and compresses large responses."""

import asyncio
from collections.abc import Awaitable

from starlette.middleware.gzip import DEFAULT_EXCLUDED_CONTENT_TYPES, GZipMiddleware
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from nodes.util.http_headers import accepts_gzip
from nodes.util.tasks import end

_COMPRESSED_MIN_BYTES = 4_096
"""Smallest body to compress. Compressing takes at least 50 us, which doesn't pay for one or two packets."""
_THREAD_MIN_BYTES = 65_536
"""Smallest body to compress in a thread. Smaller bodies take less time than the switch of threads."""
_LEVEL = 3
"""Compression level of gzip.

A list of 1,000 points shrinks from 580 to 24 kB within 1.5 ms; level 9 takes ten times as long for 20 kB.
"""
_NOT_COMPRESSED = (*DEFAULT_EXCLUDED_CONTENT_TYPES, "application/x-ndjson")
"""Content types to leave uncompressed.

Starlette's defaults include event streams. An export is a stream, too, whose small parts would be compressed on the
event loop.
"""


class ReadRequests:
    """ASGI middleware: compresses responses to GET, and answers HEAD. Other requests pass untouched."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app
        self._compressing = GZipMiddleware(
            app, _COMPRESSED_MIN_BYTES, _LEVEL, _THREAD_MIN_BYTES, exclude_content_types=_NOT_COMPRESSED
        )

    def __call__(self, scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        """Serve a request."""
        method = scope.get("method")
        if method not in ("GET", "HEAD"):
            return self._app(scope, receive, send)
        accepted = b",".join(value for name, value in scope["headers"] if name == b"accept-encoding")
        # Starlette would also compress for ``gzip;q=0``, which refuses it.
        app = self._compressing if accepts_gzip(accepted.decode("latin-1")) else self._app
        return app(scope, receive, send) if method == "GET" else self._respond_to_head(app, scope, receive, send)

    async def _respond_to_head(self, app: ASGIApp, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve the request as GET, up to the response's headers: the body may be an event stream, which never ends."""
        is_answered = asyncio.Event()

        async def send_headers(message: Message) -> None:
            if message["type"] == "http.response.start":
                await send(message)
                await send({"type": "http.response.body"})
                is_answered.set()

        # unsupervised: this function awaits the result
        getting = asyncio.ensure_future(app({**scope, "method": "GET"}, receive, send_headers))
        waiting = asyncio.ensure_future(is_answered.wait())
        try:
            await asyncio.wait((getting, waiting), return_when=asyncio.FIRST_COMPLETED)
            if getting.done():
                getting.result()
        finally:
            await end(waiting)
            await end(getting)
