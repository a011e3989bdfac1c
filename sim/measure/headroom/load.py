"""The load of a run: when the first attempts of requests and the calls of stations were due, and when they ended."""

from array import array
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from sim.measure.columns import Operations, column
from sim.measure.recording import Recording
from sim.scenario.quantities import BROKER, WRITER_SUFFIX

AFTERWARDS_S = 1
"""Time after a fault or a crowd in which the drivers who have waited go on, and gossip spreads the changes."""
_SPILL_S = 0.95
"""How long a crowd's work may last. It is below a second, because a real crowd is due a moment after its step begins."""
_HELD_UP_S_MIN = 0.5
"""Shortest wait for a decision, with all retries, that delays a vehicle's later requests noticeably."""


class Period(NamedTuple):
    """A period of the history, without its end."""

    from_s: float
    until_s: float

    @property
    def length_s(self) -> float:
        """The period's length."""
        return self.until_s - self.from_s

    def count(self, ordered_s: Sequence[float]) -> int:
        """Return how many of the given times lie in the period."""
        return bisect_left(ordered_s, self.until_s) - bisect_left(ordered_s, self.from_s)


def crowd_period(operations: Operations, rows: Sequence[int]) -> Period:
    """Return the period in which a crowd kept the nodes busy."""
    first_ns = min(operations.intended_ns[row] for row in rows)
    last_ns = max(max(operations.sent_ns[row], operations.done_ns[row]) for row in rows)
    return Period(first_ns / 1e9, last_ns / 1e9 + AFTERWARDS_S)


class Calls(NamedTuple):
    """The calls of a run's stations."""

    by_node_s: Mapping[str, Sequence[float]]
    storms: Sequence[Period]
    """The periods in which the stations came back after a storm."""


@dataclass(slots=True)
class Demand:
    """The times of a set of requests. After ``sort``, each series is in order by itself."""

    due_s: array[float] = column("d")
    done_s: array[float] = column("d")
    of_crowds_s: array[float] = column("d")
    """The times in ``due_s`` that belong to crowds or to storms of stations, and so are no chance."""

    def add(self, due_s: float, done_s: float, *, is_of_crowd: bool = False) -> None:
        """Add a request."""
        self.due_s.append(due_s)
        self.done_s.append(done_s)
        if is_of_crowd:
            self.of_crowds_s.append(due_s)

    def extend(self, other: Demand) -> None:
        """Add the requests of another demand."""
        self.due_s.extend(other.due_s)
        self.done_s.extend(other.done_s)
        self.of_crowds_s.extend(other.of_crowds_s)

    def with_spill(self, period: Period, second_s: float) -> Period:
        """Return a period, lengthened to nearly a second after its last crowd, because that crowd's work goes on."""
        if not period.count(self.of_crowds_s):
            return period
        crowd_s = self.of_crowds_s[bisect_left(self.of_crowds_s, period.until_s) - 1]
        return Period(period.from_s, max(period.until_s, crowd_s + _SPILL_S * second_s))

    def sort(self) -> None:
        """Put the times in order."""
        for times_s in (self.due_s, self.done_s, self.of_crowds_s):
            times_s[:] = array("d", sorted(times_s))


@dataclass(slots=True)
class Load:
    """The requests of a run, as a whole and by resource."""

    whole: Demand = field(default_factory=Demand)
    by_resource: defaultdict[str, Demand] = field(default_factory=lambda: defaultdict(Demand))
    """The requests that give a resource work.

    A writer has the changes of its node's points. A node has these changes, and its part of all requests. The broker has all
    changes, of which a crowd makes only one.
    """
    arrivals: Demand = field(default_factory=Demand)
    """The first request of each vehicle."""
    users: Mapping[Period, float] = field(default_factory=dict)
    """The number of users in each step of a closed model."""
    recorded_s: list[float] = field(default_factory=list)
    """When the requests were due by the history, in order. The demands have them as if no driver had been held up."""


def load_of(
    recording: Recording,
    node_ids: Sequence[str],
    calls: Calls,
    users: Mapping[Period, float],
    left_out: Collection[int] = (),
) -> Load:
    """Return a run's load without the rows ``left_out``."""
    operations = recording.operations
    owners = list(operations.nodes)
    read = operations.functions.get("read")
    crowds = [rows for numbered in recording.crowd_rows.values() for rows in numbered.values()]
    of_crowds = {row for rows in crowds for row in rows}
    followers = {row for rows in crowds for row in rows[1:]}
    load = Load(users=users)
    arrived = set()
    by_resources: defaultdict[frozenset[str], Demand] = defaultdict(Demand)
    for row, due_s in _first_attempts(operations):
        if row in left_out:
            continue
        recorded_s = operations.intended_ns[row] / 1e9
        done_s = max(recorded_s, operations.done_ns[row] / 1e9)
        load.recorded_s.append(recorded_s)
        # Requests are dealt out evenly, because clients avoid a node during a fault, which is no peak at the others.
        resources = {node_ids[row % len(node_ids)]}
        if operations.function[row] != read:
            owner = owners[operations.owner[row]]
            resources |= {owner, owner + WRITER_SUFFIX}
            if row not in followers:
                resources.add(BROKER)
        by_resources[frozenset(resources)].add(due_s, done_s, is_of_crowd=row in of_crowds)
        if (vehicle := operations.vehicle[row]) >= 0 and vehicle not in arrived:
            arrived.add(vehicle)
            load.arrivals.add(due_s, due_s)
    for names, part in by_resources.items():
        for demand in (load.whole, *(load.by_resource[name] for name in names)):
            demand.extend(part)
    for node_id, times_s in calls.by_node_s.items():
        load.recorded_s += times_s
        in_storms_s = [at_s for at_s in times_s if any(storm.from_s <= at_s < storm.until_s for storm in calls.storms)]
        for demand in (load.whole, *(load.by_resource[name] for name in (node_id, node_id + WRITER_SUFFIX, BROKER))):
            demand.due_s.extend(times_s)
            demand.done_s.extend(times_s)
            demand.of_crowds_s.extend(in_storms_s)
    load.recorded_s.sort()
    for demand in (load.whole, load.arrivals, *load.by_resource.values()):
        demand.sort()
    return load


def _first_attempts(operations: Operations) -> Iterator[tuple[int, float]]:
    """Yield the row of each first attempt, and when the attempt would have been due if its vehicle had never been held up.

    The vehicles that a fault has held up all go on at its end, which is no peak of the load.
    """
    held_up_s: defaultdict[int, float] = defaultdict(float)
    last_wait_s: dict[int, float] = {}
    for row, vehicle in enumerate(operations.vehicle):
        if row not in operations.retry_of:
            if (wait_s := last_wait_s.pop(vehicle, 0.0)) >= _HELD_UP_S_MIN:
                held_up_s[vehicle] += wait_s
            due_s = operations.intended_ns[row] / 1e9
            yield row, max(0.0, due_s - held_up_s[vehicle]) if vehicle in held_up_s else due_s
        if vehicle >= 0:
            last_wait_s[vehicle] = (operations.done_ns[row] - operations.first_due_ns(row)) / 1e9
