"""``/v1/figures``: revenue, energy and utilisation of a day or month."""

import datetime as dt
from typing import Annotated

from fastapi import APIRouter, Query, Response
from fastapi import Request as HttpRequest
from pydantic import BaseModel, ConfigDict, Field

from nodes.api.documentation import problems, success
from nodes.api.middleware.caller import caller_of
from nodes.api.request_handler import RequestHandler, read_headers
from nodes.api.schemas.fields import Currency, NodeId, TimeZone, invalid
from nodes.api.schemas.responses import AnswerModel, MissingAnswer
from nodes.billing._figures import FiguresQuery, NetworkFigures
from nodes.billing._periods import PeriodKind
from nodes.responses.answer import Answer
from nodes.responses.problems import MISDIRECTED, problem

_FIRST_DAY = dt.date(2000, 1, 1)
_FIRST_MS, _LAST_MS = 946_684_800_000, 7_258_118_400_000
"""The years 2000 and 2200."""


class FiguresParameters(BaseModel):
    """Which figures. An unknown parameter is an error, so that a filter that doesn't exist isn't ignored."""

    model_config = ConfigDict(extra="forbid")

    period: PeriodKind = Field(default=PeriodKind.DAY, description="a day by hour, or a month by day")
    date: dt.date | None = Field(default=None, ge=_FIRST_DAY, description="a day of the period; default: today")
    time_zone: TimeZone = Field(default="UTC", description="of days and hours")
    node: NodeId | None = Field(default=None, description="only this node's")
    now_ms: int | None = Field(default=None, ge=_FIRST_MS, le=_LAST_MS, description="what counts as the present")


class RevenueAnswer(AnswerModel):
    """Bills minus credits in one currency, without and with taxes."""

    currency: Currency
    excl_minor: int
    incl_minor: int


class FiguresAnswer(AnswerModel):
    """The figures of an interval. Charges, energy and revenue are those of the bills of charges that ended in it."""

    from_ms: int
    until_ms: int = Field(description="excluded")
    charges: int = Field(description="that delivered energy")
    energy_wh: int
    revenue: list[RevenueAnswer]
    occupied_ms: int = Field(description="the time of billed and running charges in it, idle time included")
    offered_ms: int = Field(description="the time of all points in it, also of those out of service")
    utilisation: float | None = Field(description="`occupied_ms` / `offered_ms`, at most 1; null without points")


class PeriodAnswer(AnswerModel):
    """A day or month."""

    from_ms: int
    until_ms: int = Field(description="excluded")
    total: FiguresAnswer
    steps: list[FiguresAnswer] = Field(description="its hours or days, as far as they have begun")


class ComparisonAnswer(AnswerModel):
    """A period and the one before."""

    period: PeriodKind
    time_zone: str
    current: PeriodAnswer
    previous: PeriodAnswer = Field(description="while `current` lasts, its `total` ends at the same local time")
    nodes: list[NodeId] = Field(description="whose figures these are")
    missing: list[MissingAnswer] = Field(description="nodes that did not respond; the figures lack theirs")


def figures_router(handler: RequestHandler) -> APIRouter:
    """Return the route."""
    router = APIRouter(prefix="/v1", tags=["bills"])
    node = handler.node
    figures = NetworkFigures(node.actor, node.store, node.view, node.dispatcher.ask)

    @router.get(
        "/figures",
        operation_id="getFigures",
        summary="Get revenue, energy and utilisation",
        responses=success(ComparisonAnswer, point=False) | problems(),
    )
    async def get_figures(http: HttpRequest, asked: Annotated[FiguresParameters, Query()]) -> Response:
        """Of all nodes that the token is valid for. Days on which clocks change have 23 or 25 hours. A correction or refund
        changes the figures of the charge's own day.
        """
        caller = caller_of(http)
        query = FiguresQuery(asked.period, asked.date, asked.time_zone, asked.now_ms or node.clock.now_ms())
        try:
            query.periods()
        except ValueError as error:
            raise invalid("query", "date", str(error), str(asked.date)) from None
        node_ids = figures.nodes_of(caller) if asked.node is None else [asked.node]

        async def answer() -> Answer:
            node.check_history()
            if read_headers(http).forwarded_by is not None and node_ids != [node.id]:
                return problem(MISDIRECTED, f"{node.id} was asked for the figures of another node")
            return await figures.read(query, node_ids, caller)

        return await handler.run("getFigures", answer)

    return router
