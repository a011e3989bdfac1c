"""Middleware that names unknown query parameters in a header. Refusing such requests would break existing programs."""

from collections.abc import Awaitable
from difflib import get_close_matches
from urllib.parse import quote

from starlette.datastructures import QueryParams
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from nodes.api.operations import Operation

_HEADER = b"recarga-ignored-parameters"
_NAMES_MAX = 8
_NAME_BYTES_MAX = 48
_SIMILARITY_MIN = 0.5


class IgnoredParameters:
    """ASGI middleware: adds a header such as ``Recarga-Ignored-Parameters: "availble";nearest="available"``."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    def __call__(self, scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        """Serve a request."""
        if not scope.get("query_string"):
            return self._app(scope, receive, send)

        def send_with_names(message: Message) -> Awaitable[None]:
            if message["type"] == "http.response.start" and (names := _ignored_names(scope)):
                message = {**message, "headers": [*message["headers"], (_HEADER, names.encode())]}
            return send(message)

        return self._app(scope, receive, send_with_names)


def _ignored_names(scope: Scope) -> str:
    """Return the header's value for a request that has been routed, as a list of RFC 9651; empty if all is known."""
    route = scope.get("route")
    if not isinstance(route, Operation) or scope["method"] not in (route.methods or ()):
        return ""
    ignored = [name for name in QueryParams(scope["query_string"]) if name not in route.query_names]
    return ", ".join(_with_nearest(name, route.query_names) for name in ignored[:_NAMES_MAX])


def _with_nearest(name: str, known: list[str]) -> str:
    shown = quote(name.encode()[:_NAME_BYTES_MAX], safe="[]")
    nearest = get_close_matches(shown.lower(), known, 1, _SIMILARITY_MIN)
    return f'"{shown}";nearest="{nearest[0]}"' if nearest else f'"{shown}"'
