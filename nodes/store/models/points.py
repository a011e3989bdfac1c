"""The tables of charging points, with their reservations, sessions and meter readings."""

from sqlalchemy import INTEGER, Index, column, text
from sqlmodel import Field

from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.store.models.base import IN_ORDER_OF_IDS, JSON_TEXT, Row


class PointRow(Row, table=True):
    """The present state of a charging point."""

    record = Point
    __tablename__ = "charging_point"
    __table_args__ = IN_ORDER_OF_IDS

    id: str = Field(primary_key=True)
    name: str
    lat: float | None = None
    lon: float | None = None
    address: str | None = None
    max_power_w: int = Field(sa_type=INTEGER)
    connector: str | None = None
    connector_label: str | None = None
    price_per_kwh_minor: int = Field(sa_type=INTEGER)
    currency: str
    terms: str = Field(sa_type=JSON_TEXT)
    maintenance: bool
    fault: str | None = None
    file_digest: str | None = None
    changed_ms: int
    updated_ms: int
    epoch: int
    seq: int
    time_zone: str | None = None
    station_state: str | None = None
    tariff: str | None = None
    tariff_id: str | None = None
    own_price_minor: int | None = Field(default=None, sa_type=INTEGER)
    retired_ms: int | None = None
    company: str | None = None
    site_id: str | None = None
    site_name: str | None = None
    site_time_zone: str | None = None
    is_restricted: bool | None = None


HOLDS_WINDOW = text("status in ('ACTIVE', 'PENDING', 'RESERVED')")
"""Condition for reservations in force. It is literal SQL, for the same reason as ``OF_SETTINGS``."""


class ReservationRow(Row, table=True):
    """A reservation, also when it is over. The window in force is ``[start_ms, released_ms or end_ms)``."""

    record = Reservation
    __tablename__ = "reservation"
    __table_args__ = (
        # With the status, so that ended ones are skipped without reading their rows. Each index costs 10 us per write.
        Index("reservation_driver", "driver_id", "created_ms", "id", "status"),
        Index("reservation_trip", "trip_id", sqlite_where=column("trip_id").is_not(None)),
        # For a start. By time and not by point, so that the new reservations of a commit change one page of it.
        Index("reservation_in_force", "created_ms", sqlite_where=HOLDS_WINDOW),
    )

    id: str = Field(primary_key=True)
    point_id: str
    driver_id: str
    status: str
    start_ms: int
    end_ms: int
    released_ms: int | None = None
    trip_id: str | None = None
    trip_stop: int | None = Field(default=None, sa_type=INTEGER)
    trip_points: str | None = Field(default=None, sa_type=JSON_TEXT)
    idempotency_key: str | None = None
    price_per_kwh_minor: int = Field(sa_type=INTEGER)
    currency: str
    extended: bool
    reason: str | None = None
    created_ms: int
    epoch: int
    seq: int
    open_ended: bool | None = None
    departure_ms: int | None = None
    wanted_wh: int | None = None
    tariff_id: str | None = None
    time_zone: str | None = None
    entry_id: str | None = None
    is_any_point: bool | None = None
    asked_connector: str | None = None
    replaces: str | None = None
    operator_seq: int | None = None
    is_for_now: bool | None = None


_AT_STATION = column("station_id").is_not(None)
NOT_COMPLETED = text("status <> 'COMPLETED'")
"""Condition for running or invalid sessions. It is literal SQL, for the same reason as ``OF_SETTINGS``."""


class SessionRow(Row, table=True):
    """A charging session."""

    record = Session
    __tablename__ = "session"
    __table_args__ = (
        Index("session_driver", "driver_id", "started_ms", "id", "status"),
        Index("session_transaction", "station_id", "transaction_id", sqlite_where=_AT_STATION),
        Index("session_open", "point_id", sqlite_where=_AT_STATION & column("stop_reason").is_(None)),
        Index("session_not_completed", "id", sqlite_where=NOT_COMPLETED),
        Index("session_ended", "ended_ms"),
        Index("session_point", "point_id", "started_ms", "id"),
    )

    id: str = Field(primary_key=True)
    point_id: str
    reservation_id: str
    driver_id: str
    status: str
    started_ms: int
    ended_ms: int | None = None
    energy_wh: int
    cost_minor: int
    price_per_kwh_minor: int = Field(sa_type=INTEGER)
    currency: str
    max_power_w: int = Field(sa_type=INTEGER)
    max_energy_wh: int | None = None
    metered_ms: int | None = None
    reason: str | None = None
    epoch: int
    seq: int
    implausible_wh: int | None = None
    station_id: str | None = None
    transaction_id: str | None = None
    id_tag: str | None = None
    stop_reason: str | None = None
    meter_start_wh: int | None = None
    meter_stop_wh: int | None = None
    meter_peak_wh: int | None = None
    start_key: str | None = None
    departure_ms: int | None = None
    wanted_wh: int | None = None
    tariff_id: str | None = None
    time_zone: str | None = None
    idle_since_ms: int | None = None
    idle_fee_from_ms: int | None = None
    reserved_ms: int | None = None
    curve: str | None = Field(default=None, sa_type=JSON_TEXT)
    states: str | None = Field(default=None, sa_type=JSON_TEXT)
    lag_ms: int | None = None
    is_lag_steady: bool | None = None
    is_untimed: bool | None = None


class ReadingRow(Row, table=True):
    """A session's measurements at one moment (``Reading``). The first register value is in the session's row."""

    __tablename__ = "reading"
    # In order of its key, although it grows: an index by session would change as many pages, and double its size.
    __table_args__ = IN_ORDER_OF_IDS

    session_id: str = Field(primary_key=True)
    at_ms: int = Field(primary_key=True)
    register_wh: int | None = None
    power_w: int | None = Field(default=None, sa_type=INTEGER)
    current_ma: int | None = Field(default=None, sa_type=INTEGER)
    soc: int | None = Field(default=None, sa_type=INTEGER)


class SignedValueRow(Row, table=True):
    """A value that a session's meter has signed (``SignedValue``). It never changes."""

    __tablename__ = "signed_value"

    session_id: str = Field(primary_key=True)
    digest: str = Field(primary_key=True)
    """Digest of ``data``, which removes duplicates, because stations repeat signed values."""
    at_ms: int
    context: str | None = None
    data: str
    station_key: str | None = None
    operator_keys: str | None = None
