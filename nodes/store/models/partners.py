"""The tables of partners, with their contracts, authorizations, cards and bills."""

from sqlalchemy import Index, text
from sqlmodel import Field

from nodes.domain.partners.agreement import Partner
from nodes.domain.partners.bills import PartnerBill
from nodes.domain.partners.contract import Authorization, Contract, PartnerCard
from nodes.store.models.base import JSON_TEXT, Row


class PartnerRow(Row, table=True):
    """A partner with which there is an agreement, or an offer from one side."""

    record = Partner
    __tablename__ = "partner"

    id: str = Field(primary_key=True)
    own: str | None = Field(default=None, sa_type=JSON_TEXT)
    theirs: str | None = Field(default=None, sa_type=JSON_TEXT)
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
    __table_args__ = (Index("contract_driver", "driver_id"),)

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
    deletes_rows = True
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


class PartnerCardRow(Row, table=True):
    """A partner's card that was shown at a station of this node."""

    record = PartnerCard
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
    document: str | None = Field(default=None, sa_type=JSON_TEXT)
    tariff: str | None = Field(default=None, sa_type=JSON_TEXT)
    spent: str | None = None
    is_refused: bool
    dispute: str | None = None
    is_told: bool
    cancels: str | None = None
    ended_dispute: str | None = None
    cdr_location: str | None = Field(default=None, sa_type=JSON_TEXT)
    updated_ms: int | None = None
