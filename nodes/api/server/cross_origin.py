"""CORS for the origins of ``--allow-origin``, whose pages may call the node with a token, but not with a cookie."""

import re
from collections.abc import Awaitable, Iterable
from contextlib import suppress

from starlette.datastructures import Headers
from starlette.middleware.cors import CORSMiddleware
from starlette.types import ASGIApp, Receive, Scope, Send
from yarl import URL

from nodes.errors import ConfigError

ALLOWED_ORIGIN_KEY = "recarga.allowed_origin"
"""Key in the scope of a request that a page of an allowed origin has sent."""
_REQUEST_HEADERS = (
    "Authorization",
    "Cache-Control",
    "Idempotency-Key",
    "If-Match",
    "If-None-Match",
    "Last-Event-ID",
    "Recarga-Age-S",
    "Recarga-Timeout-Ms",
    "Recarga-Timing",
    "traceparent",
    "tracestate",
)
"""The headers that such a page may set. The headers of proxies, nodes and the web client are left out on purpose."""
_ORIGIN = re.compile(r"[a-z][a-z0-9+.-]*://[^/?#@*]+/?")
_ORIGIN_HEADER = re.compile(rb"\r\norigin:[ \t]*(\S+)", re.IGNORECASE)


def parse_origins(texts: Iterable[str]) -> tuple[str, ...]:
    """Return origins as browsers spell them. A text may list several origins with commas. Raises ``ConfigError``."""
    return tuple(_parse_origin(part) for text in texts for part in text.lower().replace(",", " ").split())


def _parse_origin(text: str) -> str:
    if _ORIGIN.fullmatch(text):
        with suppress(ValueError):
            return str(URL(text).origin())
    raise ConfigError(
        f"--allow-origin {text}: expected a page's scheme, host and port, without a path or a wildcard, "
        "such as https://app.example.org or http://localhost:5173"
    )


class CrossOrigin:
    """ASGI middleware: passes the requests of allowed origins through ``CORSMiddleware``, and others untouched."""

    def __init__(self, app: ASGIApp, origins: tuple[str, ...]) -> None:
        self._app = app
        self._origins = origins
        self._with_cors = CORSMiddleware(
            app, allow_origins=origins, allow_methods=["*"], allow_headers=_REQUEST_HEADERS, expose_headers=["*"]
        )

    def __call__(self, scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        """Serve a request."""
        if Headers(scope=scope).get("origin") not in self._origins:
            return self._app(scope, receive, send)
        scope[ALLOWED_ORIGIN_KEY] = True
        return self._with_cors(scope, receive, send)


def cors_headers(request: bytes, origins: tuple[str, ...]) -> list[tuple[bytes, bytes]]:
    """Return the headers that let a page read the refusal of an unparsed request, which reaches no middleware."""
    sent = _ORIGIN_HEADER.search(request) if origins else None
    if sent is None or sent[1].decode("latin-1") not in origins:
        return []
    return [(b"access-control-allow-origin", sent[1]), (b"access-control-expose-headers", b"*")]
