"""Finds the periods in which a node of a virtual run may have been down, also where no fault of the scenario says so."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from math import inf

from sim.audit.reading.history import Operation
from sim.audit.reading.run_metadata import RunMetadata


class WholeHistory:
    """All operations of a run, in no particular order. A long run's operations are read from disk at each pass."""

    def __init__(self, metadata: RunMetadata, read: Callable[[], Iterable[Operation]]) -> None:
        self.metadata = metadata
        self._read = read

    def __iter__(self) -> Iterator[Operation]:
        return iter(self._read())

    @cached_property
    def downtimes(self) -> Downtimes:
        """The run's downtimes, which are found when a check first needs them."""
        return Downtimes(self)


class Downtimes:
    """The periods from the end of each process of a node until the node has answered a later request."""

    def __init__(self, history: WholeHistory) -> None:
        ends_ns: defaultdict[str | None, dict[int, int]] = defaultdict(dict)
        for gauge in history.metadata.gauges:
            ends_ns[gauge.node][gauge.line] = gauge.time_ns
        lines = {node_id: list(ends) for node_id, ends in ends_ns.items()}

        # The first success of each process, by the node and by the number of its processes that had ended before.
        firsts: dict[tuple[str | None, int], Operation] = {}
        last_line = -1
        for operation in history:
            last_line = max(last_line, operation.index)
            if operation.outcome == "ok":
                process = operation.node, bisect_left(lines.get(operation.node, ()), operation.index)
                if process not in firsts or operation.index < firsts[process].index:
                    firsts[process] = operation

        self._periods: defaultdict[str | None, list[tuple[int, float]]] = defaultdict(list)
        for node_id, ends in ends_ns.items():
            up_ns = inf
            for ended, (line, down_ns) in reversed(list(enumerate(ends.items(), 1))):
                if (first := firsts.get((node_id, ended))) is not None:
                    up_ns = first.end_ns or 0
                if line < last_line:  # otherwise the run has stopped the node
                    self._periods[node_id].append((down_ns, up_ns))

    def overlaps(self, node_id: str, from_ns: float, until_ns: float) -> bool:
        """Whether a node may have been down at some time of a period."""
        return any(down_ns <= until_ns and from_ns <= up_ns for down_ns, up_ns in self._periods.get(node_id, ()))
