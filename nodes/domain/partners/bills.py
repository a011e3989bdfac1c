"""Bills between partners, and the rules by which a home decides whether it owes one."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Annotated

from nodes.domain.amounts import cost_minor, plausible_energy_wh
from nodes.domain.billing.bill import Bill
from nodes.domain.fields import MAX_POWER_W, Layout
from nodes.domain.partners.contract import Authorization
from nodes.domain.tariffs.pricing import Tariff, money_text, price

LAPSE_MS = 90 * 86_400_000
"""How long after a booking's end, or a card's last check, its first bill may arrive."""
_CLOCK_ERROR_MS = 3_600_000
"""By how much a station's clock may have shortened a charge."""
_CHARGE_WH = 100
"""A bill for less is a fee. A booking may have one of each: a start that was given up, and the charge that its station reports late."""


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
    """This and the following: the bill and its tariff as JSON, in a copy."""
    tariff: str | None = None
    spent: str | None = None
    """The authorization that it has used up."""
    is_refused: bool = False
    """Whether the home doesn't owe it."""
    dispute: str | None = None
    """The home's reason, until it withdraws that or the bill is credited."""
    is_told: bool = True
    """Whether the owner has the present state of the dispute."""
    cancels: Annotated[str | None, Layout(since=14)] = None
    """Of a credit's copy: the ``id`` of the copy that it cancels, because several may have the bill's id."""
    ended_dispute: Annotated[str | None, Layout(since=14)] = None
    """Of a credit's copy: the dispute of that bill, for the one that replaces it."""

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
    cancelled = {credit.cancels for credit in copies}
    # Credits that an older version has stored name only a bill's id.
    credited = {(credit.credits, -credit.incl_minor) for credit in copies if credit.cancels is None}
    issued = (copy for copy in copies if copy.credits is None)
    return [bill for bill in issued if bill.id not in cancelled and (bill.bill_id, bill.incl_minor) not in credited]


def with_credit(credit: PartnerBill, earlier: Sequence[PartnerBill]) -> list[PartnerBill]:
    """Return the copies to store for a credit: itself, and the bill whose dispute it ends.

    ``earlier``: the copies of the same contract and point. Of those that fit, it cancels the one that was issued last.
    """
    for bill in sorted(in_force(earlier), key=_issued_ms, reverse=True):
        if (bill.bill_id, bill.currency, bill.incl_minor) == (credit.credits, credit.currency, -credit.incl_minor):
            credit = replace(credit, is_refused=bill.is_refused, cancels=bill.id, ended_dispute=bill.dispute)
            return [credit, bill.disputed(None)]
    return [replace(credit, credits=None).refused(f"it doesn't cancel {credit.credits}")]


def _issued_ms(copy: PartnerBill) -> int:
    return int(copy.id.rpartition(" ")[2])


def inherited_dispute(copy: PartnerBill, bill: Bill, earlier: Sequence[PartnerBill]) -> str | None:
    """Return the dispute of the bill that a new one replaces, unless the new one is for nothing."""
    of_charge = [
        credit
        for credit in earlier
        if credit.credits and (credit.credits == bill.replaces or credit.booking_id == (copy.booking_id or ""))
    ]
    return max(of_charge, key=_issued_ms).ended_dispute if of_charge and bill.incl_minor > 0 else None


def judged(
    copy: PartnerBill, bill: Bill, earlier: Sequence[PartnerBill], authorizations: Sequence[Authorization]
) -> PartnerBill:
    """Return the copy of a bill with the authorization that it uses up, or as refused.

    ``earlier`` and ``authorizations`` are those of its contract and point that haven't lapsed. Times aren't compared, because
    stations' clocks are wrong. The authorization of cards is never used up: whoever has seen a card can have it checked again.
    """
    owed = [each for each in in_force(earlier) if not each.is_refused]
    if first := next((each for each in owed if copy.booking_id and each.booking_id == copy.booking_id), None):
        return copy.refused(f"{first.bill_id} is for the same charge")
    if bill.incl_minor <= 0:
        return copy
    kind = "charge" if bill.energy_wh > _CHARGE_WH else "fee"
    # Its own reservation's first, then that of the cards, then those whose response was lost.
    fitting = sorted(
        (each for each in authorizations if each.point_id or bill.place.station_id),
        key=lambda each: (each.id != bill.reservation_id, each.point_id is not None, "." in each.id, each.until_ms),
    )
    usable = [each.spent for each in earlier if each.spent and each.bill_id == bill.replaces]
    usable += (f"{each.id} {kind}" if each.point_id else each.id for each in fitting)
    taken = {each.spent for each in owed} - {copy.contract_id}
    spent = next((each for each in usable if each not in taken), None)
    return copy.refused("the driver's company hasn't vouched for it") if spent is None else replace(copy, spent=spent)


def other_price(copy: PartnerBill, bill: Bill, authorizations: Sequence[Authorization]) -> str | None:
    """Return which price was confirmed, if the bill of a booking has another.

    It isn't known of a charge by card, nor if a confirmation at the point was lost.
    """
    bookings = [booking for booking in authorizations if booking.point_id is not None]
    if copy.spent in (None, copy.contract_id) or any(booking.currency is None for booking in bookings):
        return None
    confirmed = [booking for booking in bookings if booking.id == bill.reservation_id] or bookings
    if not confirmed or any(_has_price_of(bill, booking) for booking in confirmed):
        return None
    booking = confirmed[-1]
    per_kwh = f"{money_text(booking.price_per_kwh_minor or 0, booking.currency or '')} {booking.currency} per kWh"
    return f"it was booked at {per_kwh if booking.tariff_id is None else f'the tariff {booking.tariff_id}'}"


def _has_price_of(bill: Bill, booking: Authorization) -> bool:
    if (bill.currency, bill.tariff_id) != (booking.currency, booking.tariff_id):
        return False
    return bill.tariff_id is not None or bill.price_per_kwh_minor <= (booking.price_per_kwh_minor or 0)


def impossible_energy(bill: Bill) -> str | None:
    """Return how much the point can deliver in the bill's time, if the bill has more."""
    duration_ms = bill.ended_ms - bill.started_ms + _CLOCK_ERROR_MS
    most_wh = plausible_energy_wh(min(max(0, bill.place.max_power_w), MAX_POWER_W), duration_ms, None)
    return f"its point delivers at most {most_wh:,} Wh in that time" if bill.energy_wh > most_wh else None


def overcharge(bill: Bill, tariff: Tariff | None) -> str | None:
    """Return why a bill is too high by its own tariff and periods, if it is. One minor unit may be rounding."""
    if tariff is None and bill.tariff_id is not None:
        return "its tariff is missing, or can't be read"
    if tariff is None:
        due_minor = cost_minor(bill.energy_wh, bill.price_per_kwh_minor)
    elif tariff.currency != bill.currency or sum(each.energy_wh for each in bill.periods) > bill.energy_wh:
        return "its tariff and periods don't fit its currency and energy"
    else:
        due_minor = price(tariff, [each.period() for each in bill.periods], bill.time_zone or "UTC").incl_minor
    if bill.incl_minor <= due_minor + 1:
        return None
    return f"its tariff gives {money_text(due_minor, bill.currency)} {bill.currency}"
