"""The mark of a session whose readings have no reliable times."""

from alembic.operations import Operations
from sqlalchemy import Boolean, Column


def upgrade(op: Operations) -> None:
    """Add an empty column."""
    op.add_column("session", Column("is_untimed", Boolean))
