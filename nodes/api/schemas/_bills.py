"""Bodies and parameters of bills."""

from typing import Annotated, Any, Literal, Self

from pydantic import BaseModel, ConfigDict, Field, StrictBool, model_validator

from nodes.api.schemas.fields import (
    Body,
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
from nodes.api.schemas.responses import AnswerModel, MissingAnswer
from nodes.domain.bill import BILL_ID_PATTERN, Bill, BillTotals
from nodes.domain.fields import Member
from nodes.domain.station import ID_TAG_PATTERN
from nodes.responses.record_models import ModelOf

_Reason = Annotated[
    Text, Field(max_length=255, pattern=r"\S", description="why; the driver can read it", examples=["Cable stuck"])
]


class CorrectionBody(Body):
    """What to change about a bill. Earlier corrections of the same charge stay."""

    reason: _Reason
    energy_wh: EnergyWh | None = Field(default=None, description="billed in place of the meter's")
    driver_id: DriverId | None = Field(default=None, description="who pays instead, by the same tariff")
    refund_minor: Annotated[int, Field(ge=1, le=10**15, strict=True)] | None = Field(
        default=None, description="taken off the total, with taxes"
    )
    refund_all: StrictBool = False

    @model_validator(mode="after")
    def _changes_something(self) -> Self:
        if self.refund_all and self.refund_minor is not None:
            raise ValueError("expected refund_minor or refund_all, not both")
        if not self.refund_all and (self.energy_wh, self.driver_id, self.refund_minor) == (None, None, None):
            raise ValueError("expected one of energy_wh, driver_id, refund_minor and refund_all")
        return self


class AssignmentBody(Body):
    """Who pays for a report that fitted no charge."""

    reason: _Reason
    driver_id: DriverId | None = Field(default=None, description="gets a bill of its own, at the prices of that time")
    session_id: SessionId | None = Field(default=None, description="a billed charge that gets the energy")
    point_id: PointId | None = Field(default=None, description="with `driver_id`; default: the connector's")
    energy_wh: Annotated[EnergyWh, Field(ge=1)] | None = Field(default=None, description="default: the report's")

    @model_validator(mode="after")
    def _has_one_payer(self) -> Self:
        if (self.driver_id is None) == (self.session_id is None):
            raise ValueError("expected either driver_id or session_id")
        if self.session_id is not None and self.point_id is not None:
            raise ValueError("expected no point_id with session_id: the charge has its point")
        return self


class CdrParameters(BaseModel):
    """What CDRs need. An unknown parameter is an error, so that a misspelt filter doesn't return everything."""

    model_config = ConfigDict(extra="forbid")

    version: Literal["2.2.1", "2.3.0"] = Field(default="2.2.1", description="of OCPI")
    party: str = Field(default="ZZ-REC", pattern=r"^[A-Z]{2}-[A-Z0-9]{3}$", description="the operator's id in OCPI")
    country: str = Field(default="ZZZ", pattern=r"^[A-Z]{3}$", description="of the points, in CDRs")


class BillParameters(CdrParameters):
    """The form of one bill."""

    format: Literal["json", "ocpi"] = "json"


class Filters(BaseModel):
    """What lists of bills and of charges share. An unknown parameter is an error."""

    model_config = ConfigDict(extra="forbid")

    from_ms: Moment | None = None
    until_ms: Moment | None = Field(default=None, description="excluded")
    driver_id: DriverId | None = None
    driver_contains: Annotated[Text, Field(max_length=100, pattern=r"\S")] | None = Field(
        default=None, description="a part of the driver's name, whatever its case and accents"
    )
    id_tag: str | None = Field(default=None, pattern=ID_TAG_PATTERN, description="a card")
    point_id: PointId | None = None
    site_id: PointId | None = None
    session_id: SessionId | None = None
    node: NodeId | None = Field(default=None, description="only this node's")
    limit: int | None = Field(default=None, ge=1, description="of a page; default: 100")
    totals: bool = True


class BillsParameters(CdrParameters, Filters):
    """Filters and form of a list of bills."""

    time: Literal["issued", "ended"] = Field(default="issued", description="which time filters and orders")
    current: bool = Field(default=False, description="neither credits nor the bills that they cancel")
    all_nodes: bool = Field(default=False, description="from all nodes that the token is for, unless `node` names one")
    order: Literal["newest", "oldest"] = "newest"
    cursor: str | None = Field(default=None, pattern=r"^[0-9]{1,15}_" + BILL_ID_PATTERN[1:])
    format: Literal["json", "ocpi", "csv"] = "json"
    language: str | None = Field(
        default=None,
        pattern=r"^[A-Za-z]{2,3}(-[A-Za-z0-9]{2,8}){0,2}$",
        description="of the spreadsheet, such as `pt-BR`; default: `Accept-Language`",
    )
    time_zone: TimeZone = Field(default="UTC", description="of the times in CSV")


def _signed_field(member: Member) -> tuple[Any, Any]:
    return response_field(member)[0], ...


class BillAnswer(ModelOf[AnswerModel, Bill, _signed_field]):
    """A bill, or a credit: its energy and amounts are negative. The lines add up to the totals."""

    replaced_by: str | None = Field(description="the bill that followed its credit")


class ReceiptAnswer(BillAnswer):
    """A bill with its tariff."""

    tariff: dict[str, Any] = Field(description="`line` (English), `summary`, and `tariff` in the form of OCPI 2.3.0")
    signed_values: str | None = Field(description="the path of the meter's signed values")


class TotalsAnswer(ModelOf[AnswerModel, BillTotals, _signed_field]):
    """Bills minus credits in one currency."""


class BillPage(AnswerModel):
    """A page of bills."""

    items: list[BillAnswer]
    next_cursor: str | None
    totals: list[TotalsAnswer] | None = Field(description="of all pages")
    nodes: list[NodeId] = Field(description="whose bills these are")
    missing: list[MissingAnswer] = Field(description="nodes that did not respond; items and totals lack theirs")


class CdrAnswer(AnswerModel):
    """A charge detail record, with the members that its version of OCPI defines."""

    id: str
    total_cost: dict[str, Any]


class IssuedAnswer(AnswerModel):
    """A new bill, and the credit of the one that it replaces."""

    credit: BillAnswer | None
    bill: BillAnswer
