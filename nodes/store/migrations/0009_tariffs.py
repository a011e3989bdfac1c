"""Tariffs, groups of drivers, and the tariff that a point has and a booking is priced by."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column, Integer

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 8 to 9."""
    _add_tariffs(op)
    _add_readings(op)
    _add_usage(op)


def _add_tariffs(op: Operations) -> None:
    """Existing points and bookings get no tariff: they keep their price per kWh."""
    op.add_column("charging_point", Column("tariff", STRING))
    op.add_column("charging_point", Column("tariff_id", STRING))
    op.add_column("charging_point", Column("own_price_minor", Integer))
    op.add_column("site", Column("tariff", STRING))
    for table in ("reservation", "session"):
        op.add_column(table, Column("tariff_id", STRING))
        op.add_column(table, Column("time_zone", STRING))
    contents = {
        "tariff": [Column("definition", JSON_TEXT), Column("groups", JSON_TEXT, nullable=False)],
        "driver_group": [Column("drivers", JSON_TEXT)],
    }
    for table, content in contents.items():
        op.create_table(
            table,
            Column("id", STRING, primary_key=True),
            Column("name", STRING, nullable=False),
            Column("version", Integer, nullable=False),
            *content,
            Column("created_ms", BigInteger, nullable=False),
            Column("created_by", STRING),
            Column("file_digest", STRING),
        )
        op.create_index(f"{table}_version", table, ["name", "version"])


def _add_readings(op: Operations) -> None:
    """Existing sessions get no readings."""
    op.add_column("station", Column("meter_keys", JSON_TEXT))
    op.create_table(
        "reading",
        Column("session_id", STRING, primary_key=True),
        Column("at_ms", BigInteger, primary_key=True),
        Column("register_wh", BigInteger),
        Column("power_w", Integer),
        Column("current_ma", Integer),
        Column("soc", Integer),
        sqlite_with_rowid=False,
    )
    op.create_table(
        "signed_value",
        Column("session_id", STRING, primary_key=True),
        Column("digest", STRING, primary_key=True),
        Column("at_ms", BigInteger, nullable=False),
        Column("context", STRING),
        Column("data", STRING, nullable=False),
        Column("station_key", STRING),
        Column("operator_keys", STRING),
    )


def _add_usage(op: Operations) -> None:
    """What a session under a tariff is priced by."""
    for name in ("idle_since_ms", "idle_fee_from_ms", "reserved_ms"):
        op.add_column("session", Column(name, BigInteger))
    for name in ("curve", "states"):
        op.add_column("session", Column(name, JSON_TEXT))
