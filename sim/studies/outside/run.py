"""Plays the phases of a run against other servers. The first eight phases take about a minute at most.

1. The trial tries the adapter once at each server, and at each pair of servers.
2. Probes book a full point, and book after a cancellation, one request at a time. A server that fails them doesn't
   check its bookings at all.
3. In a handover, a driver takes a place while its cancellation is under way. For half of ``race.churn_s``, a third
   driver must then be refused, so a server that frees the place twice fails.
4. Sequences of random requests are compared with a model.
5. Crowds race for one point, through its owner and through the other servers. Other crowds book different points at
   once, and each of their bookings must hold afterwards.
6. Two steps of the model race, such as a move and a booking.
7. In the churn, drivers reserve and cancel three points for some seconds.
8. Trips race with stops of different servers, in both orders.
9. Servers are killed, if the scenario starts them.
10. Further races go on for ``race.budget_s``, if nothing has failed.
11. To probe the ids, two drivers book, the first cancels, and a third books.
"""

import asyncio
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from itertools import cycle, islice, product
from pathlib import Path

from sim.scenario.schema import Scenario
from sim.studies.outside.checks import Check, violations_of
from sim.studies.outside.crashes import play_crash
from sim.studies.outside.further import CROWDS_PER_SPREAD, FurtherCrowds
from sim.studies.outside.gaps import Phase, gaps_of
from sim.studies.outside.hangs import check_alone, stall_after
from sim.studies.outside.http import NoDecision
from sim.studies.outside.races import Play, Racer
from sim.studies.outside.record import Call, Kind
from sim.studies.outside.reporting.report import RaceReport, build_report, write_history
from sim.studies.outside.sequences.playing import Sequencer
from sim.studies.outside.sequences.racing import PairRacer
from sim.studies.outside.servers import together
from sim.studies.outside.shared_ids import book_after_cancelling, try_accounts
from sim.studies.outside.trial import Bench, tried_servers
from sim.studies.outside.trips import POINTS_PER_RACE, TripRacer
from sim.worlds.containers.running_project import RunningProject

_RACES_UNTIL_S = 40.0
"""Latest start of a crowd, counted from the trial's start.

The rest of a minute is left for the last crowd and the report.
"""
_TRIPS_SHARE = 0.4
"""The share of the races' time that trips get, if the adapter has trips."""
_SEQUENCES_SHARE = 0.25
"""The time in which sequences may begin, as a share of the races' time."""
_PAIRS_SHARE = 0.25
"""The share of the races' time, and of the time budget, that races of two steps get."""
_SPREADS_S = 2.0
_SHRINK_S = 6.0
_RELEASE_S = 4.0
_SHRINK_TRIES = 8
_SIDE_BY_SIDE = 8
"""Maximum number of races under way at once. Each waiting race reads lists, which must not become a load test."""


async def run_races(
    scenario: Scenario,
    targets: Sequence[str],
    command: str,
    folder: Path,
    project: RunningProject | None = None,
    *,
    live_nodes: bool = False,
) -> RaceReport:
    """Play a scenario with ``race``, and write the history. Raises ``TargetError`` for a wrong target or adapter."""
    assert scenario.race is not None
    async with tried_servers(targets, scenario.race, folder, project, live_nodes=live_nodes) as bench:
        servers = bench.servers
        run = _Run(bench, scenario.time.duration_s)
        try:
            if not bench.failure:
                await run.play(scenario.seed)
        except NoDecision as error:
            bench.failure = f"a sign-in got no decision from {error}"
        finally:
            await servers.release(servers.held(), _RELEASE_S)
        write_history(servers, run.racer.races, folder)
        return build_report(scenario.name, command, bench, run.racer.races, run.gaps())


class _Run:
    """The phases of a run.

    A double booking or a stall ends the run, because later verdicts would only show the effects.
    """

    def __init__(self, bench: Bench, duration_s: float) -> None:
        self.racer = Racer(bench)
        self._trip_racer = TripRacer(self.racer, bench)
        self._bench = bench
        self._servers = bench.servers
        self._adapter = bench.servers.adapter
        self._settings = bench.servers.settings
        trial_s = time.perf_counter() - min((call.sent_s for call in bench.servers.history), default=0)
        left_s = max(_RACES_UNTIL_S - trial_s, _RACES_UNTIL_S / 4)  # a slow trial still leaves the races a quarter
        self._races_s = min(duration_s, left_s)
        self._until_s = time.perf_counter() + duration_s
        self._pair_racer: PairRacer | None = None
        self._stall: list[Call] | None = None
        self._is_overbooked = False
        self._phases = [phase for phase in Phase if self._lack_for(phase) is None]

    def gaps(self) -> list[str]:
        """Return the tests that the run was asked for but has not decided, each with advice."""
        if self._bench.failure:
            return [f"The run ended early: {self._bench.failure}."]
        has_asked_for_kills = "kills" in self._settings.model_fields_set and self._settings.kills
        phases = {*self._phases, Phase.CRASHES} if has_asked_for_kills else self._phases
        gaps = list(gaps_of(self._bench, self.racer.races, phases))
        if gaps and self._stall is not None:
            return ["The run ended early, because a server was too slow. Raise race.timeout_ms, or lower race.crowd."]
        return gaps

    @property
    def _is_over(self) -> bool:
        return self._is_overbooked or self._stall is not None

    async def play(self, seed: int) -> None:
        bench = self._bench
        places = max(point.places for point in bench.tried.values())
        await self._servers.sign_in(self._settings.crowd + places + 1)
        if not bench.supply.is_scarce:
            await self._probes()
        if Phase.CHURN in self._phases:
            await self._handovers()
        await self._sequences(seed)
        if Phase.TRIPS in self._phases and bench.supply.is_scarce:
            self._trip_racer.keep_routes()
        self._set_points_aside(self._phases)
        # The crowds use up the points that can run out.
        phases = (self._crowds, self._spreads, self._pairs)
        for play_races in reversed(phases) if bench.supply.runs_out else phases:
            await play_races()
        if bench.supply.is_scarce and self._stall is None:  # now that the races have had all points
            await self._probes()
        for phase, play_phase in zip(Phase, (self._churn, self._trips, self._crashes), strict=True):
            if (lack := self._lack_for(phase)) is not None:
                bench.untested.append(lack)
            elif self._is_over:
                bench.untested.append(f"{phase}: the run ended at a violation, or at a server that was too slow")
            else:
                self._set_points_aside(self._phases[self._phases.index(phase) + 1 :])
                await play_phase()
        await self._spend_budget()
        await self._booking_ids()
        if self._pair_racer is not None and not self._is_over:
            bench.untested += self._pair_racer.untested()
        if self._stall is not None:
            await check_alone(self._stall, self.racer, bench)
        else:
            await self._shrink()

    def _set_points_aside(self, later_phases: Sequence[Phase]) -> None:
        """Give the phase that begins and each later phase an equal share of the free points."""
        self._bench.supply.set_aside(len(later_phases) / (len(later_phases) + 1))

    def _lack_for(self, phase: Phase) -> str | None:
        """Return the reason why a phase can't be played, or None."""
        lacks = "the three routes have none" if self._settings.adapter is None else "the adapter has none"
        if phase is Phase.CHURN and self._adapter.cancel is None:
            return f"cancellations: {lacks}"
        if phase is Phase.CHURN and not self._settings.churn_s:
            return "cancellations that meet reservations: race.churn_s is 0"
        if phase is Phase.TRIPS and self._adapter.trip is None:
            return f"trips: {lacks}"
        if phase is Phase.CRASHES and not self._settings.kills:
            return "crashes: race.kills is 0"
        if phase is Phase.CRASHES and not self._bench.processes:
            return "crashes: these need race.servers, with the commands that start the servers, or --compose FILE"
        return None

    async def _play(self, steps: Iterable[Play], within_s: float, at_once: int = 1) -> None:
        """Play steps until the run is over. No step begins after ``within_s``."""
        waiting = iter(steps)
        until_s = time.perf_counter() + within_s

        async def play_waiting() -> None:
            for step in waiting:
                played = len(self.racer.races)
                race = await step()
                # Side by side, the list also grows by the races of other steps, which may not be over yet.
                own_races = self.racer.races[played:] if at_once == 1 else filter(None, [race])
                for own in own_races:
                    self._is_overbooked |= bool(own.overbookings())
                    if self._stall is None and own.kind is not Kind.CRASH:
                        # Another step may have found a stall during the wait.
                        self._stall = await stall_after(own, self._bench) or self._stall
                if self._is_over or time.perf_counter() > until_s:
                    return

        await together(play_waiting() for _ in range(at_once))

    @property
    def _at_once(self) -> int:
        """How many races may be under way at once. Concurrent races must share neither points nor drivers."""
        are_apart = self._adapter.create is not None and self._adapter.login is None
        return _SIDE_BY_SIDE if are_apart and not self._servers.chooses_points else 1

    async def _probes(self) -> None:
        await self._play((partial(self.racer.probe, owner) for owner in self._bench.owners), _RACES_UNTIL_S)

    async def _sequences(self, seed: int) -> None:
        untested = self._bench.untested
        if self._bench.supply.is_scarce:
            untested.append(
                "sequences of requests, and races of two steps: without create or cancel, the races need all points"
            )
        elif self._servers.chooses_points:
            untested.append("sequences of requests, and races of two steps: the server chooses the points")
        elif not self._is_over:
            sequencer = Sequencer(self.racer, self._bench, seed)
            await self._play(sequencer.sequences(), self._races_s * _SEQUENCES_SHARE)
            untested += sequencer.untested()
            self._pair_racer = PairRacer(self.racer, self._bench, sequencer, seed)

    async def _pairs(self) -> None:
        """Race every two steps once, and up to ``race.points`` times in all where that needs few further points."""
        if self._pair_racer is None or self._is_over:
            return
        number = self._pair_racer.races_per_round
        has_variety = self._adapter.cancel is not None or self._adapter.has_windows
        if has_variety and not self._bench.supply.runs_out:
            number = max(number, self._settings.points)
        await self._play(islice(self._pair_racer.races(), number), self._races_s * _PAIRS_SHARE)

    async def _spend_budget(self) -> None:
        """Go on with crowds and pairs of steps until the time budget is spent, unless the run has already failed."""
        budget_s = self._settings.budget_within(self._until_s - time.perf_counter())
        if budget_s <= 0 or self._is_over or violations_of(self.racer.races):
            return
        self._set_points_aside([])
        if self._pair_racer is not None and self._adapter.cancel is not None:
            await self._play(self._pair_racer.races(), budget_s * _PAIRS_SHARE)
            budget_s *= 1 - _PAIRS_SHARE
        if not self._is_over:
            await self._play(FurtherCrowds(self.racer, self._bench).races(self._ways()), budget_s, self._at_once)

    async def _booking_ids(self) -> None:
        if self._adapter.cancel is None or self._is_over or violations_of(self.racer.races):
            return
        bench = self._bench
        await self._play(
            (partial(book_after_cancelling, self.racer, bench, owner) for owner in bench.owners), _SPREADS_S
        )
        if self._stall is None and not violations_of(self.racer.races):
            await try_accounts(self.racer, bench)

    async def _spreads(self) -> None:
        if self._is_over:
            return
        await self._play(self._spread_crowds(), _SPREADS_S)
        if not any(race.kind is Kind.SPREAD for race in self.racer.races):
            self._bench.untested.append("crowds over different points: there are too few free points")

    def _spread_crowds(self) -> Iterator[Play]:
        """Yield crowds over different points. Where points run out, each owner has one small crowd, if any."""
        supply = self._bench.supply
        rounds = 1 if supply.runs_out else 1 + self._settings.points // CROWDS_PER_SPREAD
        size = 2 if supply.runs_out else self._settings.crowd
        for owner in self._bench.owners * rounds:
            if supply.has_spare(owner, size + 1):
                yield partial(self.racer.spread, owner, size)

    async def _handovers(self) -> None:
        if not self._is_over:
            steps = (partial(self.racer.hand_over, owner, self._settings.churn_s / 2) for owner in self._bench.owners)
            await self._play(steps, _RACES_UNTIL_S, self._at_once)

    def _servers_for(self, owner: str) -> list[str]:
        """Return the owner, and the other servers that can reserve the owner's points."""
        others = [target for target in self._servers.targets if target != owner]
        return [owner, *(target for target in others if (owner, target) in self._bench.reserves)]

    def _ways(self) -> list[list[str]]:
        """Return the servers of each kind of crowd: each owner alone, and all that can reserve the owner's points."""
        ways = []
        for owner in self._bench.owners:
            through = self._servers_for(owner)
            ways += [[owner], through] if len(through) > 1 else [[owner]]
        return ways

    async def _crowds(self) -> None:
        if self._is_over:
            return
        ways = self._ways()
        planned = islice(cycle(ways), max(self._settings.points, len(ways)))
        affordable = (way for way in planned if self._bench.supply.has_spare(way[0]))
        steps = (partial(self.racer.crowd, way[0], way, self._settings.crowd) for way in affordable)
        share = 1 - _TRIPS_SHARE if self._adapter.trip else 1
        await self._play(steps, self._races_s * share, self._at_once)

    async def _churn(self) -> None:
        owners = self._bench.owners
        for_s = self._settings.churn_s / max(1, len(owners))
        steps = (partial(self.racer.churn, owner, self._servers_for(owner), for_s) for owner in owners)
        await self._play(steps, _RACES_UNTIL_S)
        if not any(race.kind is Kind.CHURN and race.attempts for race in self.racer.races):
            self._bench.untested.append("cancellations that meet reservations: no free point was left")

    async def _trips(self) -> None:
        """Try trips for each pair of owners, pairs of different servers first, and let trips race for the pairs
        that work.
        """
        within_s = self._races_s * _TRIPS_SHARE
        await self._play(self._first_trips(within_s), within_s)
        if self._trip_racer.pairs and not self._is_over:
            await self._play(self._trip_crowds(), within_s, self._at_once)
        if len(self._servers.targets) > 1 and not any(asked != other for asked, other in self._trip_racer.pairs):
            self._bench.untested.append("trips across servers: no two servers took one")

    def _first_trips(self, within_s: float) -> Iterator[Play]:
        pairs = sorted(product(self._bench.owners, repeat=2), key=lambda pair: pair[0] == pair[1])
        for asked, other in pairs:
            if not self._trip_racer.pairs or self._can_afford_trips(asked, other):
                yield partial(self._trip_racer.try_pair, asked, other, within_s / len(pairs))
            else:
                self._bench.untested.append(
                    f"trips through {asked} with a stop of {other}: there are too few free points"
                )

    def _trip_crowds(self) -> Iterator[Play]:
        plans = [(pair, shares_stops) for shares_stops in (False, True) for pair in self._trip_racer.pairs]
        for pair, shares_stops in islice(cycle(plans), max(self._settings.points // 2, len(plans))):
            if self._can_afford_trips(*pair):
                yield partial(self._trip_racer.crowd, *pair, shares_stops=shares_stops)

    def _can_afford_trips(self, *owners: str) -> bool:
        """Whether some trips between these owners leave enough points for the kills."""
        return all(self._bench.supply.has_spare(owner, POINTS_PER_RACE) for owner in owners)

    async def _crashes(self) -> None:
        """Kill the servers in turn, until a kill breaks a promise.

        A race after each kill shows whether the server still books.
        """
        if any(violation.check in (Check.LISTED, Check.WHOLE_TRIPS) for violation in violations_of(self.racer.races)):
            self._bench.untested.append("crashes: the lists are wrong even without one")
            return
        for number, victim in enumerate(islice(cycle(self._bench.processes), self._settings.kills)):
            race = await play_crash(victim, self.racer, self._trip_racer, self._bench, self._settings.kills - number)
            if race is None:
                self._bench.untested.append(f"kill {number + 1}, of {victim.url}: it had no free point left")
            elif violations_of([race]):
                return
            elif victim.url in self._bench.owners and not self._bench.supply.is_scarce:
                await self._play([partial(self.racer.crowd, victim.url, [victim.url], 2)], _RACES_UNTIL_S)
            if self._is_over:
                return

    async def _shrink(self) -> None:
        """Try to reproduce a crowd's gravest violation with only two drivers."""
        violations = violations_of(self.racer.races)
        if not violations:
            return
        gravest = violations[0]
        race = gravest.race
        through = [call.target for call in gravest.calls if call in race.attempts][-2:]
        can_shrink = len(through) == 2 and len(race.attempts) > 2
        if race.kind is not Kind.CROWD or race.has_trips or not can_shrink:
            return
        with suppress(TimeoutError):
            async with asyncio.timeout(_SHRINK_S):
                for _ in range(_SHRINK_TRIES):
                    smaller = await self.racer.crowd(race.owner, through, 2)
                    if smaller is None or any(found.check is gravest.check for found in violations_of([smaller])):
                        return
                    self.racer.races.remove(smaller)  # it isn't one of the planned races
