"""Bodies and parameters of bills."""

import datetime as dt
from typing import Annotated, Any, Literal, Self

from pydantic import BaseModel, ConfigDict, Field, StrictBool, model_validator

from nodes.api.schemas.fields import (
    Body,
    Currency,
    DriverId,
    EnergyWh,
    Moment,
    NodeId,
    PointId,
    SessionId,
    Text,
    TimeZone,
    response_field,
)
from nodes.api.schemas.responses import MissingAnswer, ResponseModel
from nodes.domain.billing.bill import Bill, BillTotals
from nodes.domain.billing.charges import Charge, ChargeTotals
from nodes.domain.fields import Member
from nodes.domain.ids import BILL_ID_PATTERN, NODE_ID_PATTERN, SESSION_ID_PATTERN
from nodes.domain.stations.station import ID_TAG_PATTERN
from nodes.domain.tariffs.pricing.tariff_output import NO_PARTY, PARTY_PATTERN
from nodes.features.billing.periods import PeriodKind
from nodes.responses.record_models import ModelOf

_Reason = Annotated[
    Text,
    Field(
        max_length=255,
        pattern=r"\S",
        description="the reason for the change; the driver can read it",
        examples=["Cable stuck"],
    ),
]


_Preview = Annotated[StrictBool, Field(description="true: issue nothing, and respond with 200 and a draft of the bill")]
_CHARGE_CURSOR = rf"^[0-9]{{1,16}}_(?:{BILL_ID_PATTERN[1:-1]}|{SESSION_ID_PATTERN[1:-1]})$"
_Among = Annotated[
    str | None,
    Field(
        max_length=2_000,
        pattern=rf"^{NODE_ID_PATTERN[1:-1]}(,{NODE_ID_PATTERN[1:-1]})*$",
        description="ask only these nodes, separated by commas, such as `server1,server3`; for example to leave "
        "out other companies' nodes",
    ),
]
_FIRST_DAY = dt.date(2000, 1, 1)
_FIRST_MS = 946_684_800_000
_LAST_MS = 7_258_118_400_000
"""Latest accepted time, the year 2200. ``_FIRST_MS`` is the year 2000."""


class CorrectionBody(Body):
    """Changes to a bill. Earlier corrections of the same charge stay, but a refund applies only to the driver who got it."""

    reason: _Reason
    energy_wh: EnergyWh | None = Field(
        default=None, description="the energy to bill instead of the metered energy, in Wh"
    )
    driver_id: DriverId | None = Field(
        default=None, description="the driver who is to pay instead; the tariff stays the same"
    )
    refund_minor: Annotated[int, Field(ge=1, le=10**15, strict=True)] | None = Field(
        default=None,
        description="the amount to take off the bill's total, including taxes, in the currency's minor unit",
    )
    refund_all: StrictBool = False
    revokes_refunds: StrictBool = Field(
        default=False, description="whether to take back the paying driver's earlier refunds of this charge"
    )
    preview: _Preview = False

    @model_validator(mode="after")
    def _changes_something(self) -> Self:
        if self.refund_all and self.refund_minor is not None:
            raise ValueError("expected refund_minor or refund_all, not both")
        has_value = (self.energy_wh, self.driver_id, self.refund_minor) != (None, None, None)
        if not (has_value or self.refund_all or self.revokes_refunds):
            raise ValueError("expected one of energy_wh, driver_id, refund_minor, refund_all and revokes_refunds")
        return self


class AssignmentBody(Body):
    """The payer for a station's report that fitted no charge."""

    reason: _Reason
    driver_id: DriverId | None = Field(
        default=None,
        description="the driver who gets a separate bill for the report, at the prices that applied at the "
        "report's time",
    )
    session_id: SessionId | None = Field(
        default=None, description="a charge, already billed, to which the report's energy is added"
    )
    point_id: PointId | None = Field(
        default=None,
        description="with `driver_id`: the point to put on the bill; default: the point of the report's connector",
    )
    energy_wh: Annotated[EnergyWh, Field(ge=1)] | None = Field(
        default=None, description="the energy to bill, in Wh; default: the report's energy"
    )
    preview: _Preview = False

    @model_validator(mode="after")
    def _has_one_payer(self) -> Self:
        if (self.driver_id is None) == (self.session_id is None):
            raise ValueError("expected either driver_id or session_id")
        if self.session_id is not None and self.point_id is not None:
            raise ValueError("expected no point_id with session_id: the charge has its point")
        return self


class CdrParameters(BaseModel):
    """Parameters for CDRs. An unknown parameter is an error, so that a misspelt filter doesn't return everything."""

    model_config = ConfigDict(extra="forbid")

    version: Literal["2.2.1", "2.3.0"] = Field(default="2.2.1", description="the OCPI version of the CDRs")
    party: str = Field(default=NO_PARTY, pattern=PARTY_PATTERN, description="the operator's OCPI party id, for CDRs")
    country: str = Field(
        default="ZZZ", pattern=r"^[A-Z]{3}$", description="the points' country as a three-letter code, for CDRs"
    )


class BillParameters(CdrParameters):
    """The format of a single bill."""

    format: Literal["json", "ocpi"] = "json"


class Filters(BaseModel):
    """Filters shared by lists of bills and of charges. An unknown parameter is an error."""

    model_config = ConfigDict(extra="forbid")

    from_ms: Moment | None = None
    until_ms: Moment | None = Field(default=None, description="end of the period, exclusive")
    driver_id: DriverId | None = None
    driver_contains: Annotated[Text, Field(max_length=100, pattern=r"\S")] | None = Field(
        default=None, description="only drivers whose name contains this text; case and accents are ignored"
    )
    id_tag: str | None = Field(default=None, pattern=ID_TAG_PATTERN, description="only charges made with this card")
    point_id: PointId | None = None
    site_id: PointId | None = None
    session_id: SessionId | None = None
    node: NodeId | None = Field(default=None, description="only items of this node")
    among: _Among = None
    limit: int | None = Field(default=None, ge=1, description="maximum number of items per page; default: 100")
    totals: bool = True


_SpreadsheetLanguage = Annotated[
    str | None,
    Field(
        pattern=r"^[A-Za-z]{2,3}(-[A-Za-z0-9]{2,8}){0,2}$",
        description="language of the CSV spreadsheet, such as `pt-BR`; default: the header `Accept-Language`",
    ),
]


class ExportParameters(CdrParameters):
    """The format of a list or an export of bills."""

    format: Literal["json", "ocpi", "csv"] = "json"
    language: _SpreadsheetLanguage = None
    time_zone: TimeZone = Field(default="UTC", description="time zone of the times in CSV")


class BillsParameters(ExportParameters, Filters):
    """Filters and format of a list of bills."""

    time: Literal["issued", "ended"] = Field(
        default="issued",
        description="the time by which bills are filtered and sorted: when the bill was `issued`, or when the "
        "charge `ended`",
    )
    current: bool = Field(
        default=False, description="only bills in force: leave out credits, and the bills that they cancel"
    )
    all_nodes: bool = Field(
        default=False, description="list the bills of all nodes that the token is valid for, unless `node` is given"
    )
    order: Literal["newest", "oldest"] = "newest"
    cursor: str | None = Field(default=None, pattern=r"^[0-9]{1,15}_" + BILL_ID_PATTERN[1:])


def _signed_field(member: Member) -> tuple[Any, Any]:
    """Return a member's field without the range: the amounts of a credit are negative."""
    return response_field(member)[0], ...


class BillAnswer(ModelOf[ResponseModel, Bill, _signed_field]):
    """A bill or a credit. A credit has negative energy and amounts. The lines add up to the totals."""

    replaced_by: str | None = Field(description="id of the bill that replaced this bill after it was credited")


class ReceiptAnswer(BillAnswer):
    """A bill with its tariff."""

    tariff: dict[str, Any] = Field(
        description="the bill's tariff: `line` (the prices in one line of English), `summary`, and `tariff` in "
        "the form of OCPI 2.3.0"
    )
    signed_values: str | None = Field(description="the API path at which the meter's signed values can be read")


class TotalsAnswer(ModelOf[ResponseModel, BillTotals, _signed_field]):
    """Bills minus credits in one currency."""


class BillPage(ResponseModel):
    """A page of bills."""

    items: list[BillAnswer]
    next_cursor: str | None
    totals: list[TotalsAnswer] | None = Field(description="totals over all pages, by currency")
    nodes: list[NodeId] = Field(description="the nodes whose bills are listed")
    missing: list[MissingAnswer] = Field(
        description="nodes that did not respond; their bills are missing from the items and totals"
    )


class CdrAnswer(ResponseModel):
    """A charge detail record, with the members defined by the requested version of OCPI."""

    id: str
    total_cost: dict[str, Any]


class IssuedAnswer(ResponseModel):
    """A new bill, and the credit of the replaced bill."""

    credit: BillAnswer | None
    bill: BillAnswer


class DraftAnswer(ResponseModel):
    """A preview of the bill that a correction or an assignment would issue."""

    driver_id: str
    energy_wh: int
    incl_minor: int
    currency: str
    most_wh: int | None = Field(
        description="the most energy that the point can deliver in the charge's time, in Wh; set only if the new "
        "energy exceeds it"
    )


class ChargesParameters(Filters):
    """Filters of a list of charges."""

    running: bool = Field(
        default=False, description="only running charges, including those whose station has refused the stop"
    )
    cursor: str | None = Field(default=None, pattern=_CHARGE_CURSOR)


class ChargeAnswer(ModelOf[ResponseModel, Charge, _signed_field]):
    """A charge: a bill in force, including corrections, or a session without a bill."""


class ChargeTotalsAnswer(ModelOf[ResponseModel, ChargeTotals, _signed_field]):
    """Totals of all charges of the list in one currency."""


class ChargePage(ResponseModel):
    """A page of charges."""

    items: list[ChargeAnswer]
    next_cursor: str | None
    totals: list[ChargeTotalsAnswer] | None = Field(description="totals over all pages, by currency")
    nodes: list[NodeId] = Field(description="the nodes whose charges are listed")
    missing: list[MissingAnswer] = Field(
        description="nodes that did not respond; their charges are missing from the items and totals"
    )


class TotalsParameters(Filters):
    """The bills to add up, and the grouping. `limit` and `totals` have no effect."""

    by: Literal["driver", "point"] = "driver"
    format: Literal["json", "csv"] = "json"
    language: _SpreadsheetLanguage = None
    time_zone: TimeZone = Field(
        default="UTC", description="accepted as for lists of bills, but without effect, because totals contain no times"
    )


class SubtotalAnswer(ResponseModel):
    """The bills less the credits of a driver or a point, in a single currency."""

    id: str = Field(description="id of the driver or point")
    currency: Currency
    charges: int = Field(description="number of bills in force")
    energy_wh: int
    incl_minor: int
    staff_number: str = Field(
        default="",
        description="the employer's number for the driver, only with `by=driver`; empty: the driver has none",
    )


class SubtotalList(ResponseModel):
    """Totals, sorted by the id of the driver or point."""

    items: list[SubtotalAnswer]
    has_more: bool = Field(
        description="whether the list is cut off, so that later ids are missing. Each listed total is still complete"
    )
    nodes: list[NodeId]
    missing: list[MissingAnswer] = Field(description="nodes that did not respond; the totals lack their bills")


class FiguresParameters(BaseModel):
    """Parameters of a request for figures.

    An unknown parameter is an error, so that a nonexistent filter isn't ignored.
    """

    model_config = ConfigDict(extra="forbid")

    period: PeriodKind = Field(
        default=PeriodKind.DAY,
        description="the kind of period: a day, divided into hours, or a month, divided into days",
    )
    date: dt.date | None = Field(default=None, ge=_FIRST_DAY, description="any day within the period; default: today")
    time_zone: TimeZone = Field(default="UTC", description="the time zone in which days and hours are counted")
    node: NodeId | None = Field(default=None, description="only the figures of this node")
    among: _Among = None
    now_ms: int | None = Field(
        default=None, ge=_FIRST_MS, le=_LAST_MS, description="the time to treat as the present; default: now"
    )


class RevenueAnswer(ResponseModel):
    """Bills minus credits in one currency, without and with taxes."""

    currency: Currency
    excl_minor: int
    incl_minor: int


class FiguresAnswer(ResponseModel):
    """The figures of an interval. Charges, energy and revenue come from the bills of charges ended in the interval."""

    from_ms: int
    until_ms: int = Field(description="end of the interval, exclusive")
    charges: int = Field(description="number of charges that delivered energy")
    energy_wh: int
    revenue: list[RevenueAnswer]
    occupied_ms: int = Field(
        description="total duration of billed and running charges within the interval, including idle time"
    )
    offered_ms: int = Field(
        description="the interval's time summed over all points, including points that are out of service"
    )
    utilisation: float | None = Field(description="`occupied_ms` / `offered_ms`, at most 1; null without points")


class PeriodAnswer(ResponseModel):
    """The figures of a day or month."""

    from_ms: int
    until_ms: int = Field(description="end of the period, exclusive")
    total: FiguresAnswer
    steps: list[FiguresAnswer] = Field(description="the figures of each hour or day of the period that has begun")


class ComparisonAnswer(ResponseModel):
    """The figures of a period and of the preceding period."""

    period: PeriodKind
    time_zone: str
    current: PeriodAnswer
    previous: PeriodAnswer = Field(
        description="the preceding period. While `current` isn't over, this period's `total` ends at the "
        "corresponding local time"
    )
    nodes: list[NodeId] = Field(description="the nodes that the figures cover")
    missing: list[MissingAnswer] = Field(description="nodes that did not respond, and are missing from the figures")
