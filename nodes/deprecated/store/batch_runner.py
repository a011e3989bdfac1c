"""The interface of what executed batches."""

from typing import Protocol

from nodes.deprecated.store.rows import Row


class BatchRunner(Protocol):
    """Executes batches."""

    def run(self, rows: dict[str, list[Row]]) -> None:
        """Execute a batch in one durable transaction. Takes rows by kind of change (``nodes.deprecated.store.batch_sql``)."""
