"""Percentiles, mergeable histograms, and the warm-up of a series (MSER-5)."""

from collections import Counter
from collections.abc import Iterable, Sequence
from math import ceil, fsum, isnan, log, log10, nan
from statistics import fmean
from typing import Self

_STEPS_PER_NINE = 10
"""Number of points of a percentile curve per factor of ten: enough for a smooth line."""
_ROUNDING = 1e-9
"""Tolerance for rounding errors.

Products such as 0.07 * 100 are a little above the whole number, and would be rounded up to the next rank.
"""


def known_sum(values: Iterable[float | None]) -> int | None:
    """Return the rounded sum, or None if any value is unknown."""
    total = fsum(nan if value is None else value for value in values)
    return None if isnan(total) else round(total)


def percentile(ordered: Sequence[float], share: float) -> float:
    """Return the percentile by nearest rank: the smallest value at least as large as a share (0 to 1) of all values.

    The result is always one of the values. ``ordered`` is sorted, and not empty.
    """
    return ordered[nearest_rank(len(ordered), share) - 1]


def curve(ordered: Sequence[float]) -> list[tuple[float, float]]:
    """Return (share, value) for shares that approach 1 in even steps of log10(1 / (1 - share)).

    The last pair has the largest value, with share 1.
    """
    count = len(ordered)
    points: list[tuple[float, float]] = []
    last_rank = 0
    for step in range(ceil(log10(count) * _STEPS_PER_NINE) + 1):
        share = 1 - 10 ** (-step / _STEPS_PER_NINE)
        rank = nearest_rank(count, share)
        if rank > last_rank and rank < count:
            points.append((share, ordered[rank - 1]))
            last_rank = rank
    points.append((1.0, ordered[-1]))
    return points


def nearest_rank(count: int, share: float) -> int:
    """Return the nearest rank, from 1 to ``count``."""
    return min(count, max(1, ceil(share * count - _ROUNDING)))


ACCURACY = 0.01
"""Relative error of a histogram's percentiles."""
_GAMMA = (1 + ACCURACY) / (1 - ACCURACY)
_LOG_GAMMA = log(_GAMMA)


class Histogram:
    """Counts of values of 0 and above, in buckets that grow with the value, so that percentiles of several runs can
    be merged.

    The buckets are those of DDSketch (Masson, Rim and Lee, VLDB 2019), without its limit on their number: from a
    nanosecond to a year there are 1,900.
    """

    def __init__(self, values: Iterable[float] = ()) -> None:
        self.buckets: Counter[int] = Counter()
        """How many values each bucket holds."""
        self.zeros = 0
        self.sum = 0.0
        for value in values:
            self.add(value)

    def __len__(self) -> int:
        return self.zeros + self.buckets.total()

    def add(self, value: float) -> None:
        """Add one value; below 0 counts as 0."""
        if value <= 0:
            self.zeros += 1
            return
        self.buckets[ceil(log(value) / _LOG_GAMMA - _ROUNDING)] += 1
        self.sum += value

    @property
    def mean(self) -> float | None:
        """The exact mean; None without values."""
        return self.sum / len(self) if len(self) else None

    def percentile(self, share: float) -> float | None:
        """Return the percentile by nearest rank, within ``ACCURACY``; None without values. ``share`` is 0 to 1."""
        count = len(self)
        if not count:
            return None
        rank = nearest_rank(count, share)
        below = self.zeros
        if rank <= below:
            return 0.0
        for bucket in sorted(self.buckets):
            below += self.buckets[bucket]
            if rank <= below:
                return float(2 * _GAMMA**bucket / (_GAMMA + 1))
        raise AssertionError("ranks end with the last value")

    def to_json(self) -> dict[str, object]:
        """Return the histogram as JSON data."""
        buckets = [[bucket, self.buckets[bucket]] for bucket in sorted(self.buckets)]
        return {"zeros": self.zeros, "sum": self.sum, "buckets": buckets}

    @classmethod
    def from_json(cls, data: dict[str, object]) -> Self:
        """Return the histogram of ``to_json``. Raises ``ValueError``, ``TypeError`` or ``KeyError`` for other data."""
        made = cls()
        zeros = data["zeros"]
        total = data["sum"]
        buckets = data["buckets"]
        if not (isinstance(zeros, int) and isinstance(total, (int, float)) and isinstance(buckets, list)):
            raise TypeError("expected zeros, sum and buckets")
        made.zeros = zeros
        made.sum = float(total)
        made.buckets = Counter({int(bucket): int(count) for bucket, count in buckets})
        return made

    @classmethod
    def merged(cls, histograms: Iterable[Histogram]) -> Self:
        """Return a histogram of the values of all given histograms."""
        made = cls()
        for histogram in histograms:
            made.buckets.update(histogram.buckets)
            made.zeros += histogram.zeros
            made.sum += histogram.sum
        return made


_BATCH = 5
_BATCHES_MIN = 10
"""Fewer values are too noisy for the criterion."""


def mser5(series: Sequence[float]) -> int | None:
    """Return how many initial values to discard as warm-up; None if the series reaches no steady state in its first half.

    The Marginal Standard Error Rule over means of five values: discard as many as minimize the standard error of the
    mean of the rest (White, *Simulation* 69(6), 1997; White, Cobb and Spratt, WSC 2000). A minimum in the second
    half means that the series is too short, or has none (overload).
    """
    means = [fmean(series[at : at + _BATCH]) for at in range(0, len(series) - _BATCH + 1, _BATCH)]
    if len(means) < _BATCHES_MIN:
        return None
    best = len(means)
    least = float("inf")
    total = squares = 0.0
    origin = means[-1]  # differences from a value nearby keep their digits
    for kept, value in enumerate(reversed(means), 1):
        total += value - origin
        squares += (value - origin) ** 2
        error = max(0.0, squares - total**2 / kept) / kept**2
        if kept >= _BATCH and error <= least:
            best = len(means) - kept
            least = error
    return best * _BATCH if best <= len(means) // 2 else None
