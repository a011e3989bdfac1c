"""The tables of a node's database, as SQLModel classes. Only the node writes; anybody may read::

    with Session(create_engine("sqlite:///data/server1.db")) as database:
        charges = database.exec(select(SessionRow).where(SessionRow.driver_id == "ana")).all()

A model with a ``record`` stores that record of ``nodes.domain``, whose fields say what its columns mean. Any change here
needs a migration (``nodes.store.migrations``). New columns go last, where a migration adds them.
"""

from typing import Any, ClassVar

from sqlalchemy import BigInteger, Index, Integer, MetaData, String, Table, Text, column, text
from sqlmodel import Field, SQLModel

from nodes.domain.alerts import Alert, WebhookMessage
from nodes.domain.billing.bill import Bill, DueBill
from nodes.domain.drivers import DriverNotice, Invitation
from nodes.domain.history.erasure import Erasure
from nodes.domain.history.retention import ArchivedReadings, RetentionState
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.sites.allotment import Allotment
from nodes.domain.sites.site import Site
from nodes.domain.stations.history import NodeRun, OnlineSpan, StationEvent
from nodes.domain.stations.station import Card, Station, Withdrawal
from nodes.domain.tariffs.catalog import Company, GroupVersion, TariffVersion
from nodes.domain.trips.trip import Trip
from nodes.store.postgres.text import PlainText

_STRING: Any = String().with_variant(PlainText(), "postgresql")
_JSON: Any = Text().with_variant(PlainText(), "postgresql")
"""JSON as text, which both databases return byte for byte."""
_SERIAL: Any = BigInteger().with_variant(Integer, "sqlite")
"""What counts up for ever. SQLite numbers rows by itself only under the name ``integer``, which there has 64 bits, too."""
_IN_ORDER_OF_IDS = {"sqlite_with_rowid": False}
"""For tables that hardly grow. In one that grows, each new row of another point would change another page."""


class Row(SQLModel):
    """The base of all models."""

    metadata: ClassVar[MetaData] = MetaData()  # not SQLModel's, in which a program may have a ``session`` of its own
    __table__: ClassVar[Table]
    record: ClassVar[type | None] = None
    """The record that a row stores. The store writes it whenever an event has changed it."""


class NodeRow(Row, table=True):
    """The node itself; one row."""

    __tablename__ = "node"

    id: str = Field(sa_type=_STRING, primary_key=True)
    schema_version: int
    epoch: int = Field(sa_type=BigInteger)
    ver: int = Field(sa_type=BigInteger)
    """That of the last event."""
    created_ms: int = Field(sa_type=BigInteger)
    started_ms: int = Field(sa_type=BigInteger)


class PointRow(Row, table=True):
    """The present state of a charging point."""

    record = Point
    __tablename__ = "charging_point"
    __table_args__ = _IN_ORDER_OF_IDS

    id: str = Field(sa_type=_STRING, primary_key=True)
    name: str = Field(sa_type=_STRING)
    lat: float | None = None
    lon: float | None = None
    address: str | None = Field(default=None, sa_type=_STRING)
    max_power_w: int
    connector: str | None = Field(default=None, sa_type=_STRING)
    connector_label: str | None = Field(default=None, sa_type=_STRING)
    price_per_kwh_minor: int
    currency: str = Field(sa_type=_STRING)
    terms: str = Field(sa_type=_JSON)
    maintenance: bool
    fault: str | None = Field(default=None, sa_type=_STRING)
    file_digest: str | None = Field(default=None, sa_type=_STRING)
    changed_ms: int = Field(sa_type=BigInteger)
    updated_ms: int = Field(sa_type=BigInteger)
    epoch: int = Field(sa_type=BigInteger)
    seq: int = Field(sa_type=BigInteger)
    time_zone: str | None = Field(default=None, sa_type=_STRING)
    station_state: str | None = Field(default=None, sa_type=_STRING)
    tariff: str | None = Field(default=None, sa_type=_STRING)
    tariff_id: str | None = Field(default=None, sa_type=_STRING)
    own_price_minor: int | None = None
    retired_ms: int | None = Field(default=None, sa_type=BigInteger)
    company: str | None = Field(default=None, sa_type=_STRING)


class CompanyRow(Row, table=True):
    """The node's company; at most one row."""

    record = Company
    __tablename__ = "company"

    id: str = Field(sa_type=_STRING, primary_key=True)
    name: str | None = Field(default=None, sa_type=_STRING)
    file_name: str | None = Field(default=None, sa_type=_STRING)


HOLDS_WINDOW = text("status in ('ACTIVE', 'PENDING', 'RESERVED')")
"""Reservations in force. Written out, as ``OF_SETTINGS`` is."""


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

    id: str = Field(sa_type=_STRING, primary_key=True)
    point_id: str = Field(sa_type=_STRING)
    driver_id: str = Field(sa_type=_STRING)
    status: str = Field(sa_type=_STRING)
    start_ms: int = Field(sa_type=BigInteger)
    end_ms: int = Field(sa_type=BigInteger)
    released_ms: int | None = Field(default=None, sa_type=BigInteger)
    trip_id: str | None = Field(default=None, sa_type=_STRING)
    trip_stop: int | None = None
    trip_points: str | None = Field(default=None, sa_type=_JSON)
    idempotency_key: str | None = Field(default=None, sa_type=_STRING)
    price_per_kwh_minor: int
    currency: str = Field(sa_type=_STRING)
    extended: bool
    reason: str | None = Field(default=None, sa_type=_STRING)
    created_ms: int = Field(sa_type=BigInteger)
    epoch: int = Field(sa_type=BigInteger)
    seq: int = Field(sa_type=BigInteger)
    open_ended: bool | None = None
    departure_ms: int | None = Field(default=None, sa_type=BigInteger)
    wanted_wh: int | None = Field(default=None, sa_type=BigInteger)
    tariff_id: str | None = Field(default=None, sa_type=_STRING)
    time_zone: str | None = Field(default=None, sa_type=_STRING)


_AT_STATION = column("station_id").is_not(None)
NOT_COMPLETED = text("status <> 'COMPLETED'")
"""Sessions that run or are invalid. Written out, as ``OF_SETTINGS`` is."""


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

    id: str = Field(sa_type=_STRING, primary_key=True)
    point_id: str = Field(sa_type=_STRING)
    reservation_id: str = Field(sa_type=_STRING)
    driver_id: str = Field(sa_type=_STRING)
    status: str = Field(sa_type=_STRING)
    started_ms: int = Field(sa_type=BigInteger)
    ended_ms: int | None = Field(default=None, sa_type=BigInteger)
    energy_wh: int = Field(sa_type=BigInteger)
    cost_minor: int = Field(sa_type=BigInteger)
    price_per_kwh_minor: int
    currency: str = Field(sa_type=_STRING)
    max_power_w: int
    max_energy_wh: int | None = Field(default=None, sa_type=BigInteger)
    metered_ms: int | None = Field(default=None, sa_type=BigInteger)
    reason: str | None = Field(default=None, sa_type=_STRING)
    epoch: int = Field(sa_type=BigInteger)
    seq: int = Field(sa_type=BigInteger)
    implausible_wh: int | None = Field(default=None, sa_type=BigInteger)
    station_id: str | None = Field(default=None, sa_type=_STRING)
    transaction_id: str | None = Field(default=None, sa_type=_STRING)
    id_tag: str | None = Field(default=None, sa_type=_STRING)
    stop_reason: str | None = Field(default=None, sa_type=_STRING)
    meter_start_wh: int | None = Field(default=None, sa_type=BigInteger)
    meter_stop_wh: int | None = Field(default=None, sa_type=BigInteger)
    meter_peak_wh: int | None = Field(default=None, sa_type=BigInteger)
    start_key: str | None = Field(default=None, sa_type=_STRING)
    departure_ms: int | None = Field(default=None, sa_type=BigInteger)
    wanted_wh: int | None = Field(default=None, sa_type=BigInteger)
    tariff_id: str | None = Field(default=None, sa_type=_STRING)
    time_zone: str | None = Field(default=None, sa_type=_STRING)
    idle_since_ms: int | None = Field(default=None, sa_type=BigInteger)
    idle_fee_from_ms: int | None = Field(default=None, sa_type=BigInteger)
    reserved_ms: int | None = Field(default=None, sa_type=BigInteger)
    curve: str | None = Field(default=None, sa_type=_JSON)
    states: str | None = Field(default=None, sa_type=_JSON)
    lag_ms: int | None = Field(default=None, sa_type=BigInteger)
    is_lag_steady: bool | None = None


class ReadingRow(Row, table=True):
    """What was measured at one moment of a session (``Reading``). The row of the session has its first register."""

    __tablename__ = "reading"
    __table_args__ = (
        _IN_ORDER_OF_IDS  # although it grows: an index by session would change as many pages, and double its size
    )

    session_id: str = Field(sa_type=_STRING, primary_key=True)
    at_ms: int = Field(sa_type=BigInteger, primary_key=True)
    register_wh: int | None = Field(default=None, sa_type=BigInteger)
    power_w: int | None = None
    current_ma: int | None = None
    soc: int | None = None


class SignedValueRow(Row, table=True):
    """A value that a session's meter has signed (``SignedValue``). It never changes."""

    __tablename__ = "signed_value"

    session_id: str = Field(sa_type=_STRING, primary_key=True)
    digest: str = Field(sa_type=_STRING, primary_key=True)
    """Of ``data``, because stations repeat it."""
    at_ms: int = Field(sa_type=BigInteger)
    context: str | None = Field(default=None, sa_type=_STRING)
    data: str = Field(sa_type=_STRING)
    station_key: str | None = Field(default=None, sa_type=_STRING)
    operator_keys: str | None = Field(default=None, sa_type=_STRING)


_SUMMED = ("currency", "kind", "energy_wh", "excl_minor", "incl_minor")
"""In the indexes of filters that fit many bills, so that their totals read no rows."""


class BillRow(Row, table=True):
    """A bill or a credit. Rows are only added."""

    record = Bill
    __tablename__ = "bill"
    __table_args__ = (
        Index("bill_issued", "issued_ms", "number", *_SUMMED),
        Index("bill_ended", "ended_ms", "number", *_SUMMED, "site_id", "folded_driver", "started_ms"),
        Index(
            "bill_site",
            "site_id",
            "issued_ms",
            "number",
            "ended_ms",
            *_SUMMED,
            sqlite_where=column("site_id").is_not(None),
        ),
        Index("bill_driver", "driver_id", "issued_ms"),
        Index("bill_card", "id_tag", "issued_ms", sqlite_where=column("id_tag").is_not(None)),
        Index("bill_point", "point_id", "issued_ms"),
        Index("bill_session", "session_id"),
        Index("bill_replaces", "replaces", unique=True, sqlite_where=column("replaces").is_not(None)),
    )

    id: str = Field(sa_type=_STRING)
    number: int = Field(sa_type=_SERIAL, primary_key=True, sa_column_kwargs={"autoincrement": False})
    kind: str = Field(sa_type=_STRING)
    cause: str = Field(sa_type=_STRING)
    session_id: str | None = Field(default=None, sa_type=_STRING)
    reservation_id: str | None = Field(default=None, sa_type=_STRING)
    point_id: str = Field(sa_type=_STRING)
    site_id: str | None = Field(default=None, sa_type=_STRING)
    driver_id: str = Field(sa_type=_STRING)
    id_tag: str | None = Field(default=None, sa_type=_STRING)
    tariff_id: str | None = Field(default=None, sa_type=_STRING)
    price_per_kwh_minor: int = Field(sa_type=BigInteger)
    time_zone: str | None = Field(default=None, sa_type=_STRING)
    currency: str = Field(sa_type=_STRING)
    started_ms: int = Field(sa_type=BigInteger)
    ended_ms: int = Field(sa_type=BigInteger)
    issued_ms: int = Field(sa_type=BigInteger)
    energy_wh: int = Field(sa_type=BigInteger)
    excl_minor: int = Field(sa_type=BigInteger)
    incl_minor: int = Field(sa_type=BigInteger)
    credits: str | None = Field(default=None, sa_type=_STRING)
    replaces: str | None = Field(default=None, sa_type=_STRING)
    issued_by: str | None = Field(default=None, sa_type=_STRING)
    reason: str | None = Field(default=None, sa_type=_STRING)
    periods: str = Field(sa_type=_JSON)
    lines: str = Field(sa_type=_JSON)
    taxes: str = Field(sa_type=_JSON)
    place: str = Field(sa_type=_JSON)
    corrections: str | None = Field(default=None, sa_type=_JSON)
    has_net_prices: bool
    session_seq: int | None = Field(default=None, sa_type=BigInteger)
    folded_driver: str | None = Field(default=None, sa_type=_STRING)
    """``driver_id`` without case and accents, for searches. The store derives it."""


class OldChargeRow(Row, table=True):
    """What lists need of a session that was over before nodes issued bills. Deleted if it gets one after all."""

    __tablename__ = "old_charge"
    __table_args__ = (Index("old_charge_id", "id", unique=True), _IN_ORDER_OF_IDS)

    ended_ms: int = Field(sa_type=BigInteger, primary_key=True)
    id: str = Field(sa_type=_STRING, primary_key=True)
    point_id: str = Field(sa_type=_STRING)
    driver_id: str = Field(sa_type=_STRING)
    folded_driver: str = Field(sa_type=_STRING)
    id_tag: str | None = Field(default=None, sa_type=_STRING)
    started_ms: int = Field(sa_type=BigInteger)
    energy_wh: int = Field(sa_type=BigInteger)
    cost_minor: int = Field(sa_type=BigInteger)
    currency: str = Field(sa_type=_STRING)


class DueBillRow(Row, table=True):
    """A session that is over and waits for a bill."""

    record = DueBill
    __tablename__ = "bill_due"
    __table_args__ = _IN_ORDER_OF_IDS

    id: str = Field(sa_type=_STRING, primary_key=True)
    due_ms: int = Field(sa_type=BigInteger)
    awaits_station: bool


class TripRow(Row, table=True):
    """A trip that this node coordinates."""

    record = Trip
    __tablename__ = "trip"
    __table_args__ = (
        Index("trip_driver", "driver_id", "created_ms", "id"),
        Index("trip_under_way", "id", sqlite_where=column("settled").is_(False) | column("cancel_asked").is_(True)),
    )

    id: str = Field(sa_type=_STRING, primary_key=True)
    driver_id: str = Field(sa_type=_STRING)
    status: str = Field(sa_type=_STRING)
    idempotency_key: str = Field(sa_type=_STRING)
    fingerprint: str = Field(sa_type=_STRING)
    wanted: str = Field(sa_type=_JSON)
    stops: str = Field(sa_type=_JSON)
    reason: str | None = Field(default=None, sa_type=_STRING)
    failed_stop: int | None = None
    created_ms: int = Field(sa_type=BigInteger)
    decided_ms: int | None = Field(default=None, sa_type=BigInteger)
    settled: bool
    cancel_asked: bool
    outcomes: str = Field(sa_type=_JSON)
    epoch: int = Field(sa_type=BigInteger)
    seq: int = Field(sa_type=BigInteger)


class StationRow(Row, table=True):
    """A charging station that connects by OCPP."""

    record = Station
    __tablename__ = "station"
    __table_args__ = _IN_ORDER_OF_IDS

    id: str = Field(sa_type=_STRING, primary_key=True)
    registration: str = Field(sa_type=_STRING)
    connectors: str = Field(sa_type=_JSON)
    protocol: str | None = Field(default=None, sa_type=_STRING)
    vendor: str | None = Field(default=None, sa_type=_STRING)
    model: str | None = Field(default=None, sa_type=_STRING)
    serial: str | None = Field(default=None, sa_type=_STRING)
    firmware: str | None = Field(default=None, sa_type=_STRING)
    password_hash: str | None = Field(default=None, sa_type=_STRING)
    next_password_hash: str | None = Field(default=None, sa_type=_STRING)
    last_seen_ms: int | None = Field(default=None, sa_type=BigInteger)
    created_ms: int = Field(sa_type=BigInteger)
    certificate_name: str | None = Field(default=None, sa_type=_STRING)
    pending: str | None = Field(default=None, sa_type=_JSON)
    inoperative: str | None = Field(default=None, sa_type=_JSON)
    lenient: bool | None = None
    unassigned: str | None = Field(default=None, sa_type=_JSON)
    app_tags: str | None = Field(default=None, sa_type=_JSON)
    meter_keys: str | None = Field(default=None, sa_type=_JSON)
    withdrawal: int | None = Field(default=None, sa_type=BigInteger)
    shown_after: str | None = Field(default=None, sa_type=_JSON)


class StationEventRow(Row, table=True):
    """An entry of a station's history. The last 100 of each kind and station are kept."""

    record = StationEvent
    __tablename__ = "station_event"
    __table_args__ = (
        Index("station_event_station", "station_id", "kind", "id"),
        Index("station_event_kind", "kind", "id"),
    )

    id: int = Field(sa_type=_SERIAL, primary_key=True, sa_column_kwargs={"autoincrement": False})
    station_id: str = Field(sa_type=_STRING)
    kind: str = Field(sa_type=_STRING)
    code: str = Field(sa_type=_STRING)
    at_ms: int = Field(sa_type=BigInteger)
    last_ms: int = Field(sa_type=BigInteger)
    count: int = Field(sa_type=BigInteger)
    connector: int | None = None
    id_tag: str | None = Field(default=None, sa_type=_STRING)
    detail: str | None = Field(default=None, sa_type=_STRING)


class OnlineSpanRow(Row, table=True):
    """A time for which a station was connected. The last 1,000 of each station are kept."""

    record = OnlineSpan
    __tablename__ = "station_online"
    __table_args__ = (Index("station_online_station", "station_id", "id"),)

    id: int = Field(sa_type=_SERIAL, primary_key=True, sa_column_kwargs={"autoincrement": False})
    station_id: str = Field(sa_type=_STRING)
    epoch: int = Field(sa_type=BigInteger)
    from_ms: int = Field(sa_type=BigInteger)
    resumed_ms: int = Field(sa_type=BigInteger)
    gaps_ms: int = Field(sa_type=BigInteger)
    to_ms: int | None = Field(default=None, sa_type=BigInteger)


class NodeRunRow(Row, table=True):
    """A time for which the node ran with stations. The last 1,000 are kept."""

    record = NodeRun
    __tablename__ = "node_run"

    id: int = Field(sa_type=_SERIAL, primary_key=True, sa_column_kwargs={"autoincrement": False})
    started_ms: int = Field(sa_type=BigInteger)
    alive_ms: int = Field(sa_type=BigInteger)


class CardRow(Row, table=True):
    """A card or an app, by its identifier. A deleted card keeps its row."""

    record = Card
    __tablename__ = "card"
    __table_args__ = _IN_ORDER_OF_IDS

    id: str = Field(sa_type=_STRING, primary_key=True)
    driver_id: str = Field(sa_type=_STRING)
    status: str = Field(sa_type=_STRING)
    expires_ms: int | None = Field(default=None, sa_type=BigInteger)
    parent: str | None = Field(default=None, sa_type=_STRING)
    is_app: bool
    created_ms: int = Field(sa_type=BigInteger)
    is_deleted: bool | None = None
    deletions: str | None = Field(default=None, sa_type=_JSON)
    concurrent: bool | None = None


class WithdrawalRow(Row, table=True):
    """A card that stations must not keep in their caches and local lists."""

    record = Withdrawal
    __tablename__ = "card_withdrawal"

    id: str = Field(sa_type=_STRING, primary_key=True)
    number: int = Field(sa_type=BigInteger)


class AlertRow(Row, table=True):
    """An alert that is open, or has just closed."""

    record = Alert
    __tablename__ = "alert"

    id: str = Field(sa_type=_STRING, primary_key=True)
    kind: str = Field(sa_type=_STRING)
    subject: str = Field(sa_type=_STRING)
    since_ms: int = Field(sa_type=BigInteger)
    details: str = Field(sa_type=_JSON)
    told: str = Field(sa_type=_JSON)
    closed_ms: int | None = Field(default=None, sa_type=BigInteger)


class WebhookMessageRow(Row, table=True):
    """A message that its receiver hasn't confirmed."""

    record = WebhookMessage
    __tablename__ = "webhook_message"

    id: str = Field(sa_type=_STRING, primary_key=True)
    number: int = Field(sa_type=BigInteger)
    receiver: str = Field(sa_type=_STRING)
    created_ms: int = Field(sa_type=BigInteger)
    body: str = Field(sa_type=_JSON)


class SiteRow(Row, table=True):
    """Points that share a grid connection."""

    record = Site
    __tablename__ = "site"

    id: str = Field(sa_type=_STRING, primary_key=True)
    name: str = Field(sa_type=_STRING)
    time_zone: str | None = Field(default=None, sa_type=_STRING)
    voltage_v: int
    limit_w: int | None = Field(default=None, sa_type=BigInteger)
    limit_a: float | None = None
    circuits: str = Field(sa_type=_JSON)
    points: str = Field(sa_type=_JSON)
    scheduler: str = Field(sa_type=_STRING)
    period_s: int
    min_power_w: int | None = None
    schedule: str = Field(sa_type=_JSON)
    load: str = Field(sa_type=_JSON)
    solar: str = Field(sa_type=_JSON)
    meter: str | None = Field(default=None, sa_type=_JSON)
    prices: str = Field(sa_type=_JSON)
    grid_limits: str = Field(sa_type=_JSON)
    file_digest: str | None = Field(default=None, sa_type=_STRING)
    tariff: str | None = Field(default=None, sa_type=_STRING)


class AllotmentRow(Row, table=True):
    """The limits that may be in force at a point of a site."""

    record = Allotment
    __tablename__ = "allotment"
    __table_args__ = _IN_ORDER_OF_IDS

    id: str = Field(sa_type=_STRING, primary_key=True)
    station_id: str | None = Field(default=None, sa_type=_STRING)
    default_w: int | None = None
    disobeys: bool
    number: int = Field(sa_type=BigInteger)
    grants: str = Field(sa_type=_JSON)
    wiring: str | None = Field(default=None, sa_type=_STRING)
    is_cleared: bool
    traits: str | None = Field(default=None, sa_type=_JSON)


class TariffRow(Row, table=True):
    """A version of a tariff. It is never changed or deleted."""

    record = TariffVersion
    __tablename__ = "tariff"
    __table_args__ = (Index("tariff_version", "name", "version"),)

    id: str = Field(sa_type=_STRING, primary_key=True)
    name: str = Field(sa_type=_STRING)
    version: int
    definition: str | None = Field(default=None, sa_type=_JSON)
    groups: str = Field(sa_type=_JSON)
    short_form: str | None = Field(default=None, sa_type=_JSON)
    created_ms: int = Field(sa_type=BigInteger)
    created_by: str | None = Field(default=None, sa_type=_STRING)
    file_digest: str | None = Field(default=None, sa_type=_STRING)


class GroupRow(Row, table=True):
    """A version of a group of drivers. It is never changed or deleted."""

    record = GroupVersion
    __tablename__ = "driver_group"
    __table_args__ = (Index("driver_group_version", "name", "version"),)

    id: str = Field(sa_type=_STRING, primary_key=True)
    name: str = Field(sa_type=_STRING)
    version: int
    drivers: str | None = Field(default=None, sa_type=_JSON)
    created_ms: int = Field(sa_type=BigInteger)
    created_by: str | None = Field(default=None, sa_type=_STRING)
    file_digest: str | None = Field(default=None, sa_type=_STRING)


class InvitationRow(Row, table=True):
    """An invitation, and the device that has used it. After ``expires_ms`` the row can be deleted."""

    record = Invitation
    __tablename__ = "invitation"
    __table_args__ = (Index("invitation_expires", "expires_ms"),)

    id: str = Field(sa_type=_STRING, primary_key=True)
    role: str = Field(sa_type=_STRING)
    holder: str = Field(sa_type=_STRING)
    grants: str | None = Field(default=None, sa_type=_STRING)
    created_ms: int = Field(sa_type=BigInteger)
    created_by: str | None = Field(default=None, sa_type=_STRING)
    use_by_ms: int = Field(sa_type=BigInteger)
    expires_ms: int = Field(sa_type=BigInteger)
    used_ms: int | None = Field(default=None, sa_type=BigInteger)
    device: str | None = Field(default=None, sa_type=_STRING)
    attempt: str | None = Field(default=None, sa_type=_STRING)


class DriverNoticeRow(Row, table=True):
    """The latest block or unblock of a driver, or the sign-out of a device."""

    record = DriverNotice
    __tablename__ = "driver_notice"

    id: str = Field(sa_type=_STRING, primary_key=True)
    subject: str = Field(sa_type=_STRING)
    is_blocked: bool
    at_ms: int = Field(sa_type=BigInteger)
    nodes: str = Field(sa_type=_JSON)
    text: str = Field(sa_type=_STRING)
    driver_id: str | None = Field(default=None, sa_type=_STRING)


class ErasureRow(Row, table=True):
    """The erasure of a driver at this node. Once it is done, it has only hashes."""

    record = Erasure
    __tablename__ = "erasure"

    id: str = Field(sa_type=_STRING, primary_key=True)
    until_ms: int = Field(sa_type=BigInteger)
    card_digests: str = Field(sa_type=_JSON)
    secret: str | None = Field(default=None, sa_type=_STRING)
    name: str | None = Field(default=None, sa_type=_STRING)
    cards: str = Field(sa_type=_JSON)
    done_ms: int | None = Field(default=None, sa_type=BigInteger)


OF_SETTINGS = text("type in ('point.created', 'point.changed')")
"""Events with a point's settings. Written out, because a database uses a partial index only for the same words."""


class JournalRow(Row, table=True):
    """An event of a point or, under the trip's id, of a trip. ``(epoch, point_seq)`` orders those of one point or trip."""

    __tablename__ = "journal"
    __table_args__ = (Index("journal_settings", "point_id", "ver", sqlite_where=OF_SETTINGS),)

    ver: int = Field(sa_type=_SERIAL, primary_key=True, sa_column_kwargs={"autoincrement": False})
    """Counts the node's events, without gaps after ``RetentionRow.removed_ver``."""
    node: str = Field(sa_type=_STRING)
    epoch: int = Field(sa_type=BigInteger)
    point_id: str = Field(sa_type=_STRING)
    point_seq: int = Field(sa_type=BigInteger)
    type: str = Field(sa_type=_STRING)
    at_ms: int = Field(sa_type=BigInteger)
    data: str = Field(sa_type=_JSON)


class RetentionRow(Row, table=True):
    """How far history is archived and removed; one row, if the node has ever limited its history."""

    record = RetentionState
    __tablename__ = "retention"

    id: str = Field(sa_type=_STRING, primary_key=True)
    removed_ver: int = Field(sa_type=BigInteger)
    archived_ver: int = Field(sa_type=BigInteger)
    file: str = Field(sa_type=_STRING)
    until_ms: int = Field(sa_type=BigInteger)
    station_event_id: int = Field(sa_type=BigInteger)
    clock_ms: int = Field(sa_type=BigInteger)
    jumped_ms: int | None = Field(default=None, sa_type=BigInteger)


class ArchivedReadingsRow(Row, table=True):
    """What is left of a session's readings, and the file that has them."""

    record = ArchivedReadings
    __tablename__ = "archived_readings"

    id: str = Field(sa_type=_STRING, primary_key=True)
    file: str = Field(sa_type=_STRING)
    count: int
    curve: str = Field(sa_type=_JSON)


class AnswerRow(Row, table=True):
    """A response that is cached under an idempotency key."""

    __tablename__ = "idempotency_key"
    __table_args__ = (Index("idempotency_key_key", "key", unique=True),)

    id: int | None = Field(default=None, sa_type=_SERIAL, primary_key=True)
    """Grows with time, so that expired responses have the lowest ids."""
    key: str = Field(sa_type=_STRING)
    fingerprint: str = Field(sa_type=_STRING)
    status: int
    body: str = Field(sa_type=_JSON)
    location: str | None = Field(default=None, sa_type=_STRING)
    epoch: int | None = Field(default=None, sa_type=BigInteger)
    seq: int | None = Field(default=None, sa_type=BigInteger)
    created_ms: int = Field(sa_type=BigInteger)
