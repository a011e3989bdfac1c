"""Measures the cost of an event to the bystanders: the requests that were neither a crowd's, nor about a node that a fault broke.

An *event* is a fault, or an entry of large crowds. ``Fault.breaks`` says which nodes a fault breaks.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import accumulate
from typing import NamedTuple

from sim.measure.columns import Operations, Outcome
from sim.measure.conclusion import Conclusion
from sim.measure.contention.crowds import entry_key
from sim.measure.faults.effects import Fault
from sim.measure.headroom.load import Period, crowd_period
from sim.measure.recording import Recording
from sim.measure.request_table import CROWD
from sim.measure.throughput import counted_rows
from sim.scenario.limits.terms import LARGE_CROWD_MIN
from sim.util.wording import count, duration_ms, share

REQUESTS_MIN = 20
"""Fewest requests for any figure. With fewer requests, the p95 would be the maximum."""
P99_REQUESTS_MIN = 100
_BEFORE_MAX = 1_000
"""Number of undisturbed requests before an event that are looked at. Earlier requests may have met another load."""
_ROUNDING = 1e-9


@dataclass(frozen=True, slots=True)
class Experience:
    """The errors and latencies of some requests. A figure is None if there are too few requests."""

    requests: int
    error_share: float | None
    p50_ms: float | None
    """Median latency of the decided requests, from the time at which each request was due."""
    tail_ms: float | None
    """Latency of the decided requests at ``Bystanders.percentile``."""


@dataclass(frozen=True, slots=True)
class Bystanders(Conclusion):
    """The bystanders of one event, beside the same kinds of request before the event."""

    event: str
    """A fault's number, such as ``F1``, or the scenario's key of a crowd, such as ``fleet.crowds[0]``."""
    from_s: float
    """Beginning of the event in the history's time; of its first crowd, if an entry has several."""
    during: Experience
    """The bystanders that were due during the event. With ``before``, only the kinds of request that both have."""
    before: Experience | None
    """Undisturbed requests before the event, weighted to the kinds in ``during``. None if there are too few."""
    percentile: int | None
    """The highest percentile that the numbers of requests support, 99 or 95; None if they support neither."""

    @property
    def words(self) -> str:
        """The figures in one line, such as ``412 bystanders, before → during: errors 0 % → 2 %, p50 …``."""
        subject = count(self.during.requests, "bystander")
        if self.during.error_share is None:
            return f"{subject}: too few for a figure"
        sides = [self.during] if self.before is None else [self.before, self.during]
        figures = {"errors": [share(side.error_share or 0, 1) for side in sides]}
        if self.percentile is not None:
            figures["p50"] = [duration_ms(side.p50_ms) for side in sides]
            figures[f"p{self.percentile}"] = [duration_ms(side.tail_ms) for side in sides]
        shown = ", ".join(f"{name} {' → '.join(values)}" for name, values in figures.items())
        if self.before is None:
            return f"{subject}: {shown}; too few requests before to compare"
        return f"{count(self.before.requests, 'request')} before → {subject}: {shown}"


class _Event(NamedTuple):
    name: str
    periods: Sequence[Period]
    broken: frozenset[str] = frozenset()


class _Requests:
    """The requests that belong to no crowd, in the order in which they were due, and the events that they met."""

    def __init__(self, recording: Recording) -> None:
        operations = self._operations = recording.operations
        crowd = operations.classes.get(CROWD)
        self.rows = [row for row, number in enumerate(operations.vehicle_class) if number != crowd]
        self.rows.sort(key=operations.intended_ns.__getitem__)
        self.events = _events(recording)

    def position(self, rows: Sequence[int], at_s: float) -> int:
        """Return how many of the ordered rows were due before a moment."""
        due_ns = self._operations.intended_ns
        return bisect_left(rows, at_s, key=lambda row: due_ns[row] / 1e9)

    def due_in(self, periods: Iterable[Period]) -> set[int]:
        """Return the requests that were due in any of the periods."""
        found: set[int] = set()
        for from_s, until_s in periods:
            found.update(self.rows[self.position(self.rows, from_s) : self.position(self.rows, until_s)])
        return found

    def about(self, node_ids: frozenset[str], rows: Iterable[int]) -> set[int]:
        """Return the requests among ``rows`` that concern a point, a site or a trip of any of the nodes."""
        needed = self._operations.needed_nodes
        owner = self._operations.owner
        numbers = {self._operations.nodes.get(node_id) for node_id in node_ids}
        return {row for row in rows if (node_ids & needed[row] if row in needed else owner[row] in numbers)}

    def bystanders(self) -> set[int]:
        """Return the bystanders of all events. The victims of one fault are no bystanders of a simultaneous event."""
        found: set[int] = set()
        victims: set[int] = set()
        for event in self.events:
            rows = self.due_in(event.periods)
            found |= rows
            victims |= self.about(event.broken, rows)
        return found - victims


def _events(recording: Recording) -> list[_Event]:
    operations = recording.operations
    node_ids = set(operations.nodes).union(*operations.needed_nodes.values())
    events = [
        _Event(f"F{number}", [Period(fault.broken.at_s, fault.mended_s)], frozenset(filter(fault.breaks, node_ids)))
        for number, fault in enumerate(recording.faults.without_requests(), 1)
    ]
    for entry, crowds in recording.crowd_rows.items():
        if periods := [crowd_period(operations, rows) for rows in crowds.values() if len(rows) >= LARGE_CROWD_MIN]:
            events.append(_Event(entry_key(entry), sorted(periods)))
    return events


def bystander_rows(recording: Recording) -> set[int]:
    """Return the requests that have the tag ``bystanders``."""
    return _Requests(recording).bystanders()


def bystanders_by_event(recording: Recording, faults: Iterable[Fault]) -> list[Bystanders]:
    """Return the bystanders of each event; nothing if crowds were the whole load. ``faults`` have their recoveries."""
    requests = _Requests(recording)
    if not requests.rows:
        return []
    recoveries = [Period(fault.mended_s, fault.mended_s + fault.lingered_s) for fault in faults if fault.lingered_s]
    disturbed = requests.due_in([*recoveries, *(period for event in requests.events for period in event.periods)])
    calm = [row for row in requests.rows if row not in disturbed]
    bystanders = requests.bystanders()
    found = []
    for event in requests.events:
        during = bystanders & requests.due_in(event.periods)
        end = requests.position(calm, event.periods[-1].from_s)
        before = set(calm[max(0, end - _BEFORE_MAX) : end])
        before -= requests.about(event.broken, before)
        found.append(_compared(recording.operations, event, sorted(during), sorted(before)))
    return found


def _compared(operations: Operations, event: _Event, during: list[int], before: list[int]) -> Bystanders:
    """Compare the bystanders with the earlier requests of the same kinds, or describe the bystanders alone."""
    kind = operations.function
    kinds = {kind[row] for row in during} & {kind[row] for row in _decided(operations, before)}
    comparable = [row for row in during if kind[row] in kinds]
    before = [row for row in before if kind[row] in kinds]
    decided = _decided(operations, comparable)
    worth = _effective_number(_weights(operations, _decided(operations, before), decided))
    loses_latencies = worth < REQUESTS_MIN <= len(decided)
    if min(len(comparable), len(before)) < REQUESTS_MIN or loses_latencies:
        percentile = _percentile_for(len(_decided(operations, during)))
        alone = _experience(operations, during, during, percentile)
        return Bystanders(event.name, event.periods[0].from_s, alone, None, percentile)
    percentile = _percentile_for(min(len(decided), worth))
    return Bystanders(
        event.name,
        event.periods[0].from_s,
        _experience(operations, comparable, comparable, percentile),
        _experience(operations, before, comparable, percentile),
        percentile,
    )


def _decided(operations: Operations, rows: list[int]) -> list[int]:
    return list(counted_rows(operations, "goodput", rows))


def _percentile_for(requests: float) -> int | None:
    return 99 if requests >= P99_REQUESTS_MIN else 95 if requests >= REQUESTS_MIN else None


def _weights(operations: Operations, rows: list[int], like: list[int]) -> list[float]:
    """Return a weight for each row, with which the rows have the same mix of kinds as the rows ``like``."""
    kind = operations.function
    wanted = Counter([kind[row] for row in like])
    present = Counter([kind[row] for row in rows])
    weights = {number: wanted[number] / rows_of_kind for number, rows_of_kind in present.items()}
    return [weights[kind[row]] for row in rows]


def _effective_number(weights: list[float]) -> float:
    """Return how many values of equal weight would be as reliable as the weighted values (Kish)."""
    squares = sum([weight**2 for weight in weights])
    return round(sum(weights) ** 2 / squares, 6) if squares else 0.0


def _experience(operations: Operations, rows: list[int], like: list[int], percentile: int | None) -> Experience:
    """Return the figures of the rows, weighted to the mix of kinds in the rows ``like``."""
    if len(rows) < REQUESTS_MIN:
        return Experience(len(rows), None, None, None)
    weighted = zip(rows, _weights(operations, rows, like), strict=True)
    error_share = sum(weight for row, weight in weighted if operations.outcome[row] > Outcome.REFUSED) / len(like)
    if percentile is None:
        return Experience(len(rows), error_share, None, None)
    latencies_ns = {row: operations.done_ns[row] - operations.intended_ns[row] for row in _decided(operations, rows)}
    ordered = sorted(latencies_ns, key=latencies_ns.__getitem__)
    totals = list(accumulate(_weights(operations, ordered, _decided(operations, like))))

    def latency_ms(percent: int) -> float:
        return latencies_ns[ordered[bisect_left(totals, (percent / 100 - _ROUNDING) * totals[-1])]] / 1e6

    return Experience(len(rows), error_share, latency_ms(50), latency_ms(percentile))
