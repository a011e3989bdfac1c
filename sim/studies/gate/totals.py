"""Judges the figures that only a whole run has, and tells a busier machine from the load generator's figures."""

from collections.abc import Iterator, Sequence
from statistics import fmean
from typing import NamedTuple

from sim.measure.observations import Observations
from sim.studies.gate.findings import Finding


class _Total(NamedTuple):
    title: str
    unit: str
    is_more_better: bool = False
    margin: float = 0.0


_TOTALS = {
    "played_share": _Total(
        "share of the load that was played before a limit ended the run", "share", is_more_better=True
    ),
    "decided_per_s": _Total("rate of decided requests", "a second", is_more_better=True),
    "cpu_ms_per_request": _Total("busiest node's CPU time for a request", "ms", margin=1),
    "peak_memory_mb": _Total("largest node's memory", "MB", margin=20),
}
_FACTOR = 1.5
"""A total has no blocks that could show its scatter, so only a change by this factor counts."""
_TIMER_LATENESS_MS = 1.0
"""Timers are about so late on an idle machine, so that the ratio of smaller delays means nothing."""


def worse_totals(before: Sequence[Observations], after: Sequence[Observations], tolerance: float) -> Iterator[Finding]:
    """Yield a finding for each total that is far worse. Both sides must have played the same load."""
    for name, total in _TOTALS.items():
        early = _mean(before, name)
        late = _mean(after, name)
        if early is None or late is None:
            continue
        good, bad = (late, early) if total.is_more_better else (early, late)
        if bad > max(_FACTOR, 1 + tolerance) * good + total.margin:
            yield Finding.of_total(name, total.title, total.unit, early, late)


def machine_slowdown(before: Sequence[Observations], after: Sequence[Observations]) -> float:
    """Return by which factor the load generator, which does the same work in both runs, was slower in the later runs."""
    factors = [1.0]
    for name, least in (("generator_ms_per_request", 0), ("generator_late_ms", _TIMER_LATENESS_MS)):
        if (early := _mean(before, name)) and (late := _mean(after, name)):
            factors.append((late + least) / (early + least))
    return max(factors)


def _mean(runs: Sequence[Observations], name: str) -> float | None:
    values = [run.totals[name] for run in runs if name in run.totals]
    return fmean(values) if values else None
