"""The route by which a node learns the stored spellings of another node."""

from typing import Annotated

from fastapi import APIRouter
from pydantic import Field
from starlette.requests import Request as HttpRequest
from starlette.responses import Response as HttpResponse

from nodes.api.middleware.caller import check_node
from nodes.api.operations import NODES, Operations
from nodes.api.request_handler import RequestHandler, ok
from nodes.api.schemas.fields import Body, NodeId
from nodes.api.schemas.responses import ResponseModel
from nodes.errors import Forbidden
from nodes.features.drivers.spellings import SPELLINGS_MAX, SPELLINGS_PATH, Spellings
from nodes.responses.response import Response


class SpellingsBody(Body):
    """The drivers' names at a node that aren't normal."""

    node: NodeId
    digests: list[Annotated[str, Field(pattern=r"^[0-9a-f]{32}$")]] = Field(
        max_length=SPELLINGS_MAX, description="the names' hashes"
    )


class SpellingsAnswer(ResponseModel):
    """Confirms that requests at this node keep the names."""


def spellings_router(handler: RequestHandler, spellings: Spellings) -> APIRouter:
    """Return the route."""
    api = Operations("drivers")
    node = handler.node

    @api.put(
        SPELLINGS_PATH,
        "takeSpellings",
        "Pass on stored spellings (between nodes)",
        NODES,
        SpellingsAnswer,
        is_forwarded=False,
    )
    async def take_spellings(http: HttpRequest, body: SpellingsBody) -> HttpResponse:
        """Notes the drivers' names that a node has stored before version 0.16, and that requests therefore keep as they are."""
        check_node(http, body.node)

        async def respond() -> Response:
            if node.membership.is_foreign(body.node):
                raise Forbidden(f"{body.node} is another company's node")
            spellings.take(body.node, body.digests)
            return ok({})

        return await handler.respond_at(http, None, respond)

    return api.router
