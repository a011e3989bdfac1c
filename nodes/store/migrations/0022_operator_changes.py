"""The changes that operators make to drivers' reservations, and the history of consent of OCPI tokens."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column

from nodes.store.migrations._types import JSON_TEXT


def upgrade(op: Operations) -> None:
    """Add columns that are null in existing rows, so that earlier changes cause no mail."""
    op.add_column("reservation", Column("operator_seq", BigInteger))
    op.add_column("ocpi_token", Column("history", JSON_TEXT))
