"""The figures of a day or month beside those of the one before, added up over the nodes of a network."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, date
from urllib.parse import urlencode
from zoneinfo import ZoneInfo

import orjson
from pydantic import TypeAdapter

from nodes.actors.node_actor import NodeActor
from nodes.billing._periods import Period, PeriodKind, compared_periods, cuts_ms
from nodes.cluster.gossip.view import View
from nodes.domain._figures import Figures, added
from nodes.errors import NodeBusy, PeerTimeout
from nodes.ports import Store
from nodes.requests.principal import Caller
from nodes.requests.request import Ask, CallApi, NodeState, Request
from nodes.responses.answer import Answer
from nodes.responses.problems import error_answer
from nodes.responses.record_json import Json

_Intervals = list[tuple[int, int]]
_FIGURES = TypeAdapter(list[Figures])


@dataclass(frozen=True, slots=True)
class FiguresQuery:
    """Which figures are wanted. All nodes take ``now_ms`` as the present, so that their steps are the same."""

    kind: PeriodKind
    day: date | None
    time_zone: str
    now_ms: int

    def periods(self) -> tuple[Period, Period]:
        """See ``compared_periods``."""
        zone = UTC if self.time_zone == "UTC" else ZoneInfo(self.time_zone)
        return compared_periods(self.kind, self.day, self.now_ms, zone)


class NetworkFigures:
    """Reads this node's figures, and asks the others for theirs."""

    def __init__(self, node_actor: NodeActor, store: Store, view: View, ask: Ask) -> None:
        self._node_actor = node_actor
        self._node_id = node_actor.config.node_id
        self._limits = node_actor.config.limits
        self._store = store
        self._view = view
        self._ask = ask
        self._in_flight = 0

    def nodes_of(self, caller: Caller | None) -> list[str]:
        """Return the nodes that a caller may ask."""
        known = [each.node_id for each in self._view.nodes.values() if each.state is not NodeState.REMOVED]
        permitted = None if caller is None else caller.principal.nodes
        return [each for each in sorted({self._node_id, *known}) if permitted is None or each in permitted]

    async def read(self, query: FiguresQuery, node_ids: Sequence[str], caller: Caller | None) -> Answer:
        """Return the sum of these nodes' figures. It names those that are missing; if that is the only one, its problem."""
        if self._in_flight >= self._limits.lists_max:
            raise NodeBusy(f"{self._in_flight} requests for figures are in progress")
        current, previous = query.periods()
        steps, steps_before = current.steps(current.total_until_ms), previous.steps(current.total_until_ms)
        totals = [(each.edges_ms[0], each.total_until_ms) for each in (current, previous)]
        intervals = [*totals, *steps, *steps_before]
        at_once = asyncio.Semaphore(self._limits.list_peers_at_once)

        async def of_node(node_id: str) -> list[Figures] | Answer:
            if node_id == self._node_id:
                return await self._own(cuts_ms(current, previous), intervals, caller)
            async with at_once:
                return await self._ask_for(node_id, query, intervals, caller)

        self._in_flight += 1
        try:
            results = dict(zip(node_ids, await asyncio.gather(*map(of_node, node_ids)), strict=True))
        finally:
            self._in_flight -= 1
        found = {node_id: each for node_id, each in results.items() if not isinstance(each, Answer)}
        missing = {node_id: each for node_id, each in results.items() if isinstance(each, Answer)}
        if missing and len(node_ids) == 1:
            return missing[node_ids[0]]
        total, total_before, *sums = (
            _json(added(*interval, (each[at] for each in found.values()))) for at, interval in enumerate(intervals)
        )
        body = {
            "period": query.kind,
            "time_zone": query.time_zone,
            "current": _period_json(current, total, sums[: len(steps)]),
            "previous": _period_json(previous, total_before, sums[len(steps) :]),
            "nodes": list(found),
            "missing": [_missing_json(node_id, answer) for node_id, answer in missing.items()],
        }
        return Answer(200, orjson.dumps(body))

    async def _own(self, edges_ms: Sequence[int], intervals: _Intervals, caller: Caller | None) -> list[Figures]:
        """Return the figures of the bills, and the time of the charges that are still running."""
        if caller is not None:
            caller.principal.check_node(self._node_id)
        with self._node_actor.count_request():
            parts = await self._store.read_figures(edges_ms)
        running = sorted(point.session.started_ms for point in self._node_actor.points() if point.session is not None)
        begun = 0
        for part in parts:
            part.occupied_ms += begun * (part.until_ms - part.from_ms)
            while begun < len(running) and running[begun] < part.until_ms:
                part.occupied_ms += part.overlap_ms(running[begun], part.until_ms)
                begun += 1
        return [added(*interval, parts) for interval in intervals]

    async def _ask_for(
        self, node_id: str, query: FiguresQuery, intervals: _Intervals, caller: Caller | None
    ) -> list[Figures] | Answer:
        parameters = {"node": node_id, "period": query.kind, "time_zone": query.time_zone, "now_ms": query.now_ms}
        path = "/v1/figures?" + urlencode(parameters | ({} if query.day is None else {"date": query.day}))
        answer = await self._ask(Request(node_id, CallApi("GET", path), caller=caller))
        if answer.status != 200:
            return answer
        try:
            body = orjson.loads(answer.body)
            current, previous = body["current"], body["previous"]
            found = _FIGURES.validate_python(
                [current["total"], previous["total"], *current["steps"], *previous["steps"]]
            )
            if [(each.from_ms, each.until_ms) for each in found] == intervals:
                return found
        except (KeyError, TypeError, ValueError):
            pass
        detail = "its response doesn't match the request; its time zone database may be outdated"
        return error_answer(PeerTimeout(node_id, detail))


def _json(figures: Figures) -> Json:
    json: Json = orjson.loads(orjson.dumps(figures))
    return json | {"utilisation": figures.utilisation}


def _period_json(period: Period, total: Json, steps: list[Json]) -> Json:
    return {"from_ms": period.edges_ms[0], "until_ms": period.edges_ms[-1], "total": total, "steps": steps}


def _missing_json(node_id: str, answer: Answer) -> Json:
    problem = orjson.loads(answer.body)
    return {"node": node_id, "type": problem.get("type"), "detail": str(problem.get("detail", ""))}
