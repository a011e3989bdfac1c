"""Middleware that lets expensive requests take turns, caller by caller (``nodes.util.fair_queue``)."""

from collections.abc import Awaitable
from contextlib import AbstractAsyncContextManager, nullcontext

from starlette.types import ASGIApp, Receive, Scope, Send

from nodes.api.costs import BODY_BYTE_MS, read_cost_ms
from nodes.api.middleware.caller import SCOPE_KEY, CallerIdentity
from nodes.api.request_handler import respond
from nodes.core import Core
from nodes.errors import TooManyRequests
from nodes.requests.principal import Role
from nodes.responses.problems import error_answer
from nodes.util.fair_queue import ANONYMOUS, CHEAP_MS, CallerClass, Flow

_HAS_TURN = "recarga.has_turn"
"""Key in the scope of a request that already has its caller's turn."""


class FairShare:
    """ASGI middleware: passes a cheap request on at once, and an expensive request when its caller has the turn."""

    def __init__(self, app: ASGIApp, node: Core, flow: Flow | None = None) -> None:
        """Wrap an application. ``flow`` is the flow of all its callers; None: each caller's identity decides."""
        self._app = app
        self._node = node
        self._fair_queue = node.fair_queue
        self._flow = flow
        self._limits = node.config.limits

    def __call__(self, scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        """Serve a request."""
        self._fair_queue.has_new_request = True
        if scope["type"] != "http" or (cost_ms := self._cost_ms(scope)) < CHEAP_MS:
            return self._app(scope, receive, send)
        return self._serve_in_turn(cost_ms, scope, receive, send)

    def _cost_ms(self, scope: Scope) -> float:
        if scope["method"] == "GET":
            query = scope["query_string"].decode("latin-1")
            return read_cost_ms(scope["path"], query, self._node.point_index.size, self._limits)
        for name, value in scope["headers"]:
            if name == b"content-length" and value.isdigit():
                return min(int(value), self._limits.body_bytes_max) * BODY_BYTE_MS
            if name == b"transfer-encoding":
                return self._limits.body_bytes_max * BODY_BYTE_MS
        return 0.0

    async def _serve_in_turn(self, cost_ms: float, scope: Scope, receive: Receive, send: Send) -> None:
        has_begun = False
        try:
            async with self._fair_queue.turn(self._flow or flow_of(scope, self._node), cost_ms):
                has_begun = True
                scope[_HAS_TURN] = True
                await self._app(scope, receive, send)
        except TooManyRequests as error:
            if has_begun:
                raise
            await respond(error_answer(error))(scope, receive, send)


def turn_for(scope: Scope, node: Core, cost_ms: float) -> AbstractAsyncContextManager[None]:
    """Return the caller's turn for work whose cost only the route knows. Cheap work, or work in a turn, doesn't wait."""
    if cost_ms < CHEAP_MS or _HAS_TURN in scope:
        return nullcontext()
    return node.fair_queue.turn(flow_of(scope, node), cost_ms)


def flow_of(scope: Scope, node: Core) -> Flow:
    """Return the flow of a request's caller.

    Another company can make any number of tokens, so all its nodes and drivers are one flow. A node without keys can't
    tell callers apart, and a node of the same company calls for many drivers; there each connection is a flow.
    """
    identity: CallerIdentity | None = scope.get(SCOPE_KEY)
    if identity is None:
        return Flow(CallerClass.ANONYMOUS, str(scope.get("client")))
    principal = identity.principal
    if principal.role is Role.GUEST:
        return ANONYMOUS
    sender = principal.sub if principal.role is Role.NODE else identity.sent_by
    if sender is not None and node.rivals.includes(sender):
        return Flow(CallerClass.COMPANY, node.rivals.company_of(sender))
    if principal.role is Role.NODE:
        return Flow(CallerClass.NODE, str(scope.get("client")))
    if principal.nodes and not principal.is_for(node.id):
        return Flow(CallerClass.COMPANY, node.rivals.company_of(min(principal.nodes)))
    return Flow(CallerClass(principal.role.value), principal.sub)
