"""Plays further crowds for as long as the run's time budget lasts, to find a fault that strikes rarely."""

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import partial

from sim.studies.outside.races import Play, Racer
from sim.studies.outside.record import Call, Kind, Race
from sim.studies.outside.reuse import ReusedPoints
from sim.studies.outside.trial import Bench

CROWDS_PER_SPREAD = 16
"""Number of crowds at one point for each crowd over different points."""


class FurtherCrowds:
    """Plays crowds at one point, and over different points, on points that serve again and again."""

    def __init__(self, racer: Racer, bench: Bench) -> None:
        self._racer = racer
        self._size = bench.servers.settings.crowd
        self._points = ReusedPoints(bench)
        self._has_spreads = not bench.supply.runs_out
        contests = (race for race in racer.races if race.kind in (Kind.CROWD, Kind.CHURN))
        self._judged: set[Call] = {call for race in contests for call in race.attempts}
        """The bookings of races that have overbooked no point."""

    def races(self, ways: Sequence[Sequence[str]]) -> Iterator[Play]:
        """Yield a function that plays each crowd, until the points are used up. Each way begins with an owner."""
        played: Counter[str] = Counter()
        while possible := [way for way in ways if self._points.has_more(way[0])]:
            for way in possible:
                owner = way[0]
                yield partial(self._play, way)
                played[owner] += 1
                if self._has_spreads and played[owner] % CROWDS_PER_SPREAD == 0:
                    yield partial(self._spread, owner)

    async def _spread(self, owner: str) -> Race | None:
        async with self._racer.turn:
            taken = [await self._points.take(owner) for _ in range(self._size)]
            # A server may have fewer points than the crowd has drivers.
            points = list(dict.fromkeys(filter(None, taken)))
            if len(points) < 2:
                return None
            race = await self._racer.spread_over(points)
        if not race.overbookings():
            self._judged.update(race.attempts)
            for point in points:
                self._points.give_back(point, was_granted=any(point in won.points for won in race.winners))
        return race

    async def _play(self, way: Sequence[str]) -> Race | None:
        async with self._racer.turn:
            point = await self._points.take(way[0])
        if point is None:
            return None
        race = await self._racer.crowd_at(point, way, self._size)
        if race.overbookings():
            return race
        if len(race.winners) == point.room:
            # Each race reads the point's whole record, which must not grow with the number of races.
            ended = {call for call in point.bookings if call.is_refused or call.was_cancelled(point)} & self._judged
            point.bookings = [call for call in point.bookings if call not in ended]
        self._judged.update(race.attempts)
        self._points.give_back(point, was_granted=bool(race.winners))
        return race
