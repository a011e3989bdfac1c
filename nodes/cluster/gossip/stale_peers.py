"""Decides whose points this node shows as stale. Lists, the list of nodes, metrics and load tests all ask here."""

from nodes.cluster.gossip.view import View
from nodes.domain.cluster import Refused
from nodes.ports import BrokerRefusal, Clock, ReportsRefusals
from nodes.util.hooks import Observers


class StalePeers:
    """Tells whether a peer's points are stale, and since when."""

    def __init__(self, view: View, clock: Clock, bus: object = None) -> None:
        self.on_change: Observers[[str, bool]] = Observers()
        """Called with a peer's id, and with whether the peer's points are stale from now on."""
        self._view = view
        self._clock = clock
        self._bus = bus if isinstance(bus, ReportsRefusals) else None
        self._since_s: dict[str, float] = {}
        """When the points of each stale peer became stale, on the monotonic clock."""
        view.on_node.add(self._review)
        if self._bus is not None:
            self._bus.watch_refusals(self.review_all)

    @property
    def refusal(self) -> BrokerRefusal | None:
        """The broker's present refusal, if any."""
        return None if self._bus is None else self._bus.refusal

    @property
    def receives_gossip(self) -> bool:
        """Whether gossip reaches this node; if not, the points of all peers are stale."""
        refusal = self.refusal
        # A limit of size drops only some messages, and the digests show which views lack them.
        return self._view.is_connected and (refusal is None or refusal.what is Refused.SIZE)

    def is_stale(self, peer_id: str) -> bool:
        """Whether this node may lack a change of a peer's points."""
        return not self.receives_gossip or self._view.may_be_outdated(peer_id)

    def stale_for_s(self, peer_id: str) -> float:
        """Return for how long a peer's points have been stale; 0 if the points are not stale."""
        since_s = self._since_s.get(peer_id)
        return 0.0 if since_s is None else self._clock.monotonic_s() - since_s

    def review_all(self) -> None:
        """Tell the observers of each peer whose points have become stale, or are no longer stale."""
        for peer_id in self._view.nodes:
            self._review(peer_id)

    def _review(self, peer_id: str) -> None:
        """Record and announce that a peer has become stale, or is no longer stale."""
        is_stale = self.is_stale(peer_id)
        was_stale = peer_id in self._since_s
        if is_stale == was_stale:
            return
        if is_stale:
            self._since_s[peer_id] = self._clock.monotonic_s()
        else:
            del self._since_s[peer_id]
        self.on_change(peer_id, is_stale)
