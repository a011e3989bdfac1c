"""The epoch in new ids, and the rows by which a node recognises a restore on PostgreSQL."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column


def upgrade(op: Operations) -> None:
    """Add a column and an empty table. The node's start fills both."""
    op.add_column("node", Column("id_epoch", BigInteger))
    op.create_table("restore_mark", Column("transaction_id", BigInteger, primary_key=True, autoincrement=False))
