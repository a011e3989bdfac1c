"""Reservations that move to another point, a site's limits per driver, and staff numbers."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column, Integer

from nodes.store.migrations._types import STRING


def upgrade(op: Operations) -> None:
    """Add columns that are null in existing rows. So existing reservations stay at their points."""
    op.add_column("reservation", Column("is_any_point", Boolean))
    op.add_column("reservation", Column("asked_connector", STRING))
    op.add_column("reservation", Column("replaces", STRING))
    op.add_column("waiting_entry", Column("replaces", STRING))
    op.add_column("waiting_entry", Column("reserved_ms", BigInteger))
    op.add_column("site", Column("max_parallel_reservations", Integer))
    op.add_column("site", Column("max_days_per_week", Integer))
    op.add_column("contact", Column("staff_number", STRING))
