"""The tables of bills."""

from sqlalchemy import Index, column
from sqlmodel import Field

from nodes.domain.billing.bill import Bill, DueBill
from nodes.domain.clock_steps import ClockStep
from nodes.store import prepared
from nodes.store.models.base import IN_ORDER_OF_IDS, JSON_TEXT, Row, counter_key
from nodes.store.prepared import WriteRule, Writes
from nodes.store.row_conversion import row_format, snapshot
from nodes.util.names import folded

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
    number: int = counter_key()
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
    periods: str = Field(sa_type=JSON_TEXT)
    lines: str = Field(sa_type=JSON_TEXT)
    taxes: str = Field(sa_type=JSON_TEXT)
    place: str = Field(sa_type=JSON_TEXT)
    corrections: str | None = Field(default=None, sa_type=JSON_TEXT)
    has_net_prices: bool
    session_seq: int | None = None
    folded_driver: str | None = None
    """``driver_id`` without case and accents, for searches. The store derives it."""
    company_address: str | None = None
    tax_number: str | None = None


class OldChargeRow(Row, table=True):
    """A summary, for lists, of a session that ended before nodes issued bills. Deleted if the session gets a bill."""

    __tablename__ = "old_charge"
    __table_args__ = (Index("old_charge_id", "id", unique=True), IN_ORDER_OF_IDS)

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
    deletes_rows = True
    __tablename__ = "bill_due"
    __table_args__ = IN_ORDER_OF_IDS

    id: str = Field(primary_key=True)
    due_ms: int
    awaits_station: bool


class ClockStepRow(Row, table=True):
    """One of the latest steps of the node's clock."""

    record = ClockStep
    deletes_rows = True
    __tablename__ = "clock_step"

    id: int = counter_key()
    by_ms: int
    first_ms: int
    last_ms: int
    bill_number: int
    wrong_since_ms: int | None = None


_ADD_BILL = prepared.insert(BillRow.__table__, (*row_format(Bill).columns, "folded_driver"))
"""Statement that only inserts, because no bill is ever written twice."""
_DELETE_OLD_CHARGE = prepared.delete(OldChargeRow.__table__)


def _issues(bills: list[Bill]) -> Writes:
    for bill in bills:
        yield _ADD_BILL, (*row_format(Bill).row(snapshot(bill)[1]), folded(bill.driver_id))
        yield _DELETE_OLD_CHARGE, (bill.session_id,)


ISSUE_RULE = WriteRule((Bill,), (_ADD_BILL, _DELETE_OLD_CHARGE), _issues, replaces_row=True)
