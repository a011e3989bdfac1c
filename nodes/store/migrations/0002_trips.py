"""Trips, and the reservations that are their stops."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column, Integer, column

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 1 to 2."""
    op.add_column("reservation", Column("trip_stop", Integer))
    op.add_column("reservation", Column("trip_points", JSON_TEXT))
    of_trip = column("trip_id").is_not(None)
    op.create_index("reservation_trip", "reservation", ["trip_id"], sqlite_where=of_trip, postgresql_where=of_trip)
    op.create_table(
        "trip",
        Column("id", STRING, primary_key=True),
        Column("driver_id", STRING, nullable=False),
        Column("status", STRING, nullable=False),
        Column("idempotency_key", STRING, nullable=False),
        Column("fingerprint", STRING, nullable=False),
        Column("wanted", JSON_TEXT, nullable=False),
        Column("stops", JSON_TEXT, nullable=False),
        Column("reason", STRING),
        Column("failed_stop", Integer),
        Column("created_ms", BigInteger, nullable=False),
        Column("decided_ms", BigInteger),
        Column("settled", Boolean, nullable=False),
        Column("cancel_asked", Boolean, nullable=False),
        Column("outcomes", JSON_TEXT, nullable=False),
        Column("epoch", BigInteger, nullable=False),
        Column("seq", BigInteger, nullable=False),
    )
    under_way = column("settled").is_(False) | column("cancel_asked").is_(True)
    op.create_index("trip_under_way", "trip", ["id"], sqlite_where=under_way, postgresql_where=under_way)
