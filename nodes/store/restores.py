"""Records that a database may have lost changes, and draws the consequences: an alert, and a gap in the bills' numbers.

``witness`` has the rule for a start, and ``backup`` records the restores that ``recarga restore`` makes.
"""

import json
import logging
from datetime import UTC, datetime
from typing import Any

from sqlalchemy import Connection
from sqlmodel import col, delete, func, insert, select, update

from nodes.domain.alerts import AlertKind
from nodes.store.losses import UNKNOWN_BILLS, restore_row
from nodes.store.medium import Medium
from nodes.store.models import AlertRow, AllotmentRow, JournalRow, NodeRow, RestoreRow, Row
from nodes.store.witness import Doubt, Position, find_doubt

POSITION = """
    select created_ms, coalesce((select max(restored_ms) from {schema}restore), 0), epoch, coalesce(id_epoch, 0),
    coalesce(commits, 0), coalesce((select max(number) from (
        select max(number) as number from {schema}bill union select max(last_issued_bill) from {schema}restore
    ) as numbers), 0) from {schema}node
"""
"""Query for the fields of a ``Position``. ``schema`` is empty, or ends with a dot."""

_log = logging.getLogger(__name__)


def read_position(connection: Connection) -> Position:
    """Return how far a database has come."""
    return Position(*connection.exec_driver_sql(POSITION.format(schema="")).one())


def judge(connection: Connection, medium: Medium, seen: Position | None, now_ms: int, last_ms: int) -> None:
    """Record a restore unless the database is proven to be the latest. Call this before the start raises the epoch.

    ``seen`` is the witness's position, and ``last_ms`` the last time that the database has stored.
    """
    found = read_position(connection)
    last_bill = 0 if seen is None else seen.last_bill
    doubt = find_doubt(found, connection.scalar(select(NodeRow.open_at)), seen, medium.place(connection))
    is_recorded = connection.scalar(select(RestoreRow.restored_ms).where(~col(RestoreRow.is_announced))) is not None
    if is_recorded and found.last_bill >= last_bill:
        doubt = None
    if medium.notice_dump(connection):
        doubt = Doubt.DUMP
    if doubt is None:
        return
    row = _restore_row(connection, now_ms, last_ms, last_bill)
    if seen is not None:
        row["restored_ms"] = max(row["restored_ms"], seen.restored_ms + 1)  # even if the clock has gone back
        if seen.created_ms != found.created_ms:  # all of the other database is lost
            row["backup_ms"] = min(last_ms, seen.created_ms)
    connection.execute(insert(RestoreRow).values(row))
    _log.error(
        "%s %s, so acknowledged changes may be lost. The next bill gets the number %d (docs/guides/back_up_and_restore.md)",
        medium.name,
        doubt,
        row["last_issued_bill"] + 1,
    )


def restore_known_to_peers(connection: Connection, now_ms: int, seen_ver: int) -> dict[str, Any] | None:
    """Return the values of a ``RestoreRow`` for a database of which peers have seen a history of ``seen_ver`` events.

    Returns None if the database has already recorded that restore. The events stand in for the unknown number of bills.
    """
    found = read_position(connection)
    earlier = select(JournalRow.at_ms).where(JournalRow.epoch < found.epoch).order_by(col(JournalRow.ver).desc())
    last_event_ms = connection.scalar(earlier.limit(1)) or 0
    return None if found.restored_ms > last_event_ms else _restore_row(connection, now_ms, last_event_ms, seen_ver)


def _restore_row(connection: Connection, now_ms: int, last_ms: int, last_bill: int) -> dict[str, Any]:
    """Return a ``RestoreRow``'s values. ``last_bill`` may be outdated, so further numbers are skipped."""

    def highest(table: str, column: str) -> int:
        return connection.scalar(select(func.max(Row.metadata.tables[table].c[column]))) or 0

    row = restore_row(highest, now_ms, last_ms or now_ms, replaced_last_bill=last_bill + UNKNOWN_BILLS)
    return row | {"backup_ms": last_ms}


def follow_restore(connection: Connection, node_id: str) -> None:
    """Adapt the data at the first start after a restore, before the loaders read the data.

    A backup lacks the grants of power that were sent after it. So every point is treated as newly wired: the point counts
    with its maximum until its station has dropped all grants. An open alert replaces any alert about an earlier restore.
    """
    restore = connection.execute(select(RestoreRow).order_by(col(RestoreRow.restored_ms).desc())).first()
    if restore is None or restore.is_announced:
        return
    connection.execute(update(AllotmentRow).values(wiring=None, default_w=None))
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
