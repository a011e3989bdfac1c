"""The mean or an exact percentile of values that keep coming."""

from collections.abc import Iterable
from heapq import heappop, heappush

from sim.util.statistics.samples import nearest_rank


class RunningStatistic:
    """Keeps the values in two heaps that meet at the percentile, so that a look costs only the new values."""

    def __init__(self) -> None:
        self._sum = 0.0
        self._negated_lower: list[float] = []
        self._upper: list[float] = []

    def extend(self, values: Iterable[float]) -> None:
        """Add values."""
        for value in values:
            self._sum += value
            if self._upper and value >= self._upper[0]:
                heappush(self._upper, value)
            else:
                heappush(self._negated_lower, -value)

    def value(self, share: float | None) -> float | None:
        """Return the percentile by nearest rank, or the mean if ``share`` is None; None without values."""
        count = len(self._negated_lower) + len(self._upper)
        if not count:
            return None
        if share is None:
            return self._sum / count
        rank = nearest_rank(count, share)
        while len(self._negated_lower) > rank:
            heappush(self._upper, -heappop(self._negated_lower))
        while len(self._negated_lower) < rank:
            heappush(self._negated_lower, -heappop(self._upper))
        return -self._negated_lower[0]
