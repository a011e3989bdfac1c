"""``/v1/clock/confirm``."""

from collections.abc import Awaitable, Callable

from fastapi import APIRouter
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.operations import OPERATORS, Operations
from nodes.api.parameters import AskedNode, invalid
from nodes.api.request_handler import RequestHandler, ok
from nodes.features.timekeeping.schemas import ClockAnswer, ConfirmClockBody
from nodes.responses.response import Response
from nodes.util.trusted_clock import utc_text


def clock_router(handler: RequestHandler, confirm: Callable[[], Awaitable[None]]) -> APIRouter:
    """Return the route. ``confirm`` ends the doubt."""
    api = Operations("alerts", "/v1")
    node = handler.node

    @api.post("/clock/confirm", "confirmClock", "Confirm that a node's clock is right", OPERATORS, ClockAnswer)
    async def confirm_clock(body: ConfirmClockBody, http: HttpRequest, asked: AskedNode = None) -> HttpResponse:
        """The node takes its machine's time as right, and ends the reservations that are over by then, without fees.

        Points whose time is in the future come back to the present, with their charges.
        """

        async def respond() -> Response:
            if body.now_ms is not None and not node.clock.agrees_with(body.now_ms):
                shown = utc_text(node.clock.machine.now_ms())
                yours = utc_text(body.now_ms)
                message = f"the clock of {node.id} shows {shown}, but yours shows {yours}; correct the wrong one first"
                raise invalid("body", "now_ms", message, body.now_ms)
            await confirm()
            return ok({"node": node.id, "now_ms": node.clock.now_ms(), "points_ahead": []})

        return await handler.respond_at(http, asked, respond, body.model_dump())

    return api.router
