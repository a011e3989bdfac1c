"""Loads alerts and undelivered webhook messages."""

from typing import NamedTuple

from sqlmodel import col, select

from nodes.domain.alerts import Alert, WebhookMessage
from nodes.ports import Start
from nodes.store.models import AlertRow, WebhookMessageRow
from nodes.store.queries import all_records, records


class Loaded(NamedTuple):
    """The alerts and the undelivered webhook messages found at a node's start. The messages are oldest first."""

    alerts: list[Alert]
    messages: list[WebhookMessage]


def load(start: Start) -> Loaded:
    """Return all alerts and messages."""
    in_order = select(WebhookMessageRow).order_by(col(WebhookMessageRow.number))
    return Loaded(all_records(start.connection, Alert, AlertRow), records(start.connection, WebhookMessage, in_order))
