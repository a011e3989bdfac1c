"""The figures of limits while a run goes on. Each look at a figure costs only the requests since the last look."""

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from math import inf, nextafter

from sim.measure.limits.figures import Measured
from sim.measure.request_table import selected
from sim.measure.throughput import RequestTimes, counted_rows
from sim.scenario.limits.terms import OF_REQUESTS, TOTAL_LATENCY, Figure, quantile_of
from sim.util.statistics.running import RunningStatistic

_Key = tuple[str, Figure, bool]


@dataclass(slots=True)
class LiveMeasured(Measured):
    """Keeps running totals of the figures that were looked up. Copies of an instance share the totals."""

    is_live: bool = True
    _seen: Counter[object] = field(default_factory=Counter)
    """How many requests, or waits of a group of vehicles, each total includes."""
    _counts: Counter[_Key] = field(default_factory=Counter)
    _request_times: dict[_Key, RequestTimes] = field(default_factory=dict)
    _statistics: defaultdict[Figure, RunningStatistic] = field(default_factory=lambda: defaultdict(RunningStatistic))

    def _new_rows(self, key: _Key) -> Sequence[int]:
        """Return the requests that a total doesn't include yet, and note that it includes them from now on."""
        operations = self.recording.operations
        rows = operations.completed if self.skips_in_flight else range(len(operations))
        first = self._seen[key]
        self._seen[key] = len(rows)
        return rows[first:]

    def due_count(self, figure: Figure) -> int:
        """Add the new requests to a count, and return the count."""
        figure = replace(figure, function=None)
        key = "due", figure, self.skips_in_flight
        self._counts[key] += Measured(self.recording, rows=self._new_rows(key)).due_count(figure)
        return self._counts[key]

    def request_times(self, figure: Figure) -> RequestTimes:
        """Add the new requests to a count's times, and return the times."""
        operations = self.recording.operations
        key = "times", figure, self.skips_in_flight
        if key not in self._request_times:
            self._request_times[key] = RequestTimes(operations, figure.name, ())
        self._request_times[key].add(selected(operations, figure.selection, self._new_rows(key)))
        return self._request_times[key]

    def _of_distribution(self, figure: Figure) -> float | None:
        assert figure.function is not None
        statistic = self._statistics[figure]
        statistic.extend(self._new_times(figure) if figure.name in OF_REQUESTS else self._new_waits(figure))
        return statistic.value(quantile_of(figure.function))

    def _new_times(self, figure: Figure) -> Sequence[float]:
        rows = self._new_rows(("distribution", figure, True))
        if figure.name == TOTAL_LATENCY:  # a retry may still follow any other response
            rows = list(counted_rows(self.recording.operations, "goodput", rows))
        return Measured(self.recording, rows=rows, are_last_attempts=True).times_ms(figure)

    def _new_waits(self, figure: Figure) -> Sequence[float]:
        found: list[float] = []
        for group, waits_s in self.waits_s(figure).items():
            found += waits_s[self._seen[figure, group] :]
            self._seen[figure, group] = len(waits_s)
        return found

    def _rate_of_load(self, times: RequestTimes, from_s: float, until_s: float) -> float:
        is_load_over = until_s < self.recording.duration_s
        return times.rate(from_s, self._last_response_s(0) if is_load_over else nextafter(until_s, inf))

    def _last_response_s(self, due_from_s: float) -> float:  # noqa: ARG002 - the newest answer is the last of any span
        operations = self.recording.operations
        return nextafter(operations.done_ns[operations.completed[-1]] / 1e9, inf) if operations.completed else 0.0
