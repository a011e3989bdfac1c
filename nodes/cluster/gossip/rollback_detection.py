"""Rollback detection: asks peers for evidence of a longer history of this node than the database holds.

A database restored from a backup lacks the events acknowledged since; so does the old copy left behind when a node
moves to another host. If a node served with such a database, there would be two histories. The peers can tell: each has
stored the last position confirmed by this node over HTTP (``NodeView.attested``). The node asks the peers before
serving, and whenever gossip claims a longer history of the node.

Gossip can be forged, and so has no other effect. Peers' statements are weighted, because the peers' addresses may come
from forged gossip, too: see ``weight``. Statements of other companies have no weight.
"""

import asyncio
from collections.abc import Callable

from nodes.cluster.foreign_nodes import ForeignNodes
from nodes.cluster.gossip.messages import read_strictly
from nodes.cluster.gossip.replication_responses import ConfirmedPosition
from nodes.cluster.gossip.view import NodeView, View
from nodes.config import Limits
from nodes.errors import RequestError
from nodes.ports import Clock, Peers, Timer
from nodes.requests.actions import ReadConfirmedPosition
from nodes.requests.request import Request
from nodes.responses.response import JournalPosition
from nodes.util.supervisor import Supervisor

WEIGHT_NEEDED = 2
"""Sum of the weights at which statements are accepted: a peer whose address is configured on both sides, or any two."""


def weight(peer: NodeView, vouched: bool) -> int:
    """Return the weight of a peer's statement about this node.

    ``vouched`` says that the peer met this node at an address configured by the peer's operator.
    """
    return WEIGHT_NEEDED if peer.is_configured and vouched else 1


_ASKED_MAX = 16
"""Maximum number of peers asked.

The company's own nodes come first, and among these the nodes with configured addresses.
"""


class RollbackDetector:
    """Asks peers for this node's last confirmed position.

    ``on_forked`` is called once, with the reason, if the confirmed position is beyond the present position.
    """

    def __init__(
        self,
        node_id: str,
        clock: Clock,
        peers: Peers,
        view: View,
        limits: Limits,
        own: Callable[[], JournalPosition],
        on_forked: Callable[[str], None],
        foreign_nodes: ForeignNodes | None = None,
        *,
        supervisor: Supervisor,
    ) -> None:
        self._foreign_nodes = foreign_nodes or ForeignNodes(node_id, None, lambda _peer: False)
        self.checks = 0
        self.forked: str | None = None
        """The evidence that this node's database is an outdated copy, so that the node must not serve; else None."""
        self.seen_ver = 0
        """The length of the longest history of this node that a peer of its company has reported."""
        self._node_id = node_id
        self._clock = clock
        self._peers = peers
        self._view = view
        self._limits = limits
        self._own = own
        self._on_forked = on_forked
        self._checked_s: float | None = None
        self._timer: Timer | None = None
        self._supervisor = supervisor

    async def check(self) -> None:
        """Ask every peer once. Waits up to ``fork_check_ms``; peers that don't respond are ignored."""
        self.checks += 1
        self._checked_s = self._clock.monotonic_s()
        known = [node for node in self._view.nodes.values() if node.url is not None]
        known.sort(key=lambda node: (self._foreign_nodes.includes(node.node_id), not node.is_configured, node.node_id))
        positions = await asyncio.gather(*map(self._ask, known[:_ASKED_MAX]))
        epoch, ver = self._own()
        weight_sum = 0
        evidence = []
        for node, seen in zip(known, positions, strict=False):
            if seen is not None and (seen.epoch > epoch or seen.ver > ver):
                position = f"epoch {seen.epoch}, ver {seen.ver}"
                if not self._foreign_nodes.disregards(
                    node.node_id, f"it has seen a longer history of this node, to {position}"
                ):
                    weight_sum += weight(node, seen.vouched)
                    self.seen_ver = max(self.seen_ver, seen.ver)
                    evidence.append(f"{node.node_id} has seen {position}")
        if weight_sum >= WEIGHT_NEEDED and self.forked is None:
            self.forked = f"it is at epoch {epoch}, ver {ver}, and {', '.join(evidence)}"
            self._on_forked(self.forked)

    def suspect(self) -> None:
        """Ask soon, because gossip claims a longer history. At most once per ``fork_check_pause_ms``."""
        if self._timer is not None:
            return
        now_s = self._clock.monotonic_s()
        pause_s = self._limits.fork_check_pause_ms / 1000
        due_s = now_s if self._checked_s is None else max(now_s, self._checked_s + pause_s)
        self._timer = self._clock.call_later_s(due_s - now_s, self._begin)

    async def stop(self) -> None:
        """End the task."""
        if self._timer is not None:
            self._timer.cancel()
        await self._supervisor.stop()

    def _begin(self) -> None:
        self._timer = None
        self._supervisor.restarting("rollback_check", self.check, key="check")

    async def _ask(self, node: NodeView) -> ConfirmedPosition | None:
        """Return the position that this node has confirmed to a peer, or None if the peer gives no valid response."""
        assert node.url is not None
        request = Request(node.node_id, ReadConfirmedPosition(self._node_id))
        try:
            response = await self._peers.ask(node.node_id, node.url, request, self._limits.fork_check_ms)
            return read_strictly(ConfirmedPosition, response.body) if response.status == 200 else None
        except RequestError, ValueError:
            return None
