"""Sends the steps of one sequence to one point, and tells the model the outcomes."""

import asyncio
import time
from contextlib import suppress
from dataclasses import replace
from datetime import date, datetime, timedelta
from itertools import count

from sim.errors import TargetError
from sim.studies.outside.model import Model
from sim.studies.outside.record import Call, Race, letter
from sim.studies.outside.sequences.booking_ids import certainly_names, may_name
from sim.studies.outside.sequences.drawing import Action, Span, Step, WindowKind, origin_of, window_of
from sim.studies.outside.servers import Servers
from sim.studies.outside.windows import Window

_SEQUENCE_TIME_MAX = timedelta(minutes=5)
"""Windows that end within this time may be over before their sequence is, and so prove nothing."""
_BEGUN_S = 0.1
"""How long after a window's start the server is expected to see the window as begun."""


class Playback:
    """One sequence on one point."""

    def __init__(
        self, servers: Servers, race: Race, kind: WindowKind, day: date | None, *, names_bookings: bool
    ) -> None:
        self.race = race
        self.played: list[Step] = []
        self.refused: list[Step] = []
        self._servers = servers
        self._point = race.points[0]
        self._kind = kind
        self._names_bookings = names_bookings
        now = datetime.now().astimezone()
        self._origin = None if day is None else origin_of(kind, servers.adapter.calendar, day, now.replace(tzinfo=None))
        self._from_time = now + _SEQUENCE_TIME_MAX
        self._model = Model(self._point.room, self._from_time)
        self._won: dict[int, Call] = {}
        """The granted bookings, by their number in the steps."""
        self._grants: dict[str, Call] = {}
        """The call that gave each driver the current window."""
        race.began_at = now if kind.is_now else None

    async def play(self, steps: list[Step]) -> None:
        """Play a sequence, and then cancel the bookings."""
        await self._play_steps(steps)
        await self._release()
        self.race.is_finished = True

    async def _play_steps(self, steps: list[Step]) -> None:
        """Play steps until the point is overbooked or the server is silent."""
        for step in steps:
            self.played.append(step)
            call = await self._play_step(step)
            if call is None:
                continue
            self.race.steps.append(call)
            if call.is_refused:
                self.refused.append(step)
            self.race.excess = self._tell(self._model, call)
            # After a refused first window, further bookings would only block the coming hours for the next sequence.
            is_pointless = self._kind.is_now and not self._won
            if self.race.excess or call.is_unanswered or is_pointless:
                break

    async def _play_step(self, step: Step) -> Call | None:
        """Play a step, and return its call. Returns None if the step has sent nothing."""
        won = self._won.get(step.booking)
        if step.action is Action.BOOK:
            call = await self._send(self._new_booking(step.span))
            if not self._won:  # drivers who have used up a quota would test nothing
                with suppress(TargetError):
                    call = await self._confirm_last_attempt()
            if call.is_accepted:
                self._won[step.booking] = call
        elif won is None:
            return None
        elif step.action is Action.CANCEL_AGAIN:
            if not won.cancellations or self._is_issued_again(won.cancellations[self._point]):
                return None
            call = await self._send(won.follow_up("cancel", is_repeated=True))
        elif won.driver not in self._model.certain:
            return None
        elif step.action is Action.WAIT:
            assert won.window is not None
            await asyncio.sleep(won.window.start.timestamp() + _BEGUN_S - time.time())
            return None
        else:
            call = await self._change(won, step)
        return call if call.exchanges else None

    def _is_issued_again(self, cancellation: Call) -> bool:
        """Whether a cancelled id may belong to a later grant, which a repeated cancellation would rightly end."""
        later = (call for call in self.race.steps if call.sent_s > cancellation.sent_s and call.function != "cancel")
        return any(call.is_accepted and may_name(cancellation, call) for call in later)

    async def _confirm_last_attempt(self, within_s: float = 0) -> Call:
        """Replace the last booking by a new driver's try if the booking was refused, and return the result."""
        attempts = self.race.attempts
        attempts[-1] = await self._servers.confirm_refusal(attempts[-1], within_s)
        return attempts[-1]

    async def _change(self, won: Call, step: Step) -> Call:
        """Repeat, move or cancel a booking that is certainly held."""
        if step.action is Action.CANCEL:
            (cancellation,) = await self._servers.cancel(won)
            return cancellation
        if step.action is Action.MOVE:  # the trial hasn't tried ``move``, so the adapter's mistakes must show here
            return await self._servers.change(self._follow_up(won, step))
        return await self._send(self._follow_up(won, step))

    def _new_booking(self, span: Span) -> Call:
        """Return the booking of a driver who can't hold a place yet."""
        busy = {call.driver for call in self.race.attempts if not call.is_refused}
        driver = next(driver for driver in map(letter, count()) if driver not in busy)
        self.race.attempts.append(Call("reserve", self.race.owner, [self._point], driver, window=self._window(span)))
        return self.race.attempts[-1]

    def _follow_up(self, won: Call, step: Step) -> Call:
        """Return the call that cancels, moves or repeats a booking."""
        if step.action is Action.CANCEL:
            return won.follow_up("cancel")
        if step.action is Action.MOVE:
            return won.follow_up("move", self._window(step.span))
        self.race.attempts.append(won.follow_up("reserve", self._model.certain.get(won.driver), is_repeated=True))
        return self.race.attempts[-1]

    async def _send(self, call: Call) -> Call:
        send = self._servers.book if call.function == "reserve" else self._servers.change
        with suppress(TargetError):  # an adapter may fail on an unusual request, or forget a cancelled booking
            await send(call)
        return call

    def _tell(self, model: Model, call: Call) -> list[Call]:
        """Tell a model the outcome of a call. Return the grants that then exceed the point's places, if any."""
        if call.is_refused:
            return []
        if call.function == "cancel":
            model.doubt(*([call.driver] if self._names_bookings else model.certain))
        elif call.is_accepted and call.points == [self._point] and self._servers.has_carried_window(call):
            model.grant(call.driver, call.window)
            self._grants[call.driver] = call
        else:
            model.doubt(call.driver)
        return [self._grants[driver] for driver in model.excess()]

    def _window(self, span: Span) -> Window | None:
        if self._origin is None:
            return None
        return window_of(span, self._kind, self._servers.adapter.calendar, self._origin)

    async def _release(self) -> None:
        """Cancel all bookings. If only one grant of a repeated booking can be cancelled, both were the same booking."""
        await self._servers.release(call for call in self.race.winners if call.booking is None)
        for repeat in self.race.winners:
            if repeat.booking is not None:
                with suppress(TargetError):
                    await self._servers.release([repeat])
                if repeat.was_cancelled(self._point):
                    repeat.booking.cancellations = repeat.cancellations
                elif all(call.is_refused or not call.exchanges for call in repeat.cancellations.values()):
                    repeat.cancellations = repeat.booking.cancellations
        # An old id may have been issued again, so the other ids wait until all bookings have ended.
        for won in self._won.values():
            if won.was_cancelled(self._point):
                await self._cancel_other_ids(won)

    async def _cancel_other_ids(self, won: Call) -> None:
        """Cancel each id that was granted for a booking or its moves, unless the booking's cancellation has sent that id.

        Sending the same id again would hide a move that has revived a cancelled booking.
        """
        moves = [call for call in self.race.steps if call.booking is won and call.function == "move"]
        for grant in (won, *moves):
            if grant.has_issued_id and not certainly_names(won.cancellations[self._point], grant):
                call = await self._send(replace(won.follow_up("cancel"), grant=grant))
                has_ended = call.is_decided or call.is_crashed  # an unknown id often causes status 500
                self._point.is_doubtful |= not has_ended
            self._point.is_doubtful |= grant.is_unanswered  # the lost response may have had a new id
