"""Requests about alerts and webhooks."""

from nodes.clients.api import ListResult, Network, read_items
from nodes.clients.objects import ApiObject
from nodes.features.alerts import schemas
from nodes.responses.record_models import ClientModelOf

_TEST_S = 30.0
"""Timeout of a request to test the webhooks. Nodes wait 15 s for a receiver."""


class AlertDetails(ApiObject):
    """The details of an alert: the station, fault or bill concerned."""

    station_id: str | None = None
    fault: str | None = None
    bill_id: str | None = None


class Alert(ApiObject, ClientModelOf[schemas.AlertAnswer, "id", "closed_ms", "text"]):
    """An open alert."""

    id: str = ""
    details: AlertDetails  # type: ignore[assignment] # the client's model


class WebhookOutcome(ApiObject, ClientModelOf[schemas.WebhookOutcome, "status", "waiting"]):
    """The result of sending a test event to a node's webhook receiver."""


class ConfirmedClock(ApiObject):
    """A node's response to the confirmation of its clock."""

    node: str
    points_ahead: list[str] = []


async def confirm_clocks(network: Network, now_ms: int) -> ListResult:
    """Confirm the clock of each node that shows about ``now_ms``, and return the nodes' responses."""

    async def confirm(node_id: str) -> list[ConfirmedClock]:
        reply = await network.client.ask("POST", f"/v1/clock/confirm?node={node_id}", body={"now_ms": now_ms})
        return read_items(ConfirmedClock, {"items": [reply.data]})

    return await network.everywhere(confirm)


async def send_test_events(network: Network) -> ListResult:
    """Have all nodes send a test event, and return the outcomes."""

    async def send(node_id: str) -> list[WebhookOutcome]:
        reply = await network.client.ask_once("POST", f"/v1/webhooks/test?node={node_id}", body=None, timeout_s=_TEST_S)
        return read_items(WebhookOutcome, reply.data)

    return await network.everywhere(send)
