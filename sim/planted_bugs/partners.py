"""Bugs in what companies tell each other of their drivers and bills."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from sim.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.billing.issuer import BillIssuer
    from nodes.domain.billing.bill import Bill
    from nodes.domain.partners.contract import Contract
    from nodes.partners.books import Books
    from nodes.partners.messages import Entry

_BOOKS = "nodes.partners.books:Books"


@planted_bug(f"{_BOOKS}.take", "P14", budget_seeds=20, needs_companies=True, scenario=("crash",))
async def bill_sent_twice(original: Callable[..., Any], books: Books, partner: str, entry: Entry, tariff: Any) -> None:
    """After a failed exchange a bill is sent again with a new time of issue, so its home takes it for another. Reported as
    ``copy-twice``.
    """
    if books._agreements.problems.get(partner):
        again = replace(entry.bill, issued_ms=entry.bill.issued_ms + 1)
        await original(books, partner, entry.model_copy(update={"bill": again}), tariff)
    await original(books, partner, entry, tariff)


@planted_bug(f"{_BOOKS}.take", "P14", budget_seeds=10, needs_companies=True)
async def credit_lost(original: Callable[..., Any], books: Books, partner: str, entry: Entry, tariff: Any) -> None:
    """A home skips its partner's credits, and moves its cursor past them. Reported as ``copy-missing``."""
    bill = entry.bill
    if bill.credits is None:
        await original(books, partner, entry, tariff)
    else:
        books._agreements.change(partner, received=entry.sequence, received_key=f"{bill.id} {bill.issued_ms}")


@planted_bug("nodes.domain.partners.contract:Contract.key", "P12", budget_seeds=2, needs_companies=True)
def name_in_partners_key(_original: Any, contract: Contract, key: str) -> str:
    """A home keeps its drivers' idempotency keys apart by their names. Reported as ``name-reached-partner``."""
    return f"{contract.driver_id}/{key}"


@planted_bug("nodes.billing.issuer:BillIssuer.issue", "P14", budget_seeds=2, needs_companies=True)
def partner_invents_a_charge(original: Callable[..., Any], issuer: BillIssuer, draft: Bill, *args: Any) -> Any:
    """With each charge of a partner's driver, an owner bills one that never was. Reported as ``bill-invented``."""
    if "@" in draft.driver_id and draft.session_id:
        original(issuer, replace(draft, session_id=None, reservation_id=None), args[0])
    return original(issuer, draft, *args)
