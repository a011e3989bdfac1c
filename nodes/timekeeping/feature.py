"""How timekeeping plugs into a node. ``nodes.util.trusted_clock`` notices the leaps."""

import asyncio
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

from nodes.core import Core
from nodes.domain.alerts import AlertDetails, AlertKind, Condition
from nodes.domain.commands import MoveReservation, PlugIn, PrepareStop, Reserve, ReserveAny, ReserveNow
from nodes.domain.point import Point
from nodes.domain.timekeeping import LEAP_MIN_MS, MARK_INTERVAL_MS, ClockMark
from nodes.errors import ClockInDoubt
from nodes.feature import Feature
from nodes.ports import Timer
from nodes.requests.request import PlanTrip, Request, ReserveWeekly
from nodes.util.trusted_clock import ADVICE, utc_text

if TYPE_CHECKING:
    from fastapi import APIRouter

    from nodes.api.request_handler import RequestHandler

_MAILBOX_POLL_S = 0.01
_NEW_BOOKINGS = (Reserve, ReserveNow, ReserveAny, ReserveWeekly, MoveReservation, PlugIn, PrepareStop, PlanTrip)


class TimekeepingFeature(Feature):
    """Stores the trusted time, refuses new bookings at an unknown time, and brings points back from the future."""

    def __init__(self, core: Core) -> None:
        self._node_id = core.id
        self._clock = core.clock
        self._node_actor = core.actor
        self._loop = asyncio.get_running_loop()
        self._timer: Timer | None = None
        """The timer of the next mark. None: the node isn't serving."""
        self._points_ahead = self._find_points_ahead()
        """The points whose time is in the future. Such a point refuses every booking before that time."""
        core.dispatcher.guard(_NEW_BOOKINGS, self.refuse_unknown_time)
        core.condition_sources.append(self._conditions)
        self._clock.on_believed.add(self._on_believed)

    def routers(self, handler: "RequestHandler") -> "Iterable[APIRouter]":
        """Return the route by which an operator confirms the clock."""
        from nodes.timekeeping.routes import clock_router

        return [clock_router(handler, self.confirm)]

    async def on_start(self) -> None:
        """Begin to store the trusted time."""
        if self._clock.is_watching:
            self._mark()

    def on_halt(self) -> None:
        """Stop storing the trusted time."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def refuse_unknown_time(self, _request: Request, _forwarded_by: str | None) -> None:
        """Raise ``ClockInDoubt`` if the node has started at a doubted time, and so can't tell when a window is."""
        if not self._clock.is_count_exact and self._clock.is_in_doubt():
            raise ClockInDoubt(f"{self._doubt_text()}. An operator must {ADVICE}", retry_after_s=60)

    async def confirm(self) -> list[str]:
        """Take the machine's time as right, and return the ids of the points that stay in the future."""
        if self._clock.is_in_doubt():
            self._clock.believe("an operator has confirmed it")
        self._rewind_points()
        while any(len(self._node_actor.actors[point.id].mailbox) for point in self._points_ahead):
            await self._clock.sleep_s(_MAILBOX_POLL_S)
        await self._node_actor.flushed()
        return [point.id for point in self._still_ahead()]

    def _mark(self) -> None:
        """Store the trusted time now, and again after each interval."""
        now_ms = self._clock.now_ms()
        self.on_halt()
        self._node_actor.journal.register(ClockMark(id=self._node_id, at_ms=now_ms))
        self._timer = self._clock.call_later_s(MARK_INTERVAL_MS / 1000, self._mark)

    def _on_believed(self) -> None:
        """Catch up with the new time in the next turn of the loop, because the clock may be read within a transaction."""
        self._loop.call_soon(self._catch_up)

    def _catch_up(self) -> None:
        if self._timer is not None:
            self._mark()
            self._rewind_points()
            self._node_actor.timers.rearm()

    def _rewind_points(self) -> None:
        self._points_ahead = self._find_points_ahead()
        for point in self._points_ahead:
            self._node_actor.actors[point.id].rewind()

    def _find_points_ahead(self) -> list[Point]:
        future_ms = self._clock.now_ms() + LEAP_MIN_MS
        return [point for point in self._node_actor.points() if point.updated_ms >= future_ms]

    def _still_ahead(self) -> list[Point]:
        future_ms = self._clock.now_ms() + LEAP_MIN_MS
        return [point for point in self._points_ahead if point.updated_ms >= future_ms]

    def _conditions(self, now_ms: int) -> Iterator[Condition]:
        if self._clock.doubted_since_ms is not None:
            fault = self._doubt_text()
        elif ahead := self._still_ahead():
            first = ahead[0]
            others = f", and so are {len(ahead) - 1} more points" if len(ahead) > 1 else ""
            fault = f"the point {first.id} is at {utc_text(first.updated_ms)} and refuses earlier bookings{others}"
        else:
            return
        since_ms = self._clock.doubted_since_ms or now_ms
        yield Condition(AlertKind.CLOCK_IN_DOUBT, self._node_id, since_ms, AlertDetails(fault=fault))

    def _doubt_text(self) -> str:
        machine_time = utc_text(self._clock.machine.now_ms())
        return f"the machine's clock shows {machine_time}, but {self._node_id} has counted {utc_text(self._clock.now_ms())}"
