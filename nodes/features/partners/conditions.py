"""Alert conditions for problems between a node and other companies."""

from collections.abc import Iterator

from nodes.cluster.rivals import Rivals
from nodes.domain.alerts import AlertDetails, AlertKind, Condition
from nodes.features.partners.service import Partners


def partner_conditions(partners: Partners, rivals: Rivals, now_ms: int) -> Iterator[Condition]:
    """Yield the problems, each with the other company's node as its subject."""
    agreements = partners.agreements
    for rival, claim in rivals.claims.items():
        yield Condition(AlertKind.RIVAL_CLAIM, rival, now_ms, AlertDetails(fault=claim))
    for partner, bill_id in partners.books.disputes.last_bills():
        yield Condition(AlertKind.BILL_DISPUTED, partner, now_ms, AlertDetails(bill_id=bill_id))
    for partner, difference in partners.comparisons.last_notes():
        yield Condition(AlertKind.TOTALS_DIFFER, partner, now_ms, AlertDetails(fault=difference))
    for partner in agreements.doubled_cards:
        yield Condition(AlertKind.CARD_CLAIMED_TWICE, partner, now_ms, AlertDetails())
    for partner in agreements.partners:
        if (note := agreements.month_ahead(partner)) is not None:
            yield Condition(AlertKind.MONTH_AHEAD, partner, now_ms, AlertDetails(fault=note.text))
