"""The node's columns for ``nodes.store.witness``, and a column each for sessions and trips.

These mark a session whose readings have no reliable times, and hold the versions that a trip's cancellation names.
"""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Add empty columns. So the database counts as closed, even if its node was killed."""
    op.add_column("trip", Column("seen_versions", JSON_TEXT))
    op.add_column("session", Column("is_untimed", Boolean))
    op.add_column("node", Column("commits", BigInteger))
    op.add_column("node", Column("open_at", STRING))
