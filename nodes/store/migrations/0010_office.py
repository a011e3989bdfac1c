"""What an operator's day needs: retired points and the company's name."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column

from nodes.store.migrations._types import STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 9 to 10."""
    _add_points(op)


def _add_points(op: Operations) -> None:
    """No existing point is retired, and the company has no name yet."""
    op.add_column("charging_point", Column("retired_ms", BigInteger))
    op.add_column("charging_point", Column("company", STRING))
    op.create_table(
        "company", Column("id", STRING, primary_key=True), Column("name", STRING), Column("file_name", STRING)
    )
