"""The table of trips."""

from sqlalchemy import INTEGER, Index, column
from sqlmodel import Field

from nodes.domain.trips.trip import Trip
from nodes.store.models.base import JSON_TEXT, Row


class TripRow(Row, table=True):
    """A trip that this node coordinates."""

    record = Trip
    __tablename__ = "trip"
    __table_args__ = (
        Index("trip_driver", "driver_id", "created_ms", "id"),
        Index("trip_under_way", "id", sqlite_where=column("settled").is_(False) | column("cancel_asked").is_(True)),
    )

    id: str = Field(primary_key=True)
    driver_id: str
    status: str
    idempotency_key: str
    fingerprint: str
    wanted: str = Field(sa_type=JSON_TEXT)
    stops: str = Field(sa_type=JSON_TEXT)
    reason: str | None = None
    failed_stop: int | None = Field(default=None, sa_type=INTEGER)
    created_ms: int
    decided_ms: int | None = None
    settled: bool
    cancel_asked: bool
    outcomes: str = Field(sa_type=JSON_TEXT)
    epoch: int
    seq: int
    by_operator: bool | None = None
    seen_versions: str | None = Field(default=None, sa_type=JSON_TEXT)
