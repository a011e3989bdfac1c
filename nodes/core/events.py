"""Events within a node: observer lists between its components, and the listener for the broker's messages."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from nodes.cluster.event_stream import EventStream, StreamItem
from nodes.cluster.gossip.messages import relayed_payload
from nodes.cluster.gossip.publisher import GossipPublisher
from nodes.cluster.gossip.stale_peers import StalePeers
from nodes.cluster.gossip.topics import Kind, is_watched, node_topic
from nodes.cluster.gossip.view import NodeView, View
from nodes.cluster.membership.membership import Membership
from nodes.config import NodeConfig
from nodes.errors import StoreError
from nodes.ports import Clock, JournalEvent, Message, Receiver
from nodes.store.journal import Journal
from nodes.util.hooks import Observers

if TYPE_CHECKING:
    from nodes.auth.authenticator import Authenticator


class NodeEvents:
    """The events within a node, each as a list of observers.

    The lists are created before the components, and each component gets the lists to notify as callbacks. So a
    component can notify a component that is created later.
    """

    def __init__(self) -> None:
        self.durable: Observers[[Sequence[JournalEvent]]] = Observers()
        """The journal has written events to disk. The argument is the events, in order.

        Nothing may tell of a change earlier, because a crash could still undo the change. These listen, in this order:

        1. ``GossipPublisher`` tells the other nodes.
        2. ``PointsSummary`` updates the hash by which other nodes notice missed gossip.
        3. ``ReplicationEndpoint`` notes what to hash again for a repair.
        4. ``EventStream`` tells the clients of ``/v1/events``.
        5. Three parts of ``CellsFeature`` pass changed points on to the nodes that hold their cells.
        6. ``InDoubtStops`` watches the trips' stops that wait for a decision.
        7. ``StationGateway`` instructs the stations.
        8. ``PowerFeature`` wakes the controllers of the sites.
        9. ``MailFeature`` finds the mails that are due, if the node has a mail server.
        10. ``OcpiFeature`` and ``LoadTestsFeature`` listen only while they have a party to tell, or a test to record.
        """
        self.time_passed: Observers[[str]] = Observers()
        """A timer has changed a point. The argument is the point's id."""
        self.store_failed: Observers[[StoreError]] = Observers()
        """The store has failed. Reported once; the node cannot go on."""
        self.view_outdated: Observers[[str, bool]] = Observers()
        """The view of a node's points may be incomplete or wrong.

        The arguments are the node's id, and whether the node has just started.
        """
        self.history_doubted: Observers[[]] = Observers()
        """Gossip claims that this node's history is longer than the history in the database."""
        self.member_changed: Observers[[NodeView]] = Observers()
        """Another node has a new membership state."""
        self.removed: Observers[[]] = Observers()
        """Other nodes have removed this node from the cluster, though it is running."""
        self.fenced: Observers[[]] = Observers()
        """A later process of this node exists. Reported once."""
        self.forked: Observers[[str]] = Observers()
        """The node's database is an outdated copy. The argument is the evidence. Reported once."""
        self.keys_given: Observers[[Authenticator]] = Observers()
        """The node gets an HTTP API that authenticates its callers."""
        self.serving: Observers[[Sequence[Receiver], Mapping[str, Path]]] = Observers()
        """A live process serves the node from now on.

        The arguments are the webhooks' receivers, and the folders that the process writes to.
        """


class NodeBusListener:
    """The node's ``BusListener``: passes the broker's messages to the view, the membership and the event stream."""

    def __init__(
        self,
        config: NodeConfig,
        journal: Journal,
        view: View,
        membership: Membership,
        publisher: GossipPublisher | None,
        stale_peers: StalePeers,
        event_stream: EventStream,
        clock: Clock,
    ) -> None:
        self.on_echo: Observers[[]] = Observers()
        """Called when this node's birth message has come back, which shows that the other nodes' retained messages
        have arrived.
        """
        self._own_birth = node_topic(config.cluster, config.node_id, Kind.BIRTH)
        self._cluster = config.cluster
        self._journal = journal
        self._view = view
        self._membership = membership
        self._publisher = publisher
        self._stale_peers = stale_peers
        self._event_stream = event_stream
        self._clock = clock

    def will(self) -> Message:
        """Return the death message that the broker publishes if the next connection breaks."""
        assert self._publisher is not None
        return self._publisher.will()

    def on_connected(self) -> None:
        """Note the connection, republish this node's state, and doubt the view: messages may have been lost."""
        assert self._publisher is not None
        self._publisher.on_connected()
        self._view.is_connected = True
        self._view.doubt_all()
        self._stale_peers.review_all()
        self._membership.begin_meeting()

    def on_disconnected(self) -> None:
        """Tell the view and the publisher that the broker is disconnected."""
        assert self._publisher is not None
        self._view.is_connected = False
        self._stale_peers.review_all()
        self._publisher.on_disconnected()

    def on_message(self, message: Message) -> None:
        """Pass a message to the view, the membership and the event stream.

        Messages that only event streams need are ignored while no stream is open.
        """
        if is_watched(message.topic) and not len(self._event_stream):
            return
        if not message.payload and self._publisher is not None:
            self._publisher.on_cleared(message.topic)
        if message.topic == self._own_birth and not message.retain:
            self.on_echo()
        heard = self._view.hear(message, (self._journal.epoch, self._journal.ver), self._clock.now_ms())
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
                    relayed_payload(message.topic, self._cluster, message.payload),
                )
            )
