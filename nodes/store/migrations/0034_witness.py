"""The mark of a session whose readings have no reliable times, and the node's columns for ``nodes.store.witness``."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column

from nodes.store.migrations._types import STRING


def upgrade(op: Operations) -> None:
    """Add empty columns. So the database counts as closed, even if its node was killed."""
    op.add_column("session", Column("is_untimed", Boolean))
    op.add_column("node", Column("commits", BigInteger))
    op.add_column("node", Column("open_at", STRING))
