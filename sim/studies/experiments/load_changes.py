"""Judges the figures of two runs or two sweeps of a load test (docs/guides/sweep_and_compare.md).

1. Each figure gets an interval from pairs of samples: replications, or blocks of a single run's requests.
2. A figure whose total is beyond its *floor* is worse whatever the interval says, because a stall widens that interval.
3. Blocks would average away a regression in one short stretch, so single runs are searched for such a stretch.
"""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from math import inf
from statistics import fmean

from sim.measure.load_samples import ACCEPTED, DECIDED, ERRORS, GRANTED, PLAYED, Series
from sim.studies.experiments.changes import BETTER, UNCLEAR, WORSE, Change, verdict_of
from sim.studies.experiments.comparison_sides import Side
from sim.studies.experiments.load_measures import (
    MAIN_FIGURES,
    OF_ALL_REQUESTS,
    OF_KINDS,
    RUN_FIGURES,
    LoadFigure,
    Tolerances,
    figure_of,
)
from sim.studies.experiments.measuring import (
    DOUBLE_BOOKINGS,
    MEAN_CPU,
    MEMORY,
    MILLISECONDS,
    PER_HOUR,
    SECONDS,
    SHARE,
    Measure,
)
from sim.util.statistics.estimate import Estimate, estimate
from sim.util.statistics.ratios import count_difference, ratio_difference, share_difference
from sim.util.statistics.samples import percentile
from sim.util.wording import duration

_FLOOR_SAMPLES = 30
_FLOOR_SAMPLES_REAL = 100
"""The numbers of samples that a floor needs at most. With few requests, one hiccup of a real machine would be the p99."""
_BURST = 5
"""The number of a group's requests that count as one sample, because a driver who fails tries again."""
_MIX_MARGIN_MS = 50
"""Latency that another mix of kinds and outcomes may add to a percentile of all requests."""
_AFTER_GAIN = 0.5
"""Least tolerance of latencies after a large gain. Requests that no longer fail or stall compete with the others."""
_OF_WHOLE_LOAD = (*MAIN_FIGURES, *OF_ALL_REQUESTS, GRANTED, PLAYED)
"""The figures whose large but unclear change makes the outcome ``UNCLEAR``."""
_BLOCKS = 10
_BLOCKS_MIN = 5
_STRETCH_S = 1.0
_STRETCH_REQUESTS = 10
"""A stretch lasts at least ``_STRETCH_S``, and has at least so many requests."""
_MACHINE_NOISE_MS = 10.0
"""Latency that other work on a real machine may add to the requests of a whole stretch."""


@dataclass(frozen=True, slots=True)
class _Sample:
    """One figure on one side: the value of each replication, and the number of samples in all replications."""

    values: list[float]
    count: float

    @property
    def total(self) -> float:
        return fmean(self.values)


@dataclass(frozen=True, slots=True)
class LoadComparison:
    """One setting of a load test, before and after."""

    before: Side
    after: Side
    tolerances: Tolerances
    confidence: float
    given_tolerance: float = 0.0
    """The tolerance that the user has given, which also lowers the floors."""

    def changes(self) -> list[Change]:
        """Return the change of each figure that both sides have, and any slow stretches if no figure is worse."""
        figures = list(self._figures())
        changes = [self._change(figure, self.tolerances) for figure in figures]
        gains = [change for change in changes if change.verdict == BETTER]
        if any(gain.measure.better > 0 for gain in gains):
            figures = list(map(_for_another_mix, figures))
        if gains:
            tolerances = self.tolerances.widened(_AFTER_GAIN) if any(map(_is_large, gains)) else self.tolerances
            changes = [
                self._change(figure, tolerances)
                if change.verdict == WORSE and change.measure.unit == MILLISECONDS
                else change
                for figure, change in zip(figures, changes, strict=True)
            ]
        changes = _without_cost_of_more_work(changes)
        if any(change.verdict == WORSE for change in changes):
            return changes
        judged = (
            change.measure
            for figure, change in zip(figures, changes, strict=True)
            if figure.has_interval and not change.note
        )
        stretches = (self._worst_stretch(what) for what in judged if what.name.endswith("p50_ms"))
        return [*changes, *filter(None, stretches)]

    def _figures(self) -> Iterator[LoadFigure]:
        """Yield the figures that both sides have."""
        early, late = (
            {name: None for run in side.runs for name in run.load_totals} for side in (self.before, self.after)
        )
        of_groups = [name for name in early if name in late and name not in RUN_FIGURES]
        has_groups = any(name.endswith(ACCEPTED) for name in of_groups)
        for name in (*RUN_FIGURES, *of_groups):
            both = _sample(self.before, name), _sample(self.after, name)
            has_row = any(side.count for side in both) or name == DOUBLE_BOOKINGS
            is_replaced = has_groups and name in OF_KINDS
            if all(side.values for side in both) and has_row and not is_replaced and (figure := figure_of(name)):
                yield figure

    @property
    def _has_same_load(self) -> bool:
        return not self.before.load_hashes.isdisjoint(self.after.load_hashes)

    @property
    def _has_same_seeds(self) -> bool:
        return sorted(run.seed for run in self.before.runs) == sorted(run.seed for run in self.after.runs)

    @property
    def _is_repeat(self) -> bool:
        """Whether the same vehicles came to nodes in virtual time, so that neither arrivals nor a machine add noise."""
        is_alike = self.before.version == self.after.version and self._has_same_load
        return is_alike and self._has_same_seeds and not self.after.is_real

    def _change(self, figure: LoadFigure, tolerances: Tolerances) -> Change:
        """Judge a figure by its interval, and then by its floor."""
        what = figure.measure.for_load(self.after.load_s, self.after.scale)
        early = _sample(self.before, what.name)
        late = _sample(self.after, what.name)
        exact = Estimate(late.total - early.total, None, 1)
        is_paired = self._has_same_seeds and len(late.values) > 1
        unjudged = Change(self.before.label, what, early.total, late.total, exact, is_paired, UNCLEAR)
        if note := self._why_incomparable(what, exact.value):
            return replace(unjudged, note=note)

        # If a rate has fallen to nearly nothing, the few requests that are left are the finding.
        samples = (max if what.unit == PER_HOUR else min)(early.count, late.count)
        is_counted = figure.has_interval or figure.samples_min
        by_counts = self._chance_of_counts(what, early, late) if is_counted else None
        without_pairs = exact if self._is_repeat else by_counts if self.after.load_run else None
        if samples < figure.samples_min:
            counted = "decided requests" if what.unit == MILLISECONDS else "requests or vehicles"
            change = replace(unjudged, note=f"needs {figure.samples_min} {counted}, and a side has {samples:.0f}")
        elif not figure.has_interval:
            change = unjudged
        elif found := self._interval(figure, early, late, samples) or without_pairs:
            allowed = tolerances.of_measure(what) * early.total
            change = replace(unjudged, difference=found, verdict=verdict_of(found, what.better, allowed, allowed))
        else:
            lacking = "samples from five different times" if self.after.load_run else "two replications on each side"
            change = replace(unjudged, note=f"needs {lacking}")

        needed = min(figure.samples_min, _FLOOR_SAMPLES_REAL if self.after.is_real else _FLOOR_SAMPLES)
        may_be_chance = samples < needed or (by_counts is not None and by_counts.holds(0))
        if may_be_chance or change.verdict != UNCLEAR:
            return change
        worsened = -what.better * exact.value
        floor = self._floor(figure, early.total)
        if self._is_edge_of_stall(what, min(early.total, late.total), figure):
            return change
        if worsened > floor:
            return replace(unjudged, verdict=WORSE)
        if -worsened > self._floor(figure, late.total):
            return replace(unjudged, verdict=BETTER)
        return replace(change, is_suspect=what.name in _OF_WHOLE_LOAD and worsened > floor / 2)

    def _is_edge_of_stall(self, what: Measure, lower_ms: float, figure: LoadFigure) -> bool:
        """Whether two runs have about as many far slower requests, so that luck decides if a tail is among those requests."""
        if not what.name.endswith(("p95_ms", "p99_ms")) or (both := self._series(what.name)) is None:
            return False
        far_ms = lower_ms + self._floor(figure, lower_ms)
        fewer, more = sorted(fmean(value > far_ms for value in series.values) for series in both)
        return more < 2 * fewer

    def _why_incomparable(self, what: Measure, difference: float) -> str:
        """Return why a figure says nothing about the nodes; empty if the figure can be judged."""
        depends_on_load = what.unit == PER_HOUR or what.name in (PLAYED, MEAN_CPU, MEMORY)
        if depends_on_load and not (self._has_same_load and self.before.scale == self.after.scale):
            return "the loads differ, or the baseline is a sweep of an older version"
        if what.unit == PER_HOUR and _sample(self.before, PLAYED).count + _sample(self.after, PLAYED).count:
            return "a limit ended a run early"
        more_doubles = _sample(self.after, DOUBLE_BOOKINGS).count - _sample(self.before, DOUBLE_BOOKINGS).count
        if what.better > 0 and more_doubles < 0:
            return "the baseline granted more double bookings"
        if what.better > 0 and more_doubles > 0 and difference > 0:
            return "the gain came with more double bookings"
        return ""

    def _floor(self, figure: LoadFigure, value: float) -> float:
        """Return the worsening beyond which a figure with this value is far worse."""
        return abs(value) * max(figure.floor_share, self.given_tolerance) + figure.floor_margin

    def _chance_of_counts(self, what: Measure, early: _Sample, late: _Sample) -> Estimate | None:
        """Return the difference of a share or a count, with the interval that the numbers of samples alone cause.

        Return None for a time, and for anything new in a repeat, in which the first error is no chance.
        """
        if what.unit in (MILLISECONDS, SECONDS) or (self._is_repeat and not early.total):
            return None
        burst = _BURST if ":" in what.name else 1
        if what.unit == SHARE:
            return share_difference(early.total, early.count / burst, late.total, late.count / burst, self.confidence)
        return count_difference(early.total, early.count / burst, late.total, late.count / burst)

    def _interval(self, figure: LoadFigure, early: _Sample, late: _Sample, samples: float) -> Estimate | None:
        """Return a difference with its interval from pairs of samples; None if there are too few pairs."""
        what = figure.measure
        pairs = list(zip(early.values, late.values, strict=False))
        pairs_min = 2
        if (both := self._series(what.name)) is not None:
            blocks = min(_BLOCKS, int(samples * _BLOCKS_MIN / max(_FLOOR_SAMPLES, figure.samples_min)))
            parts = _interleaved(*both, blocks) if self._is_repeat else _by_time(*both, blocks)
            statistic = both[0].statistic
            pairs = [(statistic(one), statistic(other)) for one, other in parts if one and other]
            pairs_min = _BLOCKS_MIN
        if len(pairs) < pairs_min:
            return None
        if what.unit in (MILLISECONDS, PER_HOUR):  # their scatter grows with their size
            return ratio_difference(early.total, late.total, pairs, self.confidence)
        found = estimate([other - one for one, other in pairs], self.confidence)
        return found and found.around(late.total - early.total).within(*what.difference_bounds)

    def _series(self, name: str) -> tuple[Series, Series] | None:
        """Return the requests behind a figure of two single runs, if the figure is made of requests."""
        early = self.before.load_run
        late = self.after.load_run
        return (
            (early.series[name], late.series[name])
            if early and late and name in early.series.keys() & late.series.keys()
            else None
        )

    def _worst_stretch(self, median: Measure) -> Change | None:
        """Return the stretch whose median is furthest above twice the baseline's p90 around that time, if there is one."""
        if (both := self._series(median.name)) is None or self.before.load_run is None or self.after.load_run is None:
            return None
        early, late = both
        # Which requests a fault of the baseline hits is luck.
        faults_s = [
            (fault.broken.at_s, fault.mended.at_s if fault.mended else inf)
            for fault in self.before.load_run.report.faults
        ]
        factor = max(2, 1 + self.tolerances.usual)
        noise_ms = _MACHINE_NOISE_MS if self.after.is_real else 0.0
        found = []
        for from_s, until_s in _stretches(late.due_s):
            if any(begin_s < until_s and from_s < end_s for begin_s, end_s in faults_s):
                continue
            now = late.between(from_s, until_s)
            then = early.between(from_s, until_s)
            around = early.between(from_s - _STRETCH_S, until_s + _STRETCH_S)
            has_like_load = min(len(now), len(around)) >= _STRETCH_REQUESTS and len(now) <= 3 * len(then)
            if (
                has_like_load
                and percentile(now, 0.5) > factor * max(percentile(around, 0.9), percentile(then, 0.9)) + noise_ms
            ):
                found.append((percentile(now, 0.5), percentile(then, 0.5), from_s, until_s))
        if not found:
            return None
        after, before, from_s, until_s = max(found)
        scale = self.after.load_run.report.run.scale
        title = f"{median.title} from {duration(from_s * scale)} to {duration(until_s * scale)}"
        what = replace(median, name=f"stretch_{median.name}", title=title, meaning="Median of the worst short stretch.")
        exact = Estimate(after - before, None, 1)
        return Change(self.before.label, what, before, after, exact, paired=False, verdict=WORSE)


def _sample(side: Side, name: str) -> _Sample:
    """Return a figure of a side's runs, in the order of their seeds. A run that no limit ended played its whole load."""
    whole_load = {PLAYED: (side.load_s or 0.0, 0)}
    runs = (whole_load | run.load_totals for run in sorted(side.runs, key=lambda run: run.seed))
    totals = [totals[name] for totals in runs if name in totals]
    return _Sample([value for value, _ in totals], sum(count for _, count in totals))


def _is_large(gain: Change) -> bool:
    """Whether a gain is a quarter more work, or a latency that has halved."""
    if gain.measure.name.endswith(ERRORS):
        return 1 - gain.after > 1.25 * (1 - gain.before)
    return gain.after > 1.25 * gain.before if gain.measure.better > 0 else gain.before > 2 * gain.after


def _for_another_mix(figure: LoadFigure) -> LoadFigure:
    """Return how a figure is judged if more is accepted. Acceptances take longer than the refusals that they replace."""
    if figure.measure.name not in OF_ALL_REQUESTS | OF_KINDS:
        return figure
    return replace(figure, has_interval=False, floor_margin=max(figure.floor_margin, _MIX_MARGIN_MS))


def _without_cost_of_more_work(changes: list[Change]) -> list[Change]:
    """Leave worse latencies and CPU times unjudged if the baseline clearly did less than half of the work."""
    gains = (change for change in changes if change.measure.name in (DECIDED, PLAYED) and change.verdict == BETTER)
    if not any(gain.after > 2 * gain.before for gain in gains):
        return changes
    return [
        replace(change, verdict=UNCLEAR, is_suspect=False, note="the baseline did less than half of the work")
        if change.after > change.before and (change.measure.unit == MILLISECONDS or change.measure.name == MEAN_CPU)
        else change
        for change in changes
    ]


_Parts = Iterator[tuple[list[float], list[float]]]


def _by_time(early: Series, late: Series, blocks: int) -> _Parts:
    """Yield the values in blocks of time with about as many requests each. Neighbouring requests share their luck."""
    ordered = sorted([*early.due_s, *late.due_s])
    edges = sorted({ordered[len(ordered) * block // blocks] for block in range(blocks)})
    return ((early.between(*period), late.between(*period)) for period in pairwise([*edges, inf]))


def _interleaved(early: Series, late: Series, blocks: int) -> _Parts:
    """Yield the values in blocks that each cover the whole load, because no time of a repeat is luckier than another."""
    return ((sorted(early.values[first::blocks]), sorted(late.values[first::blocks])) for first in range(blocks))


def _stretches(due_s: Sequence[float]) -> Iterator[tuple[float, float]]:
    """Yield the start and the end of each stretch. A short remainder overlaps the stretch before."""
    first = 0
    while first < len(due_s):
        from_s = due_s[max(0, min(first, len(due_s) - _STRETCH_REQUESTS))]
        first = max(first + _STRETCH_REQUESTS, bisect_left(due_s, from_s + _STRETCH_S))
        yield from_s, due_s[first] if first < len(due_s) else due_s[-1] + _STRETCH_S
