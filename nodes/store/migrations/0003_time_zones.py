"""Time zones, open-ended reservations, implausible meter readings, and indexes for a driver's bookings."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column

from nodes.store.migrations._types import STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 2 to 3."""
    op.add_column("charging_point", Column("time_zone", STRING))
    op.add_column("reservation", Column("open_ended", Boolean))
    op.add_column("session", Column("implausible_wh", BigInteger))
    # Some databases of schema 2 have these indexes already.
    op.create_index(
        "reservation_driver", "reservation", ["driver_id", "created_ms", "id", "status"], if_not_exists=True
    )
    op.create_index("session_driver", "session", ["driver_id", "started_ms", "id", "status"], if_not_exists=True)
    op.create_index("trip_driver", "trip", ["driver_id", "created_ms", "id"], if_not_exists=True)
