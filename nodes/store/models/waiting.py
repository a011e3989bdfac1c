"""The table of the waiting list."""

from sqlalchemy import INTEGER, Index, text
from sqlmodel import Field

from nodes.domain.waiting.entry import WaitingEntry
from nodes.store.models.base import Row

IS_WAITING = text("status = 'WAITING'")
"""Condition for entries that are waiting. It is literal SQL, for the same reason as ``OF_SETTINGS``."""


class WaitingEntryRow(Row, table=True):
    """A waiting entry, also when it is over."""

    record = WaitingEntry
    __tablename__ = "waiting_entry"
    __table_args__ = (
        Index("waiting_entry_driver", "driver_id"),
        Index("waiting_entry_open", "epoch", "number", sqlite_where=IS_WAITING),
    )

    id: str = Field(primary_key=True)
    driver_id: str
    site_id: str | None = None
    point_id: str | None = None
    connector: str | None = None
    start_ms: int | None = None
    end_ms: int | None = None
    duration_s: int | None = Field(default=None, sa_type=INTEGER)
    departure_ms: int | None = None
    wanted_wh: int | None = None
    wait_until_ms: int
    status: str
    reason: str | None = None
    reservation_id: str | None = None
    created_ms: int
    ended_ms: int | None = None
    epoch: int
    number: int
    first_ver: int
    last_ver: int | None = None
    replaces: str | None = None
    reserved_ms: int | None = None
