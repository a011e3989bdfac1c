"""Lenient stations, and cards that may charge at several points at a time."""

from alembic.operations import Operations
from sqlalchemy import Boolean, Column


def upgrade(op: Operations) -> None:
    """Upgrade schema 5 to 6."""
    op.add_column("station", Column("lenient", Boolean))
    op.add_column("card", Column("concurrent", Boolean))
