"""The ids of the other nodes of the network."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column

from nodes.store.migrations._types import STRING


def upgrade(op: Operations) -> None:
    """Add an empty table."""
    op.create_table("known_node", Column("id", STRING, primary_key=True), Column("met_ms", BigInteger, nullable=False))
