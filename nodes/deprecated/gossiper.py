"""The gossip publisher with the constructor of version 0.1.0: it gets its node's actor when it starts."""

from types import SimpleNamespace
from typing import Any, cast

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.publisher import GossipPublisher
from nodes.config import Limits
from nodes.ports import Buggify, Bus, Clock
from nodes.util.supervisor import Supervisor


class _LateActor:
    """Has the node's id and a supervisor from the beginning, and everything else from the actor that is set later."""

    def __init__(self, node_id: str) -> None:
        self.config = SimpleNamespace(node_id=node_id)
        self.supervisor = Supervisor()
        self.actor: NodeActor | None = None

    def __getattr__(self, name: str) -> Any:
        assert self.actor is not None, "not started"
        return getattr(self.actor, name)


class _AnyPublisher(type):
    """Lets a node's own publisher count as a ``Gossiper``."""

    def __instancecheck__(cls, instance: object) -> bool:
        return isinstance(instance, GossipPublisher) if cls is Gossiper else super().__instancecheck__(instance)


class Gossiper(GossipPublisher, metaclass=_AnyPublisher):
    """Publishes birth, death, digests and changes of points, from ``start`` until ``stop``."""

    def __init__(
        self,
        node_id: str,
        cluster: str,
        url: str,
        clock: Clock,
        bus: Bus,
        limits: Limits,
        buggify: Buggify | None = None,
    ) -> None:
        self._late = _LateActor(node_id)
        super().__init__(cast("NodeActor", self._late), cluster, url, clock, bus, limits, buggify)

    def start(self, server: NodeActor) -> None:  # type: ignore[override] # the released signature
        """Begin to publish the points of that actor."""
        self._late.actor = server
        server.supervisor.adopt(self._late.supervisor)
        super().start()
