"""The mark of a session whose readings have no reliable times, and the versions that a trip's cancellation names."""

from alembic.operations import Operations
from sqlalchemy import Boolean, Column

from nodes.store.migrations._types import JSON_TEXT


def upgrade(op: Operations) -> None:
    """Add empty columns."""
    op.add_column("trip", Column("seen_versions", JSON_TEXT))
    op.add_column("session", Column("is_untimed", Boolean))
