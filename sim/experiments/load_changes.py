"""Judges the figures of two single runs of a load test (docs/guides/sweep_and_compare.md).

Two virtual runs with one seed are a *repeat*: only the few requests behind a percentile make a difference doubtful.
Other runs also differ by the machine's noise or by their arrivals, and neighbouring requests share such luck. Their
loads are therefore cut into blocks of time, which are compared in pairs. Blocks would average away a regression in one
short stretch, so stretches are searched separately.
"""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from math import inf

from sim.experiments.changes import BETTER, UNCLEAR, WORSE, Change, verdict_of
from sim.experiments.load_measures import (
    CONFIDENCE,
    SERVED,
    Tolerances,
    latency_measure,
    main_measure,
    rate_note,
)
from sim.experiments.measuring import DECIDED, DOUBLE_BOOKINGS, ERRORS, REQUESTS_MIN, SENT, Measure
from sim.measure.columns import Operations
from sim.measure.latency import ALL
from sim.measure.request_figures import RequestFigures, Requests
from sim.measure.throughput import RequestTimes, counted_rows
from sim.report.model import Report
from sim.scenario.quantities import VEHICLES
from sim.statistics.estimate import Estimate, paired_difference
from sim.statistics.ratios import percentile_difference, ratio_difference, share_difference
from sim.statistics.samples import percentile
from sim.wording import duration

_BLOCKS = 10
_BLOCKS_MIN = 5
_STRETCH_S = 1.0
_STRETCH_REQUESTS = 10
"""A stretch lasts at least ``_STRETCH_S``, and has at least so many requests."""
_STRETCH_FACTOR = 2.0
_LATE_MS_MIN = 1.0
"""Lateness of the load generator that timers cause even on an idle machine."""
_MACHINE_NOISE_MS = 10.0
"""Latency that other work on a real machine may add to the requests of a whole stretch."""
_GROSS_TOLERANCE = 4.0
_GROSS_MS = 100.0
"""A percentile of the whole run that has risen by this multiple of itself, and this much more, needs no blocks."""


@dataclass(frozen=True, slots=True)
class LoadRun:
    """A run of a load test, with its requests."""

    report: Report
    requests: Requests
    operations: Operations
    figures: dict[str, float | None]
    """The run's measures by name."""

    @property
    def generator_cpu_s(self) -> float:
        """The CPU time that the load generator needed for a request; 0 if that is unknown."""
        cpu_s = sum(used.cpu_s for used in self.report.resources if used.name.startswith(VEHICLES))
        return cpu_s / self.requests.total.outcomes.offered

    def of_kind(self, kind: str) -> RequestFigures:
        """Return the report's figures of one kind of request, or of all."""
        return self.requests.total if kind == ALL else self.requests.by_kind[kind]


class _Latencies:
    """The latencies of a run's decided requests of one kind, by due time. Errors are often quick, and are judged apart."""

    def __init__(self, run: LoadRun, kind: str) -> None:
        operations = run.operations
        of_kind = range(len(operations)) if kind == ALL else operations.rows_of(kind)
        rows = sorted(counted_rows(operations, "goodput", of_kind), key=operations.intended_ns.__getitem__)
        self.due_s = [operations.intended_ns[row] / 1e9 for row in rows]
        self._ms = [(operations.done_ns[row] - operations.intended_ns[row]) / 1e6 for row in rows]

    def between(self, from_s: float, until_s: float) -> list[float]:
        """Return the sorted latencies of the requests that were due in a period."""
        return sorted(self._ms[bisect_left(self.due_s, from_s) : bisect_left(self.due_s, until_s)])

    def stretches(self) -> Iterator[tuple[float, float]]:
        """Yield the start and the end of each stretch. A short remainder overlaps the stretch before."""
        first = 0
        while first < len(self.due_s):
            from_s = self.due_s[max(0, min(first, len(self.due_s) - _STRETCH_REQUESTS))]
            first = max(first + _STRETCH_REQUESTS, bisect_left(self.due_s, from_s + _STRETCH_S))
            yield from_s, self.due_s[first] if first < len(self.due_s) else self.due_s[-1] + _STRETCH_S


@dataclass(frozen=True, slots=True)
class LoadComparison:
    """Two runs of a load test, and the tolerance that the user has given, if any."""

    label: str
    before: LoadRun
    after: LoadRun
    given_tolerance: float | None = None

    @property
    def tolerances(self) -> Tolerances:
        """The tolerances for these runs."""
        early_ms, late_ms = (run.report.generator.late_ms_p99 or 0.0 for run in (self.before, self.after))
        busier = late_ms / max(early_ms, _LATE_MS_MIN)
        early_s = self.before.generator_cpu_s
        slower = self.after.generator_cpu_s / early_s if early_s else 1.0
        return Tolerances.of(self.given_tolerance, is_real=not self._is_virtual, busier=busier, slower=slower)

    @property
    def _is_virtual(self) -> bool:
        return self.after.report.run.is_virtual

    @property
    def _is_repeat(self) -> bool:
        return self._is_virtual and self.before.report.run.seed == self.after.report.run.seed

    def changes(self) -> Iterator[Change]:
        """Yield the changes of the rate, the errors, the double bookings, the latencies, and the share that charged."""
        yield self._rate()
        yield self._errors()
        yield self._double_bookings()
        for kind in (ALL, *(kind for kind in self.after.requests.by_kind if kind in self.before.requests.by_kind)):
            early, late = (_Latencies(run, kind) for run in (self.before, self.after))
            yield from filter(None, (self._latency(kind, percent, early, late) for percent in REQUESTS_MIN))
            if (stretch := self._worst_stretch(kind, early, late)) is not None:
                yield stretch
        if (served := self._served()) is not None:
            yield served

    def _change(self, what: Measure, before: float, after: float, found: Estimate | str) -> Change:
        """Return a figure's change. ``found`` is the difference, or the reason why the difference can't be judged."""
        if isinstance(found, str) and self._is_repeat and before == after:
            found = Estimate(0.0, None, 1)
        if isinstance(found, str):
            unknown = Estimate(after - before, None, 1)
            return Change(self.label, what, before, after, unknown, paired=False, verdict=UNCLEAR, note=found)
        allowed = self.tolerances.of_measure(what) * before
        verdict = verdict_of(found, what.better, allowed, allowed)
        return Change(self.label, what, before, after, found, paired=False, verdict=verdict)

    def _latency(self, kind: str, percent: int, early: _Latencies, late: _Latencies) -> Change | None:
        before, after = (getattr(run.of_kind(kind), f"p{percent}_ms") for run in (self.before, self.after))
        if before is None or after is None:
            return None
        share = percent / 100
        needed = REQUESTS_MIN[percent]
        fewest = min(len(early.due_s), len(late.due_s))
        found: Estimate | str = f"needs {needed} decided requests, and a run has {fewest}"
        if fewest >= needed and not self._is_repeat:
            edges = _edges([*early.due_s, *late.due_s], min(_BLOCKS, fewest * _BLOCKS_MIN // needed))
            blocks = ((early.between(*period), late.between(*period)) for period in pairwise(edges))
            pairs = [(percentile(one, share), percentile(other, share)) for one, other in blocks if one and other]
            found = f"needs requests at {_BLOCKS_MIN} different times, and the runs have {len(pairs)} in common"
            if len(pairs) >= _BLOCKS_MIN:
                found = ratio_difference(before, after, pairs, CONFIDENCE)
        what = latency_measure(kind, percent)
        if fewest >= needed:
            of_whole = percentile_difference(early.between(-inf, inf), late.between(-inf, inf), share, CONFIDENCE)
            # A few stalls raise a tail in too few blocks for an interval.
            is_gross = of_whole.low > max(_GROSS_TOLERANCE, self.tolerances.of_measure(what)) * before + _GROSS_MS
            found = of_whole.around(after - before) if self._is_repeat or is_gross else found
        return self._change(what, before, after, found)

    def _worst_stretch(self, kind: str, early: _Latencies, late: _Latencies) -> Change | None:
        """Return the stretch whose median is furthest above twice the baseline's p90 around that time, if there is one."""
        factor = max(_STRETCH_FACTOR, 1 + self.tolerances.usual)
        noise_ms = 0.0 if self._is_virtual else _MACHINE_NOISE_MS
        found = []
        for from_s, until_s in late.stretches():
            now = late.between(from_s, until_s)
            then = early.between(from_s, until_s)
            around = early.between(from_s - _STRETCH_S, until_s + _STRETCH_S)
            has_like_load = min(len(now), len(around)) >= _STRETCH_REQUESTS and len(now) <= 3 * len(then)
            if has_like_load and percentile(now, 0.5) > factor * percentile(around, 0.9) + noise_ms:
                found.append((percentile(now, 0.5), percentile(then, 0.5), from_s, until_s))
        if not found:
            return None
        after, before, from_s, until_s = max(found)
        median = latency_measure(kind, 50)
        scale = self.after.report.run.scale
        title = f"{median.title} from {duration(from_s * scale)} to {duration(until_s * scale)}"
        what = replace(median, name=f"stretch_{median.name}", title=title, meaning="Median of the worst short stretch.")
        return Change(self.label, what, before, after, Estimate(after - before, None, 1), paired=False, verdict=WORSE)

    def _errors(self) -> Change:
        early, late = (run.requests.total.outcomes for run in (self.before, self.after))
        before, after = (outcomes.errors / outcomes.offered for outcomes in (early, late))
        found = share_difference(early.errors, early.offered, late.errors, late.offered, CONFIDENCE)
        if self._is_repeat and not early.errors:
            found = Estimate(after, None, 1)
        change = self._change(main_measure(ERRORS), before, after, self._why_too_few() or found)
        # The errors of a fault come together, and their number follows the time that a restart happens to take.
        is_moderate = max(before, after) < 2 * min(before, after)
        if change.verdict in (BETTER, WORSE) and is_moderate and not self._is_repeat:
            by_blocks = paired_difference(_error_shares(self.before), _error_shares(self.after))
            if by_blocks is not None and by_blocks.holds(0):
                return replace(change, difference=by_blocks.around(after - before), verdict=UNCLEAR)
        return change

    def _rate(self) -> Change:
        before, after = (run.figures[DECIDED] or 0.0 for run in (self.before, self.after))
        has_same_users = 0 < self.before.report.run.users == self.after.report.run.users
        other_load = "" if has_same_users else rate_note(self.before.figures[SENT], self.after.figures[SENT])
        found: Estimate | str = self._why_too_few() or other_load
        if not found:
            pairs = [pair for pair in zip(_decisions(self.before), _decisions(self.after), strict=True) if all(pair)]
            has_interval = len(pairs) >= _BLOCKS_MIN and not self._is_repeat
            exact = Estimate(after - before, None, 1)
            found = ratio_difference(before, after, pairs, CONFIDENCE) if has_interval else exact
        return self._change(main_measure(DECIDED).for_load(self.after.report.load_s), before, after, found)

    def _double_bookings(self) -> Change:
        before, after = (run.report.promises["P1"].double_bookings for run in (self.before, self.after))
        found = Estimate(after - before, None, 1)
        if before and after and not self._is_repeat:  # as of two Poisson counts
            found = replace(found, half_width=3 * (before + after) ** 0.5)
        return self._change(main_measure(DOUBLE_BOOKINGS), before, after, found)

    def _served(self) -> Change | None:
        early, late = (run.report.service for run in (self.before, self.after))
        if early is None or late is None or not (early.served and late.vehicles):
            return None
        before, after = (service.served / service.vehicles for service in (early, late))
        found = share_difference(early.served, early.vehicles, late.served, late.vehicles, CONFIDENCE)
        if self._is_repeat:  # The same drivers came in both runs.
            found = Estimate(after - before, None, 1)
        return self._change(main_measure(SERVED), before, after, found)

    def _why_too_few(self) -> str:
        fewest = min(run.requests.total.outcomes.offered for run in (self.before, self.after))
        return f"needs {REQUESTS_MIN[50]} requests, and a run has {fewest}" if fewest < REQUESTS_MIN[50] else ""


def _edges(due_s: Sequence[float], blocks: int) -> list[float]:
    """Return the edges of blocks of time with about as many requests each. Requests of one moment stay together."""
    ordered = sorted(due_s)
    return [*sorted({ordered[len(ordered) * block // blocks] for block in range(blocks)}), inf]


def _tenths(run: LoadRun) -> Iterator[tuple[float, float]]:
    return pairwise(run.report.load_s * block / _BLOCKS for block in range(_BLOCKS + 1))


def _decisions(run: LoadRun) -> list[float]:
    """Return the decisions a second in each tenth of the load."""
    times = RequestTimes(run.operations, "goodput")
    return [times.rate(*period) for period in _tenths(run)]


def _error_shares(run: LoadRun) -> list[float]:
    """Return the share of errors in each tenth of the load."""
    errors = RequestTimes(run.operations, "errors")
    sent = RequestTimes(run.operations, "offered")
    return [errors.count(*period) / max(1, sent.count(*period)) for period in _tenths(run)]
