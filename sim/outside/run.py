"""Plays the races of a scenario within a minute, and shrinks the gravest violation."""

import asyncio
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import cycle, islice

from sim.outside.checks import Violation, violations_of
from sim.outside.races import Race, Racer
from sim.outside.report import RaceReport, build_report
from sim.outside.servers import Servers
from sim.outside.trial import Abilities, together, tried_servers
from sim.scenario.schema import Scenario

_RACES_UNTIL_S = 42.0
"""From the start, trial included. With the next two, it leaves 8 s of a minute for starting and reporting."""
_SHRINK_S = 6.0
_RELEASE_S = 4.0
_SHRINK_TRIES = 8
_TRIP_CROWD_MAX = 4
_SIDE_BY_SIDE = 10
"""Races under way at once. Each reads lists while it waits, which must not become a load test."""


async def run_races(scenario: Scenario, targets: Sequence[str], command: str) -> RaceReport:
    """Play a scenario that has ``race``. Raises ``TargetError`` for a wrong target or adapter."""
    assert scenario.race is not None
    began_s = time.monotonic()
    async with tried_servers(targets, scenario.race) as (servers, abilities):
        racer = Racer(servers, abilities)
        waiting = iter(() if abilities.failure else _planned(servers, abilities))
        races: list[Race] = []

        async def play_waiting() -> None:
            for race in waiting:
                races.append(race)
                await racer.play(race)
                if any(len(each.winners) > 1 for each in races):  # more races would only leave more points behind
                    return

        try:
            with suppress(TimeoutError):
                async with asyncio.timeout(min(scenario.time.duration_s, began_s + _RACES_UNTIL_S - time.monotonic())):
                    await together(play_waiting() for _ in range(_SIDE_BY_SIDE))
            for violation in violations_of(races)[:1]:
                races += await _shrunk(racer, violation)
        finally:
            await servers.release_all(_RELEASE_S)
        return build_report(scenario.name, command, servers, abilities, races)


def _planned(servers: Servers, abilities: Abilities) -> Iterator[Race]:
    """Yield the races: through each owner alone and through all that can reserve its points, in turn; then trips."""
    settings, routes = servers.settings, []
    for owner in servers.targets:
        others = [each for each in servers.targets if each != owner and (owner, each) in abilities.reserves]
        routes += [[owner], [owner, *others]] if others else [[owner]]
    for number, route in enumerate(islice(cycle(routes), max(settings.points, len(routes)))):
        through = list(islice(cycle(route), settings.crowd))
        yield Race(route[0], through)
        if servers.adapter.trip is not None and number // len(routes) % 2 == 0:
            yield Race(route[0], through[:_TRIP_CROWD_MAX], "trip")


async def _shrunk(racer: Racer, violation: Violation) -> list[Race]:
    """Return a race of only two drivers that breaks the same promise, if one of a few tries does."""
    race = violation.race
    through = [call.target for call in violation.calls if call in race.attempts][:2]
    if len(through) == 2 < len(race.through):
        with suppress(TimeoutError):
            async with asyncio.timeout(_SHRINK_S):
                for _ in range(_SHRINK_TRIES):
                    smaller = Race(race.owner, through, race.function)
                    await racer.play(smaller)
                    if any(each.check is violation.check for each in violations_of([smaller])):
                        return [smaller]
    return []
