"""A node's simulated clock, with skew, drift and jumps."""

from asyncio import TimerHandle, sleep
from collections.abc import Callable
from contextvars import copy_context
from functools import partial
from random import Random

from nodes.ports import Timer
from sim.engine.loop import VirtualLoop
from sim.worlds.virtual.cpu import Cpu

_JUMP_NOTICED_S = 60.0
"""Time within which a node notices a clock jump: the longest sleep of ``nodes.util.clocks``."""
_ROUNDING_MS = 1e-6
"""Added before rounding down, so that a timer for a given millisecond does not fire just before it."""


class VirtualClock:
    """The ``Clock`` port in virtual time. ``start_ms`` is the civil time at virtual time 0."""

    runs_in_process_time = True

    def __init__(self, loop: VirtualLoop, start_ms: int, rng: Random, *, skew_ms: float = 0.0) -> None:
        self._loop = loop
        self._environment = loop.environment
        self._rng = rng
        self._base_ms = start_ms + skew_ms
        self._undrifted_ms = self._base_ms
        self._jumped_ms = 0.0
        self._base_s = 0.0
        self._ms_per_s = 1000.0
        self._timers: dict[int, _CivilTimer] = {}
        self._serial = 0
        self.was_changed = False
        """Whether the clock has ever jumped or drifted."""

    def now_ms(self) -> int:
        """Return the node's civil time in milliseconds since the Unix epoch, with skew, drift and jumps."""
        return int(self._base_ms + (self._environment._now - self._base_s) * self._ms_per_s + _ROUNDING_MS)  # noqa: SLF001

    def true_ms(self) -> int:
        """Return the civil time with the node's skew, but without drift and jumps."""
        return int(self._undrifted_ms + 1000 * self._environment.now + _ROUNDING_MS)

    def call_at_ms(self, when_ms: int, callback: Callable[[], None]) -> Timer:
        """Call back when the node's civil time reaches ``when_ms``.

        After a jump or a change of drift the timer may fire early, so the callback must check the clock.
        """
        self._serial += 1
        timer = _CivilTimer(self, self._serial, when_ms, callback)
        self._timers[self._serial] = timer
        timer.handle = self._loop.call_later(self._seconds_until(when_ms), timer.fire)
        return timer

    def monotonic_s(self) -> float:
        """Return the virtual time in seconds, which skew, drift and jumps don't affect."""
        now: float = self._environment._now  # noqa: SLF001
        return now

    stopwatch_s = monotonic_s

    def call_later_s(self, delay_s: float, callback: Callable[[], None]) -> Timer:
        """Call back after ``delay_s`` seconds of virtual time."""
        return self._loop.call_later(delay_s, callback)

    async def sleep_s(self, delay_s: float) -> None:
        """Wait for ``delay_s`` seconds of virtual time."""
        await sleep(delay_s)

    def jump(self, by_ms: float) -> None:
        """Set the clock forward or back. Pending timers react within a minute, as with the real clock."""
        self._base_ms += by_ms
        self._jumped_ms += by_ms
        self._reschedule_timers()

    def correct(self) -> None:
        """End a drift and undo its effect. Skew and jumps remain."""
        self._base_ms = self._undrifted_ms + self._jumped_ms
        self._base_s = 0.0
        self._ms_per_s = 1000.0
        self._reschedule_timers()

    def drift(self, ppm: float) -> None:
        """Let the clock run faster by ``ppm`` parts per million."""
        now_s: float = self._environment.now
        self._base_ms += (now_s - self._base_s) * self._ms_per_s
        self._base_s = now_s
        self._ms_per_s = 1000.0 * (1 + ppm / 1e6)
        self._reschedule_timers()

    def forget_timers(self) -> None:
        """Cancel the timers of a process that has died."""
        for timer in list(self._timers.values()):
            timer.cancel()

    def _reschedule_timers(self) -> None:
        self.was_changed = True
        for timer in list(self._timers.values()):
            timer.reset(min(self._seconds_until(timer.when_ms), self._rng.uniform(0, _JUMP_NOTICED_S)))

    def _seconds_until(self, when_ms: int) -> float:
        return max(0.0, (when_ms - self.now_ms()) / self._ms_per_s)


class BusyLoopClock(VirtualClock):
    """A clock for durations, whose timers fire only when the simulated event loop is free, as real timers do.

    A node's fair queue needs such timers, because it measures with a timer how long a piece of work has held the loop.
    Admission needs them to wait for the loop's next turn.
    """

    def __init__(self, loop: VirtualLoop, rng: Random, cpu: Cpu) -> None:
        super().__init__(loop, 0, rng)
        self._cpu = cpu

    def call_later_s(self, delay_s: float, callback: Callable[[], None]) -> Timer:
        """Call back in the loop's first turn after ``delay_s`` seconds. A timer that is due can't be cancelled."""
        call_in_process = partial(self._loop.call_soon, callback, context=copy_context())
        run = self._cpu.run if delay_s else self._cpu.run_in_next_turn
        return self._loop.call_later(delay_s, run, 0.0, call_in_process)


class _CivilTimer:
    """A timer for a civil time, rescheduled whenever the clock jumps or drifts."""

    __slots__ = ("_callback", "_clock", "_context", "_serial", "handle", "when_ms")

    def __init__(self, clock: VirtualClock, serial: int, when_ms: int, callback: Callable[[], None]) -> None:
        self._clock = clock
        self._serial = serial
        self._callback = callback
        self._context = copy_context()
        self.when_ms = when_ms
        self.handle: TimerHandle | None = None

    def cancel(self) -> None:
        if self.handle is not None:
            self.handle.cancel()
        self._clock._timers.pop(self._serial, None)  # noqa: SLF001 - a part of ``VirtualClock``

    def reset(self, delay_s: float) -> None:
        assert self.handle is not None
        self.handle.cancel()
        self.handle = self._clock._loop.call_later(delay_s, self.fire, context=self._context)  # noqa: SLF001

    def fire(self) -> None:
        self._clock._timers.pop(self._serial, None)  # noqa: SLF001
        self._callback()
