"""Middleware that gives streamed responses a length for HTTP/1.0 clients, which don't know chunked encoding.

uvicorn sends every response without ``Content-Length`` in chunks, whatever the client's version.
"""

import asyncio
from collections.abc import Awaitable
from tempfile import SpooledTemporaryFile

from starlette.datastructures import Headers
from starlette.types import ASGIApp, Message, Receive, Scope, Send

_IN_MEMORY_BYTES_MAX = 262_144
"""Size beyond which a response goes to a temporary file, and size of the parts in which the file is sent."""


class Unchunked:
    """ASGI middleware: collects a streamed response to an HTTP/1.0 request, and sends it with ``Content-Length``."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    def __call__(self, scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        """Serve a request."""
        if scope.get("http_version") == "1.0" and scope.get("method") == "GET":
            return self._serve_with_length(scope, receive, send)
        return self._app(scope, receive, send)

    async def _serve_with_length(self, scope: Scope, receive: Receive, send: Send) -> None:
        start: Message | None = None
        is_complete = False

        async def collect(message: Message) -> None:
            nonlocal start, is_complete
            if message["type"] == "http.response.start":  # after an error, a second response replaces the first
                start = message if _needs_length(message) else None
            if start is None:
                await send(message)
            elif message["type"] == "http.response.body":
                await asyncio.to_thread(body.write, message.get("body", b""))
                is_complete = not message.get("more_body", False)

        with SpooledTemporaryFile(_IN_MEMORY_BYTES_MAX) as body:
            await self._app(scope, receive, collect)
            if start is None or not is_complete:
                return
            await send({**start, "headers": [*start.get("headers", ()), (b"content-length", b"%d" % body.tell())]})
            body.seek(0)
            while part := await asyncio.to_thread(body.read, _IN_MEMORY_BYTES_MAX):
                await send({"type": "http.response.body", "body": part, "more_body": True})
            await send({"type": "http.response.body"})


def _needs_length(start: Message) -> bool:
    """Whether a response has a body of unknown length that will end. An event stream never ends."""
    headers = Headers(raw=list(start.get("headers", ())))
    is_endless = headers.get("content-type", "").startswith("text/event-stream")
    return "content-length" not in headers and start["status"] not in (204, 304) and not is_endless
