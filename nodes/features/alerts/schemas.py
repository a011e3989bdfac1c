"""Bodies of ``/v1/alerts`` and ``/v1/webhooks/test``."""

from pydantic import Field

from nodes.api.schemas.fields import Millis, NodeId, response_field
from nodes.api.schemas.responses import MissingAnswer, ResponseModel
from nodes.domain.alerts import AlertDetails, AlertKind
from nodes.responses.record_models import ModelOf


class AlertDetailsAnswer(ModelOf[ResponseModel, AlertDetails, response_field]):
    """Details of an alert. Members that don't apply to the alert's kind are null."""


class AlertAnswer(ResponseModel):
    """A problem that needs an operator."""

    id: str = Field(
        description="the alert's id, which stays the same until the alert closes, also after a restart",
        examples=["server1.a1793602800000-1"],
    )
    node: NodeId
    kind: AlertKind
    subject: str = Field(examples=["CP1"])
    since_ms: Millis
    closed_ms: Millis | None = Field(description="when the alert closed; set only in webhooks")
    details: AlertDetailsAnswer
    text: str = Field(examples=["Station CP1 is offline"])


class AlertList(ResponseModel):
    """Open alerts, newest first."""

    items: list[AlertAnswer]
    nodes: list[NodeId] = Field(description="the nodes that have responded")
    missing: list[MissingAnswer]


class WebhookOutcome(ResponseModel):
    """A receiver's response to a test event."""

    node: NodeId
    receiver: str = Field(
        description="the receiver's host, and its position among the node's `--webhook` options",
        examples=["https://host (no. 1)"],
    )
    status: int | None = Field(description="HTTP status of the receiver's response; null: there was no response")
    error: str | None = Field(description="why the delivery failed; null: the test event was delivered")
    waiting: int = Field(description="number of messages about alerts that the receiver hasn't confirmed")


class WebhookOutcomes(ResponseModel):
    """The results of a test, with an item for each `--webhook` of the node."""

    items: list[WebhookOutcome]
