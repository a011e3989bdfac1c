"""Sends two steps to one point at the same moment, and asks whether the point's state fits some order of the two.

The race also fails if a place stays taken for ``race.sync_s`` after all bookings were cancelled.
"""

from contextlib import suppress
from itertools import permutations

from sim.errors import TargetError
from sim.studies.outside.model import Model
from sim.studies.outside.record import Call
from sim.studies.outside.sequences.drawing import Action, Span, Step
from sim.studies.outside.sequences.pairs import Plan
from sim.studies.outside.sequences.playback import Playback


class PairPlayback(Playback):
    """One race of two steps on one point."""

    async def play_race(self, plan: Plan, *, is_together: bool, counts_places: bool) -> None:
        """Play the setup, the pair and the probe, and then cancel the bookings.

        With ``counts_places``, all places must then be free again.
        """
        await self._play_steps(plan.setup)
        if len(self._won) == len(plan.setup) and not self.race.excess:
            setup = list(self.race.steps)
            await self._play_pair(plan.pair, is_together=is_together)
            if self.race.pair:
                self._judge(setup, await self._probe(plan.probed))
        with suppress(TargetError):  # an adapter may have forgotten a booking whose cancellation has failed
            await self._release()
        if counts_places and self.race.pair and not self.race.excess:
            await self._book_freed_places(plan)
        self.race.is_finished = True

    async def _play_pair(self, steps: list[Step], *, is_together: bool) -> None:
        pair = self.race.pair
        for step in steps:
            is_new = step.action is Action.BOOK
            pair.append(self._new_booking(step.span) if is_new else self._follow_up(self._won[step.booking], step))
        if is_together:
            await self._servers.send_together(pair, self._send)
        else:
            for call in pair:
                await self._send(call)
        pair.sort(key=lambda call: call.done_s)
        for call in pair:
            if call.function == "cancel" and call.booking is not None and call.is_accepted:
                call.booking.cancellations[self._point] = call
        if not all(call.exchanges for call in pair):  # the adapter has failed, so there was no race
            pair.clear()

    async def _probe(self, spans: list[Span]) -> list[Call]:
        """Book each window, one request at a time, until a booking fails or the window has too many. Return the grants."""
        grants: list[Call] = []
        for span in spans:
            for _ in range(self._point.room + 1):
                if any(call.is_unanswered for call in (*self.race.pair, *self.race.attempts[-1:])):
                    return grants
                call = await self._send(self._new_booking(span))
                if not call.is_accepted:
                    break
                grants.append(call)
        return grants

    def _judge(self, setup: list[Call], probe: list[Call]) -> None:
        """Record the steps up to an excess that no order of the pair avoids; all steps if an order avoids any."""
        verdicts = [self._first_excess([*setup, *order, *probe]) for order in permutations(self.race.pair)]
        length, self.race.excess = max(verdicts, key=lambda verdict: verdict[0])
        shown = max(length, len(setup) + len(self.race.pair))
        self.race.steps = [*setup, *self.race.pair, *probe][:shown]

    def _first_excess(self, calls: list[Call]) -> tuple[int, list[Call]]:
        """Return the number of calls after which the point is overbooked, and the excess.

        Without an excess, the number is larger than the number of calls.
        """
        model = Model(self._point.room, self._from_time)
        for length, call in enumerate(calls, 1):
            if excess := self._tell(model, call):
                return length, excess
        return len(calls) + 1, []

    async def _book_freed_places(self, plan: Plan) -> None:
        """Fill each window that has been granted, if all bookings are certainly cancelled. A refusal shows a lost place."""
        granted = {call.window for call in self.race.steps if call.is_accepted and call.function != "cancel"}
        for span in plan.probed:
            is_empty = not self._point.most_holders() and all(call.is_decided for call in self.race.pair)
            if not is_empty or self._window(span) not in granted:
                continue
            calls = [await self._book_patiently(span)]
            while calls[-1].is_accepted and len(calls) < self._point.room:
                calls.append(await self._book_patiently(span))
            await self._servers.release(calls)
            self.race.rebookings.append(calls[-1])
            if not calls[-1].is_accepted:
                return

    async def _book_patiently(self, span: Span) -> Call:
        """Book a window that should be free within ``race.sync_s``. Return the last try."""
        await self._send(self._new_booking(span))
        return await self._confirm_last_attempt(self._servers.settings.sync_s)
