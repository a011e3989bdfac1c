"""The tables of alerts and webhook messages."""

from sqlmodel import Field

from nodes.domain.alerts import Alert, WebhookMessage
from nodes.store.models.base import JSON_TEXT, Row


class AlertRow(Row, table=True):
    """An alert that is open, or has just closed."""

    record = Alert
    deletes_rows = True
    __tablename__ = "alert"

    id: str = Field(primary_key=True)
    kind: str
    subject: str
    since_ms: int
    details: str = Field(sa_type=JSON_TEXT)
    told: str = Field(sa_type=JSON_TEXT)
    closed_ms: int | None = None


class WebhookMessageRow(Row, table=True):
    """A webhook message that the receiver hasn't confirmed yet."""

    record = WebhookMessage
    deletes_rows = True
    __tablename__ = "webhook_message"

    id: str = Field(primary_key=True)
    number: int
    receiver: str
    created_ms: int
    body: str = Field(sa_type=JSON_TEXT)
