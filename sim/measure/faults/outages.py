"""Outages of chargers: the times in which the operator had a point marked as failed, or as out of service by plan."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass

from sim.measure.databases import NodeDatabase
from sim.measure.drivers.point_waits import PointPeriod
from sim.measure.intervals import Interval, clipped, length, union
from sim.records.history import Json

_FAILURE = "fault"
_PLANNED = "maintenance"
"""Members of the operator's requests.

A set member begins an outage of its kind, and an empty or false member ends the outage.
"""


@dataclass(frozen=True, slots=True)
class Outages:
    """The outages of all points in a run.

    These are the outages of ``mtbf_h``, ``out_of_service`` and ``virtual.operator_acts_per_hour``, taken from the
    operator's accepted requests. Faults that ``network.stations`` report by OCPP are not included. A driver whose
    session is ended by a failure counts as charged.
    """

    count: int = 0
    failures: int = 0
    """Number of outages that were failures; the others were planned."""
    time_share: float = 0.0
    """Share of all points' time spent in outages."""
    sessions_ended: int = 0
    """Sessions that a failure ended. A planned outage ends none."""


class OutageLog:
    """Collects outages from the operator's accepted requests. Runs without nodes have no journal that would tell."""

    def __init__(self) -> None:
        self._ended: list[tuple[str, str, Interval]] = []
        """Point, kind and time of the outages that are over."""
        self._since_ms: dict[tuple[str, str], int] = {}
        """Start of each ongoing outage, by point and kind."""
        self._keys: set[str] = set()

    def add(self, point: str, change: Json, key: str | None, at_ms: int) -> None:
        """Add an accepted request. A request with a known idempotency key is a duplicate, and has changed nothing."""
        if key in self._keys:
            return
        if key is not None:
            self._keys.add(key)
        for kind in (_FAILURE, _PLANNED):
            if change.get(kind):
                self._since_ms.setdefault((point, kind), at_ms)
            elif kind in change and (point, kind) in self._since_ms:
                self._ended.append((point, kind, (self._since_ms.pop((point, kind)), at_ms)))

    def periods(self) -> list[PointPeriod]:
        """Return the period of each outage."""
        lasting = [PointPeriod(point, since_ms) for (point, _), since_ms in self._since_ms.items()]
        return [*(PointPeriod(point, *interval) for point, _, interval in self._ended), *lasting]

    def figures(self, databases: Sequence[NodeDatabase], run: Interval) -> Outages:
        """Return the figures of a run. ``run`` is the scenario's time that was played."""
        lasting = [(point, kind, (since_ms, run[1])) for (point, kind), since_ms in self._since_ms.items()]
        outages = [*self._ended, *lasting]
        by_point: defaultdict[str, list[Interval]] = defaultdict(list)
        for point, _, interval in outages:
            by_point[point].append(interval)
        out_ms = sum(length(union(clipped(intervals, run))) for intervals in by_point.values())
        whole_ms = sum(len(database.points) for database in databases) * (run[1] - run[0])
        failed = [point for point, kind, _ in outages if kind == _FAILURE]
        failed_points = set(failed)
        sessions = (session for database in databases for session in database.sessions)
        return Outages(
            count=len(outages),
            failures=len(failed),
            time_share=out_ms / whole_ms if whole_ms else 0.0,
            sessions_ended=sum(session.is_ended_by_fault and session.point_id in failed_points for session in sessions),
        )
