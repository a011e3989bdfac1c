"""``/v1/alerts`` and ``/v1/webhooks/test``."""

import asyncio
from typing import Annotated

import orjson
from fastapi import APIRouter, Query, Response
from fastapi import Request as HttpRequest
from pydantic import Field, ValidationError

from nodes.api.documentation import problems, success
from nodes.api.middleware.caller import caller_of
from nodes.api.request_handler import RequestHandler, read_headers
from nodes.api.routes._at_node import AskedNode, run_at
from nodes.api.schemas.fields import Millis, NodeId, response_field
from nodes.api.schemas.responses import AnswerModel, MissingAnswer
from nodes.domain._alerts import AlertDetails, AlertKind
from nodes.errors import PeerTimeout
from nodes.node import Node
from nodes.requests.principal import Caller
from nodes.requests.request import CallApi, NodeState, Request
from nodes.responses.answer import Answer
from nodes.responses.problems import error_answer
from nodes.responses.record_json import Json
from nodes.responses.record_models import ModelOf


class AlertDetailsAnswer(ModelOf[AnswerModel, AlertDetails, response_field]):
    """What is known about an alert. Members that don't apply to its kind are null."""


class AlertAnswer(AnswerModel):
    """A problem that needs an operator."""

    id: str = Field(description="the same until it closes, also after a restart", examples=["server1.a1793602800000-1"])
    node: NodeId
    kind: AlertKind
    subject: str = Field(examples=["CP1"])
    since_ms: Millis
    closed_ms: Millis | None = Field(description="only in webhooks")
    details: AlertDetailsAnswer
    text: str = Field(examples=["Station CP1 is offline"])


class AlertList(AnswerModel):
    """Open alerts, newest first."""

    items: list[AlertAnswer]
    nodes: list[NodeId] = Field(description="those that have answered")
    missing: list[MissingAnswer]


class WebhookOutcome(AnswerModel):
    """What a receiver has answered."""

    node: NodeId
    receiver: str = Field(description="its host, and its place among the options", examples=["https://host (no. 1)"])
    status: int | None = Field(description="of HTTP; null: there was no response")
    error: str | None = Field(description="null: it was delivered")
    waiting: int = Field(description="messages about alerts that it hasn't confirmed")


class WebhookOutcomes(AnswerModel):
    """One item for each `--webhook` of the node."""

    items: list[WebhookOutcome]


def alerts_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    router = APIRouter(prefix="/v1", tags=["alerts"])
    node = handler.node

    @router.get(
        "/alerts",
        operation_id="listAlerts",
        summary="List the open alerts",
        responses=success(AlertList, point=False) | problems(),
    )
    async def list_alerts(
        http: HttpRequest,
        asked: Annotated[NodeId | None, Query(alias="node", description="only this one; default: all nodes")] = None,
    ) -> Response:
        """An alert closes by itself when its problem is over."""

        async def own() -> Answer:
            return _list(await node.alerts.read(), [node.id], [])

        if asked is not None or read_headers(http).forwarded_by is not None:  # forwarding drops `node`
            return await run_at(handler, http, "listAlerts", asked, own)
        return await handler.run("listAlerts", lambda: _of_network(node, caller_of(http)))

    @router.post(
        "/webhooks/test",
        operation_id="testWebhooks",
        summary="Send a test event to a node's webhooks",
        responses=success(WebhookOutcomes, point=False) | problems(),
    )
    async def test_webhooks(http: HttpRequest, asked: AskedNode = None) -> Response:
        """Each address that the node was started with gets one signed `webhook.test`, without retries."""

        async def answer() -> Answer:
            return Answer(200, orjson.dumps({"items": await node.alerts.webhooks.test()}))

        return await run_at(handler, http, "testWebhooks", asked, answer, {})

    return router


async def _of_network(node: Node, caller: Caller | None) -> Answer:
    node.check_history()
    limits, permitted = node.config.limits, None if caller is None else caller.principal.nodes
    known = {node.id, *(each.node_id for each in node.view.nodes.values() if each.state is not NodeState.REMOVED)}
    at_once = asyncio.Semaphore(limits.list_peers_at_once)

    async def read(node_id: str) -> list[Json] | Answer:
        if node_id == node.id:
            return await node.alerts.read()
        call = CallApi("GET", f"/v1/alerts?node={node_id}")
        async with at_once:
            answer = await node.dispatcher.ask(Request(node_id, call, timeout_ms=limits.list_ms, caller=caller))
        if answer.status != 200:
            return answer
        try:
            return [each.model_dump() | {"node": node_id} for each in AlertList.model_validate_json(answer.body).items]
        except ValidationError:
            return error_answer(PeerTimeout(node_id, "its response doesn't match the request"))

    node_ids = [each for each in sorted(known) if permitted is None or each in permitted]
    items, answered, missing = [], [], []
    for node_id, found in zip(node_ids, await asyncio.gather(*map(read, node_ids)), strict=True):
        if isinstance(found, Answer):
            why = orjson.loads(found.body)
            missing.append({"node": node_id, "type": why.get("type"), "detail": str(why.get("detail", ""))})
        else:
            items += found
            answered.append(node_id)
    return _list(items, answered, missing)


def _list(items: list[Json], nodes: list[str], missing: list[Json]) -> Answer:
    items.sort(key=lambda each: (-each["since_ms"], each["subject"]))
    return Answer(200, orjson.dumps({"items": items, "nodes": nodes, "missing": missing}))
