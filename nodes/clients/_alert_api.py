"""Requests about alerts and webhooks."""

from nodes.clients.api import ListResult, Network
from nodes.clients.objects import ApiObject
from nodes.clients.station_api import _everywhere, _read_items

_TEST_S = 30.0
"""Nodes wait 15 s for a receiver."""


class AlertDetails(ApiObject):
    """What is known about an alert."""

    fault: str | None = None


class Alert(ApiObject):
    """An open alert."""

    node: str
    kind: str
    subject: str
    since_ms: int
    details: AlertDetails


class WebhookOutcome(ApiObject):
    """What a node's receiver has answered to a test event."""

    node: str
    receiver: str
    error: str | None


async def read_alerts(network: Network) -> ListResult:
    """Return the open alerts of all nodes, newest first."""

    async def read(node_id: str) -> list[Alert]:
        return _read_items(Alert, (await network.client.ask("GET", "/v1/alerts", query={"node": node_id})).data)

    found = await _everywhere(network, read)
    return ListResult(sorted(found.items, key=lambda each: -each.since_ms), found.errors)


async def send_test_events(network: Network) -> ListResult:
    """Have all nodes send a test event, and return the outcomes."""

    async def send(node_id: str) -> list[WebhookOutcome]:
        reply = await network.client.ask_once("POST", f"/v1/webhooks/test?node={node_id}", body=None, timeout_s=_TEST_S)
        return _read_items(WebhookOutcome, reply.data)

    return await _everywhere(network, send)
