"""Add waiting entries, each point's site, and the restriction of points to groups of drivers."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column, Integer, text

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Add the table, and columns that are null in existing rows. Points get their sites when the node starts."""
    op.add_column("charging_point", Column("site_id", STRING))
    op.add_column("charging_point", Column("site_name", STRING))
    op.add_column("charging_point", Column("site_time_zone", STRING))
    op.add_column("charging_point", Column("is_restricted", Boolean))
    op.add_column("reservation", Column("entry_id", STRING))
    op.add_column("driver_group", Column("points", JSON_TEXT))
    op.create_table(
        "waiting_entry",
        Column("id", STRING, primary_key=True),
        Column("driver_id", STRING, nullable=False),
        Column("site_id", STRING),
        Column("point_id", STRING),
        Column("connector", STRING),
        Column("start_ms", BigInteger),
        Column("end_ms", BigInteger),
        Column("duration_s", Integer),
        Column("departure_ms", BigInteger),
        Column("wanted_wh", BigInteger),
        Column("wait_until_ms", BigInteger, nullable=False),
        Column("status", STRING, nullable=False),
        Column("reason", STRING),
        Column("reservation_id", STRING),
        Column("created_ms", BigInteger, nullable=False),
        Column("ended_ms", BigInteger),
        Column("epoch", BigInteger, nullable=False),
        Column("number", BigInteger, nullable=False),
        Column("first_ver", BigInteger, nullable=False),
        Column("last_ver", BigInteger),
    )
    op.create_index("waiting_entry_driver", "waiting_entry", ["driver_id"])
    where = text("status = 'WAITING'")
    op.create_index(
        "waiting_entry_open", "waiting_entry", ["epoch", "number"], sqlite_where=where, postgresql_where=where
    )
