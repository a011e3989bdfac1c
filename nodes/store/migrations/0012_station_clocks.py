"""Columns for a station's clock error, its charging traits, and cards shown after a cancelled start."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column

from nodes.store.migrations._types import JSON_TEXT


def upgrade(op: Operations) -> None:
    """Add the columns, which are null for existing rows: clocks count as right, and nothing is known of stations."""
    op.add_column("session", Column("lag_ms", BigInteger))
    op.add_column("session", Column("is_lag_steady", Boolean))
    op.add_column("allotment", Column("traits", JSON_TEXT))
    op.add_column("station", Column("shown_after", JSON_TEXT))
