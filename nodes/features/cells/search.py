"""Searches the points of a large network: near a place at the holders of the cells, and otherwise at the owners.

The nearest sources are asked first, and only as many as could still change the page. So most searches take one or two
requests, however large the network is. A competitor that holds a cell may hide or invent points, so whenever a
competitor is asked, the nodes of this node's company are asked for their own points as well.

A holder of this node's company is preferred, and a holder that is suspected of being down is asked last.
"""

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import count
from typing import Any, NamedTuple

import orjson

from nodes.cluster.gossip.view import View
from nodes.config import NodeConfig
from nodes.core.point_search.index import Filters, Near, PointIndex
from nodes.core.point_search.places import HALF_CIRCLE_M, Coordinates, box_around
from nodes.domain.cells import WORLD, box_of, cell_at, nearest_places
from nodes.domain.cluster import NodeState
from nodes.domain.frozen import replaced
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json
from nodes.errors import PeerTimeout, PeerUnreachable
from nodes.features.cells.holding import Holding
from nodes.features.cells.placement import Placement
from nodes.features.cells.replies import read_reply
from nodes.features.cells.results import HELD_SEARCH, ROUNDING_M, HeldSearch, Results, place_of
from nodes.ports import Clock
from nodes.requests.actions import ReadPoint, SearchHeld
from nodes.requests.request import Ask, Request
from nodes.responses.problems import AREA_MISSING, error_response, missing_entry, problem
from nodes.responses.response import Response, Timing
from nodes.store.journal import Journal

_ASK_MS = 1_000
"""Time for a node to respond before the next holder is asked. A search takes a node about a millisecond."""
_ASKS_IN_A_ROW = 4
"""A search's time limit, as a multiple of ``_ASK_MS``. The limit is within a client's default timeout."""
_CURSORS_MAX = 1_000
"""Number of cursors whose places are remembered, so that paging goes on if the point's owner is down."""


class Found(NamedTuple):
    """A page of points, with entries for the nodes and areas whose points may be missing."""

    items: list[Json]
    next_cursor: str | None
    missing: list[Json]


@dataclass(slots=True)
class _Source:
    """A cell or an owner that a search has to look at."""

    first: Any
    """Lower bound on the distance or id of the source's points."""
    nodes: list[str]
    """The nodes left to ask for the source."""
    cell: int | None = None
    missing: list[Json] = field(default_factory=list)
    """The ``missing`` entries of the best response so far."""
    is_answered: bool = False


class NetworkSearch:
    """Searches for this node's callers, and answers other nodes' searches."""

    def __init__(
        self,
        config: NodeConfig,
        journal: Journal,
        index: PointIndex,
        view: View,
        holding: Holding,
        clock: Clock,
        ask: Ask,
    ) -> None:
        self._journal = journal
        self._limits = config.limits
        self._node_id = config.node_id
        self._index = index
        self._view = view
        self._holding = holding
        self._clock = clock
        self._ask = ask
        self._turns = count()
        self._cursors: dict[str, Coordinates] = {}
        self._listed_ahead: dict[HeldSearch, frozenset[str]] = {}
        """Ids of the points that a first page has listed early, keyed by the search for the following page."""

    @property
    def is_needed(self) -> bool:
        """Whether the network is large, or was large so recently that this node doesn't have all points yet."""
        if self._holding.placement is not None or self._view.area is not WORLD:
            return True
        return any(node.loaded is not WORLD and node.state is NodeState.ALIVE for node in self._view.nodes.values())

    async def held(self, query: SearchHeld) -> Response:
        """Respond to another node's search."""
        search = HELD_SEARCH.validate_python(query.search)
        items, following = self._index.page(search.filters, search.after, search.limit, search.after_at)
        body = orjson.dumps({"items": items, "next_cursor": following, "lacks": self._view.lacking(search.cells)})
        await self._journal.flushed()
        return Response(200, body)

    async def page(self, filters: Filters, after: str, limit: int, *, is_timed: bool = False) -> Response:
        """Return a page of the points of all nodes. Raises ``StoreError``."""
        asked_s = self._clock.stopwatch_s()
        found = await self.find(filters, after, limit)
        if isinstance(found, Response):
            return found
        timing = Timing(0.0, 0.0, 0.0, self._clock.stopwatch_s() - asked_s) if is_timed else None
        return Response(200, orjson.dumps(found._asdict()), timing=timing)

    async def find(self, filters: Filters, after: str, limit: int) -> Found | Response:
        """Return a page, or a problem if the location of the cursor's point can't be found out."""
        near = filters.near
        after_at = await self._place_of(after) if after and near is not None else None
        if isinstance(after_at, Response):
            return after_at
        search = HeldSearch(filters, after, limit, after_at)
        placement = self._holding.placement
        if near is None or filters.node is not None or placement is None:
            sources = self._owners(search)
        else:
            sources = self._cells(placement, near, after_at)
        results = Results(search, self._node_id, self._is_foreign)
        self._add_held(results)
        asked, has_unasked = await self._ask_in_batches(sources, results)
        await self._journal.flushed()

        in_order, ahead = results.page()
        listed_before = self._listed_ahead.get(search, frozenset())
        items = [item for item in (*in_order, *ahead) if item["id"] not in listed_before]
        has_more = len(in_order) + len(ahead) == limit and (results.has_more or has_unasked)
        if not has_more:
            return Found(items, None, _missing_of(asked))
        last = in_order[-1]
        if near is not None:
            _remember(self._cursors, last["id"], place_of(last))
        if listed_ahead := listed_before.union(item["id"] for item in ahead):
            _remember(self._listed_ahead, HeldSearch(filters, last["id"], limit, place_of(last)), listed_ahead)
        return Found(items, last["id"], _missing_of(asked))

    def is_of_company(self, point_id: str) -> bool:
        """Whether a point belongs to this node's company."""
        return not self._is_foreign(owner_of(point_id))

    def _add_held(self, results: Results) -> None:
        """Add the points that this node owns or holds now."""
        search = results.search
        results.loaded_area = self._view.loaded_area
        results.add(*self._index.page(search.filters, search.after, search.limit, search.after_at), self._node_id)

    async def _ask_in_batches(self, sources: Iterator[_Source], results: Results) -> tuple[list[_Source], bool]:
        """Query sources until the next can't change the page. Returns the queried sources, and whether any is left."""
        until_s = self._clock.monotonic_s() + _ASKS_IN_A_ROW * _ASK_MS / 1000
        asked: list[_Source] = []
        following = next(sources, None)
        while following is not None and results.needs(following.first):
            # Batches double in size, because the first sources may be enough.
            size = min(1 + len(asked), self._limits.list_peers_at_once)
            if results.is_full:  # few sources are left that matter, so two more may save a round
                size += 2
            batch: list[_Source] = []
            while following is not None and results.needs(following.first) and len(batch) < size:
                batch.append(following)
                following = next(sources, None)
            asked += batch + await self._ask_for(batch, results, until_s)
        return asked, following is not None

    async def _place_of(self, point_id: str) -> Coordinates | Response | None:
        if point_id in self._cursors:
            return self._cursors[point_id]
        response = await self._ask(Request(point_id, ReadPoint(), timeout_ms=_ASK_MS))
        if response.status != 200:
            return None if response.status == 404 else response
        place = place_of(response.json())
        return None if None in place else place

    def _owners(self, search: HeldSearch) -> Iterator[_Source]:
        """Yield the other owners in the order of point ids."""
        filters = search.filters
        for prefix, node in sorted((f"{node_id}.", node) for node_id, node in self._view.nodes.items()):
            is_wanted = filters.node in (None, node.node_id) and (
                filters.nodes is None or node.node_id in filters.nodes
            )
            is_left = filters.near is not None or prefix >= search.after[: len(prefix)]
            if is_wanted and is_left and node.state is not NodeState.REMOVED:
                yield _Source(prefix if filters.near is None else 0.0, [node.node_id])

    def _cells(self, placement: Placement, near: Near, after_at: Coordinates | None) -> Iterator[_Source]:
        """Yield the cells in a circle, nearest first, except cells covered by earlier pages."""
        south, west, north, east = box_around(near)
        corner = cell_at(south, west)
        opposite = cell_at(north, east)
        within = corner >> (corner ^ opposite).bit_length()  # their common prefix: the smallest cell around both
        # A cell's farthest place from the centre is its nearest to the centre's antipode.
        antipode = Near(-near.lat, near.lon - 180 if near.lon > 0 else near.lon + 180, 0)
        done_m = 0.0 if after_at is None else near.distance_m(*after_at) - ROUNDING_M
        # Both holders take turns. That shares the load, and neither can hide another company's points for long.
        turn = next(self._turns)
        for away_m, cell in placement.nearest(within, partial(_distance_m, near), near.radius_m):
            is_done = done_m > 0 and HALF_CIRCLE_M - _distance_m(antipode, cell) < done_m
            if not is_done:
                yield _Source(away_m, self._nodes_for(cell, placement, turn), cell)

    def _nodes_for(self, cell: int, placement: Placement, turn: int) -> list[str]:
        """Return the present and former holders of a cell, in the order of asking."""
        nodes = [self._node_id] if self._view.area.covers(cell) else []
        nodes += sorted(placement.holders_of(cell), reverse=turn % 2 == 1)
        for former in self._holding.former:
            if former.placement is not None:
                nodes += former.placement.holders_of(cell)
        return sorted(dict.fromkeys(nodes), key=self._preference)

    def _preference(self, node_id: str) -> int:
        """Return a node's rank: this node comes first, then the same company's living nodes, then other living
        nodes.
        """
        if node_id not in self._view.nodes:
            return 0
        if not self._is_living_peer(node_id):
            return 3
        return 2 if self._view.is_foreign(node_id) else 1

    def _is_living_peer(self, node_id: str) -> bool:
        node = self._view.nodes.get(node_id)
        return node is not None and node.state is NodeState.ALIVE

    async def _ask_for(self, sources: Sequence[_Source], results: Results, until_s: float) -> list[_Source]:
        """Query each source until a node has returned all obtainable points, or no node is left.

        Returns the company's own nodes that were asked in addition, because a competitor was asked.
        """
        of_company: list[_Source] = []
        while sources := [source for source in sources if source.nodes]:
            by_node: dict[str, list[_Source]] = {}
            for source in sources:
                # Either of the first two nodes will do, so one that is asked anyway saves a request.
                asked_anyway = (holder for holder in source.nodes[:2] if holder in by_node)
                node_id = next(asked_anyway, source.nodes[0])
                source.nodes.remove(node_id)
                by_node.setdefault(node_id, []).append(source)
            left_ms = min(_ASK_MS, int(1000 * (until_s - self._clock.monotonic_s())))
            asking = [self._ask_one(node_id, of_node, results, left_ms) for node_id, of_node in by_node.items()]
            holders = (node_id for node_id, of_node in by_node.items() if of_node[0].cell is not None)
            if not results.has_asked_foreign_node and any(map(self._is_foreign, holders)):
                results.has_asked_foreign_node = True
                of_company = self._search_company(results)
                asking += (self._ask_one(source.nodes.pop(), [source], results, _ASK_MS) for source in of_company)
            await asyncio.gather(*asking)
        return of_company

    def _is_foreign(self, node_id: str) -> bool:
        return node_id != self._node_id and self._view.is_foreign(node_id)

    def _search_company(self, results: Results) -> list[_Source]:
        """Add this node's own points to the results, and return the company's other nodes as sources."""
        search = results.search
        only_own = replaced(search.filters, node=self._node_id)
        results.add(*self._index.page(only_own, search.after, search.limit, search.after_at), self._node_id)
        return [source for source in self._owners(search) if not self._is_foreign(source.nodes[0])]

    async def _ask_one(self, node_id: str, sources: list[_Source], results: Results, left_ms: int) -> None:
        """Ask a node for some sources, and record the points still missing from each source."""
        cells = tuple(source.cell for source in sources if source.cell is not None)
        lacks = await self._lacks_of(node_id, cells, results, left_ms)
        for source in sources:
            area = None if source.cell is None else box_of(source.cell)
            if isinstance(lacks, Response):
                if not source.is_answered:
                    source.missing = [_missing(node_id, area, lacks)]
                continue
            if not source.is_answered or len(lacks) < len(source.missing):
                source.missing = [_missing(owner, None, _NOT_LOADED) for owner in lacks]
            source.is_answered = True
            # The next holder is worth asking only if it may have the points of a living owner.
            if not any(map(self._is_living_peer, lacks)):
                source.nodes.clear()

    async def _lacks_of(
        self, node_id: str, cells: tuple[int, ...], results: Results, left_ms: int
    ) -> list[str] | Response:
        """Add a node's points to the results. Returns the owners whose points the node lacks, or the node's problem."""
        if node_id == self._node_id:
            if results.loaded_area is not self._view.area:  # points may have arrived since the search began
                self._add_held(results)
            lacks = self._view.lacking(cells)
            return _NOT_HELD if lacks is None else lacks
        if left_ms < 1 or self._view.nodes[node_id].state in (NodeState.DEAD, NodeState.LEFT, NodeState.REMOVED):
            return error_response(PeerUnreachable(node_id, "it is down, or the time limit passed before it was asked"))
        search = results.search
        filters = search.filters if cells else replaced(search.filters, node=node_id)
        query = HELD_SEARCH.dump_python(
            HeldSearch(filters, search.after, search.limit, search.after_at, cells), mode="json", exclude_none=True
        )
        response = await self._ask(Request(node_id, SearchHeld(query), timeout_ms=left_ms))
        if response.status != 200:
            return response
        try:
            reply = read_reply(response.body, search)
            results.add(reply.items, reply.next_cursor, node_id, is_owner=not cells)
        except LookupError, TypeError, ValueError:
            return error_response(PeerTimeout(node_id, "its response doesn't match the request"))
        if reply.lacks is None:
            return _NOT_HELD
        return [owner for owner in reply.lacks if owner in self._view.nodes]


_NOT_HELD = problem(AREA_MISSING, "the node does not hold the points of this area yet")
_NOT_LOADED = problem(AREA_MISSING, "the holders of this area have not got this node's points")


def _remember[K, V](cache: dict[K, V], key: K, value: V) -> None:
    """Store something about a cursor, and forget the oldest entry of a full cache."""
    cache[key] = value
    if len(cache) > _CURSORS_MAX:
        oldest = next(iter(cache))
        del cache[oldest]


def _distance_m(near: Near, cell: int) -> float:
    return min(near.distance_m(*place) for place in nearest_places(cell, near.lat, near.lon))


def _missing_of(sources: Sequence[_Source]) -> list[Json]:
    """Return the ``missing`` entries of a page, once for each node and area."""
    distinct = {}
    for source in sources:
        for missing in source.missing:
            area = missing["area"]
            edges = None if area is None else area._asdict()
            distinct[missing["node"], area] = missing | {"area": edges}
    return list(distinct.values())


def _missing(node_id: str, area: object, response: Response) -> Json:
    return missing_entry(node_id, response) | {"area": area}
