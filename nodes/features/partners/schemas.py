"""Bodies and parameters of partners and statements."""

import re
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BaseModel, ConfigDict, Field, StrictBool

from nodes.api.schemas.fields import Body, Currency, NodeId, Text, TimeZone, Version
from nodes.api.schemas.responses import ResponseModel
from nodes.domain.ocpi import PartyState
from nodes.domain.partners.agreement import MONTH_PATTERN, OFFLINE_CARDS_S_MAX, Terms
from nodes.domain.tariffs.pricing.tariff_output import PARTY_PATTERN
from nodes.features.billing.schemas import BillAnswer, ExportParameters
from nodes.features.partners.notes import NoteCode


def _month(text: str) -> str:
    if not re.fullmatch(MONTH_PATTERN, text):
        raise ValueError("expected year and month, such as 2026-12")
    return text


_Month = Annotated[str, AfterValidator(_month), Field(examples=["2026-12"])]


class PartnerBody(Body):
    """This node's terms for a partner. Omitted optional members stay unchanged."""

    accept_drivers: StrictBool = Field(description="whether the partner's drivers may use this node's points")
    send_drivers: StrictBool = Field(
        description="whether this node's drivers may use the partner's points, at this node's expense"
    )
    group: str | None = Field(
        default=None,
        max_length=64,
        description="the group whose tariff the partner's drivers get; empty: the public tariff",
    )
    offline_cards_s: Annotated[int, Field(ge=0, le=OFFLINE_CARDS_S_MAX, strict=True)] | None = Field(
        default=None,
        description="seconds after its last check for which a card is still accepted while the card's company is "
        "unreachable. The lower of both partners' values applies. Initially 0: such a card is refused",
    )
    time_zone: TimeZone | None = Field(
        default=None,
        description="time zone in which this node's bills are divided into months; initially the time zone of the "
        "node's first point, or UTC",
    )


class NoteAnswer(ResponseModel):
    """A note in a form that programs can recognise and translate."""

    code: NoteCode
    parameters: dict[str, str | list[str]] = Field(description="the values that appear in the note's text, by name")


_CODED_NOTES = "a machine-readable form of each of `notes`, in the same order"


class PartyAnswer(ResponseModel):
    """The connection with an outside party."""

    state: PartyState
    version: str | None = Field(description="the OCPI version in use; null until the party has registered")
    origins: list[str]
    roles: list[str] = Field(examples=[["EMSP DE-NOR"]])
    hub_clients: list[str] = Field(
        default=[], description="the providers that the party may act for as a hub; `*`: any"
    )
    modules: list[str] = Field(description="the party's OCPI modules that the node calls")
    tokens: int = Field(description="number of drivers' OCPI tokens that the party has pushed")
    unconfirmed_cdrs: int | None = Field(
        description="number of CDRs that the party has neither confirmed nor refused; null: the party only pulls CDRs"
    )
    refused_cdrs: int = Field(
        description="number of CDRs that the party has refused. Statements show each reason as the bill's dispute"
    )
    problems: dict[str, str] = Field(description="why data hasn't been delivered, by OCPI module")


class PartnerAnswer(ResponseModel):
    """An agreement with a partner, as known to this node."""

    node: NodeId
    company: str | None
    own: Terms | None = Field(
        description="this node's terms; null: the partner has made an offer, which this node hasn't answered"
    )
    theirs: Terms | None
    group: str | None
    accepts_drivers: bool = Field(description="whether the partner's drivers may use this node's points now")
    sends_drivers: bool = Field(description="whether this node's drivers may use the partner's points now")
    is_reachable: bool | None = Field(
        description="whether the partner was reachable at the last exchange; null: there has been no exchange"
    )
    version: Version = None
    ocpi: PartyAnswer | None = Field(
        default=None, description="the OCPI connection of an outside party; null: the partner is a Recarga node"
    )
    notes: list[str] = Field(description="notes for the operator, in English")
    coded_notes: list[NoteAnswer] = Field(default=[], description=_CODED_NOTES)


class PartnerList(ResponseModel):
    """A node's partners."""

    items: list[PartnerAnswer]


class RoamingAnswer(ResponseModel):
    """The nodes at whose points the caller can book."""

    nodes: list[NodeId] | None = Field(
        description="the nodes that the caller's token is valid for, and their partners; null: all nodes"
    )


class MessageBody(Body):
    """A message between partners."""

    message: dict[str, Any]


class StatementParameters(BaseModel):
    """Query parameters that select a statement. An unknown parameter is an error."""

    model_config = ConfigDict(extra="forbid")

    partner: NodeId | None = Field(
        default=None, description="the partner whose statement to get; required for operators"
    )
    month: _Month | None = Field(default=None, description="the statement's month; default: the current month")
    time_zone: TimeZone = Field(
        default="UTC", description="time zone in which the month of a driver's statement begins and ends"
    )
    node: NodeId | None = Field(default=None, description="the node to ask")


class OwedAnswer(ResponseModel):
    """The sum of bills minus credits in a single currency, with taxes."""

    currency: Currency
    incl_minor: int
    bills: int = Field(description="number of bills and credits")


class StatementAnswer(ResponseModel):
    """The amounts owed for a month. A driver's statement has only `month`, `payable`, the times and the notes."""

    partner: NodeId | None = None
    month: str
    receivable: list[OwedAnswer] = Field(description="the amounts that the partner owes, by currency")
    payable: list[OwedAnswer] = Field(
        description="the amounts that the caller owes, by currency, without the bills that this node has refused"
    )
    receivable_by_provider: dict[str, list[OwedAnswer]] = Field(
        default={}, description="for an outside party: `receivable`, split by the providers on the party's platform"
    )
    disputed_receivable: list[OwedAnswer] = []
    disputed_payable: list[OwedAnswer] = Field(
        default=[],
        description="the amounts of the partner's bills that are disputed, including the bills that this node has "
        "refused",
    )
    is_receivable_closed: bool = False
    is_payable_closed: bool = Field(
        default=False, description="whether the partner has closed the month, and all its bills have arrived"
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
        default=None,
        pattern=PARTY_PATTERN,
        description="for CDRs: OCPI party id of the drivers' company; `party` is the id of the points' company",
    )


class StatementBill(BillAnswer):
    """A bill between partners. At the driver's own company, `driver_id` is the driver's name."""

    contract_id: str
    dispute: str | None = Field(description="the reason for disputing the bill, while the dispute is open")
    dispute_version: Version = None
    is_refused: bool = Field(
        description="at the driver's company: whether the company has refused the bill, and so doesn't owe it"
    )


class StatementBillPage(ResponseModel):
    """A page of a statement's bills, in the order of issue."""

    items: list[StatementBill]
    tariffs: dict[str, dict[str, Any]] = Field(
        description="the tariffs that the bills refer to, in the form of OCPI 2.3.0"
    )
    cdrs: list[dict[str, Any]] | None = Field(
        default=None, description="for an outside party: the CDRs that the party gets for these bills"
    )
    next_cursor: str | None


class DisputeBody(Body):
    """The reason for disputing a bill."""

    reason: Annotated[
        Text,
        Field(
            max_length=255,
            pattern=r"\S",
            description="the reason for the dispute. The partner reads it, so don't name a driver",
        ),
    ]
