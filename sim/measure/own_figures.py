"""The figures that a user's behaviours have recorded under names of their own, with ``Car.record``."""

from array import array
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from math import ceil, fsum

from sim.measure.columns import column
from sim.scenario.limits.terms import quantile_of
from sim.util.statistics.samples import percentile

_STEPS_MAX = 60
_CURVES = ("p50", "p95", "max")
_CHART_DIGITS = 9


@dataclass(slots=True)
class Samples:
    """The values of one figure, each with the history's time at which the value was recorded."""

    at_s: array[float] = column("d")
    values: array[float] = column("d")

    def add(self, at_s: float, value: float) -> None:
        """Add a value."""
        self.at_s.append(at_s)
        self.values.append(value)

    def ordered(self, from_s: float, until_s: float) -> list[float]:
        """Return the values of a period, from the lowest to the highest."""
        return sorted(value for at_s, value in zip(self.at_s, self.values, strict=True) if from_s <= at_s < until_s)


def statistic(function: str, ordered: Sequence[float]) -> float | None:
    """Return a function of ordered values, by its name in limits. Only ``count`` and ``sum`` exist without values."""
    if function == "count":
        return len(ordered)
    if function == "sum":
        return fsum(ordered)
    if not ordered:
        return None
    share = quantile_of(function)
    return fsum(ordered) / len(ordered) if share is None else percentile(ordered, share)


@dataclass(frozen=True, slots=True)
class OwnFigure:
    """The statistics of one figure over the whole run, and its course over time."""

    name: str
    """The name without ``own.``."""
    count: int
    sum: float
    mean: float
    min: float
    p50: float
    p95: float
    p99: float
    max: float
    step_s: int
    """Length of a step of ``curves`` in the history's time."""
    curves: dict[str, list[float | None]]
    """``p50``, ``p95`` and ``max`` of each step. A figure whose values are all equal is a counter, and has only ``sum``."""


def own_figures(recorded: Mapping[str, Samples], load_s: float) -> list[OwnFigure]:
    """Return the figures in the order of their names. All curves have the same steps, and cover at least the load."""
    span_s = max([load_s, *(max(samples.at_s) for samples in recorded.values())])
    step_s = max(1, ceil(span_s / _STEPS_MAX))
    return [_figure(name, recorded[name], step_s, max(1, ceil(span_s / step_s))) for name in sorted(recorded)]


def _figure(name: str, samples: Samples, step_s: int, steps: int) -> OwnFigure:
    by_step: list[list[float]] = [[] for _ in range(steps)]
    for value, at_s in sorted(zip(samples.values, samples.at_s, strict=True)):
        by_step[min(steps - 1, int(at_s / step_s))].append(round(value, _CHART_DIGITS))
    ordered = sorted(samples.values)
    functions = ("sum",) if ordered[0] == ordered[-1] else _CURVES
    return OwnFigure(
        name=name,
        count=len(ordered),
        sum=fsum(ordered),
        mean=fsum(ordered) / len(ordered),
        min=ordered[0],
        p50=percentile(ordered, 0.5),
        p95=percentile(ordered, 0.95),
        p99=percentile(ordered, 0.99),
        max=ordered[-1],
        step_s=step_s,
        curves={function: [statistic(function, values) for values in by_step] for function in functions},
    )
