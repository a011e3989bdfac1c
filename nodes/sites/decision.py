"""Runs a scheduler, checks its result against the limits, and falls back to ``fair`` if it fails or takes too long."""

import asyncio
import signal
import threading
import time
from collections.abc import Iterator, Mapping
from concurrent.futures import Future
from contextlib import contextmanager
from decimal import Decimal
from math import inf, isfinite
from numbers import Real
from typing import NamedTuple

from nodes.sites.optimum import NoOptimum
from nodes.sites.schedulers import SCHEDULERS, cheapest, fair
from nodes.sites.situation import Car, ModelSituation, Scheduler, Situation
from nodes.util.documents.own_functions import describe_error

TIME_LIMIT_S = 2.0
"""Real-time limit for a scheduler's decision.

The limit is a hundred times as long as a linear program takes, and short compared with a station's reaction.
"""
_PAUSE_S = 600.0
"""How long a scheduler is skipped after it took too long. The pause quadruples with each further timeout in a row."""
_TOLERANCE_W = 1e-4
"""Rounding errors up to this size aren't held against a scheduler."""


class Decision(NamedTuple):
    """The watts by car id, and the reason if the scheduler's own result was not used. A car that is left out gets 0."""

    power_w: dict[str, float]
    problem: str | None = None


class _Invalid(Exception):
    """A scheduler's result breaks a rule. The message completes a sentence that begins with "The scheduler"."""


class _TooLong(BaseException):
    """Raised inside a scheduler to abort it. The scheduler's ``except Exception`` doesn't catch this exception."""


def decide(scheduler: Scheduler, situation: Situation) -> Decision:
    """Return the scheduler's result if it keeps all limits, or else that of ``fair``. ``Decider`` adds a time limit."""
    try:
        result = scheduler(situation if scheduler in _BUILT_IN else _copy(situation))
        return Decision(_checked(result, situation))
    except _Invalid as error:
        return _fall_back(situation, str(error))
    except NoOptimum as error:
        return _fall_back(situation, f"found no plan, because {error}")
    except (Exception, SystemExit) as error:  # noqa: BLE001 (a user's code may raise anything)
        return _fall_back(situation, f"raised {describe_error(error)}")


class Decider:
    """Makes the decisions of one site, within a time limit.

    ``threads``: whether a scheduler that may be slow runs in a thread, as it must in a real node. In virtual time there
    are no threads, and a timer signal ends a user's scheduler.
    """

    def __init__(self, scheduler: Scheduler, threads: bool = False, time_limit_s: float = TIME_LIMIT_S) -> None:
        self.scheduler = scheduler
        self._is_own = scheduler not in _BUILT_IN
        self._in_thread = threads and (self._is_own or scheduler is cheapest)
        self._time_limit_s = time_limit_s
        self._too_long = f"took more than {time_limit_s:g} s"
        self._pause_s = _PAUSE_S
        self._paused_until_s = -inf
        self._thread: threading.Thread | None = None

    def decide_now(self, situation: Situation) -> Decision:
        """Decide in the calling thread."""
        if not self._is_own:
            return decide(self.scheduler, situation)
        if situation.now_s < self._paused_until_s:
            return _fall_back(situation, self._too_long)
        try:
            with _alarm(self._time_limit_s):
                decision = decide(self.scheduler, situation)
        except _TooLong:
            return self._pause(situation)
        self._pause_s = _PAUSE_S
        return decision

    async def decide(self, situation: Situation) -> Decision:
        """Decide without holding up the event loop. Await one decision before asking for the next."""
        if not self._in_thread:
            return self.decide_now(situation)
        if situation.now_s < self._paused_until_s or (self._thread is not None and self._thread.is_alive()):
            return _fall_back(situation, self._too_long)
        copy = _copy(situation)
        result: Future[Decision] = Future()
        result.set_running_or_notify_cancel()

        def run() -> None:
            try:
                decision = decide(self.scheduler, copy)
            except _TooLong:
                return
            result.set_result(decision)

        # A daemon, not a pool's thread: one that never ends must not keep the node from stopping.
        self._thread = threading.Thread(target=run, name="scheduler", daemon=True)
        self._thread.start()
        done, _ = await asyncio.wait([asyncio.wrap_future(result)], timeout=self._time_limit_s)
        if not done:
            _interrupt(self._thread)
            return self._pause(situation)
        self._thread = None
        self._pause_s = _PAUSE_S
        return result.result()

    def _pause(self, situation: Situation) -> Decision:
        self._paused_until_s = situation.now_s + self._pause_s
        self._pause_s *= 4
        return _fall_back(situation, self._too_long)


_BUILT_IN = tuple(SCHEDULERS.values())


def _fall_back(situation: Situation, reason: str) -> Decision:
    try:
        return Decision(_checked(fair(situation), situation), f"The scheduler {reason}; fair is used instead.")
    except _Invalid, ArithmeticError, LookupError:  # the situation itself is wrong
        return Decision({}, f"The scheduler {reason}; no car gets power.")


def _copy(situation: Situation) -> Situation:
    """Return a copy of the situation, so that a scheduler can't change the data used for checking the result."""
    ahead = [(from_s, tuple(limits_w)) for from_s, limits_w in situation.limits_ahead]
    now_s, period_s, cars, limits_w, _, prices, past, free_points = situation
    copy = Situation(now_s, period_s, list(cars), list(limits_w), ahead, list(prices), list(past), free_points)
    if not isinstance(situation, ModelSituation):
        return copy
    model = ModelSituation(*copy)
    vars(model).update(vars(situation), surplus=list(situation.surplus))
    return model


def _checked(result: object, situation: Situation) -> dict[str, float]:
    """Validate a scheduler's result, and return the powers above 0 by car id. Raises ``_Invalid``."""
    if not isinstance(result, (dict, Mapping)):
        raise _Invalid(f"returned {type(result).__name__}, not a dictionary of watts by car id")
    used_w = [0.0] * len(situation.limits_w)
    power_w = {}
    named = 0
    for car in situation.cars:
        car_id = car.id
        if car_id not in result:
            continue
        named += 1
        watts = result[car_id]
        if type(watts) is not float or not car.min_w <= watts <= car.max_w:
            watts = _checked_watts(car, watts)
        if watts:
            power_w[car_id] = watts
            for index, share in car.loads:
                used_w[index] += watts * share
    if named != len(result):
        ids = {car.id for car in situation.cars}
        unknown = next((key for key in result if key not in ids), None)
        raise _Invalid(f"named {unknown!r:.60}, which is not the id of a car that is there")
    for index, limit_w in enumerate(situation.limits_w):
        if used_w[index] and not used_w[index] <= limit_w + _TOLERANCE_W:
            which = f" (limits_w[{index}])" if len(used_w) > 1 else ""
            raise _Invalid(
                f"exceeded a limit of {max(limit_w, 0):,.0f} W{which} by {used_w[index] - max(limit_w, 0):,.6g} W"
            )
    return power_w


def _checked_watts(car: Car, value: object) -> float:
    if isinstance(value, bool) or not isinstance(value, (Real, Decimal)) or not isfinite(value):
        raise _Invalid(f"gave {car.id} {value!r:.60}, which is not a number of watts")
    watts = float(value)
    least_w = min(car.min_w, car.max_w)
    if abs(watts) <= _TOLERANCE_W:
        return 0.0
    if watts < 0:
        raise _Invalid(f"gave {car.id} a negative power, {watts:,.6g} W")
    if watts < least_w - _TOLERANCE_W:
        raise _Invalid(f"gave {car.id} {watts:,.6g} W, which is neither 0 nor at least its minimum of {least_w:,.6g} W")
    if watts > car.max_w + _TOLERANCE_W:
        raise _Invalid(f"gave {car.id} {watts:,.6g} W, more than its maximum of {car.max_w:,.6g} W")
    return min(max(watts, least_w), car.max_w)


@contextmanager
def _alarm(seconds: float) -> Iterator[None]:
    """Raise ``_TooLong`` in the block after ``seconds``.

    Without signals, it is raised only after the block has ended.
    """
    began = time.monotonic()
    if not hasattr(signal, "setitimer") or threading.current_thread() is not threading.main_thread():
        yield
        if time.monotonic() - began > seconds:
            raise _TooLong
        return

    def ring(*_: object) -> None:
        raise _TooLong

    handler = signal.signal(signal.SIGALRM, ring)
    other_s, interval_s = signal.setitimer(signal.ITIMER_REAL, seconds, seconds)  # again, if a bare except catches it
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, handler)
        if other_s:  # the program's own timer goes on
            signal.setitimer(signal.ITIMER_REAL, max(other_s - (time.monotonic() - began), 1e-3), interval_s)


def _interrupt(thread: threading.Thread) -> None:
    """Raise ``_TooLong`` in a thread as soon as it runs Python code. An endless loop would slow the whole node down."""
    import ctypes

    if thread.ident is not None and thread.is_alive():
        ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread.ident), ctypes.py_object(_TooLong))
