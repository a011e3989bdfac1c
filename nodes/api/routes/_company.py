"""``/v1/company``: the name under which drivers see a node."""

from typing import Annotated

from fastapi import APIRouter, Response
from fastapi import Request as HttpRequest
from pydantic import Field

from nodes.api.documentation import problems, success
from nodes.api.request_handler import RequestHandler
from nodes.api.routes._at_node import AskedNode
from nodes.api.routes._tariffs import _at_owner, _ok
from nodes.api.schemas.fields import Body, NodeId, Text
from nodes.api.schemas.responses import AnswerModel
from nodes.domain.fields import MAX_NAME_CHARS
from nodes.responses.answer import Answer


class CompanyBody(Body):
    """A company's name."""

    name: Annotated[Text, Field(max_length=MAX_NAME_CHARS, description="empty: none", examples=["Recarga Sul"])]


class CompanyAnswer(AnswerModel):
    """The company that runs a node."""

    node: NodeId
    name: str | None = Field(description="null: clients show the node's id")


def company_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    router = APIRouter(prefix="/v1/company", tags=["points"])
    node = handler.node
    responses = success(CompanyAnswer, point=False) | problems()

    async def show(_: str) -> Answer:
        return _ok({"node": node.id, "name": node.tariffs.catalog.company})

    @router.get("", operation_id="getCompany", summary="Get the name of a node's company", responses=responses)
    async def get_company(http: HttpRequest, asked: AskedNode = None) -> Response:
        """Drivers find it as `company` in points, and in the `place` of bills."""
        return await _at_owner(handler, http, "getCompany", f"{asked or node.id}.", show)

    @router.put("", operation_id="putCompany", summary="Name a node's company", responses=responses)
    async def put_company(http: HttpRequest, body: CompanyBody, asked: AskedNode = None) -> Response:
        """Bills keep the name that they were issued under. The name stays until `company` in the points file changes."""

        async def answer(own: str) -> Answer:
            node.tariffs.name_company(body.name.strip() or None)
            await node.tariffs.settled()
            return await show(own)

        return await _at_owner(handler, http, "putCompany", f"{asked or node.id}.", answer, body.model_dump())

    return router
