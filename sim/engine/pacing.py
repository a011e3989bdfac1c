"""Bridges between SimPy processes and coroutines, in virtual time and in wall-clock time.

A SimPy process yields ``bridge.event_of(coroutine)`` and continues with the coroutine's result.

``VirtualBridge`` runs both on one virtual clock. ``Pacer`` runs them in real time: simulated time is civil seconds
since the scenario's start and passes ``scale`` times as fast as the wall clock. (``simpy.rt`` would block the event
loop's thread while it sleeps.)
"""

import asyncio
import time
from array import array
from collections import Counter
from collections.abc import Coroutine
from functools import partial
from math import ceil, inf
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
    """Bridge in virtual time that runs coroutines without tasks, for the fleet's requests, which only await futures.

    Without a task, a coroutine can't be cancelled or use ``asyncio.timeout``. Node code always runs in tasks.
    """

    def event_of(self, coroutine: Coroutine[Any, Any, Any]) -> Event:
        """Run a coroutine at once, up to its first wait. Return a SimPy event that gets the coroutine's result."""
        event = _CoroutineEvent(self._loop.environment)
        event.coroutine = coroutine
        event.resume(None)
        return event


class _CoroutineEvent(Event):
    """A SimPy event that drives a coroutine, and gets the coroutine's result or exception."""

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
"""Maximum number of overdue SimPy events processed before asyncio runs again: a few milliseconds of work."""


class Pacer:
    """Runs a SimPy environment in wall-clock time inside asyncio. ``start_ns`` is the monotonic time of simulated
    time 0.
    """

    def __init__(self, environment: Environment, scale: float, start_ns: int, *, records_lateness: bool = True) -> None:
        """``records_lateness`` fills ``lateness_ns``, which grows with every event. Long runs must turn it off."""
        self.environment = environment
        self.scale = scale
        self.start_ns = start_ns
        self.lateness_ns = array("q")
        """Wall-clock time by which each SimPy event was processed late."""
        self._records_lateness = records_lateness
        self._tasks: dict[asyncio.Task[Any], Event] = {}
        self._awaited: dict[Event, asyncio.Future[Any]] = {}
        """The future that each coroutine without a task awaits, keyed by the coroutine's event."""
        self._running: tuple[Event, asyncio.Future[None]] | None = None
        """The event that ends ``run`` and the future that ``run`` awaits. None while ``run`` is not waiting."""
        self._timer: asyncio.Handle | None = None
        self._timer_ns = 0
        """Time at which the timer's SimPy event is due, in nanoseconds since the start. 0: at once."""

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
        self._tasks[task] = event
        task.add_done_callback(self._on_task_done)
        return event

    def event_without_task(self, coroutine: Coroutine[Any, Any, Any]) -> Event:
        """Run a coroutine without a task; return a SimPy event that gets the coroutine's result or exception.

        The coroutine runs at once up to its first wait, which saves two turns of the loop compared with ``event_of``.
        The coroutine may only await futures, and can't use ``asyncio.timeout``. Only SimPy processes may call this
        method.
        """
        event = self.environment.event()
        self._advance(coroutine, event)
        return event

    async def run(self, until: Event) -> None:
        """Process SimPy events when they are due, until the event ``until`` has been processed.

        An exception of a SimPy process is raised here.
        """
        ended = asyncio.get_running_loop().create_future()
        self._running = until, ended
        try:
            self._turn()
            await ended
        finally:
            self._running = None
            if self._timer is not None:
                self._timer.cancel()
                self._timer = None

    def close(self) -> None:
        """Cancel the coroutines that are still running."""
        for task in list(self._tasks):
            task.cancel()
        while self._awaited:
            self._awaited.popitem()[1].cancel()

    def _turn(self) -> None:
        """Process the events that are due, and set the timer for the next event.

        The timer and finished coroutines call this method directly: waking a task would cost each request two more
        turns of the loop.
        """
        if self._running is None or self._running[1].done():
            return
        until, ended = self._running
        environment = self.environment
        now_s = self.now_s()
        try:
            for _ in range(_STEPS_PER_TURN):
                if until.processed or environment.peek() > now_s:
                    break
                if self._records_lateness:
                    self.lateness_ns.append(max(0, self.elapsed_ns() - self.due_ns(environment.peek())))
                environment.step()
        except Exception as error:  # noqa: BLE001 - ``run`` raises it
            ended.set_exception(error)
            return
        next_s = environment.peek()
        if until.processed:
            ended.set_result(None)
        elif next_s != inf:
            self._set_timer(self.due_ns(next_s))
        elif not self._tasks and not self._awaited:
            ended.set_exception(RuntimeError("deadlock: no SimPy event is scheduled and no coroutine is running"))

    def _set_timer(self, due_ns: int) -> None:
        """Schedule ``_turn`` for ``due_ns``, unless an earlier call is already scheduled."""
        if self._timer is not None:
            if self._timer_ns <= due_ns:
                return
            self._timer.cancel()
        loop = asyncio.get_running_loop()
        wait_ns = due_ns - self.elapsed_ns()
        if wait_ns <= 0:
            self._timer = loop.call_soon(self._on_timer)
            self._timer_ns = 0
        else:  # whole milliseconds, rounded up: uvloop takes less than half of one for 0, and would spin until then
            self._timer = loop.call_later(ceil(wait_ns / 1e6) / 1e3, self._on_timer)
            self._timer_ns = due_ns

    def _on_timer(self) -> None:
        self._timer = None
        self._turn()

    def _on_task_done(self, task: asyncio.Task[Any]) -> None:
        event = self._tasks.pop(task)
        if task.cancelled():
            return
        if (error := task.exception()) is None:
            self._trigger(event, task.result(), is_ok=True)
        else:
            self._trigger(event, error if isinstance(error, Exception) else RuntimeError(repr(error)), is_ok=False)
        self._turn_unless_overdue()

    def _advance(self, coroutine: Coroutine[Any, Any, Any], event: Event) -> None:
        """Run a coroutine without a task up to its next wait."""
        try:
            future = coroutine.send(None)
        except StopIteration as end:
            self._trigger(event, end.value, is_ok=True)
        except Exception as error:  # noqa: BLE001 - the SimPy process gets it
            self._trigger(event, error, is_ok=False)
        else:
            future._asyncio_future_blocking = False  # as a task does
            future.add_done_callback(partial(self._resume, coroutine, event))
            self._awaited[event] = future

    def _resume(self, coroutine: Coroutine[Any, Any, Any], event: Event, future: asyncio.Future[Any]) -> None:
        if self._awaited.pop(event, None) is None or future.cancelled():
            coroutine.close()
            return
        self._advance(coroutine, event)
        self._turn_unless_overdue()

    def _trigger(self, event: Event, value: Any, *, is_ok: bool) -> None:
        """Trigger a coroutine's event at the simulated time that corresponds to now."""
        event._ok = is_ok
        event._value = value
        self.environment.schedule(event, delay=max(0.0, self.now_s() - self.environment._now))

    def _turn_unless_overdue(self) -> None:
        """Process due events now, unless events are overdue.

        Overdue events continue in the loop's next turn, after the responses that have arrived.
        """
        if self._timer is None or self._timer_ns:
            self._turn()
