"""Rate, latency and errors of the last seconds of a run on real nodes, for the terminal."""

from collections import deque
from collections.abc import Callable

from sim.measure.columns import Outcome, outcome_of
from sim.measure.recording import is_load
from sim.records.history import Json
from sim.runs.progress import Recent
from sim.util.statistics.samples import percentile

_WINDOW_NS = 2_000_000_000
_UNDECIDED = (Outcome.UNAVAILABLE, Outcome.UNKNOWN)


class RecentRequests:
    """Computes the figures of the load's latest requests from the lines of a history, while the lines are written."""

    def __init__(self) -> None:
        self._due_ns: dict[int, int] = {}
        """Due time of each open request, by process. A process has at most one open request."""
        self._ended_ns: deque[int] = deque()
        self._latencies_ns: deque[int] = deque()
        self._errors = 0

    def observer(self, other: Callable[[Json], None] | None) -> Callable[[Json], None]:
        """Return a callback that passes each line to ``record``, and to ``other`` if given."""
        if other is None:
            return self.record

        def both(line: Json) -> None:
            self.record(line)
            other(line)

        return both

    def record(self, line: Json) -> None:
        """Process a line of the history."""
        kind = line["type"]
        if kind == "invoke" and is_load(line):
            self._due_ns[line["process"]] = line["intended_ns"]
        elif (due_ns := self._due_ns.pop(line["process"], None)) is not None:
            self._ended_ns.append(line["time_ns"])
            self._latencies_ns.append(line["time_ns"] - due_ns)
            if kind != "ok" and outcome_of(kind, line.get("status"), line.get("error")) in _UNDECIDED:
                self._errors += 1

    def figures(self, now_ns: int) -> Recent:
        """Return the figures at a time of the history, and forget older requests."""
        while self._ended_ns and self._ended_ns[0] < now_ns - _WINDOW_NS:
            self._ended_ns.popleft()
            self._latencies_ns.popleft()
        p99_ms = percentile(sorted(self._latencies_ns), 0.99) / 1e6 if self._latencies_ns else None
        return Recent(len(self._ended_ns) * 1e9 / max(1, min(now_ns, _WINDOW_NS)), p99_ms, self._errors)
