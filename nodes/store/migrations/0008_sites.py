"""Sites, the limits that may be in force at their points, and the needs that drivers state."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column, Float, Integer

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 7 to 8."""
    for table in ("reservation", "session"):
        op.add_column(table, Column("departure_ms", BigInteger))
        op.add_column(table, Column("wanted_wh", BigInteger))
    op.create_table(
        "site",
        Column("id", STRING, primary_key=True),
        Column("name", STRING, nullable=False),
        Column("time_zone", STRING),
        Column("voltage_v", Integer, nullable=False),
        Column("limit_w", BigInteger),
        Column("limit_a", Float),
        Column("circuits", JSON_TEXT, nullable=False),
        Column("points", JSON_TEXT, nullable=False),
        Column("scheduler", STRING, nullable=False),
        Column("period_s", Integer, nullable=False),
        Column("min_power_w", Integer),
        Column("schedule", JSON_TEXT, nullable=False),
        Column("load", JSON_TEXT, nullable=False),
        Column("solar", JSON_TEXT, nullable=False),
        Column("meter", JSON_TEXT),
        Column("prices", JSON_TEXT, nullable=False),
        Column("grid_limits", JSON_TEXT, nullable=False),
        Column("file_digest", STRING),
    )
    op.create_table(
        "allotment",
        Column("id", STRING, primary_key=True),
        Column("station_id", STRING),
        Column("default_w", Integer),
        Column("disobeys", Boolean, nullable=False),
        Column("number", BigInteger, nullable=False),
        Column("grants", JSON_TEXT, nullable=False),
        Column("wiring", STRING),
        Column("is_cleared", Boolean, nullable=False),
        sqlite_with_rowid=False,
    )
