"""Plays the races of two steps, and finds out whether a failure needs the race."""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from random import Random

from sim.studies.outside.races import Play, Racer
from sim.studies.outside.record import Kind, Point, Race
from sim.studies.outside.reuse import ReusedPoints
from sim.studies.outside.sequences.drawing import Action
from sim.studies.outside.sequences.pair_playback import PairPlayback
from sim.studies.outside.sequences.pairs import PairDrawer, Pairing, Plan, pairings
from sim.studies.outside.sequences.playing import Sequencer
from sim.studies.outside.trial import Bench


class PairRacer:
    """Draws and plays the races of two steps, with the steps and the windows that the sequences have found to work."""

    def __init__(self, racer: Racer, bench: Bench, sequencer: Sequencer, seed: int) -> None:
        self._racer = racer
        self._bench = bench
        self._sequencer = sequencer
        self._adapter = bench.servers.adapter
        self._points = ReusedPoints(bench)
        self._rng = Random(seed)  # noqa: S311 - no secret
        self._pairings = [
            (owner, pairing)
            for owner in bench.owners
            for pairing in pairings(sequencer.actions, sequencer.granted_kinds(), bench.tried[owner].room)
        ]
        self._played: set[tuple[str, Pairing]] = set()
        self._counts_places = self._adapter.cancel is not None
        self._has_failed = False

    @property
    def races_per_round(self) -> int:
        """The number of races that play each pairing once at each owner."""
        return len(self._pairings)

    def races(self) -> Iterator[Play]:
        """Yield a function that plays each race, round after round, until a race fails or the points are used up."""
        while possible := [(owner, pairing) for owner, pairing in self._pairings if self._points.has_more(owner)]:
            for owner, pairing in sorted(possible, key=self._played.__contains__):
                if self._has_failed:
                    return
                yield partial(self._play, owner, pairing)

    def untested(self) -> Iterator[str]:
        """Yield a note about the pairings whose steps were never sent."""
        missing = [pairing.words for owner, pairing in self._pairings if (owner, pairing) not in self._played]
        if missing:
            kinds = ", ".join(dict.fromkeys(missing))
            yield (
                f"{len(missing)} of {self.races_per_round} ways in which two steps can race ({kinds}): the server refused "
                "their bookings, or no point or no time was left; race.budget_s gives more time"
            )

    async def _play(self, owner: str, pairing: Pairing) -> None:
        point = await self._points.take(owner)
        if point is None or pairing.holders > point.room:
            return
        drawer = PairDrawer(self._rng, pairing.kind, point.room, self._sequencer.actions)
        has_overlaps = self._adapter.has_windows and not self._adapter.calendar.has_slots
        plan = drawer.draw_race(pairing, has_overlaps=has_overlaps, is_first=(owner, pairing) not in self._played)
        race = await self._play_on(point, plan, Kind.PAIR)
        if race.pair:
            self._played.add((owner, pairing))
        if _has_failed(race):
            race = await self._with_true_cause(race, plan)
        self._racer.races.append(race)
        self._has_failed |= _has_failed(race)

    async def _with_true_cause(self, failed: Race, plan: Plan) -> Race:
        """Send the steps of a failed race one at a time, in both orders. Return the race that shows the cause."""
        if not failed.pair:
            return replace(failed, kind=Kind.SEQUENCE)
        for pair in (plan.pair, plan.pair[::-1]):
            point = await self._points.take(failed.owner)
            if point is None:
                break
            replay = await self._play_on(point, plan._replace(pair=pair), Kind.SEQUENCE)
            if replay.excess:
                return replace(replay, pair=[])
            if _has_failed(replay):  # the server may have fewer places than the adapter says
                self._counts_places = False
                refusal = replay.rebookings[-1].last.outcome_text
                self._bench.warnings.append(f"without any race, a cancelled place was refused: {refusal}")
                return replace(failed, rebookings=[])
        return failed

    async def _play_on(self, point: Point, plan: Plan, kind: Kind) -> Race:
        # The point's own record knows no windows, so the race is recorded on a copy.
        race = Race(kind, point.owner, points=[replace(point, bookings=[])])
        day = self._sequencer.day_for(point, plan.kind)
        names_bookings = Action.CANCEL_AGAIN in self._sequencer.actions
        playback = PairPlayback(self._bench.servers, race, plan.kind, day, names_bookings=names_bookings)
        # Others may hold places of an existing point, unless the run has filled the point or needs only one place.
        knows_places = point.creation is not None or point.room == 1 or (day is None and point.was_filled)
        counts_places = self._counts_places and knows_places and not point.most_holders()
        if await self._racer.are_listed(race):
            await playback.play_race(plan, is_together=kind is Kind.PAIR, counts_places=counts_places)
        if not race.points[0].most_holders() and not _has_failed(race):
            self._points.give_back(point, was_granted=bool(race.winners))
        elif day == point.day:
            self._bench.supply.retire(point)
        return race


def _has_failed(race: Race) -> bool:
    """Whether a race has overbooked its point, or has lost a place."""
    return bool(race.excess) or any(call.is_refused for call in race.rebookings)
