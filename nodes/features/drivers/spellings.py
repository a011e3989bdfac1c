"""The drivers' names that aren't normal, and that requests keep because an earlier version has stored them.

A request may enter at any node. So a node with such names sends their hashes to each process of its company's other nodes.
Nearly all nodes have no such name, and send nothing.
"""

from collections.abc import Iterable

from nodes.cluster.gossip.view import NodeView
from nodes.core.core import Core
from nodes.domain.cluster import NodeState
from nodes.domain.history.erasure import name_digest
from nodes.features.drivers import queries
from nodes.features.drivers.blocks import Blocks
from nodes.requests.actions import CallApi
from nodes.requests.request import Request
from nodes.util.names import normal

SPELLINGS_PATH = "/v1/driver-spellings"
SPELLINGS_MAX = 1_000
"""Maximum number of spellings that a node tells the other nodes."""
_RETRY_S = 2.0


class Spellings:
    """The stored spellings of this node and of its company's other nodes."""

    def __init__(self, core: Core, blocks: Blocks) -> None:
        members = {name for name in core.actor.tariffs.memberships if name != normal(name)}
        self.own = core.actor.recovered(queries.load).stored_spellings | members
        self._core = core
        self._blocks = blocks
        self._supervisor = core.actor.supervisor.child()
        self._of_peers: dict[str, set[str]] = {}
        """The hashes of each other node's spellings."""
        self._told: dict[str, int] = {}
        """The epoch in which each other node has been told this node's spellings."""
        self._is_telling = False

    def __contains__(self, name: object) -> bool:
        """Whether a node has stored a spelling, or a block names the spelling."""
        assert isinstance(name, str)
        if name in self.own or self._blocks.is_blocked(name):
            return True
        return any(name_digest(name) in digests for digests in self._of_peers.values())

    def take(self, node_id: str, digests: Iterable[str]) -> None:
        """Note the hashes of all spellings of another node. Of the nodes that aren't members yet, only the last counts."""
        of_members = {peer: known for peer, known in self._of_peers.items() if peer in self._core.view.nodes}
        self._of_peers = of_members | {node_id: set(digests)}

    def forget(self, name: str) -> None:
        """Drop an erased driver's spelling, here and at the other nodes."""
        if name in self.own:
            self.own.remove(name)
            self._told.clear()
            self.wake()

    def start(self) -> None:
        """Begin to tell the other nodes, if there is anything to tell."""
        self._is_telling = bool(self.own)
        self.wake()

    def wake(self, _changed: NodeView | None = None) -> None:
        """Tell the nodes that haven't been told."""
        if self._is_telling:
            self._supervisor.restarting("driver_spellings", self._tell_all, key="tell")

    async def stop(self) -> None:
        """Stop telling the other nodes."""
        self._is_telling = False
        await self._supervisor.stop()

    async def _tell_all(self) -> None:
        while peers := [peer for peer in self._core.view.nodes.values() if self._must_tell(peer)]:
            for peer in peers:
                await self._tell(peer)
            await self._core.clock.sleep_s(_RETRY_S)

    def _must_tell(self, peer: NodeView) -> bool:
        is_told = self._told.get(peer.node_id) == peer.epoch
        return peer.state is NodeState.ALIVE and not is_told and not self._core.membership.is_foreign(peer.node_id)

    async def _tell(self, peer: NodeView) -> None:
        """Send the hashes. A node before 0.16 lacks the route, but keeps every spelling anyway."""
        epoch = peer.epoch
        digests = sorted(map(name_digest, self.own))[:SPELLINGS_MAX]
        call = CallApi("PUT", SPELLINGS_PATH, {"node": self._core.id, "digests": digests})
        response = await self._core.dispatcher.ask(
            Request(peer.node_id, call, timeout_ms=self._core.config.limits.list_ms)
        )
        if response.status in (200, 404):
            self._told[peer.node_id] = epoch
