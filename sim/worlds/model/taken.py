"""Cache of searches: which points are known to be reserved at which times."""

import heapq
from collections import defaultdict

_STEP_MS = 300_000
"""Only multiples of this are cached, so that searches for similar windows share what they have found."""
_TIMES_MAX = 2
"""Times that are looked at in one window."""
_KEPT_MAX = 2_000
"""Times in the cache. Then it is emptied."""


class TakenPoints:
    """Lets searches skip points that earlier ones found reserved.

    Where nearly all points are taken, each search would look at every point nearby, and a run's time would grow with vehicles
    times points. A point is forgotten when one of its windows may have become free: by a command, or by time alone.
    """

    def __init__(self) -> None:
        self._by_time: defaultdict[int, set[str]] = defaultdict(set)
        self._by_point: defaultdict[str, list[set[str]]] = defaultdict(list)
        """The sets that a point is in."""
        self._due: list[tuple[int, str]] = []
        """Heap of the times at which these points may change by themselves."""

    def during(self, start_ms: int, end_ms: int, now_ms: int) -> dict[int, set[str]]:
        """Return some times in a window, each with points that are reserved then."""
        while self._due and self._due[0][0] <= now_ms:
            self.forget(heapq.heappop(self._due)[1])
        if len(self._by_time) >= _KEPT_MAX:
            self._by_time.clear()
            self._by_point.clear()
            self._due.clear()
        times = range(start_ms + -start_ms % _STEP_MS, end_ms, _STEP_MS)[:_TIMES_MAX]
        return {at_ms: self._by_time[at_ms] for at_ms in times}

    def add(self, times: dict[int, set[str]], point_id: str, start_ms: int, end_ms: int, due_ms: int) -> None:
        """Note a point's reserved window at the times that ``during`` has returned. It may be released from ``due_ms`` on."""
        for at_ms, points in times.items():
            if start_ms <= at_ms < end_ms:
                if point_id not in self._by_point:
                    heapq.heappush(self._due, (due_ms, point_id))
                points.add(point_id)
                self._by_point[point_id].append(points)

    def forget(self, point_id: str) -> None:
        """Let searches look at a point again."""
        for points in self._by_point.pop(point_id, ()):
            points.discard(point_id)
