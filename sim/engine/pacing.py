"""Bridges between SimPy processes and coroutines, in virtual time and in wall-clock time.

A SimPy process yields ``bridge.event_of(coroutine)`` and continues with the coroutine's result.

``VirtualBridge`` runs both on one virtual clock. ``Pacer`` runs them in real time: simulated time is civil seconds
since the scenario's start and passes ``scale`` times as fast as the wall clock. (``simpy.rt`` would block the event
loop's thread while it sleeps.)
"""

import asyncio
import time
from collections import Counter
from collections.abc import Coroutine
from typing import Any

from simpy import Environment
from simpy.events import Event

from sim.engine.loop import VirtualLoop

_BUCKET_NS = 100_000


class Lateness:
    """Histogram of delays with buckets of 0.1 ms, so that its memory is bounded."""

    def __init__(self) -> None:
        self._buckets: Counter[int] = Counter()
        self.max_ms = 0.0

    def add(self, late_ns: int) -> None:
        """Count one delay. Negative values, which mean early, count as 0."""
        if late_ns <= 0:  # always so in virtual time
            self._buckets[0] += 1
            return
        self._buckets[-(-late_ns // _BUCKET_NS)] += 1
        self.max_ms = max(self.max_ms, late_ns / 1e6)

    def percentile_ms(self, share: float) -> float:
        """Return the percentile for a share from 0 to 1, rounded up to 0.1 ms."""
        left = share * self._buckets.total()
        for step in sorted(self._buckets):
            left -= self._buckets[step]
            if left <= 0:
                return min(self.max_ms, step * _BUCKET_NS / 1e6)
        return 0.0


class VirtualBridge:
    """Bridge in virtual time. Nothing is ever late."""

    def __init__(self, loop: VirtualLoop) -> None:
        self._loop = loop

    def event_of(self, coroutine: Coroutine[Any, Any, Any]) -> Event:
        """Run a coroutine; return a SimPy event that gets its result."""
        return self._loop.event_of(coroutine)

    def elapsed_ns(self) -> int:
        """Return the virtual time since the scenario's start."""
        now_s: float = self._loop.environment._now  # hot path: the property is slower
        return round(now_s * 1e9) if now_s > 0 else 0

    def due_ns(self, simulated_s: float) -> int:
        """Convert a simulated time to nanoseconds since the scenario's start."""
        return round(simulated_s * 1e9) if simulated_s > 0 else 0


class TasklessBridge(VirtualBridge):
    """Bridge in virtual time for the fleet's requests, which only await futures: it runs them without a task each.

    So they can't be cancelled, or use ``asyncio.timeout``. Node code always runs in tasks.
    """

    def event_of(self, coroutine: Coroutine[Any, Any, Any]) -> Event:
        """Run a coroutine, up to its first wait now; return a SimPy event that gets its result."""
        event = _CoroutineEvent(self._loop.environment)
        event.coroutine = coroutine
        event.resume(None)
        return event


class _CoroutineEvent(Event):
    """The result or exception of a coroutine."""

    coroutine: Coroutine[Any, Any, Any]

    def resume(self, _: object) -> None:
        """Run the coroutine up to its next wait."""
        try:
            future = self.coroutine.send(None)
        except StopIteration as end:
            self.succeed(end.value)
        except Exception as error:  # noqa: BLE001 - the SimPy process gets it
            self.fail(error)
        else:
            future._asyncio_future_blocking = False  # as a task does, so that others can await it too
            future.add_done_callback(self.resume)


_STEPS_PER_TURN = 50
"""Overdue SimPy events processed before asyncio runs again: a few milliseconds of work."""


class Pacer:
    """Runs a SimPy environment in wall-clock time inside asyncio. ``start_ns`` is the monotonic time of simulated
    time 0.
    """

    def __init__(self, environment: Environment, scale: float, start_ns: int) -> None:
        self.environment = environment
        self.scale = scale
        self.start_ns = start_ns
        self._wake = asyncio.Event()
        self._tasks: set[asyncio.Task[Any]] = set()

    def now_s(self) -> float:
        """Return the simulated time that corresponds to the wall clock now."""
        return (time.monotonic_ns() - self.start_ns) * self.scale / 1e9

    def elapsed_ns(self) -> int:
        """Return the wall-clock time since the start."""
        return time.monotonic_ns() - self.start_ns

    def due_ns(self, simulated_s: float) -> int:
        """Convert a simulated time to wall-clock nanoseconds since the start."""
        return round(simulated_s / self.scale * 1e9)

    def event_of(self, coroutine: Coroutine[Any, Any, Any]) -> Event:
        """Run a coroutine as a task; return a SimPy event that gets its result or exception."""
        event = self.environment.event()
        task = asyncio.get_running_loop().create_task(coroutine)
        self._tasks.add(task)
        task.add_done_callback(lambda done: self._on_task_done(done, event))
        return event

    async def run(self, until: Event) -> None:
        """Process SimPy events when they are due, until ``until`` has been processed. Raises what a SimPy process
        raised.
        """
        environment = self.environment
        while not until.processed:
            wait_ns = self._next_event_in_ns()
            if wait_ns is None and not self._tasks:
                raise RuntimeError("deadlock: no SimPy event is scheduled and no coroutine is running")
            if wait_ns is None or wait_ns > 0:
                await self._sleep(wait_ns)
                continue
            for _ in range(_STEPS_PER_TURN):
                environment.step()
                wait_ns = self._next_event_in_ns()
                if wait_ns is None or wait_ns > 0 or until.processed:
                    break
            await asyncio.sleep(0)

    def close(self) -> None:
        """Cancel the coroutines that are still running."""
        for task in list(self._tasks):
            task.cancel()

    def _next_event_in_ns(self) -> int | None:
        """Return the wall-clock time until the next SimPy event is due, 0 or less if it is; None without an event."""
        next_s = self.environment.peek()
        return None if next_s == float("inf") else self.due_ns(next_s) - self.elapsed_ns()

    async def _sleep(self, wait_ns: int | None) -> None:
        """Sleep until the next event is due or a coroutine has finished, which schedules a new event."""
        self._wake.clear()
        try:
            async with asyncio.timeout(None if wait_ns is None else wait_ns / 1e9):
                await self._wake.wait()
        except TimeoutError:
            pass

    def _on_task_done(self, task: asyncio.Task[Any], event: Event) -> None:
        """Trigger the event at the simulated time that corresponds to now."""
        self._tasks.discard(task)
        if task.cancelled():
            return
        delay_s = max(0.0, self.now_s() - self.environment.now)
        due = self.environment.timeout(delay_s)
        error = task.exception()

        def set_result(_: Event) -> None:
            if error is None:
                event.succeed(task.result())
            else:
                event.fail(error if isinstance(error, Exception) else RuntimeError(repr(error)))

        due.callbacks.append(set_result)
        self._wake.set()
