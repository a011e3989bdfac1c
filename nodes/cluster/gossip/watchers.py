"""Limits a node's subscriptions to the present needs of the view and the event stream.

A message costs CPU time even unread.
"""

import asyncio
from collections import Counter
from collections.abc import Collection, Iterator
from contextlib import contextmanager

from nodes.cluster.gossip.topics import POINT_KINDS, Kind, feed_topic, node_topic, point_topic, subscriptions
from nodes.cluster.gossip.view import View
from nodes.domain.cells import WORLD
from nodes.ports import Bus, BusListener
from nodes.util.supervisor import Supervisor

_SUBSCRIBE_S = 1.0
"""How long a reader waits for the broker. A stream with the node's own events is better than none."""
_ALL = "+"


class Watchers:
    """Manages a node's subscriptions.

    In a small network, the view's area is ``WORLD``, and the node reads all points' states. In a large network, the
    node reads only births, deaths and ``_area_topics``. Readers of the event stream add the topics of the points that
    they watch.
    """

    def __init__(self, bus: Bus | None, cluster: str, view: View, supervisor: Supervisor) -> None:
        self._bus = bus
        self._cluster = cluster
        self._view = view
        self._knows_network_size = False
        """Whether the size of the network is known. Until then no points are read: the broker may retain a million."""
        self._watched: Counter[str] = Counter()
        """Number of readers of the event stream by point; ``_ALL`` counts the readers of all points."""
        self._area_topics: list[str] = []
        """The filters that the view needs in a large network: this node's feeds, and the followed nodes' digests."""
        self._wanted: list[str] = []
        self._supervisor = supervisor

    async def start_bus(self, listener: BusListener) -> None:
        """Start the bus with the subscriptions needed now."""
        if self._bus is not None:
            self._wanted = self._topics()
            await self._bus.start(listener, self._wanted)

    def on_view(self) -> None:
        """Update the subscriptions after the view's area was decided, or the view's nodes have changed."""
        self._knows_network_size = True
        self._area_topics = []
        view = self._view
        cluster = self._cluster
        if view.area is not WORLD:
            self._area_topics.append(feed_topic(cluster, _ALL, view.node_id))
            followed = (node_id for node_id, node in view.nodes.items() if node.is_followed)
            self._area_topics += (node_topic(cluster, node_id, Kind.DIGEST) for node_id in followed)
        self._update()

    @contextmanager
    def watching(self, point_ids: Collection[str] | None) -> Iterator[None]:
        """Receive the public messages of these points, or of all, within the context."""
        watched = Counter([_ALL] if point_ids is None else point_ids)
        self._watched += watched
        self._update()
        try:
            yield
        finally:
            self._watched -= watched
            self._update()

    async def subscribed(self) -> None:
        """Wait until the subscriptions for the present readers are in place, for ``_SUBSCRIBE_S`` at most."""
        if changes := self._supervisor.tasks.values():
            await asyncio.wait(changes, timeout=_SUBSCRIBE_S)

    def _topics(self) -> list[str]:
        """Return the topic filters.

        No filters overlap, because some brokers would deliver a message once per filter.
        """
        cluster = self._cluster
        watches_all = _ALL in self._watched
        if self._knows_network_size and self._view.area is WORLD:
            topics = subscriptions(cluster, has_watchers=watches_all)
            # The network has become small, and some owners still send a feed.
            if any(node.area is not WORLD for node in self._view.nodes.values()):
                topics.append(feed_topic(cluster, _ALL, self._view.node_id))
        else:
            topics = [node_topic(cluster, _ALL, kind) for kind in (Kind.BIRTH, Kind.DEATH)]
            topics += (point_topic(_ALL, kind) for kind in POINT_KINDS if watches_all and self._knows_network_size)
        watched_topics = [
            point_topic(point_id, kind) for point_id in self._watched if point_id != _ALL for kind in POINT_KINDS
        ]
        # A topic's last level is its kind. ``topics`` has wildcards only, which cover all topics of their kinds.
        covered_kinds = {topic.rpartition("/")[2] for topic in topics}
        return topics + [
            topic
            for topic in dict.fromkeys(self._area_topics + watched_topics)
            if topic.rpartition("/")[2] not in covered_kinds
        ]

    def _update(self) -> None:
        """Change the subscriptions in the background, if the bus has started and needs other filters now."""
        if self._wanted and self._bus is not None and (wanted := self._topics()) != self._wanted:
            self._wanted = wanted
            bus = self._bus
            self._supervisor.restarting("subscriptions", lambda: bus.set_subscriptions(self._wanted))
