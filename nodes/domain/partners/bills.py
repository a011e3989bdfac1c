"""Bills between partners, and the rules by which a home decides whether it owes one."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace
from operator import attrgetter
from typing import Annotated

from nodes.domain.billing.bill import Bill
from nodes.domain.fields import Layout
from nodes.domain.ids import is_reservation_id
from nodes.domain.partners.contract import Authorization

LAPSE_MS = 90 * 86_400_000
"""How long after a booking's end, or a card's last check, its first bill may arrive."""
_CHARGE_WH = 100
"""Most energy in a bill that counts as a fee. A booking may have both: a fee for a start that was given up, and a late charge."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PartnerBill:
    """A bill or credit for a contract: the owner's entry of what it is owed, or the home's copy."""

    id: str
    """The bill's id and time of issue: a node that was restored from a backup uses ids again."""
    partner: str
    is_payable: bool
    """Whether this node is the home."""
    sequence: int
    """Counts the owner's bills for this home, without gaps."""
    month: str
    bill_id: str
    contract_id: str
    point_id: str
    booking_id: str | None
    credits: str | None
    currency: str
    incl_minor: int
    document: str | None = None
    """The bill as JSON. Only a copy has it."""
    tariff: str | None = None
    """The bill's tariff as JSON. Only a copy has it."""
    spent: str | None = None
    """The id of the authorization that the bill has used up. For a booking, the word ``charge`` or ``fee`` follows."""
    is_refused: bool = False
    """Whether the home doesn't owe it."""
    dispute: str | None = None
    """The home's reason, until it withdraws that or the bill is credited."""
    is_told: bool = True
    """Whether the owner has the present state of the dispute."""
    cancels: Annotated[str | None, Layout(since=14)] = None
    """In a credit's copy: the ``id`` of the copy that it cancels, because several may have the bill's id."""
    ended_dispute: Annotated[str | None, Layout(since=14)] = None
    """In a credit's copy: the dispute of the cancelled bill, which passes on to its replacement."""
    cdr_location: Annotated[str | None, Layout(since=18)] = None
    """For an outside party: the point as it was published, as JSON."""
    updated_ms: Annotated[int | None, Layout(since=18)] = None
    """For an outside party: the CDR's ``last_updated``, which grows with ``sequence``."""

    @property
    def issued_ms(self) -> int:
        """When the bill was issued."""
        return int(self.id.rpartition(" ")[2])

    @property
    def authorization_id(self) -> str | None:
        """The id of the authorization that it has used up."""
        return self.spent and self.spent.partition(" ")[0]

    def disputed(self, reason: str | None) -> "PartnerBill":
        """Return the copy with a dispute; None ends one."""
        return self if reason == self.dispute else replace(self, dispute=reason, is_told=False)

    def refused(self, reason: str) -> "PartnerBill":
        """Return the copy as one that isn't owed."""
        return replace(self.disputed(reason), is_refused=True)


def entry_of(bill: Bill, partner: str, sequence: int, month: str, *, is_payable: bool) -> PartnerBill:
    """Return the entry of a bill."""
    return PartnerBill(
        id=f"{bill.id} {bill.issued_ms}",
        partner=partner,
        is_payable=is_payable,
        sequence=sequence,
        month=month,
        bill_id=bill.id,
        contract_id=bill.driver_id,
        point_id=bill.point_id,
        booking_id=bill.session_id or bill.reservation_id,
        credits=bill.credits,
        currency=bill.currency,
        incl_minor=bill.incl_minor,
    )


def in_force(copies: Sequence[PartnerBill]) -> list[PartnerBill]:
    """Return the bills that no credit has cancelled."""
    credit_copies = [copy for copy in copies if copy.credits is not None]
    cancelled = {credit.cancels for credit in credit_copies}
    # A credit from before schema 14 names only an id and an amount. It cancels one bill that has these.
    by_amount = Counter((credit.credits, -credit.incl_minor) for credit in credit_copies if credit.cancels is None)
    found = []
    for bill in copies:
        if bill.credits is not None or bill.id in cancelled:
            continue
        if by_amount[bill.bill_id, bill.incl_minor] > 0:
            by_amount[bill.bill_id, bill.incl_minor] -= 1
        else:
            found.append(bill)
    return found


def cancelled_by(credit: PartnerBill, earlier: Sequence[PartnerBill]) -> PartnerBill | None:
    """Return the bill in force that a credit negates; of several, the one that was issued last.

    ``earlier``: here and below, the copies of the same contract and point.
    """
    negated = credit.credits, credit.currency, -credit.incl_minor
    fitting = (bill for bill in in_force(earlier) if (bill.bill_id, bill.currency, bill.incl_minor) == negated)
    return max(fitting, key=attrgetter("issued_ms"), default=None)


def with_credit(credit: PartnerBill, bill: PartnerBill | None) -> list[PartnerBill]:
    """Return the copies to store for a credit: itself, and the bill that it cancels, whose dispute ends."""
    if bill is None:
        return [replace(credit, credits=None).refused(f"it doesn't cancel {credit.credits}")]
    credit = replace(credit, is_refused=bill.is_refused, cancels=bill.id, ended_dispute=bill.dispute)
    return [credit, bill.disputed(None)]


def inherited_dispute(copy: PartnerBill, bill: Bill, earlier: Sequence[PartnerBill]) -> str | None:
    """Return the dispute of the bill that a new one replaces, whether it says so or only uses the same authorization."""
    is_single_use = copy.spent not in (None, copy.contract_id)
    same_authorization = {other.id for other in earlier if is_single_use and other.spent == copy.spent}

    def is_of_same_charge(credit: PartnerBill) -> bool:
        is_same_booking = copy.booking_id is not None and credit.booking_id == copy.booking_id
        return credit.credits == bill.replaces or is_same_booking or credit.cancels in same_authorization

    of_charge = [other for other in earlier if other.credits is not None and is_of_same_charge(other)]
    return max(of_charge, key=attrgetter("issued_ms")).ended_dispute if of_charge else None


def judged(
    copy: PartnerBill, bill: Bill, earlier: Sequence[PartnerBill], authorizations: Sequence[Authorization]
) -> PartnerBill:
    """Return the copy of a bill with the authorization that it uses up, or as refused.

    ``authorizations``: those of its contract that are for its point or for any, and haven't lapsed.
    """
    # 1. Some bills are decided without an authorization.
    owed = [other for other in in_force(earlier) if not other.is_refused]
    for other in owed:
        if copy.booking_id is not None and other.booking_id == copy.booking_id:
            return copy.refused(f"{other.bill_id} is for the same charge")
    if bill.incl_minor < 0:
        return copy.refused("only a credit may be negative")  # else its credit would be owed
    if bill.incl_minor == 0:
        return copy

    # 2. List the authorizations that cover the bill, the best first.
    kind = "charge" if bill.energy_wh > _CHARGE_WH else "fee"
    # A correction has the authorization of the bill that it replaces, even if that has lapsed since.
    usable = [other.spent for other in earlier if other.spent and other.bill_id == bill.replaces]
    for authorization in sorted(authorizations, key=lambda given: _priority(given, bill)):
        if not authorization.covers(bill.started_ms):
            continue
        is_for_cards = _is_for_cards(authorization)
        if is_for_cards and bill.place.station_id is None:
            continue
        usable.append(authorization.id if is_for_cards else f"{authorization.id} {kind}")

    # 3. Use up the first that is free. The one with the contract's id covers any number of charges.
    taken = {other.spent for other in owed} - {copy.contract_id}
    for name in usable:
        if name not in taken:
            return replace(copy, spent=name)
    return copy.refused("the driver's company hasn't vouched for it")


def _is_for_cards(authorization: Authorization) -> bool:
    return bool(authorization.is_for_card) or authorization.point_id is None


def _priority(authorization: Authorization, bill: Bill) -> tuple[int, int]:
    """Return the order in which a bill tries authorizations, so that it leaves those of other honest bills alone."""
    if authorization.id == bill.reservation_id:
        rank = 0
    elif authorization.is_for_card and authorization.point_id is not None:
        rank = 1
    elif _is_for_cards(authorization):
        rank = 2
    elif not is_reservation_id(authorization.id):  # its confirmation was lost
        rank = 3
    else:
        rank = 4
    return rank, authorization.until_ms
