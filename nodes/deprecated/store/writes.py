"""The writer of batches of version 0.1.0."""

from nodes.deprecated.store.batch_rows import batch_rows
from nodes.deprecated.store.batch_runner import BatchRunner
from nodes.ports import Batch


class Writes:
    """Puts batches into the tables of one database, each in one transaction."""

    def __init__(self, batches: BatchRunner, node_id: str, *, answer_retention_ms: int) -> None:
        self._node_id = node_id
        self._retention_ms = answer_retention_ms
        self._batches = batches

    def run(self, batch: Batch) -> None:
        """Write the journal, and what its events change in the other tables, and the answers; durably."""
        self._batches.run(batch_rows(batch, self._node_id, answer_retention_ms=self._retention_ms))
