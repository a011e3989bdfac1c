"""Cache of searches: which points are known to be reserved at which times."""

import heapq
from collections import defaultdict

_STEP_MS = 300_000
"""Step between cached times.

Only multiples of the step are cached, so that searches for similar windows share their findings.
"""
_TIMES_MAX = 2
"""Maximum number of cached times that are checked for one window."""
_KEPT_MAX = 2_000
"""Maximum number of times in the cache. A full cache is emptied."""


class TakenPoints:
    """Lets searches skip points that earlier searches found reserved.

    Where nearly all points are taken, each search would look at every point nearby, and a run's time would grow with
    vehicles times points. A point is forgotten when any of the point's windows may have become free: by a command, or
    by time alone.
    """

    def __init__(self) -> None:
        self._by_time: defaultdict[int, set[str]] = defaultdict(set)
        self._by_point: defaultdict[str, list[set[str]]] = defaultdict(list)
        """The sets of ``_by_time`` in which each point is contained."""
        self._due: list[tuple[int, str]] = []
        """Heap of (time, point id): the times at which cached points may change without a command."""

    def during(self, start_ms: int, end_ms: int, now_ms: int) -> dict[int, set[str]]:
        """Return a few times within a window, each with the points known to be reserved at that time."""
        while self._due and self._due[0][0] <= now_ms:
            self.forget(heapq.heappop(self._due)[1])
        if len(self._by_time) >= _KEPT_MAX:
            self._by_time.clear()
            self._by_point.clear()
            self._due.clear()
        times = range(start_ms + -start_ms % _STEP_MS, end_ms, _STEP_MS)[:_TIMES_MAX]
        return {at_ms: self._by_time[at_ms] for at_ms in times}

    def add(self, times: dict[int, set[str]], point_id: str, start_ms: int, end_ms: int, due_ms: int) -> None:
        """Cache a point's reserved window at the times that ``during`` has returned.

        The window may be released from ``due_ms`` on.
        """
        for at_ms, points in times.items():
            if start_ms <= at_ms < end_ms:
                if point_id not in self._by_point:
                    heapq.heappush(self._due, (due_ms, point_id))
                points.add(point_id)
                self._by_point[point_id].append(points)

    def forget(self, point_id: str) -> None:
        """Remove a point from the cache, so that searches check the point again."""
        for points in self._by_point.pop(point_id, ()):
            points.discard(point_id)
