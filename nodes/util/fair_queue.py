"""Fair queuing of expensive work, so that no caller can hold up the node's one event loop.

This is a small version of Kubernetes' API Priority and Fairness (KEP-1040). The work's cost is estimated beforehand, each
caller is a *flow* with a queue of its own, and the flow with the earliest virtual finish time goes next. Cheap work
never comes here.
"""

import asyncio
import heapq
from collections import Counter, deque
from collections.abc import AsyncGenerator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from enum import StrEnum
from functools import partial
from itertools import count
from math import ceil
from typing import NamedTuple

from nodes.errors import TooManyRequests
from nodes.ports import Clock

CHEAP_MS = 2.0
"""Estimated cost below which work doesn't wait for a turn."""
BACKLOG_MS_MAX = 20_000.0
"""Estimated work that one flow may have waiting. Clients give up after about that time."""
WAITING_MAX = 1_000
"""Number of requests that one flow may have waiting, which is five times a driver's burst."""
_SOON_S = 0.001
_POLL_S = 0.002
"""Shortest pause between two turns. It is enough for the loop to accept a connection and to read its request."""
_REST_S_MAX = 0.05
_SEAT_FACTOR = 10
_SEAT_S_MIN = 0.25
"""A flow's next work begins at the latest after this time, or after ``_SEAT_FACTOR`` times the estimate.

Work may wait for another node or for a slow client, and two nodes may wait for each other.
"""


class CallerClass(StrEnum):
    """The classes of callers, as metrics show them."""

    DRIVER = "driver"
    OPERATOR = "operator"
    CHARGER = "charger"
    READER = "reader"
    NODE = "node"
    STATION = "station"
    COMPANY = "company"
    """All callers of one other company."""
    PARTY = "party"
    """Outside parties, which call over OCPI."""
    ANONYMOUS = "anonymous"


class Flow(NamedTuple):
    """The callers that share one turn."""

    caller_class: CallerClass
    name: str = ""


ANONYMOUS = Flow(CallerClass.ANONYMOUS)
"""The flow of all callers without a token, and of all stations that nobody has accepted."""


class _Waiter(NamedTuple):
    cost_ms: float
    granted: asyncio.Future[None]


@dataclass(slots=True)
class _Backlog:
    """The waiting work of one flow. A flow has a backlog only while it has work, and does one piece at a time."""

    flow: Flow
    waiters: deque[_Waiter] = field(default_factory=deque)
    cost_ms: float = 0.0
    seat: asyncio.Future[None] | None = None
    """The grant of the flow's running work."""


class FairQueue:
    """Lets callers take turns for expensive work.

    ::

        async with fair_queue.turn(Flow(CallerClass.DRIVER, "ana"), cost_ms=25):
            page = list_points()

    1. Work begins at once if nothing else is expensive. Otherwise it waits behind the earlier work of its own flow.
    2. Of the flows' first waiters, the one with the earliest virtual finish time goes next. So cheaper work goes first, and
       all busy flows get the same share of the estimated time.
    3. After each turn the queue pauses, so that the loop reads its sockets. The pause goes on while requests arrive or
       ``has_cheap_work`` is true, at most as long as the turn took. So expensive work gets nearly all of an idle node,
       and half of a busy one.
    """

    def __init__(self, clock: Clock, has_cheap_work: Callable[[], bool]) -> None:
        self.delayed: Counter[CallerClass] = Counter()
        """The number of requests that had to wait for their turn."""
        self.waited_s: dict[CallerClass, float] = dict.fromkeys(CallerClass, 0.0)
        self.refused: Counter[CallerClass] = Counter()
        self.has_new_request = False
        """Set by whoever receives a request. The loop accepts only one connection at a time, so more may be waiting."""
        self._clock = clock
        self._has_cheap_work = has_cheap_work
        self._backlogs: dict[Flow, _Backlog] = {}
        self._ready: list[tuple[float, int, _Backlog]] = []
        """A heap of the flows that have waiters and no running work, by virtual finish time and arrival."""
        self._arrivals = count()
        self._virtual_ms = 0.0
        """The virtual finish time of the latest turn."""
        self._is_pausing = False

    @asynccontextmanager
    async def turn(self, flow: Flow, cost_ms: float, *, may_refuse: bool = True) -> AsyncGenerator[None]:
        """Wait for the flow's turn, and run the context as the flow's one piece of work.

        Raises ``TooManyRequests`` if the flow has too much waiting, unless ``may_refuse`` is false.
        """
        backlog = self._backlogs.get(flow) or _Backlog(flow)
        if may_refuse and (len(backlog.waiters) >= WAITING_MAX or backlog.cost_ms >= BACKLOG_MS_MAX):
            self.refused[flow.caller_class] += 1
            detail = "too many expensive requests of this caller are waiting; send fewer at once, or ask for less"
            raise TooManyRequests(detail, retry_after_s=max(1, ceil(backlog.cost_ms / 2_000)))
        granted = self._enqueue(backlog, cost_ms)
        timer = None
        try:
            if not granted.done():
                await self._wait(flow, granted)
            seat_s = max(_SEAT_S_MIN, _SEAT_FACTOR * cost_ms / 1000)
            timer = self._clock.call_later_s(seat_s, lambda: self._release(backlog, granted))
            yield
        finally:
            if timer is not None:
                timer.cancel()
            self._release(backlog, granted)

    def _enqueue(self, backlog: _Backlog, cost_ms: float) -> asyncio.Future[None]:
        """Add a waiter to a flow, and return the future that completes when the waiter may begin."""
        granted: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        backlog.waiters.append(_Waiter(cost_ms, granted))
        backlog.cost_ms += cost_ms
        if backlog.flow not in self._backlogs:
            self._backlogs[backlog.flow] = backlog
            self._offer(backlog)
        return granted

    async def _wait(self, flow: Flow, granted: asyncio.Future[None]) -> None:
        self.delayed[flow.caller_class] += 1
        since_s = self._clock.monotonic_s()
        await granted
        self.waited_s[flow.caller_class] += self._clock.monotonic_s() - since_s

    def _release(self, backlog: _Backlog, granted: asyncio.Future[None]) -> None:
        """Let a flow's next work follow, unless the work of ``granted`` never began or has already made way."""
        if backlog.seat is granted:
            backlog.seat = None
            self._offer(backlog)

    def _offer(self, backlog: _Backlog) -> None:
        """Let a flow without running work compete for the next turn, or forget the flow if nothing of it waits."""
        if not backlog.waiters:
            del self._backlogs[backlog.flow]
            return
        finish_ms = self._virtual_ms + backlog.waiters[0].cost_ms
        heapq.heappush(self._ready, (finish_ms, next(self._arrivals), backlog))
        if not self._is_pausing:
            self._dispatch()

    def _dispatch(self) -> None:
        """Grant the next turn, if anybody is waiting."""
        self._is_pausing = True
        while self._ready:
            self._virtual_ms, _, backlog = heapq.heappop(self._ready)
            cost_ms, granted = backlog.waiters.popleft()
            backlog.cost_ms -= cost_ms
            if granted.cancelled():
                self._offer(backlog)
                continue
            backlog.seat = granted
            granted.set_result(None)
            # The timer fires when the loop is free again, so it measures how long the work has held the loop.
            self._clock.call_later_s(_SOON_S, partial(self._begin_pause, self._clock.monotonic_s(), cost_ms))
            return
        self._is_pausing = False

    def _begin_pause(self, granted_s: float, cost_ms: float) -> None:
        now_s = self._clock.monotonic_s()
        rest_s = min(now_s - granted_s, cost_ms / 1000, _REST_S_MAX)
        self._pause(now_s + rest_s)

    def _pause(self, until_s: float) -> None:
        self.has_new_request = False
        self._clock.call_later_s(_POLL_S, partial(self._end_pause, until_s))

    def _end_pause(self, until_s: float) -> None:
        """Grant the next turn, unless the node is busy with other requests and the pause may last longer."""
        is_busy = self.has_new_request or self._has_cheap_work()
        if self._ready and is_busy and self._clock.monotonic_s() < until_s:
            self._pause(until_s)
        else:
            self._dispatch()
