"""Columns for checking a partner's bill: the confirmed price, the trip, and the copy that a credit cancels."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column, text

from nodes.store.migrations._types import STRING


def upgrade(op: Operations) -> None:
    """Add columns, which are null in existing rows, and the index of disputes."""
    op.add_column("partner_authorization", Column("trip_id", STRING))
    op.add_column("partner_authorization", Column("currency", STRING))
    op.add_column("partner_authorization", Column("price_per_kwh_minor", BigInteger))
    op.add_column("partner_authorization", Column("tariff_id", STRING))
    op.add_column("partner_bill", Column("cancels", STRING))
    op.add_column("partner_bill", Column("ended_dispute", STRING))
    where = text("dispute is not null or ended_dispute is not null")
    op.create_index("partner_bill_disputed", "partner_bill", ["partner"], sqlite_where=where, postgresql_where=where)
