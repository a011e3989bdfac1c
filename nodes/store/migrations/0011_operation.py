"""What years in operation need."""

from alembic.operations import Operations
from sqlalchemy import text


def upgrade(op: Operations) -> None:
    """Upgrade schema 10 to 11."""
    _index_what_a_start_loads(op)


def _index_what_a_start_loads(op: Operations) -> None:
    """Reservations in force, sessions that run or have just ended, and the last ones of a point."""
    where = text("status in ('ACTIVE', 'PENDING', 'RESERVED')")
    op.create_index("reservation_in_force", "reservation", ["created_ms"], sqlite_where=where, postgresql_where=where)
    op.create_index("session_ended", "session", ["ended_ms"])
    op.create_index("session_point", "session", ["point_id", "started_ms", "id"])
