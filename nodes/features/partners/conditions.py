"""Alert conditions for problems between a node and other companies."""

from collections.abc import Iterator

from nodes.cluster.foreign_nodes import ForeignNodes
from nodes.domain.alerts import AlertDetails, AlertKind, Condition
from nodes.features.partners.service import Partners


def partner_conditions(partners: Partners, foreign_nodes: ForeignNodes, now_ms: int) -> Iterator[Condition]:
    """Yield the problems, each with the other company's node as its subject."""
    agreements = partners.agreements
    for foreign_node, claim in foreign_nodes.claims.items():
        yield Condition(AlertKind.FOREIGN_CLAIM, foreign_node, now_ms, AlertDetails(fault=claim))
    for partner, bill_id in partners.books.disputes.last_bills():
        yield Condition(AlertKind.BILL_DISPUTED, partner, now_ms, AlertDetails(bill_id=bill_id))
    for partner, difference in partners.comparisons.last_notes():
        yield Condition(AlertKind.TOTALS_DIFFER, partner, now_ms, AlertDetails(fault=difference))
    for partner in agreements.doubled_cards:
        yield Condition(AlertKind.CARD_CLAIMED_TWICE, partner, now_ms, AlertDetails())
    for partner in agreements.partners:
        if (note := agreements.month_ahead(partner)) is not None:
            yield Condition(AlertKind.MONTH_AHEAD, partner, now_ms, AlertDetails(fault=note.text))
