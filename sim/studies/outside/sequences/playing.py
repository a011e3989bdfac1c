"""Plays sequences at a server, one request at a time, and compares the grants with the model.

The only violation is that more drivers hold a point at one moment than it has places, which also shows a lost booking.
A repeated booking may be refused, return the first booking, or take a second place. These cases count as not tested:

- A kind of window that the server has refused, or that the adapter may have changed (``sim.studies.outside.windows``).
- A repeated cancellation whose request names only the point, and so rightly ends the next driver's booking. If a server
  reuses ids, as SQLite does, an id is repeated only until it is issued again.
- All sequences, if the server chooses the points, or if the adapter has neither ``create``, ``cancel`` nor windows.
"""

import time
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import replace
from datetime import date
from functools import partial
from random import Random

from sim.studies.outside.races import Racer
from sim.studies.outside.record import Call, Kind, Point, Race
from sim.studies.outside.sequences.booking_ids import cancellations_name_bookings
from sim.studies.outside.sequences.drawing import Action, Drawer, Step, WindowKind, kinds_for
from sim.studies.outside.sequences.playback import Playback
from sim.studies.outside.sequences.shrinking import shrink
from sim.studies.outside.trial import Bench
from sim.studies.outside.windows import HOUR, NIGHTS

_SHRINK_S = 10.0


class Sequencer:
    """Draws, plays and shrinks the sequences of a run, and knows what the sequences have tested."""

    def __init__(self, racer: Racer, bench: Bench, seed: int) -> None:
        self._racer = racer
        self._bench = bench
        self._supply = bench.supply
        self._adapter = bench.servers.adapter
        self._rng = Random(seed)  # noqa: S311 - no secret
        self._kinds = kinds_for(self._adapter.calendar) if self._adapter.has_windows else [WindowKind.USUAL]
        self._untested = dict.fromkeys(self._kinds, "no time or no free point was left, or the run had ended")
        """The reason for each kind of window that isn't tested yet."""
        self.actions = {Action.BOOK, Action.REPEAT}
        """The steps that the adapter can send, and the model can judge."""
        if self._adapter.move is not None:
            self.actions.add(Action.MOVE)
        if self._adapter.cancel is not None:
            self.actions.add(Action.CANCEL)
        probed = [race.points[0] for race in racer.races if race.kind is Kind.PROBE]
        if probed and all(map(cancellations_name_bookings, probed)):
            self.actions.add(Action.CANCEL_AGAIN)

    def sequences(self) -> Iterator[Callable[[], Awaitable[None]]]:
        """Yield a function that plays each sequence. Time may run out, so unusual kinds are reversed only at the end."""
        for owner in self._bench.owners:
            yield partial(self._play, owner, WindowKind.USUAL, is_reversed=True)
            for kind in self._kinds:
                # Waiting for a window's start is needed only at a server that refuses windows that have begun.
                if kind is WindowKind.BEGINNING and WindowKind.BEGUN not in self._untested:
                    self._untested.pop(kind, None)
                else:
                    yield partial(self._play, owner, kind, is_reversed=False)
            for kind in self._kinds[1:]:
                if not kind.is_now:
                    # A refused kind gets a second try instead: a booking from before the run may have been in the way.
                    yield partial(self._play, owner, kind, is_reversed=kind not in self._untested)

    def granted_kinds(self) -> list[WindowKind]:
        """Return the kinds of window that the server has granted, without the kinds around the time of the run."""
        return [kind for kind in self._kinds if kind not in self._untested and not kind.is_now]

    def untested(self) -> Iterator[str]:
        """Yield what the sequences have not tested, with the reasons."""
        for reason in dict.fromkeys(self._untested.values()):
            kinds = ", or ".join(kind for kind in self._untested if self._untested[kind] == reason)
            yield f"windows that {kinds}: {reason}" if self._adapter.has_windows else f"sequences: {reason}"
        calls = (call for race in self._racer.races for call in race.attempts if call.is_accepted)
        if self._adapter.calendar == NIGHTS and not all(map(self._bench.servers.has_carried_window, calls)):
            yield "stays of several nights: the adapter doesn't send the window's end"
        if Action.CANCEL in self.actions and Action.CANCEL_AGAIN not in self.actions:
            yield f"{Action.CANCEL_AGAIN}: the requests of cancel don't tell one driver's booking from the next driver's"
        if self._adapter.has_windows and Action.MOVE not in self.actions:
            yield "moving a booking: the adapter has no move"

    async def _play(self, owner: str, kind: WindowKind, *, is_reversed: bool) -> None:
        """Play a new sequence on a free point. Of a failing sequence, only the shortest form stays in the record."""
        for point in await self._supply.take(owner):
            steps = Drawer(self._rng, kind, point.room, self.actions).draw(is_reversed=is_reversed)
            playback = await self._play_on(point, kind, steps)
            race = playback.race
            if race.excess:
                self._supply.retire(point)
                race = await self._shortest(playback, kind)
            self._racer.races.append(race)
            if race.attempts and kind in self._untested and not is_reversed:
                self._note_first_booking(race.attempts[0], kind)

    def _note_first_booking(self, call: Call, kind: WindowKind) -> None:
        """Record whether the booking that has a kind's typical window was granted as it was meant."""
        if not call.exchanges or not self._bench.servers.has_carried_window(call):
            self._untested[kind] = "the adapter's requests don't show these times in full"
        elif not call.is_accepted:
            self._untested[kind] = f"the server answered {call.last.outcome_text}"
        else:
            del self._untested[kind]

    async def _shortest(self, failed: Playback, kind: WindowKind) -> Race:
        """Return the shortest replay that fails too, as far as the time and the fresh points last."""
        failures = [failed.race]
        # A repeated request may spoil the server's count of a point's places on all days.
        needs_new_ids = any(call.is_repeated for call in failed.race.steps[-2:])
        used_ids = {failed.race.points[0].id}
        until_s = time.perf_counter() + _SHRINK_S

        async def still_fails(steps: list[Step]) -> bool:
            can_overbook = sum(step.action is Action.BOOK for step in steps) > failed.race.points[0].room
            is_worthwhile = can_overbook and time.perf_counter() < until_s
            points = await self._supply.take(failed.race.owner) if is_worthwhile else []
            if not points or (needs_new_ids and points[0].id in used_ids):
                return False
            (point,) = points
            race = (await self._play_on(point, kind, steps)).race
            self._supply.retire(point)
            used_ids.add(point.id)
            if race.excess:
                failures.append(race)
            return bool(race.excess)

        # Refused requests rarely matter, so the first replay leaves them all out.
        effective = [step for step in failed.played if step not in failed.refused]
        await shrink(effective if await still_fails(effective) else failed.played, still_fails)
        return failures[-1]

    async def _play_on(self, point: Point, kind: WindowKind, steps: list[Step]) -> Playback:
        # The races take all bookings of a point's day for rivals, so other windows are recorded on a copy.
        own = point if point.day is None else replace(point, bookings=[])
        race = Race(Kind.SEQUENCE, point.owner, points=[own])
        is_listed = await self._racer.are_listed(race)
        day = self.day_for(point, kind)
        playback = Playback(self._bench.servers, race, kind, day, names_bookings=Action.CANCEL_AGAIN in self.actions)
        await playback.play(steps if is_listed else [])
        if own is not point and day == point.day and not kind.is_now and own.most_holders():
            self._supply.retire(point)
        return playback

    def day_for(self, point: Point, kind: WindowKind) -> date | None:
        """Return a sequence's day. Bookings that stay at an existing point must not reach into the races' days."""
        stays_within_day = kind is WindowKind.USUAL and self._adapter.calendar.unit <= HOUR
        if (stays_within_day and not point.most_holders()) or not self._supply.runs_out:
            return point.day
        return self._supply.distant_day(point)
