"""Bodies and parameters of partners and statements."""

import re
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BaseModel, ConfigDict, Field, StrictBool

from nodes.api.schemas.fields import Body, Currency, NodeId, Text, TimeZone
from nodes.api.schemas.responses import AnswerModel
from nodes.billing.schemas import BillAnswer, ExportParameters
from nodes.domain.ocpi import PartyState
from nodes.domain.partners.agreement import MONTH_PATTERN, OFFLINE_CARDS_S_MAX, Terms
from nodes.domain.tariffs.pricing.tariff_output import PARTY_PATTERN
from nodes.partners.notes import NoteCode


def _month(text: str) -> str:
    if not re.fullmatch(MONTH_PATTERN, text):
        raise ValueError("expected year and month, such as 2026-12")
    return text


_Month = Annotated[str, AfterValidator(_month), Field(examples=["2026-12"])]


class PartnerBody(Body):
    """This node's terms for a partner. Omitted optional members stay unchanged."""

    accept_drivers: StrictBool = Field(description="whether the partner's drivers may use this node's points")
    send_drivers: StrictBool = Field(description="whether this node's drivers may use the partner's, at its expense")
    group: str | None = Field(
        default=None,
        max_length=64,
        description="the group whose tariff the partner's drivers get; empty: the public one",
    )
    offline_cards_s: Annotated[int, Field(ge=0, le=OFFLINE_CARDS_S_MAX, strict=True)] | None = Field(
        default=None,
        description="for how long after its last check a card is accepted while its company is down; "
        "the lower of both sides counts. At first 0: such a card is refused",
    )
    time_zone: TimeZone | None = Field(
        default=None, description="of the months of this node's bills; at first that of its first point, or UTC"
    )


class NoteAnswer(AnswerModel):
    """A note in a form that programs can recognise and translate."""

    code: NoteCode
    parameters: dict[str, str | list[str]] = Field(description="the values that the note's text names")


_CODED_NOTES = "one for each of `notes`, in the same order; nodes before version 0.5.0 send none"


class PartyAnswer(AnswerModel):
    """The connection with an outside party."""

    state: PartyState
    version: str | None = Field(description="of OCPI; null until it has registered")
    origins: list[str]
    roles: list[str] = Field(examples=[["EMSP DE-NOR"]])
    hub_clients: list[str] = Field(default=[], description="the providers that it may bring as a hub; `*`: any")
    modules: list[str] = Field(description="those at which the node calls it")
    tokens: int = Field(description="how many it has pushed")
    unconfirmed_cdrs: int | None = Field(description="neither confirmed nor refused; null: it only pulls CDRs")
    refused_cdrs: int = Field(description="the statements have the reason of each, as its dispute")
    problems: dict[str, str] = Field(description="by module: why something hasn't arrived")


class PartnerAnswer(AnswerModel):
    """An agreement with a partner, as known to this node."""

    node: NodeId
    company: str | None
    own: Terms | None = Field(description="null: the partner has made an offer, which this node hasn't answered")
    theirs: Terms | None
    group: str | None
    accepts_drivers: bool = Field(description="whether the partner's drivers may use this node's points now")
    sends_drivers: bool = Field(description="whether this node's drivers may use the partner's points now")
    is_reachable: bool | None = Field(description="at the last exchange; null: there was none")
    is_too_old: bool
    ocpi: PartyAnswer | None = Field(default=None, description="null: the partner is a node")
    notes: list[str] = Field(description="what the operator should know, in English")
    coded_notes: list[NoteAnswer] = Field(default=[], description=_CODED_NOTES)


class PartnerList(AnswerModel):
    """A node's partners."""

    items: list[PartnerAnswer]


class RoamingAnswer(AnswerModel):
    """The nodes at whose points the caller can book."""

    nodes: list[NodeId] | None = Field(description="those of their token, and partners; null: all")


class MessageBody(Body):
    """A message between partners."""

    message: dict[str, Any]


class StatementParameters(BaseModel):
    """Query parameters that select a statement. An unknown parameter is an error."""

    model_config = ConfigDict(extra="forbid")

    partner: NodeId | None = Field(default=None, description="required of operators")
    month: _Month | None = Field(default=None, description="default: the running one")
    time_zone: TimeZone = Field(default="UTC", description="of a driver's month")
    node: NodeId | None = Field(default=None, description="the node to ask")


class OwedAnswer(AnswerModel):
    """The sum of bills minus credits in a single currency, with taxes."""

    currency: Currency
    incl_minor: int
    bills: int = Field(description="how many bills and credits")


class StatementAnswer(AnswerModel):
    """The amounts owed for a month. A driver's statement has only `month`, `payable`, the times and the notes."""

    partner: NodeId | None = None
    month: str
    receivable: list[OwedAnswer] = Field(description="what the partner owes")
    payable: list[OwedAnswer] = Field(description="what the caller owes; without bills that this node has refused")
    receivable_by_provider: dict[str, list[OwedAnswer]] = Field(
        default={}, description="of an outside party: the part of each provider on its platform"
    )
    disputed_receivable: list[OwedAnswer] = []
    disputed_payable: list[OwedAnswer] = Field(default=[], description="with refused bills")
    is_receivable_closed: bool = False
    is_payable_closed: bool = Field(
        default=False, description="whether the partner has closed it, and all bills have come"
    )
    from_ms: int | None = None
    until_ms: int | None = None
    notes: list[str]
    coded_notes: list[NoteAnswer] = Field(default=[], description=_CODED_NOTES)


class StatementBillsParameters(ExportParameters):
    """Query parameters that select a statement's bills and their format."""

    partner: NodeId = Field(examples=["server2"])
    month: _Month
    side: Literal["receivable", "payable"] = Field(examples=["payable"])
    cursor: int = Field(default=0, ge=0, le=10**9)
    limit: int = Field(default=100, ge=1, le=200)
    node: NodeId | None = Field(default=None, description="the node to ask")
    driver_party: str | None = Field(
        default=None, pattern=PARTY_PATTERN, description="the drivers' company in OCPI; `party` is that of the points"
    )


class StatementBill(BillAnswer):
    """A bill between partners. At the driver's own company, `driver_id` is the driver's name."""

    contract_id: str
    dispute: str | None = Field(description="its reason, while it is open")
    is_refused: bool = Field(description="at the driver's company: it doesn't owe this")


class StatementBillPage(AnswerModel):
    """A page of a statement's bills, in the order of issue."""

    items: list[StatementBill]
    tariffs: dict[str, dict[str, Any]] = Field(description="those that the bills name, in the form of OCPI 2.3.0")
    cdrs: list[dict[str, Any]] | None = Field(default=None, description="for an outside party: those that it gets")
    next_cursor: str | None


class DisputeBody(Body):
    """The reason for disputing a bill."""

    reason: Annotated[Text, Field(max_length=255, pattern=r"\S", description="the partner reads it: name no driver")]
