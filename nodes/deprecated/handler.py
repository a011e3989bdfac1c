"""The functions of routes that took the name of their operation, which is now read from the request's route."""

from collections.abc import Awaitable, Callable
from time import perf_counter
from typing import Any

from fastapi import Request, Response

from nodes.requests.request import Action, BookingKind
from nodes.responses.answer import Answer


async def _counted(handler: Any, operation: str, responding: Awaitable[Response]) -> Response:
    started_s = perf_counter()
    response = await responding
    handler.node.metrics.answered(operation, response.status_code, perf_counter() - started_s)
    return response


async def ask(
    self: Any, http: Request, operation: str, point_id: str, action: Action, *, needs_key: bool = False
) -> Any:
    """``RequestHandler.ask``."""
    return await _counted(self, operation, self.send(http, point_id, action, needs_key=needs_key))


async def run(self: Any, operation: str, handle: Callable[[], Awaitable[Answer]]) -> Any:
    """``RequestHandler.run``."""
    return await _counted(self, operation, self.answer(None, handle))


async def list_bookings(handler: Any, http: Request, operation: str, kind: BookingKind, page: Any) -> Response:
    """As ``bookings_page``."""
    from nodes.api.routes.driver_bookings import bookings_page

    return await _counted(handler, operation, bookings_page(handler, http, kind, page))
