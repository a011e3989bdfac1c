"""The load of a run: when the first attempts of requests and the calls of stations were due, and when they ended."""

from array import array
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from sim.measure.columns import column
from sim.measure.recording import Recording
from sim.scenario.quantities import WRITER_SUFFIX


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


@dataclass(slots=True)
class Demand:
    """The times of a set of requests. After ``sort``, each series is in order by itself."""

    due_s: array[float] = column("d")
    done_s: array[float] = column("d")
    of_crowds_s: array[float] = column("d")
    """The times in ``due_s`` that belong to crowds, and so are no chance."""

    def add(self, due_s: float, done_s: float, *, is_of_crowd: bool = False) -> None:
        """Add a request."""
        self.due_s.append(due_s)
        self.done_s.append(done_s)
        if is_of_crowd:
            self.of_crowds_s.append(due_s)

    def sort(self) -> None:
        """Put the times in order."""
        for times_s in (self.due_s, self.done_s, self.of_crowds_s):
            times_s[:] = array("d", sorted(times_s))


@dataclass(slots=True)
class Load:
    """The requests of a run, as a whole and by resource."""

    whole: Demand = field(default_factory=Demand)
    by_resource: defaultdict[str, Demand] = field(default_factory=lambda: defaultdict(Demand))
    """For a writer, the changes of its node's points. For a node, these changes, and its part of all requests."""
    arrivals: Demand = field(default_factory=Demand)
    """The first request of each vehicle."""
    users: Mapping[Period, float] = field(default_factory=dict)
    """The number of users in each step of a closed model."""


def load_of(
    recording: Recording,
    node_ids: Sequence[str],
    calls_s: Mapping[str, Sequence[float]],
    users: Mapping[Period, float],
    left_out: Collection[int] = (),
) -> Load:
    """Return a run's load without the rows ``left_out``. ``calls_s`` has the times of the stations' calls by node."""
    operations = recording.operations
    owners = list(operations.nodes)
    read = operations.functions.get("read")
    of_crowds = {row for crowds in recording.crowd_rows.values() for rows in crowds.values() for row in rows}
    load = Load(users=users)
    arrived = set()
    for row, due_ns in enumerate(operations.intended_ns):
        if row in operations.retry_of or row in left_out:
            continue
        due_s = due_ns / 1e9
        done_s = max(due_ns, operations.done_ns[row]) / 1e9
        # Requests are dealt out evenly, because clients avoid a node during a fault, which is no peak at the others.
        resources = {node_ids[row % len(node_ids)]}
        if operations.function[row] != read:
            owner = owners[operations.owner[row]]
            resources |= {owner, owner + WRITER_SUFFIX}
        for demand in (load.whole, *(load.by_resource[name] for name in resources)):
            demand.add(due_s, done_s, is_of_crowd=row in of_crowds)
        if (vehicle := operations.vehicle[row]) >= 0 and vehicle not in arrived:
            arrived.add(vehicle)
            load.arrivals.add(due_s, due_s)
    for node_id, times_s in calls_s.items():
        for demand in (load.whole, load.by_resource[node_id], load.by_resource[node_id + WRITER_SUFFIX]):
            demand.due_s.extend(times_s)
            demand.done_s.extend(times_s)
    for demand in (load.whole, load.arrivals, *load.by_resource.values()):
        demand.sort()
    return load
