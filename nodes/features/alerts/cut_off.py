"""The alert about peers that refuse a node."""

from collections.abc import Iterator

from nodes.cluster.membership.membership import Membership, refusal_advice
from nodes.domain.alerts import AlertDetails, AlertKind, Condition


def cut_off_conditions(membership: Membership, now_ms: int) -> Iterator[Condition]:
    """Yield a problem if a peer refuses this node, because the peer has met a later process of this node."""
    if refused_by := membership.refused_by:
        peer = max(refused_by, key=refused_by.__getitem__)
        details = AlertDetails(fault=refusal_advice(peer, refused_by[peer]))
        yield Condition(AlertKind.NODE_CUT_OFF, membership.members.claim.node, now_ms, details)
