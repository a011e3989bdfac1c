"""Summaries of points, for a map that can't hold all points: groups with counts, connector types and companies.

Each owner summarises its own points. A node asked for the whole network merges these summaries, and keeps the result
for a minute. So the other nodes' cost doesn't depend on the number of open pages.
"""

import asyncio
import math
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Annotated

import orjson
from pydantic import Field, TypeAdapter

from nodes.actors.node_actor import NodeActor
from nodes.cluster.fan_out import FanOut, Gathered, Question
from nodes.domain.cells import DEPTH, cell_at
from nodes.domain.events import PointChanged, PointCreated
from nodes.domain.fields import NAME_CHARS_MAX
from nodes.domain.json_object import Json
from nodes.ports import Clock, JournalEvent
from nodes.requests.actions import CallApi
from nodes.responses.response import Response
from nodes.util.long_work import paced

_OWN_GROUPS_MAX = 256
"""Maximum number of groups in the summary of a node: about 20 kB."""
_GROUPS_MAX = 1_024
"""Maximum number of groups in the summary of the network. A map shows about a hundred marks at once."""
_KEEP_S = 60.0
_RETRY_S = 10.0
"""Time after which nodes missing from the summary are asked again."""
_FINEST = DEPTH // 2
_Count = Annotated[int, Field(ge=0, le=10**9)]


@dataclass(frozen=True, slots=True)
class PointGroup:
    """The points in a cell of a grid with `2^level` rows and columns. `lat` and `lon` are the points' mean location."""

    lat: Annotated[float, Field(ge=-90, le=90)]
    lon: Annotated[float, Field(ge=-180, le=180)]
    count: Annotated[_Count, Field(ge=1)]
    level: Annotated[int, Field(ge=0, le=_FINEST)]


@dataclass(frozen=True, slots=True)
class _OwnSummary:
    """The summary of a node's points, except retired points. The bounds validate other nodes' summaries."""

    groups: Annotated[list[PointGroup], Field(max_length=_OWN_GROUPS_MAX, fail_fast=True)]
    without_location: _Count
    connectors: Annotated[list[Annotated[str, Field(max_length=40)]], Field(max_length=64, fail_fast=True)]
    company: Annotated[str, Field(max_length=NAME_CHARS_MAX)] | None


_OWN_SUMMARY = TypeAdapter(_OwnSummary)


class Summaries:
    """Computes and caches the map's overview, for this node and for the network: groups of points with counts."""

    def __init__(self, node_actor: NodeActor, fan_out: FanOut, clock: Clock) -> None:
        self._node_actor = node_actor
        self._fan_out = fan_out
        self._clock = clock
        self._own: _OwnSummary | None = None
        self._is_own_outdated = False
        self._own_lock = asyncio.Lock()
        self._parts: dict[str, _OwnSummary] = {}
        self._parts_until_s = -math.inf
        self._merged = b""
        self._merged_until_s = -math.inf
        self._merged_lock = asyncio.Lock()
        """Separate from ``_own_lock`` to avoid a deadlock: two nodes may ask each other at the same time."""

    def on_durable(self, events: Sequence[JournalEvent]) -> None:
        """Note own points that are new or changed."""
        self._is_own_outdated |= any(type(entry.event) in (PointCreated, PointChanged) for entry in events)

    async def of_node(self) -> Response:
        """Return the summary of this node's points. Raises ``StoreError``."""
        own = await self._own_summary()
        return Response(200, orjson.dumps(_body({self._node_actor.config.node_id: own}, own.groups, [])))

    async def of_network(self) -> Response:
        """Return the summary of all nodes' points. Raises ``RequestError`` or ``StoreError``."""
        async with self._merged_lock:
            now_s = self._clock.monotonic_s()
            if now_s >= self._parts_until_s:
                self._parts = {}
                self._parts_until_s = now_s + _KEEP_S
            if now_s >= self._merged_until_s:
                gathered = await self._gather_lacking()
                self._parts |= gathered.parts
                all_groups = [group for part in self._parts.values() for group in part.groups]
                groups = await _merge(all_groups, _GROUPS_MAX)
                self._merged = orjson.dumps(_body(self._parts, groups, gathered.missing))
                self._merged_until_s = now_s + _RETRY_S if gathered.problems else self._parts_until_s
            return Response(200, self._merged)

    async def _gather_lacking(self) -> Gathered[_OwnSummary]:
        lacking = [node_id for node_id in self._fan_out.nodes_of(None) if node_id not in self._parts]
        call = CallApi("GET", "/v1/point-summary?own=true")
        return await self._fan_out.gather(lacking, Question(None, self._own_summary, lambda _: call, _read))

    async def _own_summary(self) -> _OwnSummary:
        async with self._own_lock:
            if self._own is None or self._is_own_outdated:
                self._own = None  # in case the following is cancelled
                self._is_own_outdated = False
                self._own = await self._summarise()
            return self._own

    async def _summarise(self) -> _OwnSummary:
        specs = [point.spec for point in self._node_actor.points() if point.spec.retired_ms is None]
        await self._node_actor.flushed()
        singles = [
            PointGroup(spec.location.lat, spec.location.lon, 1, _FINEST)
            async for spec in paced(specs)
            if spec.location.lat is not None and spec.location.lon is not None
        ]
        return _OwnSummary(
            groups=await _merge(singles, _OWN_GROUPS_MAX),
            without_location=len(specs) - len(singles),
            connectors=sorted({spec.connector for spec in specs if spec.connector is not None}),
            company=specs[0].company if specs else None,
        )


def _read(node_id: str, body: Json) -> _OwnSummary:
    """Return another node's summary. Raises ``LookupError``, ``TypeError``, ``ValueError`` or ``AttributeError``."""
    return _OWN_SUMMARY.validate_python(body | {"company": body["companies"].get(node_id)})


def _body(parts: dict[str, _OwnSummary], groups: list[PointGroup], missing: list[Json]) -> Json:
    return {
        "groups": groups,
        "without_location": sum(part.without_location for part in parts.values()),
        "connectors": sorted({connector for part in parts.values() for connector in part.connectors}),
        "companies": {node_id: part.company for node_id, part in parts.items() if part.groups or part.without_location},
        "missing": missing,
    }


async def _merge(groups: list[PointGroup], most: int) -> list[PointGroup]:
    """Join groups by the cells of the finest grid that leaves at most ``most`` groups.

    A coarser group keeps its cell.
    """
    cells = [_within(cell_at(group.lat, group.lon), group.level) async for group in paced(groups)]
    level = _FINEST
    distinct = set(cells)
    while len(distinct) > most:
        level -= 1
        distinct = {_within(cell, level) async for cell in paced(distinct, at_once=5_000)}
    by_cell: dict[int, list[PointGroup]] = {}
    async for cell, group in paced(zip(cells, groups, strict=True), at_once=5_000):
        by_cell.setdefault(_within(cell, level), []).append(group)
    return [_joined(members, cell.bit_length() // 2) for cell, members in by_cell.items()]


def _within(cell: int, level: int) -> int:
    """Return the cell of the given level around a cell, or the cell itself if larger."""
    return cell >> max(0, cell.bit_length() - 1 - 2 * level)


def _joined(groups: list[PointGroup], level: int) -> PointGroup:
    count = sum(group.count for group in groups)
    lat = sum(group.lat * group.count for group in groups) / count
    lon = sum(group.lon * group.count for group in groups) / count
    return PointGroup(lat, lon, count, level)
