"""Bugs in the exchange of drivers and bills between companies."""

from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.cluster.gossip.rollback_detection import RollbackDetector
    from nodes.cluster.membership.membership import Membership
    from nodes.domain.billing.bill import Bill
    from nodes.domain.partners.bills import PartnerBill
    from nodes.domain.partners.contract import Contract
    from nodes.features.billing.issuer import BillIssuer
    from nodes.features.partners.books import Books
    from nodes.features.partners.messages import Entry

_BOOKS = "nodes.features.partners.books:Books"
_OBJECTIONS = "nodes.domain.partners.objections"


@planted_bug(f"{_BOOKS}.take", "P14", budget_seeds=20, needs_companies=True, scenario=("crash",))
async def bill_sent_twice(original: Callable[..., Any], books: Books, partner: str, entry: Entry, tariff: Any) -> Any:
    """After a failed exchange a bill is sent again with a new time of issue, so the driver's home node takes the copy
    for another bill.

    Reported as ``copy-twice``.
    """
    if books._agreements.problems.get(partner):
        again = replace(entry.bill, issued_ms=entry.bill.issued_ms + 1)
        await original(books, partner, entry.model_copy(update={"bill": again}), tariff)
    return await original(books, partner, entry, tariff)


@planted_bug(f"{_BOOKS}.take", "P14", budget_seeds=10, needs_companies=True)
async def credit_lost(original: Callable[..., Any], books: Books, partner: str, entry: Entry, tariff: Any) -> Any:
    """A home node skips a partner's credits, and moves the cursor past the credits. Reported as ``copy-missing``."""
    bill = entry.bill
    if bill.credits is None:
        return await original(books, partner, entry, tariff)
    books._agreements.change(partner, received=entry.sequence, received_key=f"{bill.id} {bill.issued_ms}")
    return True


@planted_bug("nodes.domain.partners.contract:Contract.key", "P12", budget_seeds=2, needs_companies=True)
def name_in_partners_key(_original: Any, contract: Contract, key: str) -> str:
    """A home node puts the driver's name into the idempotency keys sent to partners.

    Reported as ``name-reached-partner``.
    """
    return f"{contract.driver_id}/{key}"


@planted_bug("nodes.features.billing.issuer:BillIssuer.issue", "P14", budget_seeds=2, needs_companies=True)
def partner_invents_a_charge(original: Callable[..., Any], issuer: BillIssuer, draft: Bill, *args: Any) -> Any:
    """An owner bills an extra, invented charge with each charge of a partner's driver.

    Reported as ``bill-invented``.
    """
    if "@" in draft.driver_id and draft.session_id:
        original(issuer, replace(draft, session_id=None, reservation_id=None), args[0])
    return original(issuer, draft, *args)


@planted_bug(
    "nodes.cluster.membership.membership:Membership.supersede",
    "P14",
    budget_seeds=2,
    needs_companies=True,
    lies=("epochs",),
)
def rival_fences(original: Callable[..., Any], membership: Membership, *args: Any) -> Any:
    """A node believes another company's claim that a later process has replaced the node.

    Reported as ``stopped-by-rival``.
    """
    membership._foreign_nodes = None
    return original(membership, *args)


@planted_bug(
    "nodes.cluster.gossip.rollback_detection:RollbackDetector.check",
    "P14",
    budget_seeds=3,
    needs_companies=True,
    lies=("history",),
    scenario=("crash",),
    settings={"random_faults": {"crash": {"per_hour": 12, "for_s": 5}}},
)
async def rival_forks(original: Callable[..., Any], detector: RollbackDetector) -> None:
    """A node believes another company's claim that the node's database is an old copy.

    Reported as ``stopped-by-rival``.
    """
    from nodes.cluster.foreign_nodes import ForeignNodes

    detector._foreign_nodes = ForeignNodes(detector._node_id, None, lambda _peer: False)
    await original(detector)


@planted_bug(f"{_OBJECTIONS}:other_price", "P14", budget_seeds=5, needs_companies=True, lies=("reprices",))
def confirmed_price_unchecked(_original: Any, *_args: Any) -> None:
    """A home node doesn't compare a bill's price with the booking's price. Reported as ``untrue-bill-owed``."""


@planted_bug(f"{_OBJECTIONS}:impossible_energy", "P14", budget_seeds=5, needs_companies=True, lies=("inflates",))
def billed_energy_unchecked(_original: Any, *_args: Any) -> None:
    """A home node accepts a bill for more energy than the point can deliver. Reported as ``untrue-bill-owed``."""


@planted_bug("nodes.domain.partners.bills:judged", "P14", budget_seeds=5, needs_companies=True, lies=("repeats",))
def authorization_pays_many_bills(original: Callable[..., Any], *args: Any) -> PartnerBill:
    """A bill doesn't use up the authorization, which can therefore pay many bills. Reported as ``untrue-bill-owed``."""
    copy: PartnerBill = original(*args)
    return replace(copy, spent=None)


@planted_bug(
    "nodes.features.partners.disputes:Disputes.last_bills",
    "P14",
    budget_seeds=3,
    needs_companies=True,
    lies=("invents",),
)
def dispute_without_alert(_original: Any, *_args: Any) -> list[tuple[str, str]]:
    """Refused and disputed bills open no alert. Reported as ``alert-missing``."""
    return []
