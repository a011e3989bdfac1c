"""An operator's choice that a station connects without credentials."""

from alembic.operations import Operations
from sqlalchemy import Boolean, Column


def upgrade(op: Operations) -> None:
    """Add a column."""
    op.add_column("station", Column("without_credentials", Boolean))
