"""The error that a station's clock may still have."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column


def upgrade(op: Operations) -> None:
    """Add a column."""
    op.add_column("station", Column("suspected_lag_ms", BigInteger))
