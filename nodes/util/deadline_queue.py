"""A queue that absorbs bursts, and sheds only the requests that can't begin before their deadline."""

import asyncio
import heapq
from collections.abc import Callable
from dataclasses import dataclass
from itertools import count
from math import inf
from typing import Protocol

from nodes.errors import RequestError
from nodes.ports import Clock

_INTERVAL_S = 1.0
"""Time over which the queue measures its rate. A queue that wasn't empty for two intervals is a standing queue."""
_BURST_WAIT_SHARE = 0.9
"""Share of its timeout that a request may wait. The rest is for executing the request."""
LAST_WAIT_SHARE = 0.75
"""Share of its timeout that a request may wait in a standing queue, if no further queue follows.

Nearly every request waits as long as it may in such a queue, so too little time for the rest would waste all work.
"""
EARLIER_WAIT_SHARE = 0.4
"""The same share for a request that may have to wait at another node too."""
_WAIT_SHARE_MIN = 0.25
"""Share of its timeout that a request may wait however slow the execution seems, so that some requests always begin."""
_FIRST_ROUND = 4
"""Number of rounds that a point's first request waits, which gives a crowd that many turns for each turn of a lone driver."""
_SWEEP_S_MIN = 0.05
_SWEEP_S_PER_WAITER = 0.000_1
"""Pause between two sweeps for each waiter, so that sweeps take a few percent of the time however long the queue is."""


class Waiter(Protocol):
    """A request in a queue. Unless its caller goes away, exactly one of ``begin`` and ``refuse`` is called."""

    def is_gone(self) -> bool:
        """Whether the caller no longer waits for the response."""

    def begin(self, waited_s: float) -> None:
        """Begin to execute the request."""

    def refuse(self, error: RequestError) -> None:
        """Respond to the request with an error."""


class AwaitedTurn:
    """A ``Waiter`` for a coroutine, which awaits ``waited_s``."""

    def __init__(self) -> None:
        self.waited_s: asyncio.Future[float] = asyncio.get_running_loop().create_future()

    def is_gone(self) -> bool:
        """Whether the coroutine was cancelled."""
        return self.waited_s.cancelled()

    def begin(self, waited_s: float) -> None:
        """Resume the coroutine."""
        self.waited_s.set_result(waited_s)

    def refuse(self, error: RequestError) -> None:
        """Raise the error in the coroutine."""
        self.waited_s.set_exception(error)


@dataclass(slots=True)
class _Place:
    """A waiter's place in the queue."""

    waiter: Waiter
    point_id: str | None
    arrived_s: float
    timeout_s: float
    wait_s_max: float


class DeadlineQueue:
    """Requests that wait for a scarce resource, such as the event loop or a connection.

    1. Points take turns (round robin), so a crowd at one point hardly delays the others. The requests for one point keep
       their order. A request without a point is served like the first request of a point.
    2. As in CoDel (RFC 8289), length alone is no reason to refuse: a burst drains by itself. Only a *standing* queue
       predicts from its measured rate which requests will be too late, and sheds these requests early.
    3. A request whose time is up is shed in any case, and a request whose caller has gone is dropped.
    """

    def __init__(self, clock: Clock, shed: Callable[[Waiter], None], standing_share: float) -> None:
        """Create an empty queue.

        ``shed`` is called with each waiter that would begin too late. ``standing_share`` is the share of its timeout
        that a request may wait if the request arrives at a standing queue.
        """
        self.by_point: dict[str, int] = {}
        """The number of waiters of each point that has any."""
        self.execution_s = 0.0
        """The time that a request is expected to need after its wait, if the queue's owner knows that time."""
        self._clock = clock
        self._shed = shed
        self._standing_share = standing_share
        self._heap: list[tuple[int, int, _Place]] = []
        """The waiters by round and arrival. A round has at most one waiter of each point."""
        self._arrivals = count()
        self._round = 0
        self._last_rounds: dict[str | None, int] = {}
        self._is_sweep_scheduled = False
        self._forget_rate(0.0)

    def __len__(self) -> int:
        return len(self._heap)

    def add(self, waiter: Waiter, point_id: str | None, timeout_s: float) -> None:
        """Add a request that must be answered within ``timeout_s``."""
        now_s = self._clock.monotonic_s()
        if not self._heap:
            self._forget_rate(now_s)
        is_standing = self._rate_per_s < inf
        wait_s = timeout_s * (self._standing_share if is_standing else _BURST_WAIT_SHARE)
        own_round = self._next_round(point_id)
        if point_id is not None:
            self._count(point_id, own_round)
        heapq.heappush(
            self._heap, (own_round, next(self._arrivals), _Place(waiter, point_id, now_s, timeout_s, wait_s))
        )
        if not self._is_sweep_scheduled:
            self._schedule_sweep()

    def begin_next(self) -> bool:
        """Let the next request begin. Returns False if no request is left."""
        now_s = self._clock.monotonic_s()
        while self._heap:
            self._round, _, place = heapq.heappop(self._heap)
            if place.point_id is not None:
                self._uncount(place.point_id)
            if self._keep_or_shed(place, now_s):
                self._begun += 1
                place.waiter.begin(now_s - place.arrived_s)
                return True
        return False

    def _keep_or_shed(self, place: _Place, begin_s: float) -> bool:
        """Return whether a request is still worth beginning at ``begin_s``. Sheds a request that would be too late."""
        if place.waiter.is_gone():
            return False
        wait_s = begin_s - place.arrived_s
        leaves_too_little = wait_s > place.timeout_s - self.execution_s and wait_s > _WAIT_SHARE_MIN * place.timeout_s
        if wait_s > place.wait_s_max or leaves_too_little:
            self._shed(place.waiter)
            return False
        return True

    def _next_round(self, point_id: str | None) -> int:
        return max(self._round + _FIRST_ROUND, self._last_rounds.get(point_id, 0) + 1)

    def _count(self, point_id: str, own_round: int) -> None:
        self.by_point[point_id] = self.by_point.get(point_id, 0) + 1
        self._last_rounds[point_id] = own_round

    def _uncount(self, point_id: str) -> None:
        self.by_point[point_id] -= 1
        if not self.by_point[point_id]:
            del self.by_point[point_id]
            del self._last_rounds[point_id]

    def _schedule_sweep(self) -> None:
        self._is_sweep_scheduled = True
        self._clock.call_later_s(max(_SWEEP_S_MIN, len(self._heap) * _SWEEP_S_PER_WAITER), self._sweep)

    def _sweep(self) -> None:
        """Go through the waiters in their order, and keep each waiter whose turn is expected in time."""
        self._is_sweep_scheduled = False
        now_s = self._clock.monotonic_s()
        self._measure_rate(now_s)
        in_order = sorted(self._heap)
        kept = self._heap = []
        self.by_point.clear()
        self._last_rounds.clear()
        for former_round, arrival, place in in_order:
            if self._keep_or_shed(place, now_s + len(kept) / self._rate_per_s):
                # A point moves up into the rounds of its removed waiters, or newcomers would overtake it for ever.
                own_round = min(former_round, self._next_round(place.point_id))
                kept.append((own_round, arrival, place))
                if place.point_id is not None:
                    self._count(place.point_id, own_round)
        heapq.heapify(kept)
        if kept:
            self._schedule_sweep()

    def _forget_rate(self, now_s: float) -> None:
        self._rate_per_s = inf
        """Requests that begin per second. Infinite while unknown, so that no request is expected to be late."""
        self._last_rate_per_s = inf
        self._measured_s = now_s
        self._begun = 0

    def _measure_rate(self, now_s: float) -> None:
        """Expect the better rate of the last two intervals, so that one slow interval sheds nothing.

        An interval without any progress gives no rate, because a stall may end at any moment.
        """
        passed_s = now_s - self._measured_s
        if passed_s >= _INTERVAL_S:
            rate_per_s = self._begun / passed_s if self._begun else inf
            self._rate_per_s = max(rate_per_s, self._last_rate_per_s)
            self._last_rate_per_s = rate_per_s
            self._measured_s = now_s
            self._begun = 0


def left_ms(timeout_ms: int, waited_s: float) -> int:
    """Return what a wait has left of a timeout."""
    return max(1, timeout_ms - int(1000 * waited_s))
