"""Plays trips: finds a route that a server takes, asks for routes with a full stop, and lets trips race.

Without ``taken``, or with time windows, a refused trip is checked by booking its stops again. A refusal then proves
that the server has kept a stop only if the stop was free before the run.
"""

import time
from itertools import cycle, islice, product

from sim.studies.outside.checks import Check, tested_by
from sim.studies.outside.races import Racer
from sim.studies.outside.record import Call, Kind, Point, Race, letter
from sim.studies.outside.routes import Route, Routes
from sim.studies.outside.trial import Bench

_TRIP_CROWD = 4
POINTS_PER_RACE = _TRIP_CROWD + 1
"""Maximum number of an owner's points that a race of trips uses."""
_GUESSES_MAX = 200
_PROBE_TRIES = 5
"""Maximum number of tries of a probe.

A probe has no result if a stop was taken before the run; other stops are then tried.
"""


class TripRacer:
    """Plays the races with trips.

    ``asked`` is the server that gets a trip, and ``other`` owns the trip's other stop.
    """

    def __init__(self, racer: Racer, bench: Bench) -> None:
        self.pairs: list[tuple[str, str]] = []
        """The pairs of ``asked`` and ``other`` for which a trip was granted."""
        self.routes = Routes(bench.servers.adapter)
        self._racer = racer
        self._bench = bench
        self._servers = bench.servers
        self._supply = bench.supply

    def keep_routes(self) -> None:
        """Have the crowds use the stops of likely routes last.

        Otherwise the remaining points may form no valid route.
        """
        kept: set[Point] = set()
        for asked, other in product(self._bench.owners, repeat=2):
            firsts = self._supply.certainly_free(asked)
            seconds = self._supply.certainly_free(other)
            for route in self.routes.likely(firsts, seconds):
                if kept.isdisjoint(route):
                    kept.update(route)
                    self._supply.use_last(route.first)
                    self._supply.use_last(route.second)

    async def try_pair(self, asked: str, other: str, within_s: float) -> None:
        """Find out whether ``asked`` takes trips with an own stop and a stop of ``other``. If so, probe these trips."""
        what = f"trips through {asked} with a stop of {other}"
        tries = await self._try_routes(asked, other, within_s)
        if not tries:
            self._bench.untested.append(f"{what}: no route with two free points was left")
            return
        call = tries[-1]
        if not call.is_accepted:
            routes = "" if len(tries) == 1 else f" to the last of {len(tries)} pairs of points"
            self._bench.untested.append(f"{what}: it answered {call.last.outcome_text}{routes}")
            return
        others = [point for point in call.points if point.owner != asked]
        is_known = not others or (other, asked) in self._bench.reserves
        is_known = is_known or await self._bench.is_held_at_owner(others[0], asked)
        await self._racer.release([call])
        if not is_known:
            self._bench.untested.append(f"{what}: that server doesn't show the stop, so its id may mean another point")
            return
        self.pairs.append((asked, other))
        for _ in range(_PROBE_TRIES):
            race = await self._probe(asked, other, is_first_full=False)
            if race is None or Check.WHOLE_TRIPS in tested_by(race):
                break
        await self._probe(asked, other, is_first_full=True)

    async def _try_routes(self, asked: str, other: str, within_s: float) -> list[Call]:
        """Ask for trips over free points until the first grant. Returns all tries."""
        until_s = time.perf_counter() + within_s
        tries: list[Call] = []
        refused: list[Route] = []
        guesses = self.routes.guesses(*await self._stops(asked, other))
        for route in guesses:
            if not all(stop.is_certain for stop in route):  # an earlier try got no decision
                continue
            await self._racer.are_listed(Race(Kind.PROBE, asked, [asked], list(route)))
            call = await self._servers.book(Call("trip", asked, list(route), "A"))
            tries.append(call)
            if call.is_accepted:
                self.routes.learn(route, refused)
                break
            if call.is_unanswered or len(tries) == _GUESSES_MAX or call.done_s > until_s:
                break
            refused.append(route)
        return tries

    async def _probe(self, asked: str, other: str, *, is_first_full: bool) -> Race | None:
        """Ask for a trip with one full stop: the server must refuse the trip, and leave the other stop free."""
        firsts, seconds = await self._stops(asked, other)
        # A point that is full already saves a free one.
        if is_first_full:
            route = self.routes.choose([*self._supply.full_points(asked), *firsts], seconds)
        else:
            route = self.routes.choose(firsts, [*self._supply.full_points(other), *seconds])
        if route is None:
            return None
        backwards = Route(route.second, route.first)
        full, free = route if is_first_full else backwards
        race = self._racer.begin(Kind.PROBE, full.owner, [full, free], [asked])
        if await self._racer.are_listed(race):
            race.attempts += await self._bench.overfill(full, full.owner)
            full.is_doubtful |= len(full.holders()) < full.room
            for number, stops in enumerate(filter(self.routes.is_valid, (route, backwards)), full.room + 1):
                if len(full.holders()) == full.room:
                    race.attempts.append(await self._servers.book(Call("trip", asked, list(stops), letter(number))))
            await self._racer.follow(race)
        race.is_finished = True
        return race

    async def crowd(self, asked: str, other: str, *, shares_stops: bool) -> Race | None:
        """Let trips race for one stop, in both orders. The second stop differs per trip, unless ``shares_stops``."""
        wanted = 1 if shares_stops else _TRIP_CROWD
        async with self._racer.turn:
            firsts, seconds = await self._stops(asked, other, wanted)
        route = self.routes.choose(firsts, seconds)
        if route is None:
            return None
        contested = route.first
        reachable = [stop for stop in dict.fromkeys([route.second, *seconds]) if self._routes_over(contested, stop)]
        further = reachable[:wanted]
        size = min(self._servers.settings.crowd, _TRIP_CROWD) + contested.room - 1
        through = [asked, other] if (other, asked) in self.pairs else [asked]
        race = self._racer.begin(Kind.CROWD, asked, [contested, *further], list(islice(cycle(through), size)))
        calls = []
        for number, (target, stop) in enumerate(zip(race.through, cycle(further), strict=False)):
            # Servers often want their own stop first. The last two trips of each four have it last, if that is valid.
            wants_own_first = number % 4 < 2
            owns_contested = target == asked
            routes = self._routes_over(contested, stop)
            chosen = routes[0] if owns_contested == wants_own_first else routes[-1]
            calls.append(Call("trip", target, list(chosen)))
        await self._racer.play_crowd(race, calls)
        return race

    def _routes_over(self, contested: Point, stop: Point) -> list[Route]:
        """Return the valid routes over two points. A route that begins with the contested point comes first."""
        return list(filter(self.routes.is_valid, (Route(contested, stop), Route(stop, contested))))

    async def _stops(self, asked: str, other: str, count: int = 1) -> tuple[list[Point], list[Point]]:
        """Return the free points of both servers, to choose one stop at ``asked`` and ``count`` at ``other`` from."""
        self._supply.add_day({asked, other})
        return await self._supply.offer(asked, 1), await self._supply.offer(other, count)
