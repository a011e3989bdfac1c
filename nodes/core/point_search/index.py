"""The point index: search over this node's points and the view of the other nodes' points."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from itertools import islice
from typing import Annotated, Protocol

import orjson
from pydantic import Field

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.stale_peers import StalePeers
from nodes.cluster.gossip.view import PointView, View
from nodes.core.point_search.places import Coordinates, Near, Places
from nodes.core.point_search.text_search import TEXT_CHARS_MAX, PointTexts
from nodes.domain.calendar import Window
from nodes.domain.cluster import NodeState
from nodes.domain.frozen import statically_frozen
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json
from nodes.domain.point import Connector, Point, PointStatus
from nodes.ports import Clock
from nodes.responses.problems import AREA_MISSING, problem
from nodes.responses.record_json import point_json
from nodes.responses.response import Response, Timing
from nodes.store.journal import Journal

__all__ = ["Filters", "Near", "PointIndex", "PointSearch"]


@statically_frozen
class Filters:
    """Search criteria; None: any value."""

    available: bool | None = None
    """Whether the point must be in service and free now."""
    maintenance: bool | None = None
    connector: Connector | None = None
    min_power_w: int | None = None
    node: str | None = None
    name: str | None = None
    near: Near | None = None
    free: Window | None = None
    """A window that must be free, as far as is known."""
    nodes: frozenset[str] | None = None
    """The point must belong to a node of this set."""
    with_retired: bool = False
    text: Annotated[str, Field(max_length=TEXT_CHARS_MAX)] | None = None
    """Words that the point must all have (``nodes.core.point_search.text_search``)."""


class PointIndex:
    """All known points, indexed by id and by place: own points in the present state, other points as in the view.

    An own point is a ``Point``, and another node's point a ``PointView``. In the JSON, ``witness`` is a point's
    version.
    """

    def __init__(self, node_actor: NodeActor, view: View, stale_peers: StalePeers, clock: Clock) -> None:
        self._is_stale = stale_peers.is_stale
        self._node_actor = node_actor
        self._view = view
        self._clock = clock
        self._places = Places()
        self._texts = PointTexts()
        self._known: dict[str, Point | PointView] = {}
        self._ids: list[str] = []
        """The ids added since the last removal of a point. ``_sorted_ids`` rebuilds an incomplete list."""
        self._is_sorted = True
        for point_id in (*node_actor.actors, *view.points):
            self._update(point_id)
        node_actor.point_changed.add(self._update)
        view.on_point.add(self._update)

    @property
    def size(self) -> int:
        """The number of points of all nodes that this node knows."""
        return len(self._known)

    def page(
        self, filters: Filters, after: str, limit: int, after_at: Coordinates | None = None
    ) -> tuple[list[Json], str | None]:
        """Return up to ``limit`` points after the id ``after``, and the id to continue from (None: no more).

        The points are sorted by id, or by distance if ``near`` is given. Own points may not be durable yet: see
        ``NodeActor.flushed``. ``after_at`` is the location of the point ``after``.
        """
        now_ms = self._clock.now_ms()
        found: list[Json] = []
        near = filters.near
        candidates = self._by_id(filters, after) if near is None else self._places.nearest(near, after, after_at)
        if filters.text is not None:
            matching = self._texts.matching(filters.text)
            candidates = islice(filter(matching.__contains__, candidates), len(matching))  # ends at the last match
        for point_id in candidates if filters.free is None else self._free(candidates, filters.free, now_ms):
            item = self._match(point_id, filters, now_ms)
            if item is not None:
                if filters.near is not None:
                    location = item["location"]
                    item["distance_m"] = round(filters.near.distance_m(location["lat"], location["lon"]))
                found.append(item)
                if len(found) == limit:
                    return found, (None if next(candidates, None) is None else point_id)
        return found, None

    def missing(self, filters: Filters) -> list[Json]:
        """Return the ``missing`` entries of a page in a small network: the wanted nodes whose points haven't all arrived.

        ``refusal`` says why a node refuses this node's pings, if it does.
        """
        return [
            {"node": node_id, "area": None, "type": _NOT_ARRIVED["type"], "detail": _NOT_ARRIVED["detail"]}
            | ({"refusal": refusal} if (refusal := self._view.nodes[node_id].reason.refusal) else {})
            for node_id in self._view.never_arrived()
            if filters.node in (None, node_id) and (filters.nodes is None or node_id in filters.nodes)
        ]

    def foreign(self, point_id: str) -> Json | None:
        """Return another node's point from the view."""
        view = self._view.points.get(point_id)
        return None if view is None else self._foreign_json(view)

    def foreign_windows(self, point_id: str, from_ms: int, until_ms: int, limit: int) -> Json | None:
        """Return the reserved windows of another node's point from the view, in the form of ``windows_json``."""
        view = self._view.points.get(point_id)
        if view is None:
            return None
        busy = [(start, end) for start, end in view.data.busy if end > from_ms and start < until_ms][:limit]
        known_ms = view.data.known_until_ms
        if len(busy) == limit:  # further windows may have been cut off
            _, last_end_ms = busy[-1]
            known_ms = last_end_ms if known_ms is None else min(known_ms, last_end_ms)
        return {
            "point_id": point_id,
            "from_ms": from_ms,
            "busy": busy,
            "known_until_ms": until_ms if known_ms is None else min(known_ms, until_ms),
            "as_of_ms": view.data.as_of_ms,
            "stale": self._is_stale(owner_of(point_id)),
            "witness": view.version,
        }

    def _free(self, point_ids: Iterator[str], window: Window, now_ms: int) -> Iterator[str]:
        """Yield the points in service and free in the window. This filter comes first, because it rejects the most."""
        start_ms = window.start_ms
        end_ms = window.end_ms
        # A ``station_state`` means that the station is offline, unavailable or occupied, which counts only for the near
        # future. ``busy`` is None for a point that is out of service.
        is_soon = start_ms < now_ms + _STATION_STATE_HOLDS_MS
        for point_id in point_ids:
            known = self._known[point_id]
            if isinstance(known, PointView):
                if known.busy is not None and not (is_soon and known.data.station_state is not None):
                    for busy_from_ms, busy_until_ms in known.busy:
                        if busy_from_ms < end_ms and start_ms < busy_until_ms:
                            break
                    else:  # no reserved window overlaps
                        yield point_id
            elif is_soon and known.station_state is not None:
                continue
            elif not known.maintenance and known.fault is None and known.calendar.conflict(start_ms, end_ms) is None:
                yield point_id

    def _match(self, point_id: str, filters: Filters, now_ms: int) -> Json | None:
        """Return the JSON of a point, or None if it doesn't pass the filters. Place, text and window are tested before."""
        if filters.node is not None and owner_of(point_id) != filters.node:
            return None
        if filters.nodes is not None and owner_of(point_id) not in filters.nodes:
            return None
        known = self._known[point_id]
        return _own_match(known, filters, now_ms) if isinstance(known, Point) else self._foreign_match(known, filters)

    def _foreign_match(self, view: PointView, filters: Filters) -> Json | None:
        """Return the JSON of another node's point, or None if its properties or status don't pass the filters."""
        data = view.data
        if data.retired_ms is not None and not filters.with_retired:
            return None
        if not _fits(filters, data.name, data.connector, data.max_power_w, data.maintenance):
            return None
        item = self._foreign_json(view)
        if filters.available is not None and (item["status"] == PointStatus.AVAILABLE) != filters.available:
            return None
        return item

    def _foreign_json(self, view: PointView) -> Json:
        """Return the JSON of another node's point. The status is ``UNKNOWN`` while the owner is down or forked."""
        node = owner_of(view.data.id)
        item = view.description | {"node": node, "witness": view.version, "stale": self._is_stale(node)}
        if (owner := self._view.nodes.get(node)) is not None and owner.shown[0] in _GONE:
            item["status"] = PointStatus.UNKNOWN
        return item

    def _by_id(self, filters: Filters, after: str) -> Iterator[str]:
        """Yield the ids after ``after`` in order, limited to the requested nodes."""
        ids = self._sorted_ids()
        wanted = filters.nodes if filters.node is None else {filters.node}
        prefixes = [""] if wanted is None else sorted(f"{node_id}." for node_id in wanted)
        for prefix in prefixes:
            first = max(bisect_left(ids, prefix), bisect_right(ids, after))
            last = bisect_left(ids, f"{prefix}{_LAST}")
            for index in range(first, last):
                yield ids[index]

    def _sorted_ids(self) -> list[str]:
        """Return the ids of all known points in order. The list is rebuilt after a removal, and sorted only on demand."""
        if len(self._ids) != len(self._known):
            self._ids = list(self._known)
            self._is_sorted = False
        if not self._is_sorted:
            self._ids.sort()  # takes linear time for a few new ids after sorted ones
            self._is_sorted = True
        return self._ids

    def _update(self, point_id: str) -> None:
        """Note that a point was created, changed or removed."""
        known = self._node_actor.point(point_id) or self._view.points.get(point_id)
        if known is None:
            self._known.pop(point_id, None)
            self._ids.clear()
            self._texts.discard(point_id)
            self._places.discard(point_id)
            return
        if point_id not in self._known:
            self._ids.append(point_id)
            self._is_sorted = False
        self._known[point_id] = known
        spec = known.spec if isinstance(known, Point) else known.data
        self._texts.put(point_id, spec)
        location = spec.location
        if location.lat is None or location.lon is None:
            self._places.discard(point_id)
        else:
            self._places.put(point_id, location.lat, location.lon)


_STATION_STATE_HOLDS_MS = 900_000
"""Time within which a point whose station is offline, unavailable or occupied is not expected to be free."""
_NOT_ARRIVED = problem(AREA_MISSING, "the node's points have not arrived here").json()
_LAST = "\x7f"
"""A character that sorts after every character of an id."""
_GONE = (NodeState.DEAD, NodeState.FORKED, NodeState.LEFT)
"""States of a node whose points have the status ``UNKNOWN``."""


def _own_match(point: Point, filters: Filters, now_ms: int) -> Json | None:
    """Return the JSON of an own point, or None if the point's properties or status don't pass the filters."""
    spec = point.spec
    if spec.retired_ms is not None and not filters.with_retired:
        return None
    if not _fits(filters, spec.name, spec.connector, spec.max_power_w, point.maintenance):
        return None
    if filters.available is not None and (point.status(now_ms) is PointStatus.AVAILABLE) != filters.available:
        return None
    return point_json(point, now_ms)


def _fits(filters: Filters, name: str, connector: str | None, max_power_w: int, maintenance: bool) -> bool:
    """Whether a point's fixed properties pass the filters. A filter of None lets every point pass."""
    return (
        (filters.name is None or name == filters.name)
        and (filters.connector is None or connector == filters.connector)
        and (filters.min_power_w is None or max_power_w >= filters.min_power_w)
        and (filters.maintenance is None or maintenance == filters.maintenance)
    )


class Searcher(Protocol):
    """Answers searches for points."""

    async def page(self, filters: Filters, after: str, limit: int, *, is_timed: bool = False) -> Response:
        """Return a page of the points of all nodes."""


class PointSearch:
    """Searches the index and waits until the result is durable."""

    def __init__(self, journal: Journal, point_index: PointIndex, clock: Clock) -> None:
        self._journal = journal
        self._point_index = point_index
        self._clock = clock

    async def page(self, filters: Filters, after: str, limit: int, *, is_timed: bool = False) -> Response:
        """Return a page of points. Raises ``StoreError``.

        Waits until own points are durable; the wait is the ``write`` part of ``Server-Timing``.
        """
        asked_s = self._clock.stopwatch_s()
        items, following = self._point_index.page(filters, after, limit)
        page: Json = {"items": items, "next_cursor": following}
        if missing := self._point_index.missing(filters):
            page["missing"] = missing
        body = orjson.dumps(page)
        found_s = self._clock.stopwatch_s()
        await self._journal.flushed()
        timing = Timing(0.0, found_s - asked_s, self._clock.stopwatch_s() - found_s)
        return Response(200, body, timing=timing if is_timed else None)
