"""The steps of the node's clock."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column, Integer


def upgrade(op: Operations) -> None:
    """Add an empty table."""
    op.create_table(
        "clock_step",
        Column("id", BigInteger().with_variant(Integer, "sqlite"), primary_key=True, autoincrement=False),
        Column("by_ms", BigInteger, nullable=False),
        Column("first_ms", BigInteger, nullable=False),
        Column("last_ms", BigInteger, nullable=False),
        Column("bill_number", BigInteger, nullable=False),
        Column("wrong_since_ms", BigInteger),
    )
