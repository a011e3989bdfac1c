"""Counts the charges, reservations and waiting drivers at each place of the map, at one moment after another."""

import heapq
from collections import Counter, defaultdict
from collections.abc import Mapping
from enum import IntEnum
from itertools import count

from sim.measure.drivers.point_waits import PointPeriod


class Use(IntEnum):
    """The counts of a place. A point counts only for its first use; ``WAITING`` counts drivers."""

    DOUBLE_BOOKED = 0
    CHARGING = 1
    OUT_OF_SERVICE = 2
    RESERVED = 3
    WAITING = 4


class Occupancy:
    """Follows the periods in which points are used. A period's end may change until that end has passed."""

    def __init__(self, place_of: Mapping[str, int], *, is_exact: bool) -> None:
        """``is_exact`` says that the periods come from the databases, so that an overlap is a double booking."""
        self._place_of = place_of
        self._is_exact = is_exact
        self._coming: list[tuple[float, int, Use, PointPeriod]] = []
        self._arrivals = count()
        self._current: list[tuple[Use, PointPeriod]] = []
        self._counts: dict[int, list[int]] = {}

    def add(self, use: Use, period: PointPeriod) -> None:
        """Add a period, unless its point isn't on the map."""
        if period.point_id in self._place_of:
            heapq.heappush(self._coming, (period.from_ms, next(self._arrivals), use, period))

    def changes_until(self, civil_ms: int) -> list[list[int]]:
        """Advance to a moment, and return the number and the counts of each place that has changed."""
        while self._coming and self._coming[0][0] <= civil_ms:
            _, _, use, period = heapq.heappop(self._coming)
            self._current.append((use, period))
        self._current = [(use, period) for use, period in self._current if period.until_ms > civil_ms]
        before = self._counts
        self._counts = self._count_places()
        unused = {place: [0] * len(Use) for place in before.keys() - self._counts.keys()}
        return [[place, *counts] for place, counts in (self._counts | unused).items() if counts != before.get(place)]

    def _count_places(self) -> dict[int, list[int]]:
        counts: dict[int, list[int]] = defaultdict(([0] * len(Use)).copy)
        first_uses: dict[str, Use] = {}
        for (point_id, use), periods in Counter([(period.point_id, use) for use, period in self._current]).items():
            if use is Use.WAITING:
                counts[self._place_of[point_id]][use] += periods
            elif periods > 1 and self._is_exact and use is Use.RESERVED:  # a station's late report may overlap a charge
                first_uses[point_id] = Use.DOUBLE_BOOKED
            elif point_id not in first_uses or use < first_uses[point_id]:
                first_uses[point_id] = use
        for point_id, use in first_uses.items():
            counts[self._place_of[point_id]][use] += 1
        return dict(counts)
