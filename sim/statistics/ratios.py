"""Confidence intervals for the differences of latencies and shares, which are far from normally distributed."""

from collections.abc import Sequence
from math import ceil, exp, floor, log, sqrt
from statistics import NormalDist

from sim.statistics.estimate import Estimate, estimate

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


def percentile_difference(before: Sequence[float], after: Sequence[float], share: float, confidence: float) -> Estimate:
    """Return the difference of a percentile of two sorted samples, with an interval from their order statistics."""
    early_low, early_high = _percentile_bounds(before, share, confidence)
    late_low, late_high = _percentile_bounds(after, share, confidence)
    return Estimate.between(late_low - early_high, late_high - early_low, 1)


def _percentile_bounds(ordered: Sequence[float], share: float, confidence: float) -> tuple[float, float]:
    rank = share * len(ordered) - 1
    ranks = _normal_quantile(confidence) * sqrt(
        len(ordered) * share * (1 - share) / 2
    )  # each sample has half the variance
    return ordered[max(0, floor(rank - ranks))], ordered[min(len(ordered) - 1, ceil(rank + ranks))]


def share_difference(early: int, early_of: int, late: int, late_of: int, confidence: float) -> Estimate:
    """Return the difference of two shares, with the interval of Agresti and Caffo, which also suits a share of 0."""
    before = (early + 1) / (early_of + 2)
    after = (late + 1) / (late_of + 2)
    variance = before * (1 - before) / (early_of + 2) + after * (1 - after) / (late_of + 2)
    half_width = _normal_quantile(confidence) * sqrt(variance)
    found = Estimate.between(after - before - half_width, after - before + half_width, 1)
    return found.around(late / late_of - early / early_of)


def _normal_quantile(confidence: float) -> float:
    return NormalDist().inv_cdf((1 + confidence) / 2)
