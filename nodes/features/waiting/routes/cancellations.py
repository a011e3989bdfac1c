"""The route that cancels several reservations and waiting entries, at any nodes, by one request."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from hashlib import sha256
from itertools import batched

from fastapi import APIRouter
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.actors.admission import Source
from nodes.api.documentation import command_docs
from nodes.api.middleware.caller import driver_of
from nodes.api.operations import DRIVERS, Operations
from nodes.api.parameters import ByQuery, WhoseQuery
from nodes.api.request_handler import RequestHandler, header_problem, ok, read_headers, respond
from nodes.domain.commands import Cancel
from nodes.domain.frozen import replaced
from nodes.domain.ids import is_entry_id, owner_of, point_of
from nodes.features.waiting.schemas import CancellationsAnswer, CancellationsBody, SeenBooking
from nodes.requests.actions import LeaveLine
from nodes.responses.problems import DEADLINE_NOT_STARTED, is_final, problem
from nodes.responses.response import Response

_AT_ONCE = 20
"""Number of bookings that one node is asked about at a time: far fewer than a mailbox holds."""


def cancellations_router(handler: RequestHandler) -> APIRouter:
    """Return the route."""
    api = Operations("reservations", "/v1")

    @api.post(
        "/cancellations",
        "cancelSeveral",
        "Cancel several reservations and waiting entries",
        DRIVERS,
        CancellationsAnswer,
        "idempotency-key-missing",
        docs=command_docs(needs_key=True),
        source=Source.BOOKED,
    )
    async def cancel_several(
        body: CancellationsBody, http: HttpRequest, driver_id: WhoseQuery = None, by: ByQuery = None
    ) -> HttpResponse:
        """Cancels each booking that still has the given version, and returns what its own `DELETE` would return.

        If `missing` names a node, repeat the request with the same key: the repetition cancels the rest.
        """
        headers = read_headers(http)
        if (refusal := header_problem(headers, needs_key=True)) is not None:
            return respond(refusal)
        driver = driver_of(http, driver_id)

        async def cancel(seen: SeenBooking) -> Response:
            own = replaced(headers, key=sha256(f"{headers.key} {seen.id}".encode()).hexdigest())
            if is_entry_id(seen.id):
                return await handler.ask(http, own, seen.id, LeaveLine(seen.id, driver), seen.version)
            action = Cancel(seen.id, driver, ignores_deadline=by is not None)
            return await handler.ask(http, own, point_of(seen.id), action, seen.version)

        by_node: dict[str, list[SeenBooking]] = {}
        for seen in body.items:
            by_node.setdefault(owner_of(seen.id), []).append(seen)
        responses: dict[str, Response] = {}
        for of_node in await asyncio.gather(*(_cancel_at_node(bookings, cancel) for bookings in by_node.values())):
            responses |= of_node
        items = [
            {"id": seen.id, "status": responses[seen.id].status, "body": responses[seen.id].json()}
            for seen in body.items
        ]
        missing = {owner_of(booking_id) for booking_id, response in responses.items() if not is_final(response)}
        return respond(ok({"items": items, "missing": sorted(missing)}))

    return api.router


async def _cancel_at_node(
    bookings: Sequence[SeenBooking], cancel: Callable[[SeenBooking], Awaitable[Response]]
) -> dict[str, Response]:
    """Cancel the bookings of one node, and return the responses by id. A node that fails is not asked about the rest.

    Waiting entries come first, so that no entry gets a point that this request frees.
    """
    entries = [seen for seen in bookings if is_entry_id(seen.id)]
    reservations = [seen for seen in bookings if not is_entry_id(seen.id)]
    not_sent = problem(DEADLINE_NOT_STARTED, "this attempt was not sent, because the node has failed to answer others")
    responses = dict.fromkeys((seen.id for seen in bookings), not_sent)
    for batch in (*batched(entries, _AT_ONCE, strict=False), *batched(reservations, _AT_ONCE, strict=False)):
        answered = await asyncio.gather(*map(cancel, batch))
        responses.update(zip((seen.id for seen in batch), answered, strict=True))
        if not all(map(is_final, answered)):
            break
    return responses
