"""Tracks whether a node has fetched the notices that it missed while it was down, and reports an alert until then."""

from collections.abc import Iterator

from nodes.cluster.gossip.view import NodeView
from nodes.core.core import Core
from nodes.domain.alerts import AlertDetails, AlertKind, Condition
from nodes.domain.cluster import NodeState
from nodes.features.drivers.notices import Notices

_GRACE_MS = 15_000
"""Time until the alert opens, in which the nodes of a network that starts as a whole find each other."""
_RETRY_S = 5.0


class CatchUp:
    """Fetches notices until one node of the own company has delivered all of its notices."""

    def __init__(self, core: Core, notices: Notices) -> None:
        self.supervisor = core.supervisor.child()
        self._core = core
        self._notices = notices
        self._has_caught_up = False
        self._behind_since_ms: int | None = None

    async def start(self) -> None:
        """Ask all peers once. If no node of the own company delivers, ask again whenever such a node is alive."""
        await self._fetch(list(self._core.view.nodes.values()))
        self._core.condition_sources.append(self._conditions)
        self._core.events.member_changed.add(self._wake)
        self._wake()

    def _awaited_peers(self) -> list[NodeView]:
        """Return the nodes of the own company, or no nodes once this node has caught up."""
        if self._has_caught_up:
            return []
        core = self._core
        return [
            peer
            for node_id, peer in core.view.nodes.items()
            if peer.state is not NodeState.REMOVED and not core.foreign_nodes.is_other_company(node_id)
        ]

    async def _fetch(self, peers: list[NodeView]) -> None:
        core = self._core
        delivered = await self._notices.fetch(peers, core.membership.peers, core.id, core.config.limits.fork_check_ms)
        if any(peer.node_id in delivered for peer in self._awaited_peers()):
            self._has_caught_up = True

    def _wake(self, _changed: NodeView | None = None) -> None:
        if not self._has_caught_up:
            self.supervisor.restarting("driver_notices", self._repeat, key="repeat")

    async def _repeat(self) -> None:
        while alive := [peer for peer in self._awaited_peers() if peer.state is NodeState.ALIVE]:
            await self._fetch(alive)
            await self._core.clock.sleep_s(_RETRY_S)

    def _conditions(self, now_ms: int) -> Iterator[Condition]:
        if not self._awaited_peers():
            self._behind_since_ms = None
            return
        since_ms = self._behind_since_ms = self._behind_since_ms or now_ms
        if now_ms - since_ms >= _GRACE_MS:
            yield Condition(AlertKind.BLOCKS_MISSING, self._core.id, since_ms, AlertDetails())
