"""How the stored ids of the other nodes plug into a node."""

from nodes.cluster.gossip.view import NodeView
from nodes.core.core import Core
from nodes.domain.cluster import KnownNode, NodeState
from nodes.features.feature import Feature
from nodes.ports import Start
from nodes.store.models import KnownNodeRow
from nodes.store.queries import all_records


def load(start: Start) -> list[KnownNode]:
    """Return the stored nodes."""
    return all_records(start.connection, KnownNode, KnownNodeRow)


class KnownNodesFeature(Feature):
    """Stores a node's id when the node gets a membership state, and deletes the id when the node is removed.

    After a restart, the stored nodes are ``UNKNOWN``. No address is stored, so that a restored copy of the database
    calls nobody. No epoch is stored, because restarting the peers is how an operator accepts the loss of a restore.
    """

    loaders = (load,)

    def __init__(self, core: Core) -> None:
        self._journal = core.actor.journal
        self._is_halted = False
        self._stored = {known.id for known in core.actor.recovered(load)}
        for node_id in sorted(self._stored):
            core.view.know(node_id)
        core.events.member_changed.add(self._on_member_changed)

    def _on_member_changed(self, node: NodeView) -> None:
        if self._is_halted:
            return
        if node.state is NodeState.REMOVED:
            self._stored.discard(node.node_id)
            self._journal.register(KnownNode(node.node_id, node.since_ms, is_deleted=True))
        elif node.node_id not in self._stored:
            self._stored.add(node.node_id)
            self._journal.register(KnownNode(node.node_id, node.since_ms))

    def on_halt(self) -> None:
        """Store nothing more."""
        self._is_halted = True
