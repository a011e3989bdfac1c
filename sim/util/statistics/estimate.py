"""Means and percentiles of replications with confidence intervals, and their differences."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from math import exp, fsum, inf, lgamma, log, log1p, sqrt
from statistics import fmean

_TINY = 1e-300
_TERMS_MAX = 10_000
_CLOSE = 1e-15
_HALVINGS = 200
"""Maximum number of bisection steps.

The bisection ends earlier, when the interval has reached the precision of floats.
"""


def cdf(t: float, df: float) -> float:
    """Return Student's t distribution function at ``t``, with ``df`` > 0 degrees of freedom, which need not be
    whole.
    """
    if df <= 0:
        raise ValueError(f"expected degrees of freedom above 0, found {df}")
    tail = 0.5 * _incomplete_beta(df / 2, 0.5, df / (df + t * t))
    return 1 - tail if t > 0 else tail


@lru_cache(maxsize=1_000)
def quantile(share: float, df: float) -> float:
    """Return the quantile of Student's t distribution for a probability between 0 and 1."""
    if not 0 < share < 1:
        raise ValueError(f"expected a share between 0 and 1, found {share}")
    if share < 0.5:
        return -quantile(1 - share, df)
    low = 0.0
    high = 1.0
    while cdf(high, df) < share:
        low = high
        high = high * 2
    for _ in range(_HALVINGS):
        middle = (low + high) / 2
        if middle in (low, high):
            break
        low, high = (middle, high) if cdf(middle, df) < share else (low, middle)
    return high if cdf(low, df) < share else low


def _incomplete_beta(a: float, b: float, x: float) -> float:
    """Return the regularised incomplete beta function I_x(a, b)."""
    if x <= 0 or x >= 1:
        return float(x >= 1)
    if x > (a + 1) / (a + b + 2):  # the fraction converges fast on the other side
        return 1 - _incomplete_beta(b, a, 1 - x)
    front = exp(lgamma(a + b) - lgamma(a) - lgamma(b) + a * log(x) + b * log1p(-x)) / a
    return front * _fraction(a, b, x)


def _fraction(a: float, b: float, x: float) -> float:
    """Return the continued fraction of the incomplete beta function (DLMF 8.17.22), by Lentz's method."""
    c = 1.0
    d = 1 / _not_zero(1 - (a + b) * x / (a + 1))
    value = d
    for m in range(1, _TERMS_MAX):
        for term in (
            m * (b - m) * x / ((a + 2 * m - 1) * (a + 2 * m)),
            -(a + m) * (a + b + m) * x / ((a + 2 * m) * (a + 2 * m + 1)),
        ):
            d = 1 / _not_zero(1 + term * d)
            c = _not_zero(1 + term / c)
            value *= c * d
        if abs(c * d - 1) < _CLOSE:
            break
    return value


def _not_zero(value: float) -> float:
    """Return the value, with a tiny number in place of 0, for use as a divisor."""
    return value if abs(value) > _TINY else _TINY


def half_width(standard_deviation: float, count: int, confidence: float) -> float:
    """Return the half width of the confidence interval of a mean of ``count`` >= 2 values."""
    return quantile((1 + confidence) / 2, count - 1) * standard_deviation / sqrt(count)


CONFIDENCE = 0.95
"""Default confidence level."""


@dataclass(frozen=True, slots=True)
class Estimate:
    """A value with its two-sided confidence interval."""

    value: float
    half_width: float | None
    """Half the width of the interval before ``bounds`` cut it; None for a single replication, which has no variance."""
    count: int
    """Number of replications."""
    bounds: tuple[float, float] = (-inf, inf)
    """The lowest and the highest value that the quantity can have."""

    @classmethod
    def between(cls, low: float, high: float, count: int) -> Estimate:
        """Return the estimate in the middle of an interval."""
        return cls((low + high) / 2, (high - low) / 2, count)

    def around(self, value: float) -> Estimate:
        """Return an estimate with another value and the same interval, which is widened if it doesn't hold that value."""
        low = min(self.low, value)
        high = max(self.high, value)
        return Estimate(value, max(value - low, high - value), self.count, (low, high))

    def at_least(self, rounding: float) -> Estimate:
        """Return the estimate with an interval that reaches at least as far as the value may have been rounded."""
        return self if self.half_width is None else replace(self, half_width=max(self.half_width, rounding))

    def within(self, lowest: float, highest: float) -> Estimate:
        """Return the estimate with its interval cut to the possible values.

        The confidence stays the same, because only impossible values are removed. A bound that the value itself
        exceeds evidently doesn't apply, and is ignored.
        """
        bounds = (lowest if lowest <= self.value else -inf, highest if self.value <= highest else inf)
        return replace(self, bounds=bounds)

    @property
    def low(self) -> float:
        """The lower end of the interval; minus infinity without an interval."""
        return -inf if self.half_width is None else max(self.value - self.half_width, self.bounds[0])

    @property
    def high(self) -> float:
        """The upper end of the interval; infinity without an interval."""
        return inf if self.half_width is None else min(self.value + self.half_width, self.bounds[1])

    @property
    def relative_half_width(self) -> float:
        """The half width as a share of the value; 0 if all replications are 0, infinity if unknown."""
        if self.half_width is None:
            return inf
        if self.half_width == 0:
            return 0.0
        return inf if self.value == 0 else self.half_width / abs(self.value)

    def holds(self, value: float) -> bool:
        """Whether the interval contains a value."""
        return self.low <= value <= self.high


def estimate(values: Sequence[float], confidence: float = CONFIDENCE) -> Estimate | None:
    """Return the mean of independent replications with Student's t interval; None without values."""
    if not values:
        return None
    if len(values) == 1:
        return Estimate(values[0], None, 1)
    return Estimate(fmean(values), half_width(sqrt(_variance(values)), len(values), confidence), len(values))


def pooled(value: float, sections: Sequence[float], confidence: float = CONFIDENCE) -> Estimate:
    """Return a percentile of all replications together, with an interval from the percentiles of each (sectioning).

    ``value`` stands in place of the mean of the sections, which would be biased (Asmussen and Glynn, *Stochastic
    Simulation*, 2007, III.5; Nakayama, *ACM TOMACS* 24(4), 2014).
    """
    count = len(sections)
    if count < 2:
        return Estimate(value, None, count)
    spread = sqrt(sum((section - value) ** 2 for section in sections) / (count - 1))
    return Estimate(value, half_width(spread, count, confidence), count)


def paired_difference(
    before: Sequence[float], after: Sequence[float], confidence: float = CONFIDENCE
) -> Estimate | None:
    """Return the mean of ``after`` minus ``before`` under common random numbers: the n-th replications are paired."""
    return estimate([late - early for early, late in zip(before, after, strict=True)], confidence)


def difference(before: Sequence[float], after: Sequence[float], confidence: float = CONFIDENCE) -> Estimate | None:
    """Return the mean of ``after`` minus the mean of ``before``, for independent samples of unequal variance
    (Welch, 1947).
    """
    if not before or not after:
        return None
    value = fmean(after) - fmean(before)
    if len(before) < 2 or len(after) < 2:
        return Estimate(value, None, min(len(before), len(after)))
    parts = [(_variance(values) / len(values), len(values) - 1) for values in (before, after)]
    return Estimate(value, _welch_half_width(parts, confidence), min(len(before), len(after)))


def pooled_difference(
    before: float,
    early: Sequence[float],
    after: float,
    late: Sequence[float],
    confidence: float = CONFIDENCE,
    *,
    paired: bool,
) -> Estimate:
    """Return the difference of two pooled percentiles, ``after`` minus ``before``, with an interval by sectioning.

    ``early`` and ``late`` are the sections (each replication's percentile), as in ``pooled``. With ``paired``, the n-th
    sections belong together.
    """
    value = after - before
    if paired:
        return pooled(value, [second - first for first, second in zip(early, late, strict=True)], confidence)
    count = min(len(early), len(late))
    if count < 2:
        return Estimate(value, None, count)
    sides = ((before, early), (after, late))
    parts = [
        (sum((value - centre) ** 2 for value in values) / (len(values) - 1) / len(values), len(values) - 1)
        for centre, values in sides
    ]
    return Estimate(value, _welch_half_width(parts, confidence), count)


def _variance(values: Sequence[float]) -> float:
    """Return the sample variance. ``statistics.variance`` computes with fractions, which takes 20 times as long."""
    mean = fmean(values)
    return fsum([(value - mean) ** 2 for value in values]) / (len(values) - 1)


def _welch_half_width(parts: Sequence[tuple[float, int]], confidence: float) -> float:
    """Return the half width of a difference; a part is the variance of a mean, and its degrees of freedom."""
    total = sum(part for part, _ in parts)
    if total == 0:
        return 0.0
    df = total**2 / sum(part**2 / degrees for part, degrees in parts)
    return quantile((1 + confidence) / 2, df) * sqrt(total)
