"""Batches whose events come without the records that they changed, and batch writers that have only ``run``."""

from typing import Any

from nodes.deprecated.store.batch_rows import batch_rows
from nodes.ports import Batch


def write_released(writer: Any, batch: Batch, node_id: str, retention_ms: int) -> None:
    """Make rows of a batch's events, and write the rows."""
    writer.run(batch_rows(batch, node_id, answer_retention_ms=retention_ms))
