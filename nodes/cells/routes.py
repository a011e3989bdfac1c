"""``/v1/held-points``: a search that another node forwards."""

from fastapi import APIRouter, Response
from fastapi import Request as HttpRequest
from pydantic import Field

from nodes.api.operations import NODES, Operations
from nodes.api.request_handler import RequestHandler
from nodes.api.schemas.responses import AnswerModel, PointAnswer
from nodes.cells.results import HELD_SEARCH, HeldSearch
from nodes.requests.request import SearchHeld


class HeldPointsAnswer(AnswerModel):
    """Points that the responding node owns or holds."""

    items: list[PointAnswer]
    next_cursor: str | None
    lacks: list[str] | None = Field(description="owners whose points in the cells it lacks; null: it doesn't hold them")


def cells_router(handler: RequestHandler) -> APIRouter:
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
    async def search_held(http: HttpRequest, body: HeldSearch) -> Response:
        """Changes nothing, and asks no other node."""
        return await handler.send(http, handler.node.id, SearchHeld(HELD_SEARCH.dump_python(body)))

    return api.router
