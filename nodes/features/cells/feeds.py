"""Feeds: an owner sends each holder the changes of the owner's points in the holder's area.

A holder names its area in every question to the owner (``nodes.cluster.gossip.anti_entropy``). So the two need not
agree on the placement, and nothing is retained at the broker, which would hand a new subscriber only some of the
retained messages.

A feed goes to the holder's own topic, at most once in ``feed_ms``, with a digest of the points in the holder's area.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from functools import partial

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.messages import split_by_size
from nodes.cluster.gossip.publisher import GossipPublisher
from nodes.cluster.gossip.replication_responses import PointsHash
from nodes.domain.cells import WORLD, Area, cell_at
from nodes.domain.json_object import Json
from nodes.errors import BusError, StoreError
from nodes.ports import Clock, JournalEvent, Timer
from nodes.responses.record_json import availability_json
from nodes.util.long_work import paced

_NO_CELL = 0
"""Placeholder for the cell of a point without a location. No area covers this cell."""


@dataclass(slots=True)
class Feed:
    """The state of the feed to a single holder."""

    area: Area
    hash: PointsHash = field(default_factory=PointsHash)
    """The hash of the points in the area."""
    due: dict[str, None] = field(default_factory=dict)
    """Points to send: changed points, and points that have left the area."""


class Feeds:
    """The feeds of this node's points. Idle while no holder has a feed."""

    def __init__(self, node_actor: NodeActor, publisher: GossipPublisher | None, clock: Clock) -> None:
        self._node_actor = node_actor
        self._publisher = publisher
        self._clock = clock
        self._limits = node_actor.config.limits
        self._feeds: dict[str, Feed] = {}
        self._cells: dict[str, int] = {}
        """The smallest cell of each point, as last entered into the feeds."""
        self._readers: dict[int, list[str]] = {}
        """A cache of the holders whose feeds cover a cell."""
        self._changed: dict[str, None] = {}
        self._due: dict[str, None] = {}
        """Holders that get a message with the next flush."""
        self._unrepeated: dict[str, None] = {}
        """Holders that have got changes since the hashes were last repeated."""
        self._repeating: Timer | None = None
        self._supervisor = node_actor.supervisor.child()

    def subscribe(self, holder: str, area: Area) -> PointsHash | None:
        """Feed a holder an area from now on, and return the present hash of the area's points.

        The whole world needs no feed, and gives None.
        """
        feed = self._feeds.get(holder)
        if feed is None and area is WORLD:
            return None
        if not self._feeds:  # no change was followed
            self._changed = dict.fromkeys(self._node_actor.actors)
        self._changed.update((event.point_id, None) for event in self._node_actor.journal.pending_events())
        self._sort_changes()
        if feed is None or feed.area != area:
            self._readers.clear()
            if area is WORLD:
                del self._feeds[holder]
                return None
            feed = Feed(area)
            self._feeds[holder] = feed
            inside = (point_id for point_id, cell in self._cells.items() if area.covers(cell))
            for point in filter(None, map(self._node_actor.point, inside)):
                feed.hash.set(point.id, (point.epoch, point.seq))
        return feed.hash

    def hash_for(self, holder: str, of_all: str) -> str:
        """Return the points hash for a ping to a node: the hash of the node's feed, or else ``of_all``, of all
        points.
        """
        feed = self._feeds.get(holder)
        if feed is None:
            return of_all
        self._sort_changes()
        return feed.hash.text

    def repeat_hash(self, holder: str) -> None:
        """Send a holder a feed message, even if no point has changed."""
        self._due[holder] = None
        self._note(())

    def on_durable(self, events: Sequence[JournalEvent]) -> None:
        """Note changed points."""
        if self._feeds:
            self._note(event.point_id for event in events)

    def on_time(self, point_id: str) -> None:
        """Note a point changed by the passing of time alone."""
        if self._feeds:
            self._note([point_id])

    async def stop(self) -> None:
        """Stop sending feeds."""
        if self._repeating is not None:
            self._repeating.cancel()
        await self._supervisor.stop()

    def _note(self, point_ids: Iterable[str]) -> None:
        self._changed.update(dict.fromkeys(point_ids))
        if self._publisher is not None:
            self._supervisor.restarting("feeds", partial(self._run, self._publisher), key="feeds")

    def _sort_changes(self) -> None:
        """Enter each changed point into the feeds that cover the point's present or former location."""
        for point in filter(None, map(self._node_actor.point, self._changed)):
            lat = point.spec.location.lat
            lon = point.spec.location.lon
            cell = _NO_CELL if lat is None or lon is None else cell_at(lat, lon)
            before = self._cells.get(point.id, cell)
            self._cells[point.id] = cell
            for holder in self._readers_of(before):
                self._feeds[holder].hash.discard(point.id)
                self._make_due(holder, point.id)
            for holder in self._readers_of(cell):
                self._feeds[holder].hash.set(point.id, (point.epoch, point.seq))
                self._make_due(holder, point.id)
        self._changed.clear()

    def _make_due(self, holder: str, point_id: str) -> None:
        self._feeds[holder].due[point_id] = None
        self._due[holder] = None

    def _readers_of(self, cell: int) -> list[str]:
        if cell not in self._readers:
            self._readers[cell] = [holder for holder, feed in self._feeds.items() if feed.area.covers(cell)]
        return self._readers[cell]

    async def _run(self, publisher: GossipPublisher) -> None:
        while self._changed or self._due:
            self._sort_changes()
            try:
                await self._flush(publisher)
            except BusError, StoreError:  # holders ask for what they lack when this node is back
                publisher.failed += 1
            await self._clock.sleep_s(self._limits.feed_ms / 1000)

    async def _flush(self, publisher: GossipPublisher) -> None:
        """Send each holder the present states of the due points, once durable."""
        holders = self._due
        self._due = {}
        messages: list[tuple[str, Json]] = []
        async for holder in paced(holders, at_once=8):
            self._sort_changes()  # so that the hash is that of the states below
            if (feed := self._feeds.get(holder)) is None:
                continue
            now_ms = self._clock.now_ms()
            points = filter(None, map(self._node_actor.point, feed.due))
            states = [availability_json(point, now_ms, self._limits.busy_windows_max) for point in points]
            feed.due = {}
            self._due.pop(holder, None)
            if states:
                self._unrepeated[holder] = None
            parts = split_by_size(states, self._limits.gossip_bytes_max)
            messages += ((holder, {"points": part, "points_hash": feed.hash.text}) for part in parts)
        if self._unrepeated and self._repeating is None:
            self._repeating = self._clock.call_later_s(self._limits.validity_ms / 1000, self._repeat)
        await self._node_actor.flushed()
        await publisher.feed(messages)

    def _repeat(self) -> None:
        """Send the hashes once more, because a holder can't notice the loss of the last message."""
        self._due |= self._unrepeated
        self._unrepeated = {}
        self._repeating = None
        self._note(())
