"""Loads alerts and undelivered webhook messages."""

import json
from datetime import UTC, datetime
from typing import NamedTuple

from sqlalchemy import Connection
from sqlmodel import col, delete, insert, select, update

from nodes.domain.alerts import Alert, AlertKind, WebhookMessage
from nodes.ports import Start
from nodes.store.models import AlertRow, NodeRow, RestoreRow, WebhookMessageRow
from nodes.store.queries import all_records, records


class Loaded(NamedTuple):
    """The alerts and the undelivered webhook messages found at a node's start. The messages are oldest first."""

    alerts: list[Alert]
    messages: list[WebhookMessage]


def load(start: Start) -> Loaded:
    """Return all alerts and messages."""
    _announce_restore(start.connection)
    in_order = select(WebhookMessageRow).order_by(col(WebhookMessageRow.number))
    return Loaded(all_records(start.connection, Alert, AlertRow), records(start.connection, WebhookMessage, in_order))


def _announce_restore(connection: Connection) -> None:
    """Store an open alert at the first start after a restore, in place of the backup's alert about an earlier one."""
    restore = connection.execute(select(RestoreRow).order_by(col(RestoreRow.restored_ms).desc())).first()
    if restore is None or restore.is_announced:
        return
    node_id = connection.scalar(select(NodeRow.id))
    backup_time = datetime.fromtimestamp(restore.backup_ms / 1000, UTC)
    alert = insert(AlertRow).values(
        id=f"{node_id}.a{restore.restored_ms}-0",
        kind=AlertKind.DATABASE_RESTORED,
        subject=node_id,
        since_ms=restore.restored_ms,
        details=json.dumps({"fault": f"{backup_time:%Y-%m-%d %H:%M:%S} UTC"}),
        told="[]",
    )
    connection.execute(delete(AlertRow).where(col(AlertRow.kind) == AlertKind.DATABASE_RESTORED))
    connection.execute(alert)
    connection.execute(update(RestoreRow).values(is_announced=True))
