"""Reads partners, contracts, authorizations, and the bills between partners."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from sqlalchemy import Connection
from sqlmodel import col, select

from nodes.domain.billing.bill import Bill, number_of
from nodes.domain.partners.agreement import OFFLINE_CARDS_S_MAX, Partner
from nodes.domain.partners.bills import PartnerBill
from nodes.domain.partners.contract import Authorization, Contract, GuestCard
from nodes.domain.trips.trip import TripStatus
from nodes.ports import Start
from nodes.store.models import (
    HAS_DISPUTE,
    IS_UNTOLD,
    AuthorizationRow,
    BillRow,
    ContractRow,
    GuestCardRow,
    PartnerBillRow,
    PartnerRow,
)
from nodes.store.queries import all_records, first_record, records
from nodes.trips.queries import find_trip

_BILL = PartnerBillRow.__table__.c
_BILLS = select(PartnerBillRow).order_by(_BILL.sequence, _BILL.id)


class Loaded(NamedTuple):
    """What is kept in memory."""

    partners: list[Partner]
    contracts: list[Contract]
    guest_cards: list[GuestCard]
    disputed: Sequence[PartnerBill] = ()


class Side(NamedTuple):
    """One direction of a statement."""

    partner: str
    is_payable: bool
    month: str


def load(start: Start) -> Loaded:
    """Return all partners and contracts, the partners' cards that may still count, and the disputes."""
    connection = start.connection
    recent = select(GuestCardRow).where(GuestCardRow.vouched_ms > start.now_ms - 1000 * OFFLINE_CARDS_S_MAX)
    return Loaded(
        all_records(connection, Partner, PartnerRow),
        all_records(connection, Contract, ContractRow),
        records(connection, GuestCard, recent),
        list_disputed(connection),
    )


def list_disputed(connection: Connection) -> list[PartnerBill]:
    """Return the bills that are in dispute, and the credits that have ended one."""
    return records(connection, PartnerBill, select(PartnerBillRow).where(HAS_DISPUTE))


def find_entries(connection: Connection, keys: Sequence[str]) -> list[PartnerBill]:
    """Return the entries and copies with these ids."""
    return records(connection, PartnerBill, _BILLS.where(_BILL.id.in_(keys)))


def find_copy(connection: Connection, bill_id: str) -> PartnerBill | None:
    """Return the last copy of a partner's bill."""
    with_id = select(PartnerBillRow).where(_BILL.bill_id == bill_id, _BILL.is_payable)
    return first_record(connection, PartnerBill, with_id.order_by(_BILL.id.desc()))


def list_sent(connection: Connection, partner: str, after: int, key: str, limit: int) -> list[PartnerBill]:
    """Return this node's entries for a partner after the one with that sequence and id; from the first if there is none such."""
    sent = _BILLS.where(_BILL.partner == partner, _BILL.is_payable.is_(False))
    is_known = connection.execute(sent.where(_BILL.sequence == after, _BILL.id == key)).first()
    return records(connection, PartnerBill, sent.where(_BILL.sequence > (after if is_known else 0)).limit(limit))


def list_untold(connection: Connection, partner: str, limit: int) -> list[PartnerBill]:
    """Return copies whose disputes have changed since their owner last heard."""
    untold = select(PartnerBillRow).where(IS_UNTOLD, _BILL.partner == partner)
    return records(connection, PartnerBill, untold.limit(limit))


def list_copies(connection: Connection, contract_ids: Sequence[str], point_id: str | None = None) -> list[PartnerBill]:
    """Return the copies of these contracts, at one point or at all."""
    copies = _BILLS.where(_BILL.contract_id.in_(contract_ids), _BILL.is_payable)
    return records(connection, PartnerBill, copies.where(_BILL.point_id == point_id) if point_id else copies)


def list_authorizations(connection: Connection, contract_id: str, point_id: str, from_ms: int) -> list[Authorization]:
    """Return a contract's authorizations for a point and for cards, from a time on."""
    row = AuthorizationRow.__table__.c
    fits = row.contract_id == contract_id, row.until_ms >= from_ms, (row.point_id == point_id) | row.point_id.is_(None)
    return records(connection, Authorization, select(AuthorizationRow).where(*fits).order_by(row.id))


def list_usable(connection: Connection, contract_id: str, point_id: str, from_ms: int) -> list[Authorization]:
    """As ``list_authorizations``, without those of trips that were refused, or have got another point."""

    def is_usable(authorization: Authorization) -> bool:
        trip = None if authorization.trip_id is None else find_trip(connection, authorization.trip_id)
        if trip is None or trip.status is TripStatus.PENDING:
            return True
        return any(stop.point_id == point_id for stop in trip.stops)

    return list(filter(is_usable, list_authorizations(connection, contract_id, point_id, from_ms)))


def list_of_same_charges(connection: Connection, rows: Sequence[PartnerBill]) -> list[PartnerBill]:
    """Return the bills and credits that are for the same sessions or reservations as these, in the same direction."""
    charges = {(row.contract_id, row.is_payable, row.booking_id) for row in rows}
    of_contracts = _BILLS.where(_BILL.contract_id.in_({row.contract_id for row in rows}))
    has_booking = _BILL.booking_id.in_({row.booking_id for row in rows}) | _BILL.booking_id.is_(None)
    found = records(connection, PartnerBill, of_contracts.where(has_booking))
    return [row for row in found if (row.contract_id, row.is_payable, row.booking_id) in charges]


def list_side(connection: Connection, side: Side, offset: int, limit: int) -> list[PartnerBill]:
    """Return a page of a statement's bills."""
    return records(connection, PartnerBill, _BILLS.where(*_of(side)).offset(offset).limit(limit))


def list_amounts(connection: Connection, side: Side) -> Sequence[Any]:
    """Return currency, amount, dispute and refusal of each of a statement's bills."""
    amounts = select(_BILL.currency, _BILL.incl_minor, _BILL.dispute, _BILL.is_refused)
    return connection.execute(amounts.where(*_of(side))).all()


def find_bills(connection: Connection, entries: Sequence[PartnerBill]) -> dict[str, Bill]:
    """Return this node's bills of these entries, by id."""
    numbered = select(BillRow).where(col(BillRow.number).in_([number_of(each.bill_id) for each in entries]))
    return {bill.id: bill for bill in records(connection, Bill, numbered)}


def _of(side: Side) -> list[Any]:
    return [_BILL[name] == value for name, value in side._asdict().items()]
