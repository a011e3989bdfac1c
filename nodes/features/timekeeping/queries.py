"""The queries of timekeeping."""

import json
from datetime import datetime

from sqlalchemy import Connection, func, select
from sqlmodel import col

from nodes.ports import Start
from nodes.store.models.journal import ClockMarkRow


def load(start: Start) -> list[tuple[str, int, int]]:
    """Return ``ClockMark.point_lags``."""
    return list(json.loads(start.connection.scalar(select(col(ClockMarkRow.point_lags))) or "[]"))


def find_server_time(connection: Connection) -> int | None:
    """Return the time of the database server in milliseconds. None for SQLite, which has only the node's clock."""
    if connection.dialect.name != "postgresql":
        return None
    time: datetime = connection.execute(select(func.clock_timestamp())).scalar_one()
    return round(1000 * time.timestamp())
