"""The nodes of other companies. Nothing that they say about this node stops it: its operator gets an alert instead."""

from collections.abc import Callable

KeyLimits = Callable[[], list[frozenset[str] | None]]
"""Returns for each key of drivers or operators the nodes that it is limited to; None: it is for all."""


class Rivals:
    """Tells other companies' nodes from this company's, and keeps what they have claimed."""

    def __init__(self, node_id: str, key_limits: KeyLimits | None, has_terms: Callable[[str], bool]) -> None:
        """``key_limits``: None at a node without keys, which trusts everybody. ``has_terms``: whether this node has ever
        stated terms for another.
        """
        self.claims: dict[str, str] = {}
        """By rival: its last claim that this process must not serve."""
        self._node_id = node_id
        self._key_limits = key_limits
        self._has_terms = has_terms

    def includes(self, peer: str) -> bool:
        """Whether a peer is a partner, present or former, or the keys show that it is another company's."""
        if self._key_limits is None:
            return False
        if self._has_terms(peer):
            return True
        limits = self._key_limits()
        companies = [nodes for nodes in limits if nodes is not None]
        if any({self._node_id, peer} <= nodes for nodes in companies):
            return False
        has_key_for_all = len(companies) < len(limits)
        return any(peer in nodes for nodes in companies) if has_key_for_all else bool(companies)

    def disregards(self, peer: str, claim: str) -> bool:
        """Whether a peer's claim that this process must not serve counts for nothing. It is then kept for the operator."""
        is_rival = self.includes(peer)
        if is_rival:
            self.claims[peer] = claim
        return is_rival
