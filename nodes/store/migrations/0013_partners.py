"""The company's address and tax number."""

from alembic.operations import Operations
from sqlalchemy import Column

from nodes.store.migrations._types import STRING


def upgrade(op: Operations) -> None:
    """Add the columns, which are null for an existing company."""
    op.add_column("company", Column("address", STRING))
    op.add_column("company", Column("tax_number", STRING))
