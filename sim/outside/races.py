"""Plays races: a crowd asks for a fresh point at the same moment, and then the lists are read."""

import asyncio
from dataclasses import dataclass, field

from sim.measure.columns import Outcome
from sim.outside.servers import Call, Point, Servers
from sim.outside.trial import Abilities, together


@dataclass(frozen=True, slots=True)
class Reading:
    """A list that was read to check a point."""

    call: Call
    point: Point
    after: Call
    """The reservation, trip or cancellation whose effect it should show."""


@dataclass(slots=True)
class Race:
    """The plan of a race, and its record, which is filled while it is played."""

    owner: str
    through: list[str]
    """The server that each driver asks."""
    function: str = "reserve"
    """Or ``trip``: each driver wants the contested point and one of their own, in either order."""
    points: list[Point] = field(default_factory=list)
    """The contested one is the first."""
    attempts: list[Call] = field(default_factory=list)
    at_once: list[Reading] = field(default_factory=list)
    """At the owner and the winner's server, right after the race."""
    in_the_end: list[Reading] = field(default_factory=list)
    """Each list when it showed what it should, or else after ``sync_s``."""
    is_finished: bool = False

    @property
    def winners(self) -> list[Call]:
        """The attempts that were accepted."""
        return [call for call in self.attempts if call.is_accepted]

    def add_attempts(self) -> None:
        """Add each driver's attempt, not yet sent."""
        for number, target in enumerate(self.through):
            points = [self.points[0], *self.points[number + 1 : number + 2]]
            driver = chr(ord("A") + number % 26) + str(number // 26 or "")
            self.attempts.append(Call(self.function, target, points if number % 2 else points[::-1], driver))


class Racer:
    """Plays races. They wait for lists side by side, but only one at a time writes, so that each crowd arrives together."""

    def __init__(self, servers: Servers, abilities: Abilities) -> None:
        self._servers = servers
        self._abilities = abilities
        self._turn = asyncio.Lock()

    async def play(self, race: Race) -> None:
        """Play a race. If it is cancelled, its record has what happened until then."""
        if await self._prepare(race):
            async with self._turn:
                await self._release_crowd(race)
                for won in race.winners[:1]:
                    for target in dict.fromkeys((race.owner, won.target)):
                        call = await self._servers.read_list(target)
                        race.at_once += [Reading(call, point, won) for point in won.points]
            await self._follow(race)
        race.is_finished = True

    async def _prepare(self, race: Race) -> bool:
        """Create the points, and wait until the asked servers list them. False if that failed."""
        async with self._turn:
            for _ in range(1 + len(race.through) if race.function == "trip" else 1):
                race.points.append(await self._servers.create(race.owner))
                if not race.points[-1].creation.is_accepted:
                    return False
        last = race.points[-1]
        asked = [target for target in self._listing(race) if target in race.through]
        lists = await together(self._servers.watch(target, last, is_taken=False) for target in asked)
        return all(call.shows_taken(last) is False for call in lists)

    async def _release_crowd(self, race: Race) -> None:
        barrier = asyncio.Barrier(len(race.through))

        async def drive(call: Call) -> None:
            await barrier.wait()
            await self._servers.book(call)

        await together(map(self._servers.warm, race.through))
        race.add_attempts()
        await together(map(drive, race.attempts))

    async def _follow(self, race: Race) -> None:
        """Watch the lists: for the points that were won, those of refused trips, and the point that is cancelled."""
        if len(race.winners) > 1:
            return
        are_all_refused = all(call.outcome is Outcome.REFUSED for call in race.attempts)
        must_be_free = race.points if race.function == "trip" and are_all_refused else race.points[1:]
        await together(
            self._watch(race, target, point, call)
            for call in race.attempts
            for point in call.points
            if call.is_accepted or (call.outcome is Outcome.REFUSED and point in must_be_free)
            for target in (self._listing(race) if call.is_accepted else [race.owner])
        )
        if race.winners and race.function == "reserve" and self._servers.adapter.cancel is not None:
            async with self._turn:
                call = await self._servers.cancel(race.winners[0])
            if call.is_accepted:
                await together(self._watch(race, target, race.points[0], call) for target in self._listing(race))

    async def _watch(self, race: Race, target: str, point: Point, after: Call) -> None:
        is_taken = after.is_accepted and after.function != "cancel"
        race.in_the_end.append(Reading(await self._servers.watch(target, point, is_taken=is_taken), point, after))

    def _listing(self, race: Race) -> list[str]:
        """Return the servers that list the race's points."""
        return [target for target in self._servers.targets if (race.owner, target) in self._abilities.lists]
