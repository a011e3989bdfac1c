"""Confidence intervals for the differences of latencies, shares and counts, which are far from normally distributed."""

from collections.abc import Sequence
from math import exp, log, sqrt
from statistics import NormalDist

from sim.util.statistics.estimate import Estimate, estimate

_LEAST = 1e-9
"""Stands for a value of 0, which has no logarithm."""
_LOG_MAX = 20
"""Bound of a ratio's logarithm. With two pairs, an interval can be wider than a float."""


def ratio_difference(before: float, after: float, pairs: Sequence[tuple[float, float]], confidence: float) -> Estimate:
    """Return ``after`` minus ``before``, with Student's interval of the logarithms of the ratios in two or more pairs."""
    logs = estimate([log(max(late, _LEAST) / max(early, _LEAST)) for early, late in pairs], confidence)
    assert logs is not None
    low, high = (before * (exp(min(end, _LOG_MAX)) - 1) for end in (logs.low, logs.high))
    return Estimate.between(low, high, len(pairs)).around(after - before)


def share_difference(before: float, early_count: float, after: float, late_count: float, confidence: float) -> Estimate:
    """Return the difference of two shares, with the interval of Agresti and Caffo, which also suits a share of 0."""
    early = (before * early_count + 1) / (early_count + 2)
    late = (after * late_count + 1) / (late_count + 2)
    variance = early * (1 - early) / (early_count + 2) + late * (1 - late) / (late_count + 2)
    half_width = NormalDist().inv_cdf((1 + confidence) / 2) * sqrt(variance)
    return Estimate.between(late - early - half_width, late - early + half_width, 1).around(after - before)


def count_difference(before: float, early_count: float, after: float, late_count: float) -> Estimate:
    """Return the difference of two values that are proportional to Poisson counts, within three standard deviations."""
    variance = before**2 / max(1, early_count) + after**2 / max(1, late_count)
    return Estimate(after - before, 3 * sqrt(variance), 1)
