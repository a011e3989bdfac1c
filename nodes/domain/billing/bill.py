"""Bills. A bill's amounts never change: a correction is a credit, which cancels the bill, and a new bill."""

from dataclasses import dataclass, replace
from enum import StrEnum
from fractions import Fraction
from typing import Annotated, Literal

from nodes.domain.fields import (
    IN_MEMORY,
    Currency,
    Layout,
    Millis,
    PointId,
    PriceMinor,
    ReservationId,
    SessionId,
    Value,
)
from nodes.domain.frozen import statically_frozen
from nodes.domain.ids import BILL_ID_PATTERN
from nodes.domain.tariffs.pricing import Line, Period, TaxAmount
from nodes.domain.tariffs.pricing.periods import ShownState, State

BillId = Annotated[str, Value(example="server1.b17", pattern=BILL_ID_PATTERN)]


def bill_id(node: str, number: int) -> str:
    """Return the id of a node's bill."""
    return f"{node}.b{number}"


def number_of(identifier: str) -> int:
    """Return a bill's number, from its id."""
    return int(identifier.rpartition(".b")[2])


class BillKind(StrEnum):
    """Whether a document is a bill or a credit.

    A credit repeats the cancelled bill, with energy and amounts negated.
    """

    BILL = "bill"
    CREDIT = "credit"


class BillCause(StrEnum):
    """The reason for issuing a bill, and the credit that precedes the bill."""

    SESSION = "session"
    WAIT = "wait"
    """The station has not reported the session's end in time."""
    NO_SHOW = "no-show"
    CANCELLATION = "cancellation"
    LATE_REPORT = "late-report"
    CORRECTION = "correction"
    REFUND = "refund"
    ASSIGNMENT = "assignment"


@statically_frozen
class BillPeriod:
    """A part of a charge in which no price changed.

    The minimum and maximum of power and current are given if the tariff depends on them.
    """

    start_s: int
    duration_s: int
    state: ShownState
    energy_wh: int
    power_w: tuple[str, ...] | None = None
    current_a: tuple[str, ...] | None = None
    is_skipped: Annotated[
        bool | None, Value("whether a clock has skipped this pause, which counts towards no duration"), Layout(since=25)
    ] = None

    def period(self) -> Period:
        """Convert the period to the ``Period`` that the price calculator takes."""
        power_w, current_a = (
            None if texts is None else (Fraction(texts[0]), Fraction(texts[1]))
            for texts in (self.power_w, self.current_a)
        )
        state: State = "skipped" if self.is_skipped and self.state == "paused" else self.state
        return Period(self.start_s, self.duration_s, state, self.energy_wh, power_w, current_a)


@statically_frozen
class Place:
    """A snapshot of a point's description, taken when a charge was first billed."""

    name: str
    address: str | None
    lat: float | None
    lon: float | None
    connector: str | None
    max_power_w: int
    station_id: str | None
    company: Annotated[str | None, Layout(since=10)] = None


@statically_frozen
class Corrections:
    """The accumulated corrections that operators have made to a charge. They also apply to the charge's later bills."""

    energy_wh: int | None = None
    """Energy to bill in place of the metered energy."""
    assigned_wh: int = 0
    """Energy to bill in addition to the metered energy."""
    driver_id: str | None = None
    refund_minor: int = 0
    """The amount refunded to the bill's driver, including taxes."""
    is_free: bool = False
    """Whether the whole amount is refunded."""

    def billed_wh(self, metered_wh: int) -> int:
        """Return the energy to bill."""
        return metered_wh + self.assigned_wh if self.energy_wh is None else self.energy_wh

    def more(self, assigned_wh: int) -> Corrections:
        """Return the corrections after further energy was assigned."""
        energy_wh = None if self.energy_wh is None else self.energy_wh + assigned_wh
        return replace(self, energy_wh=energy_wh, assigned_wh=self.assigned_wh + assigned_wh)


@statically_frozen
class Correction:
    """One correction of a bill by an operator, with its reason."""

    reason: str
    energy_wh: int | None = None
    driver_id: str | None = None
    refund_minor: int = 0
    is_free: bool = False
    revokes_refunds: bool = False

    def added_to(self, earlier: Corrections, of_payer: Corrections | None) -> Corrections:
        """Return the earlier corrections with this correction added.

        A refund belongs to the driver who got it. So earlier refunds come only from ``of_payer``: the corrections of
        the charge's last bill to the driver who pays after this correction, if there are any.
        """
        kept = Corrections() if of_payer is None or self.revokes_refunds else of_payer
        return Corrections(
            earlier.energy_wh if self.energy_wh is None else self.energy_wh,
            earlier.assigned_wh,
            self.driver_id or earlier.driver_id,
            kept.refund_minor + self.refund_minor,
            kept.is_free or self.is_free,
        )


CorrectedClock = Literal["node", "station"]


@dataclass(slots=True, kw_only=True)
class Bill:
    """A bill for a session, for an unused reservation, or for energy that an operator has assigned.

    A draft has the number 0. Issuing the draft sets id, number, cause, time, operator and reason.
    """

    is_observed = True  # by ``Journal.on_records``

    id: BillId = ""
    number: Annotated[
        int, Value("sequence number among the node's bills and credits; only a restore leaves a gap", 17)
    ] = 0
    kind: BillKind = BillKind.BILL
    cause: BillCause = BillCause.SESSION
    session_id: SessionId | None = None
    reservation_id: ReservationId | None = None
    point_id: PointId
    site_id: str | None
    driver_id: str
    id_tag: str | None = None
    tariff_id: Annotated[str | None, Value("id of the tariff's version; null: only `price_per_kwh_minor` applies")]
    price_per_kwh_minor: PriceMinor
    time_zone: str | None
    currency: Currency
    started_ms: Millis
    ended_ms: Millis
    issued_ms: Millis = 0
    energy_wh: int = 0
    excl_minor: int = 0
    incl_minor: int = 0
    """The total with taxes, in the currency's minor unit. ``excl_minor`` is the total without taxes."""
    credits: BillId | None = None
    replaces: BillId | None = None
    issued_by: Annotated[str | None, Value("the operator who issued the bill; null: the node issued it", "support")] = (
        None
    )
    reason: str | None = None
    periods: tuple[BillPeriod, ...] = ()
    lines: tuple[Line, ...] = ()
    taxes: tuple[TaxAmount, ...] = ()
    place: Place
    corrections: Corrections | None = None
    has_net_prices: Annotated[bool, Value("whether the lines' unit prices are without taxes")] = False
    session_seq: Annotated[int | None, Value("`seq` of the session's state that was priced", 18)] = None
    company_address: Annotated[str | None, Layout(since=13)] = None
    tax_number: Annotated[str | None, Value("the company's tax number", "12.345.678/0001-95"), Layout(since=13)] = None
    """The company's tax number."""


@statically_frozen
class DueBill:
    """An ended session that waits for its bill, or for a check of whether its bill is still right."""

    id: SessionId
    due_ms: Millis
    awaits_station: bool
    corrected_clock: Annotated[CorrectedClock | None, IN_MEMORY] = None
    """The clock whose correction has changed the session's times, if that is why the bill is checked again."""
    is_deleted: Annotated[bool, IN_MEMORY] = False


@statically_frozen
class BillQuery:
    """A query for a node's bills, newest first.

    Times refer to a bill's issue, or with ``is_by_end`` to the charge's end.
    """

    from_ms: int | None = None
    until_ms: int | None = None
    is_by_end: bool = False
    driver_id: str | None = None
    id_tag: str | None = None
    point_id: str | None = None
    site_id: str | None = None
    session_id: str | None = None
    number: int | None = None
    is_current: bool = False
    """Whether to leave out credits and the bills that they cancel."""
    is_oldest_first: bool = False
    after: tuple[int, int] | None = None
    """Time and number of the last bill of the previous page."""
    limit: int = 1
    driver_contains: str | None = None
    """A part of the driver's name, whatever its case and accents."""


@statically_frozen
class BillTotals:
    """The numbers of bills and credits in a currency, and their sums."""

    currency: str
    bills: int
    credits: int
    energy_wh: int
    excl_minor: int
    incl_minor: int
