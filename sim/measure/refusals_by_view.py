"""Tells which refusals were caused by stale views.

A view is another node's copy of a point. The view that a refused driver had seen is compared with the owner's journal.
Times are the scenario's, by the owner's clock.
"""

from array import array
from bisect import bisect_right
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from sim.measure.columns import Names, column
from sim.measure.databases import NodeDatabase, PointLog

Seen = tuple[int, int]
"""Sequence number of the last event in a view, and the scenario's time when the view was read."""


@dataclass(slots=True)
class Views:
    """The view that each refused driver had seen, in columns."""

    points: Names = field(default_factory=Names)
    refused_point: array[int] = column("I")
    refused_seen: array[int] = column("q")
    """Sequence number in the driver's view, or -1 if the driver had read no view."""
    refused_seen_ms: array[int] = column("q")
    refused_told: array[int] = column("q")
    """Sequence number of the state that the owner decided on."""

    def refused(self, point: str, seen: Seen | None, told_seq: int) -> None:
        """Add a refusal because of a taken window."""
        self.refused_point.append(self.points[point])
        self.refused_seen.append(-1 if seen is None else seen[0])
        self.refused_seen_ms.append(0 if seen is None else seen[1])
        self.refused_told.append(told_seq)


@dataclass(frozen=True, slots=True)
class RefusedByView:
    """Refusals because of a taken window, classified by the view that the driver had seen.

    The classes add up to ``refused``.
    """

    refused: int
    fresh: int
    """Refusals where the view was current and showed the conflict: the driver had nothing better."""
    overtaken: int
    """Refusals where the view was current when read, and another driver was faster."""
    stale: int
    """Refusals where the view was stale when read: gossip had not arrived yet."""
    unseen: int
    """Refusals where the driver had read no view, because the driver wants only this point or found nothing free."""


def refused_by_view(views: Views, databases: Sequence[NodeDatabase]) -> RefusedByView:
    """Classify refusals by the driver's view."""
    logs = _logs(databases)
    names = list(views.points)
    counts = {"fresh": 0, "overtaken": 0, "stale": 0, "unseen": 0}
    columns = views.refused_point, views.refused_seen, views.refused_seen_ms, views.refused_told
    for point, seen, seen_ms, decided_on in zip(*columns, strict=True):
        counts[_kind(logs.get(names[point]), seen, seen_ms, decided_on)] += 1
    return RefusedByView(len(views.refused_point), **counts)


def _kind(log: PointLog | None, seen: int, seen_ms: int, decided_on: int) -> str:
    if seen < 0:
        return "unseen"
    if seen >= decided_on:
        return "fresh"
    return "stale" if log is not None and _has_changed(log, seen, seen_ms) else "overtaken"


def _has_changed(log: PointLog, seq: int, at_ms: int) -> bool:
    """Whether the first event after ``seq`` happened before ``at_ms``."""
    following = bisect_right(log.seqs, seq)
    return following < len(log.seqs) and log.at_ms[following] < at_ms


def _logs(databases: Sequence[NodeDatabase]) -> Mapping[str, PointLog]:
    return {point: log for database in databases for point, log in database.logs.items()}
