"""The tables of a node's database, as SQLModel classes. Only the node writes; anybody may read::

    with Session(create_engine("sqlite:///data/server1.db")) as database:
        charges = database.exec(select(SessionRow).where(SessionRow.driver_id == "ana")).all()

A model with a ``record`` stores that record of ``nodes.domain``, whose fields say what its columns mean. Any change here
needs a migration (``nodes.store.migrations``). New columns go last, where a migration adds them.
"""

from typing import Any, ClassVar

from sqlalchemy import INTEGER, BigInteger, Column, Index, Integer, MetaData, String, Table, Text, column, text
from sqlmodel import AutoString, Field, SQLModel

from nodes.domain.alerts import Alert, WebhookMessage
from nodes.domain.billing.bill import Bill, DueBill
from nodes.domain.drivers import DriverNotice, Invitation
from nodes.domain.history.erasure import Erasure
from nodes.domain.history.retention import ArchivedReadings, RetentionState
from nodes.domain.mail import Contact, SentMail
from nodes.domain.ocpi import Party, PartySession, Pass, PublishedLocation, PushedToken
from nodes.domain.partners.agreement import Partner
from nodes.domain.partners.bills import PartnerBill
from nodes.domain.partners.contract import Authorization, Contract, GuestCard
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.sites.allotment import Allotment
from nodes.domain.sites.site import Site
from nodes.domain.stations.history import NodeRun, OnlineSpan, StationEvent
from nodes.domain.stations.station import Card, Station, Withdrawal
from nodes.domain.tariffs.catalog import Company, GroupVersion, TariffVersion
from nodes.domain.trips.trip import Trip
from nodes.domain.waiting.entry import WaitingEntry
from nodes.store.postgres.text import PlainText

_TYPES: dict[type, Any] = {AutoString: String().with_variant(PlainText(), "postgresql"), Integer: BigInteger()}
"""Replacements for SQLModel's column types of ``str`` and ``int``. A 32-bit field says ``INTEGER``."""
_JSON: Any = Text().with_variant(PlainText(), "postgresql")
"""Column type for JSON. It is text, which both databases return byte for byte."""
_SERIAL: Any = BigInteger().with_variant(Integer, "sqlite")
"""Column type for ever-growing counters.

SQLite numbers rows by itself only if the type is named ``integer``, which in SQLite has 64 bits too.
"""
_IN_ORDER_OF_IDS = {"sqlite_with_rowid": False}
"""Table option that stores rows in key order, meant for tables that hardly grow.

In a growing table, the new rows of different points would each change a different page.
"""


class Row(SQLModel):
    """The base of all models."""

    metadata: ClassVar[MetaData] = MetaData()  # not SQLModel's, in which a program may have a ``session`` of its own
    __table__: ClassVar[Table]
    record: ClassVar[type | None] = None
    """The record that a row stores. The store writes it whenever an event has changed it."""

    @classmethod
    def __table_cls__(cls, name: str, metadata: MetaData, *parts: Any, **options: Any) -> Table:
        """SQLAlchemy calls this to make a model's table."""
        for part in parts:
            if isinstance(part, Column):
                part.type = _TYPES.get(type(part.type), part.type)
        return Table(name, metadata, *parts, **options)


def _counter() -> Any:
    """Return a primary key that the node counts up."""
    return Field(sa_type=_SERIAL, primary_key=True, sa_column_kwargs={"autoincrement": False})


class NodeRow(Row, table=True):
    """The node itself; one row."""

    __tablename__ = "node"

    id: str = Field(primary_key=True)
    schema_version: int = Field(sa_type=INTEGER)
    epoch: int
    ver: int
    """The ``ver`` of the last event."""
    created_ms: int
    started_ms: int


class PointRow(Row, table=True):
    """The present state of a charging point."""

    record = Point
    __tablename__ = "charging_point"
    __table_args__ = _IN_ORDER_OF_IDS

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
    terms: str = Field(sa_type=_JSON)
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


class CompanyRow(Row, table=True):
    """The node's company; at most one row."""

    record = Company
    __tablename__ = "company"

    id: str = Field(primary_key=True)
    name: str | None = None
    file_name: str | None = None
    address: str | None = None
    tax_number: str | None = None
    party: str | None = None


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
    trip_points: str | None = Field(default=None, sa_type=_JSON)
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
    curve: str | None = Field(default=None, sa_type=_JSON)
    states: str | None = Field(default=None, sa_type=_JSON)
    lag_ms: int | None = None
    is_lag_steady: bool | None = None


class ReadingRow(Row, table=True):
    """A session's measurements at one moment (``Reading``). The first register value is in the session's row."""

    __tablename__ = "reading"
    # In order of its key, although it grows: an index by session would change as many pages, and double its size.
    __table_args__ = _IN_ORDER_OF_IDS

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


_SUMMED = ("currency", "kind", "energy_wh", "excl_minor", "incl_minor")
"""The columns that totals need. Indexes for broad filters include them, so that totals read no table rows."""


class BillRow(Row, table=True):
    """A bill or a credit. Rows are never deleted, and only an erasure changes them."""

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

    id: str
    number: int = _counter()
    kind: str
    cause: str
    session_id: str | None = None
    reservation_id: str | None = None
    point_id: str
    site_id: str | None = None
    driver_id: str
    id_tag: str | None = None
    tariff_id: str | None = None
    price_per_kwh_minor: int
    time_zone: str | None = None
    currency: str
    started_ms: int
    ended_ms: int
    issued_ms: int
    energy_wh: int
    excl_minor: int
    incl_minor: int
    credits: str | None = None
    replaces: str | None = None
    issued_by: str | None = None
    reason: str | None = None
    periods: str = Field(sa_type=_JSON)
    lines: str = Field(sa_type=_JSON)
    taxes: str = Field(sa_type=_JSON)
    place: str = Field(sa_type=_JSON)
    corrections: str | None = Field(default=None, sa_type=_JSON)
    has_net_prices: bool
    session_seq: int | None = None
    folded_driver: str | None = None
    """``driver_id`` without case and accents, for searches. The store derives it."""
    company_address: str | None = None
    tax_number: str | None = None


class OldChargeRow(Row, table=True):
    """A summary, for lists, of a session that ended before nodes issued bills. Deleted if the session gets a bill."""

    __tablename__ = "old_charge"
    __table_args__ = (Index("old_charge_id", "id", unique=True), _IN_ORDER_OF_IDS)

    ended_ms: int = Field(primary_key=True)
    id: str = Field(primary_key=True)
    point_id: str
    driver_id: str
    folded_driver: str
    id_tag: str | None = None
    started_ms: int
    energy_wh: int
    cost_minor: int
    currency: str


class DueBillRow(Row, table=True):
    """A session that is over and waits for a bill."""

    record = DueBill
    __tablename__ = "bill_due"
    __table_args__ = _IN_ORDER_OF_IDS

    id: str = Field(primary_key=True)
    due_ms: int
    awaits_station: bool


class PartnerRow(Row, table=True):
    """A partner with which there is an agreement, or an offer from one side."""

    record = Partner
    __tablename__ = "partner"

    id: str = Field(primary_key=True)
    own: str | None = Field(default=None, sa_type=_JSON)
    theirs: str | None = Field(default=None, sa_type=_JSON)
    sent: int
    sent_key: str
    sent_month: str
    received: int
    received_key: str
    received_month: str
    has_keyed_groups: bool | None = None
    is_outside: bool | None = None


class ContractRow(Row, table=True):
    """The id of one of this node's drivers at a partner."""

    record = Contract
    __tablename__ = "contract"

    id: str = Field(primary_key=True)
    partner: str
    driver_id: str
    secret: str
    created_ms: int


HAS_NO_POINT = text("point_id is null")
"""Condition for card checks whose charge isn't known to have begun."""


class AuthorizationRow(Row, table=True):
    """A booking or card check that this node has vouched for at a partner."""

    record = Authorization
    __tablename__ = "partner_authorization"
    __table_args__ = (
        Index("partner_authorization_contract", "contract_id", "until_ms"),
        Index("partner_authorization_open", "until_ms", sqlite_where=HAS_NO_POINT),
    )

    id: str = Field(primary_key=True)
    contract_id: str
    point_id: str | None = None
    until_ms: int
    key: str | None = None
    trip_id: str | None = None
    currency: str | None = None
    price_per_kwh_minor: int | None = None
    tariff_id: str | None = None
    from_ms: int | None = None
    is_for_card: bool | None = None
    max_power_w: int | None = None
    is_price_published: bool | None = None
    tariff_digest: str | None = None


class GuestCardRow(Row, table=True):
    """A partner's card that was shown at a station of this node."""

    record = GuestCard
    __tablename__ = "guest_card"

    id: str = Field(primary_key=True)
    contract_id: str
    status: str
    vouched_ms: int
    charge: str | None = None


IS_UNTOLD = text("not is_told")
"""Condition for copies with a dispute that the partner hasn't been told of. Literal SQL: see ``OF_SETTINGS``."""
HAS_DISPUTE = text("dispute is not null or ended_dispute is not null")
"""Condition for bills that are in dispute, and for credits that have ended a dispute."""


class PartnerBillRow(Row, table=True):
    """A bill or credit between this node and a partner, in either direction."""

    record = PartnerBill
    __tablename__ = "partner_bill"
    __table_args__ = (
        Index("partner_bill_sequence", "partner", "is_payable", "sequence"),
        Index("partner_bill_month", "partner", "is_payable", "month", "sequence"),
        Index("partner_bill_contract", "contract_id", "point_id"),
        Index("partner_bill_bill", "bill_id"),
        Index("partner_bill_untold", "partner", sqlite_where=IS_UNTOLD),
        Index("partner_bill_disputed", "partner", sqlite_where=HAS_DISPUTE),
    )

    id: str = Field(primary_key=True)
    partner: str
    is_payable: bool
    sequence: int
    month: str
    bill_id: str
    contract_id: str
    point_id: str
    booking_id: str | None = None
    credits: str | None = None
    currency: str
    incl_minor: int
    document: str | None = Field(default=None, sa_type=_JSON)
    tariff: str | None = Field(default=None, sa_type=_JSON)
    spent: str | None = None
    is_refused: bool
    dispute: str | None = None
    is_told: bool
    cancels: str | None = None
    ended_dispute: str | None = None
    cdr_location: str | None = Field(default=None, sa_type=_JSON)
    updated_ms: int | None = None


class PartyRow(Row, table=True):
    """An outside platform of OCPI."""

    record = Party
    __tablename__ = "ocpi_party"

    id: str = Field(primary_key=True)
    state: str
    origins: str = Field(sa_type=_JSON)
    digests: str = Field(sa_type=_JSON)
    secret: str
    version: str
    endpoints: str = Field(sa_type=_JSON)
    roles: str = Field(sa_type=_JSON)
    registration: int
    tokens: int
    confirmed: int
    updated_ms: int
    hub_clients: str | None = Field(default=None, sa_type=_JSON)
    set_aside: str | None = Field(default=None, sa_type=_JSON)
    tariff_ids: str | None = Field(default=None, sa_type=_JSON)
    ended_ms: int | None = None
    former_hub_clients: str | None = Field(default=None, sa_type=_JSON)
    hub_clients_ms: int | None = None


class PushedTokenRow(Row, table=True):
    """A card or app of an outside party's driver."""

    record = PushedToken
    __tablename__ = "ocpi_token"
    __table_args__ = (Index("ocpi_token_uid", "uid"), Index("ocpi_token_registration", "partner", "registration"))

    id: str = Field(primary_key=True)
    partner: str
    registration: int
    uid: str
    type: str
    document: str = Field(sa_type=_JSON)
    valid_from_ms: int | None = None
    valid_until_ms: int | None = None


class PassRow(Row, table=True):
    """An outside party's consent to one charge."""

    record = Pass
    __tablename__ = "ocpi_pass"
    __table_args__ = (Index("ocpi_pass_card", "id_tag", "is_open"),)

    id: str = Field(primary_key=True)
    partner: str
    owner: str
    uid: str
    token_type: str
    contract_id: str
    auth_method: str
    reference: str | None = None
    id_tag: str | None = None
    station_id: str | None = None
    is_open: bool
    created_ms: int
    group_id: str | None = None
    evse_uids: str | None = Field(default=None, sa_type=_JSON)
    connector: str | None = Field(default=None, sa_type=_JSON)


IS_UNSETTLED = text("not is_settled")
"""Condition for sessions whose final state the party hasn't received. Literal SQL: see ``OF_SETTINGS``."""


class PartySessionRow(Row, table=True):
    """A session of an outside party's driver."""

    record = PartySession
    __tablename__ = "ocpi_session"
    __table_args__ = (
        Index("ocpi_session_updated", "partner", "updated_ms"),
        Index("ocpi_session_pass", "pass_id"),
        Index("ocpi_session_unsettled", "partner", sqlite_where=IS_UNSETTLED),
    )

    id: str = Field(primary_key=True)
    partner: str
    session_id: str
    pass_id: str
    updated_ms: int
    is_settled: bool


class LocationRow(Row, table=True):
    """A location, with its points, that is published over OCPI."""

    record = PublishedLocation
    __tablename__ = "ocpi_location"

    id: str = Field(primary_key=True)
    number: int
    members: str = Field(sa_type=_JSON)
    evses: str = Field(sa_type=_JSON)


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
    wanted: str = Field(sa_type=_JSON)
    stops: str = Field(sa_type=_JSON)
    reason: str | None = None
    failed_stop: int | None = Field(default=None, sa_type=INTEGER)
    created_ms: int
    decided_ms: int | None = None
    settled: bool
    cancel_asked: bool
    outcomes: str = Field(sa_type=_JSON)
    epoch: int
    seq: int


class StationRow(Row, table=True):
    """A charging station that connects by OCPP."""

    record = Station
    __tablename__ = "station"
    __table_args__ = _IN_ORDER_OF_IDS

    id: str = Field(primary_key=True)
    registration: str
    connectors: str = Field(sa_type=_JSON)
    protocol: str | None = None
    vendor: str | None = None
    model: str | None = None
    serial: str | None = None
    firmware: str | None = None
    password_hash: str | None = None
    next_password_hash: str | None = None
    last_seen_ms: int | None = None
    created_ms: int
    certificate_name: str | None = None
    pending: str | None = Field(default=None, sa_type=_JSON)
    inoperative: str | None = Field(default=None, sa_type=_JSON)
    lenient: bool | None = None
    unassigned: str | None = Field(default=None, sa_type=_JSON)
    app_tags: str | None = Field(default=None, sa_type=_JSON)
    meter_keys: str | None = Field(default=None, sa_type=_JSON)
    withdrawal: int | None = None
    shown_after: str | None = Field(default=None, sa_type=_JSON)


class StationEventRow(Row, table=True):
    """An entry of a station's history. The last 100 of each kind and station are kept."""

    record = StationEvent
    __tablename__ = "station_event"
    __table_args__ = (
        Index("station_event_station", "station_id", "kind", "id"),
        Index("station_event_kind", "kind", "id"),
    )

    id: int = _counter()
    station_id: str
    kind: str
    code: str
    at_ms: int
    last_ms: int
    count: int
    connector: int | None = Field(default=None, sa_type=INTEGER)
    id_tag: str | None = None
    detail: str | None = None


class OnlineSpanRow(Row, table=True):
    """A time for which a station was connected. The last 1,000 of each station are kept."""

    record = OnlineSpan
    __tablename__ = "station_online"
    __table_args__ = (Index("station_online_station", "station_id", "id"),)

    id: int = _counter()
    station_id: str
    epoch: int
    from_ms: int
    resumed_ms: int
    gaps_ms: int
    to_ms: int | None = None


class NodeRunRow(Row, table=True):
    """A time for which the node ran with stations. The last 1,000 are kept."""

    record = NodeRun
    __tablename__ = "node_run"

    id: int = _counter()
    started_ms: int
    alive_ms: int


class CardRow(Row, table=True):
    """A card or an app, by its identifier. A deleted card keeps its row."""

    record = Card
    __tablename__ = "card"
    __table_args__ = _IN_ORDER_OF_IDS

    id: str = Field(primary_key=True)
    driver_id: str
    status: str
    expires_ms: int | None = None
    parent: str | None = None
    is_app: bool
    created_ms: int
    is_deleted: bool | None = None
    deletions: str | None = Field(default=None, sa_type=_JSON)
    concurrent: bool | None = None


class WithdrawalRow(Row, table=True):
    """A card that stations must not keep in their caches and local lists."""

    record = Withdrawal
    __tablename__ = "card_withdrawal"

    id: str = Field(primary_key=True)
    number: int


class AlertRow(Row, table=True):
    """An alert that is open, or has just closed."""

    record = Alert
    __tablename__ = "alert"

    id: str = Field(primary_key=True)
    kind: str
    subject: str
    since_ms: int
    details: str = Field(sa_type=_JSON)
    told: str = Field(sa_type=_JSON)
    closed_ms: int | None = None


class WebhookMessageRow(Row, table=True):
    """A message that its receiver hasn't confirmed."""

    record = WebhookMessage
    __tablename__ = "webhook_message"

    id: str = Field(primary_key=True)
    number: int
    receiver: str
    created_ms: int
    body: str = Field(sa_type=_JSON)


class ContactRow(Row, table=True):
    """A driver's address for mail."""

    record = Contact
    __tablename__ = "contact"

    id: str = Field(primary_key=True)
    email: str
    language: str
    muted: str = Field(sa_type=_JSON)
    last_error: str | None = None
    created_ms: int
    staff_number: str | None = None


class SentMailRow(Row, table=True):
    """A sent mail that is recent, or that is about a booking that isn't over."""

    record = SentMail
    __tablename__ = "sent_mail"

    id: str = Field(primary_key=True)
    driver_id: str
    booking_id: str
    sent_ms: int
    is_refused: bool


class SiteRow(Row, table=True):
    """Points that share a grid connection."""

    record = Site
    __tablename__ = "site"

    id: str = Field(primary_key=True)
    name: str
    time_zone: str | None = None
    voltage_v: int = Field(sa_type=INTEGER)
    limit_w: int | None = None
    limit_a: float | None = None
    circuits: str = Field(sa_type=_JSON)
    points: str = Field(sa_type=_JSON)
    scheduler: str
    period_s: int = Field(sa_type=INTEGER)
    min_power_w: int | None = Field(default=None, sa_type=INTEGER)
    schedule: str = Field(sa_type=_JSON)
    load: str = Field(sa_type=_JSON)
    solar: str = Field(sa_type=_JSON)
    meter: str | None = Field(default=None, sa_type=_JSON)
    prices: str = Field(sa_type=_JSON)
    grid_limits: str = Field(sa_type=_JSON)
    file_digest: str | None = None
    tariff: str | None = None
    max_parallel_reservations: int | None = Field(default=None, sa_type=INTEGER)
    max_days_per_week: int | None = Field(default=None, sa_type=INTEGER)


class AllotmentRow(Row, table=True):
    """The limits that may be in force at a point of a site."""

    record = Allotment
    __tablename__ = "allotment"
    __table_args__ = _IN_ORDER_OF_IDS

    id: str = Field(primary_key=True)
    station_id: str | None = None
    default_w: int | None = Field(default=None, sa_type=INTEGER)
    disobeys: bool
    number: int
    grants: str = Field(sa_type=_JSON)
    wiring: str | None = None
    is_cleared: bool
    traits: str | None = Field(default=None, sa_type=_JSON)


class TariffRow(Row, table=True):
    """A version of a tariff. It is never changed or deleted."""

    record = TariffVersion
    __tablename__ = "tariff"
    __table_args__ = (Index("tariff_version", "name", "version"),)

    id: str = Field(primary_key=True)
    name: str
    version: int = Field(sa_type=INTEGER)
    definition: str | None = Field(default=None, sa_type=_JSON)
    groups: str = Field(sa_type=_JSON)
    short_form: str | None = Field(default=None, sa_type=_JSON)
    created_ms: int
    created_by: str | None = None
    file_digest: str | None = None


class GroupRow(Row, table=True):
    """A version of a group of drivers. It is never deleted, and only an erasure changes it."""

    record = GroupVersion
    __tablename__ = "driver_group"
    __table_args__ = (Index("driver_group_version", "name", "version"),)

    id: str = Field(primary_key=True)
    name: str
    version: int = Field(sa_type=INTEGER)
    drivers: str | None = Field(default=None, sa_type=_JSON)
    created_ms: int
    created_by: str | None = None
    file_digest: str | None = None
    points: str | None = Field(default=None, sa_type=_JSON)


class InvitationRow(Row, table=True):
    """An invitation, and the device that has used it. After ``expires_ms`` the row can be deleted."""

    record = Invitation
    __tablename__ = "invitation"
    __table_args__ = (Index("invitation_expires", "expires_ms"),)

    id: str = Field(primary_key=True)
    role: str
    holder: str
    grants: str | None = None
    created_ms: int
    created_by: str | None = None
    use_by_ms: int
    expires_ms: int
    used_ms: int | None = None
    device: str | None = None
    attempt: str | None = None


class DriverNoticeRow(Row, table=True):
    """The latest block or unblock of a driver, or the sign-out of a device."""

    record = DriverNotice
    __tablename__ = "driver_notice"

    id: str = Field(primary_key=True)
    subject: str
    is_blocked: bool
    at_ms: int
    nodes: str = Field(sa_type=_JSON)
    text: str
    driver_id: str | None = None


class ErasureRow(Row, table=True):
    """The erasure of a driver at this node. Once the erasure is done, the row has only hashes."""

    record = Erasure
    __tablename__ = "erasure"

    id: str = Field(primary_key=True)
    until_ms: int
    card_digests: str = Field(sa_type=_JSON)
    secret: str | None = None
    name: str | None = None
    cards: str = Field(sa_type=_JSON)
    done_ms: int | None = None


OF_SETTINGS = text("type in ('point.created', 'point.changed')")
"""Condition for events with a point's settings.

It is literal SQL, because a database uses a partial index only if the query has the same condition word for word.
"""


class JournalRow(Row, table=True):
    """An event of a point or, under the trip's id, of a trip. ``(epoch, point_seq)`` orders the events of each."""

    __tablename__ = "journal"
    __table_args__ = (Index("journal_settings", "point_id", "ver", sqlite_where=OF_SETTINGS),)

    ver: int = _counter()
    """Counts the node's events, without gaps after ``RetentionRow.removed_ver``."""
    node: str
    epoch: int
    point_id: str
    point_seq: int
    type: str
    at_ms: int
    data: str = Field(sa_type=_JSON)


class RetentionRow(Row, table=True):
    """How far history is archived and removed; one row, if the node has ever limited its history."""

    record = RetentionState
    __tablename__ = "retention"

    id: str = Field(primary_key=True)
    removed_ver: int
    archived_ver: int
    file: str
    until_ms: int
    station_event_id: int
    clock_ms: int
    jumped_ms: int | None = None


class ArchivedReadingsRow(Row, table=True):
    """The summary that remains of a session's archived readings, and the archive file that has them."""

    record = ArchivedReadings
    __tablename__ = "archived_readings"

    id: str = Field(primary_key=True)
    file: str
    count: int = Field(sa_type=INTEGER)
    curve: str = Field(sa_type=_JSON)


class AnswerRow(Row, table=True):
    """A response that is cached under an idempotency key."""

    __tablename__ = "idempotency_key"
    __table_args__ = (Index("idempotency_key_key", "key", unique=True),)

    id: int | None = Field(default=None, sa_type=_SERIAL, primary_key=True)
    """Grows with time, so that expired responses have the lowest ids."""
    key: str
    fingerprint: str
    status: int = Field(sa_type=INTEGER)
    body: str = Field(sa_type=_JSON)
    location: str | None = None
    epoch: int | None = None
    seq: int | None = None
    created_ms: int
