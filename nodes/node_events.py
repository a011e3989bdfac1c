"""Events within a node: observer lists between its components, and the listener for the broker's messages."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from nodes.actors.node_actor import NodeActor
from nodes.cluster.event_stream import EventStream, StreamItem
from nodes.cluster.gossip.messages import relayed_payload
from nodes.cluster.gossip.publisher import GossipPublisher
from nodes.cluster.gossip.topics import Kind, is_watched, node_topic
from nodes.cluster.gossip.view import NodeView, View
from nodes.cluster.membership.membership import Membership
from nodes.errors import StoreError
from nodes.point_search.index import PointIndex
from nodes.ports import Clock, JournalEvent, Message, Receiver
from nodes.util.hooks import Observers

if TYPE_CHECKING:
    from nodes.auth.authenticator import Authenticator


class NodeEvents:
    """What can happen in a node that another of its components must know.

    It is created before the components, and each gets the lists that it reports to as its callbacks. So a component can report
    to one that is created after it.
    """

    def __init__(self) -> None:
        self.durable: Observers[[Sequence[JournalEvent]]] = Observers()
        """The journal has written events to disk; they come in order."""
        self.time_passed: Observers[[str]] = Observers()
        """A timer has changed the point with that id."""
        self.store_failed: Observers[[StoreError]] = Observers()
        """The store has failed. Reported once; the node cannot go on."""
        self.view_outdated: Observers[[str, bool]] = Observers()
        """The view of a node's points may be incomplete or wrong. With the node's id, and whether it has just started."""
        self.history_doubted: Observers[[]] = Observers()
        """Gossip claims a longer history of this node than it has."""
        self.member_changed: Observers[[NodeView]] = Observers()
        """Another node has a new membership state."""
        self.removed: Observers[[]] = Observers()
        """Other nodes have removed this one from the cluster, though it runs."""
        self.fenced: Observers[[]] = Observers()
        """A later process of this node exists. Reported once."""
        self.forked: Observers[[str]] = Observers()
        """The node's database is an outdated copy. With the evidence. Reported once."""
        self.keys_given: Observers[[Authenticator]] = Observers()
        """The node gets an HTTP API that authenticates its callers."""
        self.serving: Observers[[Sequence[Receiver], Mapping[str, Path]]] = Observers()
        """A live process serves the node from now on. With its webhooks' receivers, and the folders that it writes to."""


class NodeBusListener:
    """The node as a ``BusListener``."""

    def __init__(
        self,
        node_actor: NodeActor,
        view: View,
        membership: Membership,
        publisher: GossipPublisher | None,
        point_index: PointIndex,
        event_stream: EventStream,
        clock: Clock,
    ) -> None:
        self.on_echo: Observers[[]] = Observers()
        """Called when this node's birth message has come back, and so the retained ones of the others have arrived."""
        self._own_birth = node_topic(node_actor.config.cluster, node_actor.config.node_id, Kind.BIRTH)
        self._node_actor = node_actor
        self._view = view
        self._membership = membership
        self._publisher = publisher
        self._point_index = point_index
        self._event_stream = event_stream
        self._clock = clock

    def will(self) -> Message:
        """See ``BusListener.will``."""
        assert self._publisher is not None
        return self._publisher.will()

    def on_connected(self) -> None:
        """See ``BusListener.on_connected``."""
        assert self._publisher is not None
        self._point_index.connected = True
        self._publisher.on_connected()
        self._view.is_connected = True
        self._view.doubt_all()
        self._membership.begin_meeting()

    def on_disconnected(self) -> None:
        """See ``BusListener.on_disconnected``."""
        assert self._publisher is not None
        self._point_index.connected = False
        self._view.is_connected = False
        self._publisher.on_disconnected()

    def on_message(self, message: Message) -> None:
        """See ``BusListener.on_message``. What is for watchers only is not read while nobody watches."""
        if is_watched(message.topic) and not len(self._event_stream):
            return
        if not message.payload and self._publisher is not None:
            self._publisher.on_cleared(message.topic)
        if message.topic == self._own_birth and not message.retain:
            self.on_echo()
        heard = self._view.hear(message, (self._node_actor.epoch, self._node_actor.journal.ver), self._clock.now_ms())
        if heard is not None:
            topic, event = heard
            self._membership.hear(topic, event)
            if topic.kind in (Kind.POINTS, Kind.FEED):
                return  # watchers get the public messages of these points, at most once a second each
            self._event_stream.publish(
                lambda: StreamItem(
                    event.type.removeprefix("recarga."),
                    event.node,
                    topic.subject,
                    relayed_payload(message.topic, self._node_actor.config.cluster, message.payload),
                )
            )
