"""Bills between partners, and the rules by which a driver's home node decides whether it owes a bill."""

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
"""Maximum energy of a bill that counts as a fee and not as a charge.

A booking may have both: a fee for a start that was given up, and a late charge.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class PartnerBill:
    """A bill or credit for a contract: the point owner's entry of a receivable, or the copy at the driver's home
    node.
    """

    id: str
    """The bill's id and time of issue: a node that was restored from a backup uses ids again."""
    partner: str
    is_payable: bool
    """Whether this node is the driver's home, and so the payer."""
    sequence: int
    """The bill's serial number among the owner's bills for this home, without gaps."""
    month: str
    bill_id: str
    contract_id: str
    point_id: str
    booking_id: str | None
    credits: str | None
    currency: str
    incl_minor: int
    document: str | None = None
    """The bill as JSON. Set only in the home's copy."""
    tariff: str | None = None
    """The bill's tariff as JSON. Set only in the home's copy."""
    spent: str | None = None
    """The id of the authorization that the bill has used up. For a booking, the word ``charge`` or ``fee`` follows."""
    is_refused: bool = False
    """Whether the home has refused the bill as not owed."""
    dispute: str | None = None
    """The home's reason for disputing the bill, until the home withdraws the dispute or the bill is credited."""
    is_told: bool = True
    """Whether the owner has the present state of the dispute."""
    cancels: Annotated[str | None, Layout(since=14)] = None
    """The ``id`` of the copy that a credit cancels, because several copies may have the same ``bill_id``.

    Set only in a credit's copy.
    """
    ended_dispute: Annotated[str | None, Layout(since=14)] = None
    """The dispute of the cancelled bill, which passes on to the bill's replacement. Set only in a credit's copy."""
    cdr_location: Annotated[str | None, Layout(since=18)] = None
    """The point as it was published, as JSON. Set only for an outside party."""
    updated_ms: Annotated[int | None, Layout(since=18)] = None
    """The CDR's ``last_updated``, which grows with ``sequence``. Set only for an outside party."""

    @property
    def issued_ms(self) -> int:
        """When the bill was issued."""
        return int(self.id.rpartition(" ")[2])

    @property
    def authorization_id(self) -> str | None:
        """The id of the authorization that the bill has used up."""
        return self.spent and self.spent.partition(" ")[0]

    def disputed(self, reason: str | None) -> PartnerBill:
        """Return the copy with ``reason`` as its dispute. None ends the dispute."""
        return self if reason == self.dispute else replace(self, dispute=reason, is_told=False)

    def refused(self, reason: str) -> PartnerBill:
        """Return the copy, marked as disputed and not owed."""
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
    """Return the bill in force that a credit negates. If several bills fit, return the bill that was issued last.

    Here and below, ``earlier`` holds the copies of the same contract and point.
    """
    negated = credit.credits, credit.currency, -credit.incl_minor
    fitting = (bill for bill in in_force(earlier) if (bill.bill_id, bill.currency, bill.incl_minor) == negated)
    return max(fitting, key=attrgetter("issued_ms"), default=None)


def with_credit(credit: PartnerBill, bill: PartnerBill | None) -> list[PartnerBill]:
    """Return the records to store for a partner's credit note: the note, and the cancelled bill, whose dispute ends."""
    if bill is None:
        return [replace(credit, credits=None).refused(f"it doesn't cancel {credit.credits}")]
    credit = replace(credit, is_refused=bill.is_refused, cancels=bill.id, ended_dispute=bill.dispute)
    return [credit, bill.disputed(None)]


def inherited_dispute(copy: PartnerBill, bill: Bill, earlier: Sequence[PartnerBill]) -> str | None:
    """Return the dispute that a new bill inherits from the bill that it replaces.

    The new bill may name the replaced bill, or only use the same authorization.
    """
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
    """Decide whether a bill is owed: return its copy with the authorization that it uses up, or marked as refused.

    ``authorizations`` are the contract's authorizations that haven't lapsed, and are for the bill's point or for any
    point.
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
    """Return the sort key by which a bill tries authorizations, so that it spares the authorizations of other
    honest bills.
    """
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
