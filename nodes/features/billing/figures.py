"""The figures of a day or month and of the preceding period, added up over the nodes of a network."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, date
from functools import partial
from zoneinfo import ZoneInfo

import orjson
from pydantic import TypeAdapter

from nodes.actors.node_actor import NodeActor
from nodes.cluster.fan_out import FanOut, Question, api_get
from nodes.domain.billing.figures import Figures, added
from nodes.domain.json_object import Json
from nodes.features.billing import queries
from nodes.features.billing.periods import Period, PeriodKind, compared_periods, cuts_ms
from nodes.ports import Store
from nodes.requests.principal import Caller
from nodes.responses.response import Response

_Intervals = list[tuple[int, int]]
_FIGURES = TypeAdapter(list[Figures])


@dataclass(frozen=True, slots=True)
class FiguresQuery:
    """A request for the figures of a period. All nodes take ``now_ms`` as the present, and so use the same steps."""

    kind: PeriodKind
    day: date | None
    time_zone: str
    now_ms: int

    def periods(self) -> tuple[Period, Period]:
        """Return the requested period and the preceding period, in the query's time zone.

        Raises ``ValueError`` for a period in the future. ``compared_periods`` has the rules.
        """
        zone = UTC if self.time_zone == "UTC" else ZoneInfo(self.time_zone)
        return compared_periods(self.kind, self.day, self.now_ms, zone)


class NetworkFigures:
    """Reads this node's figures, and adds the figures of other nodes."""

    def __init__(self, node_actor: NodeActor, store: Store, fan_out: FanOut) -> None:
        self._node_actor = node_actor
        self._store = store
        self._fan_out = fan_out

    async def read(self, query: FiguresQuery, node_ids: Sequence[str], caller: Caller | None) -> Response:
        """Return the sum of the given nodes' figures.

        Lists unreachable nodes in ``missing``. If the only node asked fails, returns the node's error.
        """
        current, previous = query.periods()
        steps = current.steps(current.total_until_ms)
        steps_before = previous.steps(current.total_until_ms)
        totals = [(period.edges_ms[0], period.total_until_ms) for period in (current, previous)]
        intervals = [*totals, *steps, *steps_before]
        call = api_get("/v1/figures", period=query.kind, time_zone=query.time_zone, now_ms=query.now_ms, date=query.day)
        own = partial(self._own, cuts_ms(current, previous), intervals)
        question = Question(caller, own, call, partial(_figures_from, intervals), is_slow=True)
        gathered = await self._fan_out.gather(node_ids, question)
        total, total_before, *sums = (
            _json(added(*interval, (part[at] for part in gathered.parts.values())))
            for at, interval in enumerate(intervals)
        )
        body = {
            "period": query.kind,
            "time_zone": query.time_zone,
            "current": _period_json(current, total, sums[: len(steps)]),
            "previous": _period_json(previous, total_before, sums[len(steps) :]),
        }
        return gathered.respond(body)

    async def _own(self, edges_ms: Sequence[int], intervals: _Intervals) -> list[Figures]:
        """Return this node's figures: the sums of the bills, plus the time of running charges."""
        with self._node_actor.count_request():
            parts = await self._store.read_long(queries.read_figures, edges_ms)
        running = sorted(point.session.started_ms for point in self._node_actor.points() if point.session is not None)
        begun = 0
        for part in parts:
            part.occupied_ms += begun * (part.until_ms - part.from_ms)
            while begun < len(running) and running[begun] < part.until_ms:
                part.occupied_ms += part.overlap_ms(running[begun], part.until_ms)
                begun += 1
        return [added(*interval, parts) for interval in intervals]


def _figures_from(intervals: _Intervals, _node_id: str, body: Json) -> list[Figures] | None:
    """Return another node's figures; None if the intervals differ, as with an outdated database of time zones."""
    current = body["current"]
    previous = body["previous"]
    found = _FIGURES.validate_python([current["total"], previous["total"], *current["steps"], *previous["steps"]])
    return found if [(figures.from_ms, figures.until_ms) for figures in found] == intervals else None


def _json(figures: Figures) -> Json:
    json: Json = orjson.loads(orjson.dumps(figures))
    return json | {"utilisation": figures.utilisation}


def _period_json(period: Period, total: Json, steps: list[Json]) -> Json:
    return {"from_ms": period.edges_ms[0], "until_ms": period.edges_ms[-1], "total": total, "steps": steps}
