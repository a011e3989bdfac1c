"""Tables for erasures and retention, and indexes for a fast start."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column, Integer, text

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 10 to 11."""
    _index_what_a_start_loads(op)
    _add_erasures(op)
    _add_retention(op)


def _add_retention(op: Operations) -> None:
    """Add empty tables for retention and archived readings."""
    op.create_table(
        "retention",
        Column("id", STRING, primary_key=True),
        *(Column(name, BigInteger, nullable=False) for name in ("removed_ver", "archived_ver")),
        Column("file", STRING, nullable=False),
        *(Column(name, BigInteger, nullable=False) for name in ("until_ms", "station_event_id", "clock_ms")),
        Column("jumped_ms", BigInteger),
    )
    op.create_table(
        "archived_readings",
        Column("id", STRING, primary_key=True),
        Column("file", STRING, nullable=False),
        Column("count", Integer, nullable=False),
        Column("curve", JSON_TEXT, nullable=False),
    )


def _index_what_a_start_loads(op: Operations) -> None:
    """Index the reservations in force, the sessions that run or have just ended, and a point's last sessions."""
    where = text("status in ('ACTIVE', 'PENDING', 'RESERVED')")
    op.create_index("reservation_in_force", "reservation", ["created_ms"], sqlite_where=where, postgresql_where=where)
    op.create_index("session_ended", "session", ["ended_ms"])
    op.create_index("session_point", "session", ["point_id", "started_ms", "id"])


def _add_erasures(op: Operations) -> None:
    op.create_table(
        "erasure",
        Column("id", STRING, primary_key=True),
        Column("until_ms", BigInteger, nullable=False),
        Column("card_digests", JSON_TEXT, nullable=False),
        Column("secret", STRING),
        Column("name", STRING),
        Column("cards", JSON_TEXT, nullable=False),
        Column("done_ms", BigInteger),
    )
