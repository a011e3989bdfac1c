"""How timekeeping plugs into a node. ``nodes.util.trusted_clock`` notices the leaps."""

import asyncio
from collections.abc import Iterable, Iterator
from contextlib import suppress
from math import inf
from typing import TYPE_CHECKING

from nodes.core.core import Core
from nodes.domain.alerts import AlertDetails, AlertKind, Condition
from nodes.domain.commands import MoveReservation, PlugIn, PrepareStop, Reserve, ReserveAny, ReserveNow
from nodes.domain.leap_rules import unfinished
from nodes.domain.timekeeping import BEHIND_MIN_MS, ClockMark
from nodes.errors import ClockInDoubt, StoreError
from nodes.features.feature import Feature
from nodes.features.timekeeping import queries
from nodes.ports import Timer
from nodes.requests.actions import PlanTrip, ReserveWeekly
from nodes.requests.request import Request
from nodes.responses.response import Redating
from nodes.util.trusted_clock import ADVICE

if TYPE_CHECKING:
    from fastapi import APIRouter

    from nodes.api.request_handler import RequestHandler

_MAILBOX_POLL_S = 0.01
_PULSE_S = 10
"""Interval at which the clock is read, so that it notices a frozen process."""
_MARK_S = 60
"""Interval at which the node stores its time."""
_NEW_BOOKINGS = (Reserve, ReserveNow, ReserveAny, ReserveWeekly, MoveReservation, PlugIn, PrepareStop, PlanTrip)


class TimekeepingFeature(Feature):
    """Stores the trusted time, tells the points about leaps, ends doubts, and refuses new bookings at an unknown time."""

    loaders = (queries.load,)

    def __init__(self, core: Core) -> None:
        self._node_id = core.id
        self._clock = core.clock
        self._node_actor = core.actor
        self._loop = asyncio.get_running_loop()
        self._store = core.store
        self._mark_due_s = -inf
        """Process time from which the node's time is to be stored again."""
        self._supervisor = core.supervisor.child()
        self._pulse_clock = self._supervisor.restarting_timers("timekeeping", core.clock)
        self._timer: Timer | None = None
        """The timer of the next pulse. None: the node isn't serving."""
        core.dispatcher.guard(_NEW_BOOKINGS, self.refuse_unknown_time)
        core.condition_sources.append(self._conditions)
        self._time_passed = core.events.time_passed
        self._clock.on_changed.add(self._on_changed)
        self._clock.on_believed.add(self._keep_responses)
        if self._clock.last_redating is not None:
            self._keep_responses(self._clock.last_redating)
        self._clock.on_stepped.add(self._on_stepped)
        self._clock.on_woken.add(self._on_woken)
        core.actor.journal.on_locked.add(self._clock.note_gap)
        self._clock.on_confirmed.add(self._confirm_time_off)
        self._start_ms = self._clock.now_ms()
        self._unconfirmed_ms = self._clock.leapt_ms
        """The leap at the start, until the clock is confirmed."""
        self._tell_of_start(self._start_ms)
        if not self._clock.unreliable.ahead_ms:  # after a time off, only --trust-clock leaves no hold
            self._confirm_time_off()

    def _tell_of_start(self, now_ms: int) -> None:
        """Tell the points of the leaps since the last mark. A point may have recorded a leap just before a crash."""
        actors = self._node_actor.actors
        point_lags = self._node_actor.recovered(queries.load)
        for point_id, updated_ms, behind_ms in point_lags:
            if point_id in actors and actors[point_id].point.updated_ms == updated_ms:
                actors[point_id].note_leap(behind_ms, updated_ms + behind_ms)
        leap_ms = self._clock.leapt_ms
        if not point_lags:  # the mark with the lags must stay until the points have recorded the lags
            self._announce(leap_ms, now_ms)
        if leap_ms:
            for actor in actors.values():
                if leap_ms > 0 or actor.point.updated_ms > now_ms or actor.has_leapt:
                    actor.note_leap(leap_ms, now_ms)

    def _confirm_time_off(self) -> None:
        """Let the points bill the time for which the node was off, unless the clock has leapt since the start.

        A running node's leap is never billed, because the correction of a slow clock gets the same confirmation.
        """
        if 0 < self._unconfirmed_ms == self._clock.leapt_ms:
            self._unconfirmed_ms = 0
            self._clock.unreliable.confirmed_start_ms = self._start_ms
            for point in self._node_actor.points():
                self._node_actor.actors[point.id].reprice()

    def routers(self, handler: RequestHandler) -> Iterable[APIRouter]:
        """Return the route by which an operator confirms the clock."""
        from nodes.features.timekeeping.routes import clock_router

        return [clock_router(handler, self.confirm)]

    async def on_start(self) -> None:
        """Begin to store the trusted time."""
        if self._clock.is_watching:
            self._check()

    async def on_stop(self) -> None:
        """End the comparison with the database server's clock."""
        await self._supervisor.stop()

    def on_halt(self) -> None:
        """Stop storing the trusted time."""
        self._supervisor.halt()
        self._cancel_pulse()

    def _cancel_pulse(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def refuse_unknown_time(self, request: Request, _forwarded_by: str | None) -> None:
        """Raise ``ClockInDoubt`` if the node has started with a clock that is behind, and so has no time to go by."""
        clock = self._clock
        if not clock.is_count_exact and clock.is_in_doubt() and not clock.ahead_ms and not request.is_given_up:
            raise ClockInDoubt(f"{clock.unreliable.doubt}. An operator must {ADVICE}", retry_after_s=60)

    async def confirm(self) -> None:
        """Take the machine's time as right, and wait until all points have that time on disk."""
        self._clock.believe("an operator has confirmed it")
        self._confirm_time_off()
        self._rewind_points()
        while not self._mark():
            await self._node_actor.flushed()
            await self._clock.sleep_s(_MAILBOX_POLL_S)
        await self._node_actor.flushed()

    def _check(self) -> None:
        """The pulse: end a hold or a doubt if there is a reason, and store the time when that is due."""
        clock = self._clock
        clock.believe_if_steady()
        if clock.unreliable.ahead_ms:
            self._supervisor.once("clock_comparison", self._compare_with_server, key="comparison")
        if clock.monotonic_s() >= self._mark_due_s:
            if not clock.is_provisional:
                self._rewind_points()
            self._mark()
        self._cancel_pulse()
        self._timer = self._pulse_clock.call_later_s(_PULSE_S, self._check)

    def _rewind_points(self) -> None:
        """Bring back the points that an earlier process has left in the future."""
        now_ms = self._clock.now_ms()
        for actor in self._node_actor.actors.values():
            if actor.point.updated_ms >= now_ms + BEHIND_MIN_MS and not actor.has_leapt:
                actor.note_leap(now_ms - actor.point.updated_ms, now_ms)

    async def _compare_with_server(self) -> None:
        with suppress(StoreError):
            server_ms = await self._store.read(queries.find_server_time)
            if server_ms is not None and self._clock.agrees_with(server_ms):
                self._clock.note_same_time("PostgreSQL")

    def _mark(self) -> bool:
        """Store the time, unless a point has yet to record a leap: after a crash, the start must find that leap again."""
        clock = self._clock
        now_ms = clock.now_ms()
        if any(actor.has_leapt for actor in self._node_actor.actors.values()):
            return False
        self._mark_due_s = clock.monotonic_s() + _MARK_S
        mark = ClockMark(
            id=self._node_id,
            at_ms=now_ms - clock.unreliable.ahead_ms,
            ahead_ms=clock.unreliable.ahead_ms or None,
            leapt_to_ms=clock.leapt_to_ms or None,
        )
        self._node_actor.journal.register(mark)
        return True

    def _announce(self, leap_ms: int, now_ms: int) -> None:
        """Store a first leap forward before any point records the leap.

        If the node dies before its next mark and the clock returns, the start must bring those points back.
        """
        if 0 < leap_ms == self._clock.unreliable.ahead_ms:
            self._node_actor.journal.register(ClockMark(id=self._node_id, at_ms=now_ms - leap_ms, leapt_to_ms=now_ms))

    def _keep_responses(self, redating: Redating) -> None:
        """Give the responses that were cached during a doubt their true dates, so that a retry still finds them."""
        self._node_actor.idempotency_cache.redate(redating)
        self._node_actor.journal.register(redating)

    def _on_woken(self) -> None:
        """Store the time before the first event after a freeze. Otherwise a start would take the freeze for a time off."""
        if self._timer is not None:
            self._mark()

    def _on_stepped(self, step_ms: int) -> None:
        now_ms = self._clock.now_ms()
        for point in self._node_actor.points():
            if any(session.tariff_id for session in unfinished(point, now_ms)):
                self._node_actor.actors[point.id].note_leap(step_ms, now_ms)

    def _on_changed(self, leap_ms: int) -> None:
        """Tell the points of a leap, or of the end of a hold."""
        now_ms = self._clock.now_ms()
        # The mark of a return waits for the alert about misdated bills, so that no crash loses the alert.
        self._mark_due_s = self._clock.monotonic_s() + (_PULSE_S if leap_ms < 0 else 0)
        self._announce(leap_ms, now_ms)
        for point in self._node_actor.points():
            self._node_actor.actors[point.id].note_leap(leap_ms, now_ms)
        self._loop.call_soon(self._catch_up)  # the code that reads the clock expects no such work

    def _catch_up(self) -> None:
        if self._timer is not None:
            self._check()
            self._node_actor.timers.rearm()
            for point in self._node_actor.points():
                self._time_passed(point.id)

    def _conditions(self, now_ms: int) -> Iterator[Condition]:
        if (fault := self._clock.unreliable.doubt) is not None:
            since_ms = self._clock.doubted_since_ms or now_ms
            yield Condition(AlertKind.CLOCK_IN_DOUBT, self._node_id, since_ms, AlertDetails(fault=fault))
