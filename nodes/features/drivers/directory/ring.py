"""Which two nodes are a driver's directory nodes."""

from dataclasses import dataclass, field
from hashlib import sha256
from typing import TYPE_CHECKING

from nodes.cluster.gossip.view import View
from nodes.cluster.membership.members import MembershipDigest
from nodes.config import NodeConfig
from nodes.domain.cluster import NodeState
from nodes.domain.history.erasure import name_digest

if TYPE_CHECKING:
    from nodes.auth.authenticator import Authenticator


def mark_of(driver_id: str) -> int:
    """Return 24 bits of a digest of a driver's id. Two drivers with the same mark only cause needless questions."""
    return mark_in(name_digest(driver_id))


def mark_in(digest: str) -> int:
    """Return the mark of the driver with that ``name_digest``."""
    return int(digest[:6], 16)


@dataclass(frozen=True, slots=True)
class Ring:
    """The sorted nodes of a large network. Dead nodes are included, so that a failure reassigns no marks."""

    id: str
    """A hash of the nodes."""
    nodes: tuple[str, ...] = field(compare=False)

    def directory_nodes(self, mark: int) -> tuple[str, str]:
        """Return a mark's two different directory nodes.

        The second isn't simply the next in the ring, because nodes with similar names often fail together.
        """
        rest, first = divmod(mark, len(self.nodes))
        second = first + 1 + rest % (len(self.nodes) - 1)
        return self.nodes[first], self.nodes[second % len(self.nodes)]


class Network:
    """The membership, as far as the directory depends on it."""

    def __init__(self, config: NodeConfig, view: View, digest: MembershipDigest) -> None:
        self.node_id = config.node_id
        self.limits = config.limits
        self.peers = view.nodes
        self._authenticator: Authenticator | None = None
        self._digest = digest
        self._ring: Ring | None = None
        self._ring_version: object = None

    @property
    def version(self) -> object:
        """A value that changes with any node's state, epoch or incarnation.

        Observers of the membership wouldn't do, because they are notified only of states.
        """
        return len(self.peers), self._digest.text

    def ring(self) -> Ring | None:
        """Return the present ring; None: the network is small."""
        if len(self.peers) < self.limits.small_network_nodes:
            return None
        if self._ring_version != self.version:
            others = (peer.node_id for peer in self.peers.values() if peer.state is not NodeState.REMOVED)
            nodes = tuple(sorted({self.node_id, *others}))
            is_large = len(nodes) > max(1, self.limits.small_network_nodes)
            ring_id = sha256(" ".join(nodes).encode()).hexdigest()[:16]
            self._ring = Ring(ring_id, nodes) if is_large else None
            self._ring_version = self.version
        return self._ring

    def use_keys(self, authenticator: Authenticator) -> None:
        """Use the authenticator's keys to recognise companies' nodes from now on."""
        self._authenticator = authenticator

    def is_company_node(self, node_id: str) -> bool:
        """Whether a node belongs to a company: some key is limited to a set of nodes that includes the node.

        Such a node gets no marks, and no responses about marks.
        """
        return self._authenticator is not None and self._authenticator.is_company_node(node_id)

    def life_of(self, node_id: str) -> tuple[int, int] | None:
        """Return a node's epoch and incarnation, or None if the node isn't alive.

        One of the two numbers rises with each restart or suspicion.
        """
        if node_id == self.node_id:
            return 0, 0
        known = self.peers[node_id]
        return (known.epoch, known.incarnation) if known.state is NodeState.ALIVE else None

    def is_gone(self, node_id: str) -> bool:
        """Whether another node is known not to answer."""
        return node_id in self.peers and self.peers[node_id].is_gone

    def is_removed(self, node_id: str) -> bool:
        """Whether an operator has removed a node."""
        return node_id in self.peers and self.peers[node_id].state is NodeState.REMOVED
