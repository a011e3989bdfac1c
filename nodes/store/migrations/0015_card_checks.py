"""Add columns for the facts known to a home node when vouching, and for the single charge covered by a card check."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column, text

from nodes.store.migrations._types import STRING


def upgrade(op: Operations) -> None:
    """Add columns, which are null in existing rows, and the index of the checks whose charge hasn't begun."""
    op.add_column("partner_authorization", Column("from_ms", BigInteger))
    op.add_column("partner_authorization", Column("is_for_card", Boolean))
    op.add_column("partner_authorization", Column("max_power_w", BigInteger))
    op.add_column("partner_authorization", Column("is_price_published", Boolean))
    op.add_column("partner_authorization", Column("tariff_digest", STRING))
    op.add_column("guest_card", Column("charge", STRING))
    op.add_column("partner", Column("has_keyed_groups", Boolean))
    where = text("point_id is null")
    op.create_index(
        "partner_authorization_open", "partner_authorization", ["until_ms"], sqlite_where=where, postgresql_where=where
    )
