"""The changes that operators make to drivers' reservations."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column


def upgrade(op: Operations) -> None:
    """Add a column that is null in existing rows, so that earlier changes cause no mail."""
    op.add_column("reservation", Column("operator_seq", BigInteger))
