"""Deleted cards; a station's certificate, pending transactions and inoperative connectors."""

from alembic.operations import Operations
from sqlalchemy import Boolean, Column

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 4 to 5."""
    op.add_column("card", Column("is_deleted", Boolean))
    op.add_column("card", Column("deletions", JSON_TEXT))
    op.add_column("station", Column("certificate_name", STRING))
    op.add_column("station", Column("pending", JSON_TEXT))
    op.add_column("station", Column("inoperative", JSON_TEXT))
