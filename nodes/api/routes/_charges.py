"""``/v1/charges``: the charges of the network, with totals."""

from typing import Annotated

from fastapi import APIRouter, Query, Response
from fastapi import Request as HttpRequest
from pydantic import Field

from nodes.api.documentation import listed, problems
from nodes.api.middleware.caller import caller_of
from nodes.api.request_handler import RequestHandler, read_headers
from nodes.api.routes._bills import filtered
from nodes.api.routes.driver_bookings import _linked
from nodes.api.schemas._bills import Filters, _signed_field
from nodes.api.schemas.fields import NodeId
from nodes.api.schemas.responses import AnswerModel, MissingAnswer
from nodes.domain._charges import Charge, ChargeQuery, ChargeTotals
from nodes.domain.bill import BILL_ID_PATTERN
from nodes.domain.ids import SESSION_ID_PATTERN
from nodes.responses.answer import Answer
from nodes.responses.problems import MISDIRECTED, problem
from nodes.responses.record_models import ModelOf

_CURSOR = rf"^[0-9]{{1,16}}_(?:{BILL_ID_PATTERN[1:-1]}|{SESSION_ID_PATTERN[1:-1]})$"


class ChargesParameters(Filters):
    """Filters of a list of charges."""

    running: bool = Field(default=False, description="only running charges")
    cursor: str | None = Field(default=None, pattern=_CURSOR)


class ChargeAnswer(ModelOf[AnswerModel, Charge, _signed_field]):
    """A bill in force, with its corrections, or a session that has none."""


class ChargeTotalsAnswer(ModelOf[AnswerModel, ChargeTotals, _signed_field]):
    """All charges of the list in one currency."""


class ChargePage(AnswerModel):
    """A page of charges."""

    items: list[ChargeAnswer]
    next_cursor: str | None
    totals: list[ChargeTotalsAnswer] | None = Field(description="of all pages")
    nodes: list[NodeId] = Field(description="whose charges these are")
    missing: list[MissingAnswer] = Field(description="nodes that did not respond; items and totals lack theirs")


def charges_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    router = APIRouter(prefix="/v1", tags=["bills"])
    node = handler.node

    @router.get(
        "/charges", operation_id="listCharges", summary="List charges", responses=listed(ChargePage) | problems()
    )
    async def list_charges(http: HttpRequest, asked: Annotated[ChargesParameters, Query()]) -> Response:
        """From all nodes that the token is for: running charges first, then by their end, newest first. `from_ms` and
        `until_ms` concern the end; a running charge counts as now. Drivers get only their own.

        A charge without a bill is `running`, `waiting` for its last reading, `invalid`, or `unbilled`: it was over before
        nodes issued bills. It counts as a site's if its point is in that site now.
        """
        bills, caller = filtered(handler, http, asked, is_by_end=True), caller_of(http)
        query = ChargeQuery(bills, node.clock.now_ms(), asked.running, asked.totals)
        node_ids = node.billing.lists.nodes_of(bills, caller, of_all=True) if asked.node is None else [asked.node]

        async def answer() -> Answer:
            node.check_history()
            if read_headers(http).forwarded_by is not None and node_ids != [node.id]:
                return problem(MISDIRECTED, f"{node.id} was asked for the charges of another node")
            return await node.billing.charges.page(query, node_ids, caller, asked.cursor)

        return _linked(await handler.run("listCharges", answer), http)

    return router
