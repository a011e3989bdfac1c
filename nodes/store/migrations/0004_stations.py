"""OCPP stations, cards, and the transaction of a session."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column, column, text

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 3 to 4."""
    for name in ("station_id", "transaction_id", "id_tag", "stop_reason"):
        op.add_column("session", Column(name, STRING))
    for name in ("meter_start_wh", "meter_stop_wh", "meter_peak_wh"):
        op.add_column("session", Column(name, BigInteger))
    op.create_table(
        "station",
        Column("id", STRING, primary_key=True),
        Column("registration", STRING, nullable=False),
        Column("connectors", JSON_TEXT, nullable=False),
        Column("protocol", STRING),
        Column("vendor", STRING),
        Column("model", STRING),
        Column("serial", STRING),
        Column("firmware", STRING),
        Column("password_hash", STRING),
        Column("next_password_hash", STRING),
        Column("last_seen_ms", BigInteger),
        Column("created_ms", BigInteger, nullable=False),
        sqlite_with_rowid=False,
    )
    op.create_table(
        "card",
        Column("id", STRING, primary_key=True),
        Column("driver_id", STRING, nullable=False),
        Column("status", STRING, nullable=False),
        Column("expires_ms", BigInteger),
        Column("parent", STRING),
        Column("is_app", Boolean, nullable=False),
        Column("created_ms", BigInteger, nullable=False),
        sqlite_with_rowid=False,
    )
    at_station = column("station_id").is_not(None)
    for name, table, columns, where in (
        ("session_transaction", "session", ["station_id", "transaction_id"], at_station),
        ("session_open", "session", ["point_id"], at_station & column("stop_reason").is_(None)),
        ("journal_settings", "journal", ["point_id", "ver"], text("type in ('point.created', 'point.changed')")),
    ):
        op.create_index(name, table, columns, sqlite_where=where, postgresql_where=where)
