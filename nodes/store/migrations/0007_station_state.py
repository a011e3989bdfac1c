"""The state of a point's station, the key of a session's start, and a station's unassigned reports and app tags."""

from alembic.operations import Operations
from sqlalchemy import Column

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 6 to 7."""
    op.add_column("charging_point", Column("station_state", STRING))
    op.add_column("session", Column("start_key", STRING))
    op.add_column("station", Column("unassigned", JSON_TEXT))
    op.add_column("station", Column("app_tags", JSON_TEXT))
