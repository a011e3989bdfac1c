"""The functions of routes that took the name of their operation, which is now read from the request's route."""

from collections.abc import Awaitable, Callable
from types import SimpleNamespace
from typing import Any

from fastapi import Request, Response

from nodes.requests.request import Action, BookingKind
from nodes.responses.answer import Answer


def _named(operation: str, http: Request | None = None) -> Request:
    scope = {"type": "http"} if http is None else http.scope
    return Request({**scope, "route": SimpleNamespace(operation_id=operation)})


async def ask(
    self: Any, http: Request, operation: str, point_id: str, action: Action, *, needs_key: bool = False
) -> Any:
    """``RequestHandler.ask``."""
    return await self.send(_named(operation, http), point_id, action, needs_key=needs_key)


async def run(self: Any, operation: str, handle: Callable[[], Awaitable[Answer]]) -> Any:
    """``RequestHandler.run``."""
    return await self.answer(_named(operation), handle)


async def list_bookings(handler: Any, http: Request, operation: str, kind: BookingKind, page: Any) -> Response:
    """As ``bookings_page``."""
    from nodes.api.routes.driver_bookings import bookings_page

    return await bookings_page(handler, _named(operation, http), kind, page)
