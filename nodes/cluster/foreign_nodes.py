"""Identifies foreign nodes: the nodes of other companies.

No statement of a foreign node stops this node, or separates this node from the other nodes of the same company.
"""

from collections.abc import Callable

KeyLimits = Callable[[], list[frozenset[str] | None]]
"""Returns the nodes to which each key for drivers or operators is limited; None for an unlimited key."""


class ForeignNodes:
    """Tells other companies' nodes from this company's, and records the foreign nodes' claims.

    Companies are inferred from the keys for drivers and operators. ``_key_limits()`` has, for each such key, the set of
    nodes at which the key is valid, or None for a key that is valid everywhere. Nodes in one set are one company.
    """

    def __init__(self, node_id: str, key_limits: KeyLimits | None, has_terms: Callable[[str], bool]) -> None:
        """Keep the sources of evidence.

        ``key_limits`` is None at a node without keys, which trusts everybody. ``has_terms`` tells whether this node has
        ever stated terms for a given node.
        """
        self.claims: dict[str, str] = {}
        """Each foreign node's last claim that this process must not serve."""
        self._node_id = node_id
        self._key_limits = key_limits
        self._has_terms = has_terms

    def includes(self, peer: str) -> bool:
        """Whether a peer is foreign: a present or former partner, or another company's node according to the keys."""
        if self._key_limits is None:
            return False
        if self._has_terms(peer):
            return True
        if self._is_one_company(self._node_id, peer):
            return False
        limits = self._key_limits()
        # An unlimited key may be this company's, so then only a peer that a limited key names is foreign. Otherwise
        # every peer outside this node's sets is foreign, provided that there are keys.
        return self._is_one_company(peer) if None in limits else bool(limits)

    def is_other_company(self, peer: str) -> bool:
        """Whether a peer is foreign, or a partner of this node although this node has no keys and so no foreign nodes."""
        return self._has_terms(peer) or self.includes(peer)

    def shares_drivers(self, peer: str) -> bool:
        """Whether a driver's token may be for both nodes, so that a name means the same person there and here."""
        limits = [] if self._key_limits is None else self._key_limits()
        return not limits or None in limits or self._is_one_company(self._node_id, peer)

    def speaks_for(self, foreign_node: str, node_id: str) -> bool:
        """Whether a foreign node's news about a node counts: by the keys, the node is of the foreign node's company, and not of
        this one.
        """
        return self._is_one_company(foreign_node, node_id) and self.may_introduce(node_id)

    def may_introduce(self, node_id: str) -> bool:
        """Whether a foreign node may announce the address of a new node: by the keys, the new node is another company's."""
        return self._is_one_company(node_id) and not self._is_one_company(self._node_id, node_id)

    def company_of(self, node_id: str) -> str:
        """Return a name for a node's company: the first of the nodes with which the node shares a key."""
        limits = [] if self._key_limits is None else self._key_limits()
        return min((min(nodes) for nodes in limits if nodes is not None and node_id in nodes), default=node_id)

    def disregards(self, peer: str, claim: str) -> bool:
        """Whether to ignore a peer's claim that this process must not serve.

        An ignored claim is kept for the operator.
        """
        is_foreign = self.includes(peer)
        if is_foreign:
            self.claims[peer] = claim
        return is_foreign

    def _is_one_company(self, *node_ids: str) -> bool:
        """Whether a single key for drivers or operators is limited to a set of nodes that includes all ``node_ids``."""
        limits = [] if self._key_limits is None else self._key_limits()
        return any(nodes is not None and nodes.issuperset(node_ids) for nodes in limits)
