"""``/v1/alerts`` and ``/v1/webhooks/test``."""

from typing import Annotated

from fastapi import APIRouter, Path, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.middleware.caller import caller_of
from nodes.api.operations import OPERATORS, Operations
from nodes.api.parameters import AskedNode
from nodes.api.request_handler import RequestHandler, ok, read_headers
from nodes.api.schemas.fields import NodeId
from nodes.cluster.fan_out import Question, api_get, read_tolerantly
from nodes.core.core import Core
from nodes.domain.ids import NODE_ID_PATTERN, owner_of
from nodes.domain.json_object import Json
from nodes.features.alerts.monitor import AlertMonitor
from nodes.features.alerts.schemas import AlertAnswer, AlertList, WebhookOutcomes
from nodes.requests.principal import Caller
from nodes.responses.response import Response

_ALERT_ID_PATTERN = NODE_ID_PATTERN[:-1] + r"\.a[0-9]{1,15}-[0-9]{1,15}$"
_AlertPath = Annotated[str, Path(alias="id", pattern=_ALERT_ID_PATTERN, examples=["server1.a1793602800000-1"])]


def alerts_router(handler: RequestHandler, monitor: AlertMonitor) -> APIRouter:
    """Return the routes."""
    api = Operations("alerts", "/v1")
    node = handler.node

    @api.get("/alerts", "listAlerts", "List the open alerts", OPERATORS, AlertList, cost="many")
    async def list_alerts(
        http: HttpRequest,
        asked: Annotated[
            NodeId | None,
            Query(alias="node", description="list only this node's alerts; default: the alerts of all nodes"),
        ] = None,
    ) -> HttpResponse:
        """An alert closes by itself when the problem is over.

        An alert about a bill lasts until the bill is corrected, or the alert is dismissed.
        """

        async def own() -> Response:
            return _list(await monitor.read(), [node.id], [])

        if asked is not None or read_headers(http).forwarded_by is not None:  # forwarding drops `node`
            return await handler.respond_at(http, asked, own, ignores_lock=True)
        return await handler.respond(lambda: _of_network(node, monitor, caller_of(http)))

    @api.delete("/alerts/{id}", "dismissAlert", "Dismiss an alert about a bill or a restore", OPERATORS, AlertList)
    async def dismiss_alert(http: HttpRequest, alert_id: _AlertPath) -> HttpResponse:
        """Closes an open `doubtful_bill`, `stop_missing`, `bills_misdated` or `database_restored` alert.

        Returns its node's open alerts.
        """

        async def respond() -> Response:
            monitor.dismiss(alert_id)
            return _list(await monitor.read(), [node.id], [])

        return await handler.respond_at(http, owner_of(alert_id), respond)

    @api.post("/webhooks/test", "testWebhooks", "Send a test event to a node's webhooks", OPERATORS, WebhookOutcomes)
    async def test_webhooks(http: HttpRequest, asked: AskedNode = None) -> HttpResponse:
        """Sends a signed `webhook.test` to each webhook address configured at the node's start, without retries."""

        async def respond() -> Response:
            return ok({"items": await monitor.webhooks.test()})

        return await handler.respond_at(http, asked, respond, {})

    return api.router


async def _of_network(node: Core, monitor: AlertMonitor, caller: Caller | None) -> Response:
    node.check_history()
    question = Question(caller, monitor.read, api_get("/v1/alerts"), _alerts_from)
    gathered = await node.fan_out.gather(node.fan_out.nodes_of(caller), question)
    return _list([alert for part in gathered.parts.values() for alert in part], list(gathered.parts), gathered.missing)


def _alerts_from(node_id: str, body: Json) -> list[Json]:
    return [read_tolerantly(AlertAnswer, alert) | {"node": node_id} for alert in body["items"]]


def _list(items: list[Json], nodes: list[str], missing: list[Json]) -> Response:
    items.sort(key=lambda item: (-item["since_ms"], item["subject"]))
    return ok({"items": items, "nodes": nodes, "missing": missing})
