"""The replication endpoint: pages of this node's journal and points for other nodes.

Responses contain durable state only, and no drivers. Each response also holds the journal's head and the hash over all
points, so that the caller knows whether something is still missing.

A *ver* is an event's number in the journal. In a large network, the asking node is a *holder*: it keeps only the points
in its area, and gets their changes as a *feed*.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Sequence

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.publisher import GossipPublisher
from nodes.cluster.gossip.replication_responses import PointsHash
from nodes.cluster.gossip.view import View
from nodes.config import Limits
from nodes.domain.cells import Area
from nodes.domain.events import PointChanged, PointCreated
from nodes.domain.json_object import Json
from nodes.ports import Clock, JournalEvent, Store
from nodes.requests.actions import FindPoints, ReadConfirmedPosition, ReadJournal, ReadSnapshot
from nodes.responses.problems import JOURNAL_TRIMMED, problem
from nodes.responses.record_json import availability_json
from nodes.responses.response import JournalPosition, Response
from nodes.store.queries import journal_after
from nodes.util.hooks import Hook
from nodes.util.long_work import paced


class ReplicationEndpoint:
    """Answers other nodes' requests about this node's history."""

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        view: View,
        publisher: GossipPublisher | None,
        clock: Clock,
        limits: Limits,
    ) -> None:
        self.removed_ver: Hook[[], int] = Hook(lambda: 0)
        """Returns the ``ver`` of the last event archived and removed by this process."""
        self.subscribe: Hook[[str, Area], PointsHash | None] = Hook(lambda _holder, _area: None)
        """Starts a holder's feed of an area, and returns the hash of the points in the area; None: all points."""
        self.repeat_feed: Hook[[str], None] = Hook(lambda _holder: None)
        """Sends a holder a feed message, even without changes."""
        self._node_actor = node_actor
        self._store = store
        self._view = view
        self._publisher = publisher
        self._clock = clock
        self._limits = limits
        self._hash = PointsHash()
        self._hashed_ver = 0
        """The ``ver`` up to which the hash is current, except for the points in ``_changed``."""
        self._changed: dict[str, None] = {}
        self._first_ver: int | None = None
        self._named: defaultdict[str, set[str]] | None = None
        """The ids of the points that have had each name; None until the first search by name."""

    def on_durable(self, events: Sequence[JournalEvent]) -> None:
        """Note which points have changed, so that the next response hashes only these."""
        if self._named is not None:
            for event in events:
                if isinstance(event.event, (PointCreated, PointChanged)):
                    self._named[event.event.spec.name].add(event.point_id)
        # After a gap, ``_hashed_ver`` stays behind, so that ``_position`` hashes all points anew.
        if events and events[0].ver <= self._hashed_ver + 1:
            self._hashed_ver = max(self._hashed_ver, events[-1].ver)
            points = self._node_actor.actors
            self._changed.update((event.point_id, None) for event in events if event.point_id in points)

    def position(self) -> JournalPosition:
        """Return this node's position: the epoch and the journal's head."""
        return self._node_actor.epoch, self._node_actor.journal.ver

    async def find(self, query: FindPoints) -> Response:
        """Return the points with the requested name, except retired points."""
        if self._named is None:
            self._named = defaultdict(set)
            for point in self._node_actor.points():
                self._named[point.spec.name].add(point.id)
        candidates = filter(None, map(self._node_actor.point, sorted(self._named.get(query.name, ()))))
        named = (point for point in candidates if point.spec.name == query.name)
        found = [{"id": point.id} for point in named if point.spec.retired_ms is None]
        await self._node_actor.flushed()
        return Response(200, orjson.dumps({"items": found, "next_cursor": None}))

    async def journal(self, query: ReadJournal, holder: str | None = None) -> Response:
        """Return events in order, and the present state of the points changed by the events.

        If the requested part of the journal has been trimmed, the response is the problem ``journal-trimmed``, and the
        caller reads a snapshot instead.
        """
        await self._update_hash_in_steps()
        await self._node_actor.flushed()
        first_ver = await self._read_first_ver()
        if query.after_ver < first_ver - 1:
            return _trimmed(first_ver)
        limit = min(query.limit, self._limits.page_size_max)
        is_behind = query.after_ver < self._node_actor.journal.ver
        events = await self._store.read(journal_after, query.after_ver, limit) if is_behind else []
        if events and events[0].ver > query.after_ver + 1:  # trimmed meanwhile
            return _trimmed(events[0].ver)
        held = self._subscribe_holder(holder, query.area)
        page = self._position(held)
        if holder is not None and not is_behind:
            self._repeat_hash(holder, has_feed=held is not None)
        last = events[-1].ver if events else query.after_ver
        page["first_ver"] = first_ver
        page["items"] = [_event_json(journal_event) for journal_event in events]
        page["points"] = self._points(list(dict.fromkeys(journal_event.point_id for journal_event in events)))
        page["next_after"] = last if last < page["head_ver"] else None
        await self._node_actor.flushed()
        return Response(200, orjson.dumps(page))

    async def snapshot(self, query: ReadSnapshot, holder: str | None = None) -> Response:
        """Return a page of points in the present state, sorted by id. A holder gets only the points in its area."""
        limit = min(query.limit, self._limits.page_size_max)
        await self._update_hash_in_steps()
        held = self._subscribe_holder(holder, query.area)
        points = [point.id for point in self._node_actor.points()] if held is None else sorted(held)
        first = bisect_right(points, query.after)
        wanted = points[first : first + limit]
        page = self._position(held)
        page["items"] = self._points(wanted)
        page["next_after"] = wanted[-1] if first + limit < len(points) else None
        await self._node_actor.flushed()
        return Response(200, orjson.dumps(page))

    def attested(self, query: ReadConfirmedPosition) -> Response:
        """Return the position that another node has confirmed to this node.

        ``vouched`` in the response says that this node's operator configured the other node's address.
        """
        known = self._view.nodes.get(query.of)
        epoch, ver = (0, 0) if known is None else known.attested
        vouched = known is not None and known.is_configured
        return Response(200, orjson.dumps({"of": query.of, "epoch": epoch, "ver": ver, "vouched": vouched}))

    def _subscribe_holder(self, holder: str | None, area: Area | None) -> PointsHash | None:
        """Start a holder's feed, and return the hash of the points in its area. None: the caller gets all points."""
        return None if holder is None or area is None else self.subscribe(holder, area)

    def _repeat_hash(self, holder: str, *, has_feed: bool) -> None:
        """Send the points hash through the broker as well, so that the asking node learns whether gossip arrives."""
        if has_feed:
            self.repeat_feed(holder)
        elif self._publisher is not None:
            self._publisher.repeat_digest()

    async def _update_hash_in_steps(self) -> None:
        """Hash all points in steps, once. Afterwards only changed points are hashed, also in steps."""
        async for point in paced(() if self._hash else self._node_actor.points()):
            self._hash.set(point.id, (point.epoch, point.seq))
        async for point_id in paced(self._changed):
            self._changed.pop(point_id, None)
            if (changed := self._node_actor.point(point_id)) is not None:
                self._hash.set(point_id, (changed.epoch, changed.seq))

    def _update_hash(self) -> None:
        """Bring the hash of all points' versions up to the journal's head."""
        node_actor = self._node_actor
        journal = node_actor.journal
        are_changes_known = self._hashed_ver >= journal.durable_ver
        if are_changes_known:
            changed_ids = [*self._changed, *(event.point_id for event in journal.pending_events())]
            points = list(filter(None, map(node_actor.point, changed_ids)))
        else:
            points = node_actor.points()
        for point in points:
            self._hash.set(point.id, (point.epoch, point.seq))
        self._hashed_ver = journal.ver
        self._changed.clear()

    def _position(self, held: PointsHash | None = None) -> Json:
        """Return this node's position: epoch, connection to the broker, journal, and the hash of all points or ``held``."""
        node_actor = self._node_actor
        self._update_hash()
        return {
            "node": node_actor.config.node_id,
            "epoch": node_actor.epoch,
            "life": None if self._publisher is None else self._publisher.life,
            "head_ver": node_actor.journal.ver,
            "points_hash": (self._hash if held is None else held).text,
            "count": len(self._hash),
            "sample": self._view.own_sample._asdict(),
        }

    def _points(self, ids: list[str]) -> list[Json]:
        """Return the present state of the points among ``ids``, which may also name trips."""
        now_ms = self._clock.now_ms()
        windows_max = self._limits.busy_windows_max
        found = (self._node_actor.point(point_id) for point_id in ids)
        return [availability_json(point, now_ms, windows_max) for point in found if point is not None]

    async def _read_first_ver(self) -> int:
        """Return the first ``ver`` in the journal."""
        if self._first_ver is None:
            first = await self._store.read(journal_after, 0, 1)
            if not first:
                return 1
            self._first_ver = first[0].ver
        return max(self._first_ver, self.removed_ver() + 1)


def _trimmed(first_ver: int) -> Response:
    detail = f"the journal begins at ver {first_ver}; read a snapshot instead"
    return problem(JOURNAL_TRIMMED, detail, first_ver=first_ver)


def _event_json(journal_event: JournalEvent) -> Json:
    """Return an event's type, version and time, without its content, which may name a driver."""
    return {
        "ver": journal_event.ver,
        "epoch": journal_event.epoch,
        "type": journal_event.event.type,
        "point_id": journal_event.point_id,
        "point_seq": journal_event.point_seq,
        "at_ms": journal_event.at_ms,
    }
