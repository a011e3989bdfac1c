"""Messages between partners. A partner may be dishonest, so everything that is stored or shown is validated here."""

from collections.abc import Awaitable, Callable
from typing import Annotated, Any, Self

from pydantic import BaseModel, ConfigDict, Field, model_validator

from nodes.domain.amounts import CURRENCY_PATTERN
from nodes.domain.billing.bill import Bill
from nodes.domain.fields import NAME_CHARS_MAX, POWER_W_MAX
from nodes.domain.ids import is_node_id, is_point_id
from nodes.domain.partners.agreement import MONTH_PATTERN, OFFLINE_CARDS_S_MAX, Terms
from nodes.domain.partners.contract import CONTRACT_PATTERN
from nodes.domain.stations.station import ID_TAG_PATTERN, CardStatus
from nodes.errors import PeerTimeout
from nodes.features.partners.bounds import is_within_bounds
from nodes.requests.actions import AskPartner
from nodes.requests.request import Ask, Request
from nodes.responses.problems import error_response
from nodes.responses.response import Response

PAGE = 20
"""Maximum number of bills, or of disputes, in one message."""
BUCKET_CARDS_MAX = 128
REASON_CHARS_MAX = 255
_COMPANY_NODES_MAX = 1_000
_MONTHS_MAX = 3
_CURRENCIES_MAX = 200

Send = Callable[[Request, str], Awaitable[Response]]
"""Sends a request to the given node. Raises ``RequestError``."""

_Count = Annotated[int, Field(ge=0, le=2**53)]
_Text = Annotated[str, Field(max_length=REASON_CHARS_MAX, pattern=r"^[^\x00-\x1f]*$")]
_Month = Annotated[str, Field(pattern=MONTH_PATTERN)]
_Currency = Annotated[str, Field(pattern=CURRENCY_PATTERN)]
_Sums = Annotated[dict[_Currency, Annotated[int, Field(ge=-(10**30), le=10**30)]], Field(max_length=_CURRENCIES_MAX)]
_CurvePoint = Annotated[str, Field(pattern=r"^[0-9a-f]{64}$")]


class Message(BaseModel):
    """Base of all messages. The name of a request's class is part of its path. Members of later versions are ignored."""

    model_config = ConfigDict(defer_build=True)


class Entry(Message):
    """A bill or credit, with its place in the owner's books."""

    sequence: _Count
    month: _Month
    bill: Bill

    @model_validator(mode="after")
    def _can_be_stored(self) -> Self:
        if not is_within_bounds(self.bill):
            raise ValueError("expected a bill for a contract")
        return self


class Sync(Message):
    """One side's state, in a request and in its response. The members are explained at ``Partner``."""

    stamp: tuple[_Count, _Count]
    """The sender's epoch and a counter. If messages arrive out of order, the message with the higher stamp counts."""
    terms: Terms | None
    sent_key: _Text
    sent_month: _Month
    received: _Count
    received_key: _Text
    disputes: Annotated[dict[_Text, _Text | None], Field(max_length=PAGE)] = {}
    """The reasons of disputes, by ``PartnerBill.id``. None ends a dispute. Only in a request."""
    entries: Annotated[list[Entry], Field(max_length=PAGE)] = []
    """The bills after the request's ``received``. Only in a response."""
    tariffs: Annotated[dict[_Text, dict[str, Any]], Field(max_length=PAGE)] = {}
    """The tariffs that the entries name, by id."""

    @model_validator(mode="after")
    def _has_sound_terms(self) -> Self:
        terms = self.terms or Terms()
        texts = terms.company or "", terms.time_zone
        has_valid_texts = all(len(text) <= NAME_CHARS_MAX and "\0" not in text for text in texts)
        has_valid_nodes = len(terms.nodes) <= _COMPANY_NODES_MAX and all(map(is_node_id, terms.nodes))
        has_valid_offline_time = 0 <= terms.offline_cards_s <= OFFLINE_CARDS_S_MAX
        if not (has_valid_offline_time and has_valid_texts and has_valid_nodes):
            raise ValueError("expected terms within their limits")
        return self


class MonthTotals(Message):
    """The sums of a month's bills and credits by currency, refused ones included."""

    receivable: _Sums
    payable: _Sums


class Totals(Message):
    """One side's monthly sums, with the keys of the last bills included. Sent in a request and in its response."""

    sent_key: _Text
    received_key: _Text
    months: Annotated[dict[_Month, MonthTotals], Field(max_length=_MONTHS_MAX)]
    is_routine: bool = False
    """Whether the receiver may respond from memory. When an operator asks, both sides add up their stored rows."""


class Price(Message):
    """The price in a reservation or session, which the driver's home keeps to check the bill."""

    currency: _Currency
    price_per_kwh_minor: _Count
    tariff_id: _Text | None = None


class PointFacts(Price):
    """The price and power of a point, which a home keeps to check the bill."""

    max_power_w: Annotated[int, Field(ge=0, le=POWER_W_MAX)]


class FindCard(Message):
    """A search for a card: the blinded id and the card's group (``nodes.features.partners.card_search``)."""

    bucket: _Count
    blinded: _CurvePoint


class CardsFound(Message):
    """The response to ``FindCard``: the card blinded once more, and the home's blinded cards of that group."""

    blinded: _CurvePoint
    cards: Annotated[list[_CurvePoint], Field(max_length=BUCKET_CARDS_MAX)]


class VouchCard(Message):
    """Asks a home to vouch for a card, after the search has shown that the home has the card."""

    id_tag: Annotated[str, Field(pattern=ID_TAG_PATTERN)]
    charge: _Text | None = None
    """A random id of the charge, the same in all of its checks."""
    point_id: _Text | None = None
    """The point at which the charge has begun. None: the charge hasn't begun, as far as is known."""

    @model_validator(mode="after")
    def _names_a_point(self) -> Self:
        if self.point_id is not None and not is_point_id(self.point_id):
            raise ValueError("expected the id of a point")
        return self


class CardVouched(Message):
    """The response to ``VouchCard``: whether the card may charge, and under which contract."""

    status: CardStatus
    contract_id: Annotated[str, Field(pattern=CONTRACT_PATTERN)] | None = None


async def send[Reply: Message](
    ask: Ask, partner: str, message: Message, reply: type[Reply], timeout_ms: int
) -> Reply | Response:
    """Send a message to a partner, and return the response, or the problem if the request fails."""
    action = AskPartner(type(message).__name__, message.model_dump(mode="json"))
    response = await ask(Request(partner, action, timeout_ms=timeout_ms))
    try:
        return reply.model_validate_json(response.body) if response.status == 200 else response
    except ValueError:
        return mismatch(partner)


def mismatch(partner: str) -> Response:
    """Return the problem for a partner's unusable response."""
    return error_response(PeerTimeout(partner, "its response doesn't match the request"))
