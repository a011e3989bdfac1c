"""Middleware that refuses a peer's request which is meant for another node, or for a node of another cluster.

An address can pass from a dead node to any other process. Clients' requests name no receiver, and pass.
"""

import logging
from collections.abc import Awaitable
from contextlib import suppress

from starlette.types import ASGIApp, Receive, Scope, Send

from nodes.api.request_handler import respond
from nodes.auth.rate_limits import RateLimit, RateLimiter
from nodes.cluster.peers.http_encoding import RECEIVER_HEADER
from nodes.core.core import Core
from nodes.errors import TooManyRequests
from nodes.responses.problems import MISDIRECTED, problem

_RECEIVER = RECEIVER_HEADER.lower().encode()
_WARNINGS = RateLimit(per_s=1 / 60, burst=5)
_CHARACTERS_MAX = 200

_log = logging.getLogger(__name__)


class RightPeerOnly:
    """ASGI middleware: answers 421 if ``RECEIVER_HEADER`` names another cluster or node."""

    def __init__(self, app: ASGIApp, node: Core) -> None:
        self._app = app
        self._own_name = f"{node.config.cluster}/{node.id}"
        self._accepted = (self._own_name.encode(), f"{node.config.cluster}/".encode())
        self._rates = RateLimiter(node.clock, names_max=1)

    def __call__(self, scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        """Serve a request."""
        for name, value in scope.get("headers", ()):
            if name == _RECEIVER and value not in self._accepted and scope["type"] == "http":
                return self._refuse(value.decode("latin-1")[:_CHARACTERS_MAX])(scope, receive, send)
        return self._app(scope, receive, send)

    def _refuse(self, wanted: str) -> ASGIApp:
        with suppress(TooManyRequests):
            self._rates.take("warnings", _WARNINGS)
            advice = "Check --cluster, and the addresses in the sender's --peer"
            cluster, _, node_id = wanted.partition("/")  # a ping names no node
            receiver = f"the node {wanted!r}" if node_id else f"the cluster {cluster!r}"
            _log.warning("a request for %s is refused, because this is %r. %s", receiver, self._own_name, advice)
        return respond(problem(MISDIRECTED, "the request is meant for another node or cluster", is_stranger=True))
