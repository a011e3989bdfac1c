"""The author of the last request about a trip, so that a cancellation keeps its author through a restart."""

from alembic.operations import Operations
from sqlalchemy import Boolean, Column


def upgrade(op: Operations) -> None:
    """Add a column that is null in existing rows, whose trips count as their drivers' own."""
    op.add_column("trip", Column("by_operator", Boolean))
