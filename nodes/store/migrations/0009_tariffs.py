"""Tariffs, groups of drivers, and the tariff that a point has and a booking is priced by."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column, Integer, column

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 8 to 9."""
    _add_tariffs(op)
    _add_readings(op)
    _add_usage(op)
    _add_bills(op)


def _add_tariffs(op: Operations) -> None:
    """Add tariffs and groups. Existing points and bookings get no tariff: they keep their price per kWh."""
    op.add_column("charging_point", Column("tariff", STRING))
    op.add_column("charging_point", Column("tariff_id", STRING))
    op.add_column("charging_point", Column("own_price_minor", Integer))
    op.add_column("site", Column("tariff", STRING))
    for table in ("reservation", "session"):
        op.add_column(table, Column("tariff_id", STRING))
        op.add_column(table, Column("time_zone", STRING))
    contents = {
        "tariff": [
            Column("definition", JSON_TEXT),
            Column("groups", JSON_TEXT, nullable=False),
            Column("short_form", JSON_TEXT),
        ],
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
    """Add readings and signed values. Existing sessions get no readings."""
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
    """Add the columns by which a session under a tariff is priced."""
    for name in ("idle_since_ms", "idle_fee_from_ms", "reserved_ms"):
        op.add_column("session", Column(name, BigInteger))
    for name in ("curve", "states"):
        op.add_column("session", Column(name, JSON_TEXT))


def _add_bills(op: Operations) -> None:
    """Add bills. Sessions that are over get no bill: they keep their cost, which may have been invoiced."""
    op.create_table(
        "bill",
        Column("id", STRING, nullable=False),
        Column("number", BigInteger().with_variant(Integer, "sqlite"), primary_key=True, autoincrement=False),
        Column("kind", STRING, nullable=False),
        Column("cause", STRING, nullable=False),
        Column("session_id", STRING),
        Column("reservation_id", STRING),
        Column("point_id", STRING, nullable=False),
        Column("site_id", STRING),
        Column("driver_id", STRING, nullable=False),
        Column("id_tag", STRING),
        Column("tariff_id", STRING),
        Column("price_per_kwh_minor", BigInteger, nullable=False),
        Column("time_zone", STRING),
        Column("currency", STRING, nullable=False),
        Column("started_ms", BigInteger, nullable=False),
        Column("ended_ms", BigInteger, nullable=False),
        Column("issued_ms", BigInteger, nullable=False),
        Column("energy_wh", BigInteger, nullable=False),
        Column("excl_minor", BigInteger, nullable=False),
        Column("incl_minor", BigInteger, nullable=False),
        Column("credits", STRING),
        Column("replaces", STRING),
        Column("issued_by", STRING),
        Column("reason", STRING),
        Column("periods", JSON_TEXT, nullable=False),
        Column("lines", JSON_TEXT, nullable=False),
        Column("taxes", JSON_TEXT, nullable=False),
        Column("place", JSON_TEXT, nullable=False),
        Column("corrections", JSON_TEXT),
        Column("has_net_prices", Boolean, nullable=False),
        Column("session_seq", BigInteger),
    )
    summed = ["currency", "kind", "energy_wh", "excl_minor", "incl_minor"]
    op.create_index("bill_issued", "bill", ["issued_ms", "number", *summed])
    op.create_index("bill_ended", "bill", ["ended_ms", "number", *summed])
    op.create_index("bill_driver", "bill", ["driver_id", "issued_ms"])
    op.create_index("bill_point", "bill", ["point_id", "issued_ms"])
    op.create_index("bill_session", "bill", ["session_id"])
    partial = {
        "bill_site": ["site_id", "issued_ms", "number", "ended_ms", *summed],
        "bill_card": ["id_tag", "issued_ms"],
        "bill_replaces": ["replaces"],
    }
    for name, columns in partial.items():
        where = column(columns[0]).is_not(None)
        op.create_index(
            name, "bill", columns, unique=name == "bill_replaces", sqlite_where=where, postgresql_where=where
        )
    op.create_table(
        "bill_due",
        Column("id", STRING, primary_key=True),
        Column("due_ms", BigInteger, nullable=False),
        Column("awaits_station", Boolean, nullable=False),
        sqlite_with_rowid=False,
    )
