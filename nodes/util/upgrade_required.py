"""The response to a station's handshake that a proxy has turned into a plain request."""

import logging

from starlette.responses import PlainTextResponse
from starlette.types import Scope

from nodes.util.logs import OnceAMinute

_HINT = "stations connect here by WebSocket: a proxy in between must use HTTP/1.1, and pass on the headers Upgrade and Connection"

_log = logging.getLogger(__name__)
_log.addFilter(OnceAMinute())


def upgrade_required(scope: Scope) -> PlainTextResponse:
    """Return 426, and log the hint as well, because nobody reads the responses to a station."""
    _log.warning("plain HTTP request for %r; %s", scope["path"][:100], _HINT)
    return PlainTextResponse(_HINT, 426, {"Upgrade": "websocket", "Connection": "Upgrade"})
