"""The last time that the node has trusted."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column

from nodes.store.migrations._types import STRING


def upgrade(op: Operations) -> None:
    """Add an empty table. So the first start after the upgrade believes the machine's clock."""
    op.create_table("clock_mark", Column("id", STRING, primary_key=True), Column("at_ms", BigInteger, nullable=False))
