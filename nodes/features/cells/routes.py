"""``/v1/held-points``: a search that another node forwards. ``/v1/point-summary``: where the points are."""

from typing import Annotated

from fastapi import APIRouter, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse
from pydantic import Field

from nodes.api.costs import search_cost_ms
from nodes.api.middleware.fair_share import turn_for
from nodes.api.operations import ANY_TOKEN, NODES, Operations
from nodes.api.request_handler import RequestHandler
from nodes.api.schemas.responses import MissingAnswer, PointAnswer, ResponseModel
from nodes.core.point_search.index import Filters
from nodes.features.cells.results import HELD_SEARCH, HeldSearch
from nodes.features.cells.summary import PointGroup, Summaries
from nodes.requests.actions import SearchHeld


class HeldPointsAnswer(ResponseModel):
    """Points that the responding node owns or holds."""

    items: list[PointAnswer]
    next_cursor: str | None
    lacks: list[str] | None = Field(
        description="nodes whose points in the searched cells haven't all reached the responding node; null: the "
        "responding node doesn't hold these cells"
    )


class PointSummaryAnswer(ResponseModel):
    """A summary of the locations, connectors and companies of points. Retired points don't count."""

    groups: list[PointGroup] = Field(
        description="the points grouped by location; each point with a location is in one group"
    )
    without_location: int = Field(description="number of points without a location")
    connectors: list[str]
    companies: dict[str, str | None] = Field(description="the company's name for each node that has points, by node id")
    missing: list[MissingAnswer] = Field(description="nodes that are down; their points are not counted")


def cells_router(handler: RequestHandler, summaries: Summaries) -> APIRouter:
    """Return the routes."""
    api = Operations("network", "/v1")

    @api.post(
        "/held-points",
        "searchHeldPoints",
        "Search the points that a node holds (between nodes)",
        NODES,
        HeldPointsAnswer,
        is_forwarded=False,
    )
    async def search_held(http: HttpRequest, body: HeldSearch) -> HttpResponse:
        """Searches only the points that this node owns or holds. Changes nothing, and asks no other node."""
        near = body.filters.near
        radius_m = None if near is None else near.radius_m
        is_filtered = body.filters != Filters(near=near)
        cost_ms = search_cost_ms(handler.node.point_index.size, body.limit, radius_m, is_filtered=is_filtered)
        async with turn_for(http.scope, handler.node, cost_ms):
            return await handler.send(http, handler.node.id, SearchHeld(HELD_SEARCH.dump_python(body)))

    @api.get(
        "/point-summary",
        "getPointSummary",
        "Summarise the points of all nodes, for a map",
        ANY_TOKEN,
        PointSummaryAnswer,
        is_forwarded=False,
        cost="points",
    )
    async def get_summary(
        http: HttpRequest, own: Annotated[bool, Query(description="only this node's points")] = False
    ) -> HttpResponse:
        """The summary of all nodes may be a minute old."""
        return await handler.response_of_nodes(
            http, [handler.node.id], summaries.of_node if own else summaries.of_network
        )

    return api.router
