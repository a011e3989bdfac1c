"""Points for races that go on for a time: a point serves again, because every new point stays in the server's database."""

from collections import Counter, defaultdict
from dataclasses import replace

from sim.studies.outside.record import Point
from sim.studies.outside.trial import Bench

CREATED_MAX = 1_000
"""Number of points after which these races create no further point."""
_RESTING = 8
"""Number of points that wait for their next race, so that a late cancellation has time to take effect."""
_FRUITLESS_MAX = 10
"""Number of races in a row without a grant after which an owner is left alone. The owner may limit the requests."""


class ReusedPoints:
    """Hands out created points again, after a cancellation or on a later day. ``Supply`` does so for existing points."""

    def __init__(self, bench: Bench) -> None:
        self._supply = bench.supply
        self._can_cancel = bench.servers.adapter.cancel is not None
        self._idle: dict[str, list[Point]] = defaultdict(list)
        self._fruitless: Counter[str] = Counter()

    def has_more(self, owner: str) -> bool:
        """Whether further races at an owner are worthwhile."""
        return self._fruitless[owner] < _FRUITLESS_MAX

    async def take(self, owner: str) -> Point | None:
        """Return a free point; None if the owner has none left, or the run has created enough points."""
        idle = self._idle[owner]
        if len(idle) <= _RESTING and self._supply.created < CREATED_MAX and self._supply.has_spare(owner):
            idle[:0] = await self._supply.take(owner)
        if not idle:
            self._fruitless[owner] = _FRUITLESS_MAX
        return idle.pop(0) if idle else None

    def give_back(self, point: Point, *, was_granted: bool) -> None:
        """Offer a point for a further race, if the point's race had a grant and the point can be free again."""
        if not was_granted:
            self._fruitless[point.owner] += 1
            return
        self._fruitless[point.owner] = 0
        if point.creation is None:
            return
        point.is_reused = True
        if not point.most_holders():
            self._idle[point.owner].append(point)
        elif not self._can_cancel and (day := self._supply.day_after(point)) is not None:
            self._idle[point.owner].append(replace(point, day=day, bookings=[]))
