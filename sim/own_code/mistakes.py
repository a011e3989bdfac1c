"""Turns a mistake in a user's code into an ``OwnCodeError`` that names the user's own file and line."""

import random
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from types import FrameType
from typing import Any

from nodes.util.own_functions import describe_error, is_users
from sim.errors import OwnCodeError
from sim.scenario.own_code import code_files

_STEP_CPU_S_MAX = 5.0
"""CPU time after which a step between two waits counts as an endless loop."""
_STEP_S_MAX = 15.0
_BLOCKS = f"has blocked the whole run for {_STEP_S_MAX:.0f} s; use asyncio's locks and queues, not those of threading"
_BLOCKED_CPU_S_MAX = 0.5
"""CPU time up to which a step that doesn't end counts as blocked. On a busy machine, a loop gets only a part of a core."""
_LOOPS = "has computed for {:.0f} s without a pause, probably in an endless loop"
_DEBUGGERS = ("bdb", "pydevd")
_SHARED_RANDOM = getattr(random.random, "__self__", None)
"""The generator behind the functions of the module ``random``, which no seed of a scenario controls."""


class Forbidden(BaseException):
    """A user's code did what would spoil the run. The user's own ``except Exception`` doesn't hide this error."""


def mistake(address: str, problem: BaseException | str, source: object = None) -> OwnCodeError:
    """Return the error about a mistake in the function at an address.

    An exception's traceback has the place. For a text, ``source`` has it: a suspended coroutine or generator, a frame,
    or a function.
    """
    name = address.rpartition(":")[2]
    if isinstance(problem, BaseException):
        return OwnCodeError(f"{name}: {describe_error(problem).removeprefix('Forbidden: ')}")
    return OwnCodeError(f"{name}: {problem}{place_of(source)}")


def place_of(source: object) -> str:
    """Return the user's innermost file and line in what ``mistake`` takes as ``source``, in brackets; empty if unknown."""
    places = []
    if code := getattr(source, "__code__", None) or getattr(source, "gi_code", getattr(source, "cr_code", None)):
        places.append((code.co_filename, code.co_firstlineno))
    while source is not None:
        frame = (
            source if isinstance(source, FrameType) else getattr(source, "gi_frame", getattr(source, "cr_frame", None))
        )
        if frame is not None:
            places.append((frame.f_code.co_filename, frame.f_lineno))
        source = getattr(source, "gi_yieldfrom", getattr(source, "cr_await", None))
    own = [f" ({Path(file).name}, line {line})" for file, line in places if is_users(file)]
    return own[-1] if own else ""


@contextmanager
def reported(address: str, cpu_s_max: float) -> Iterator[None]:
    """Context manager that raises ``OwnCodeError`` for an exception or an endless loop in a user's code.

    A ``StopIteration`` must be caught within the context.
    """
    try:
        with _limited(signal.ITIMER_VIRTUAL, signal.SIGVTALRM, cpu_s_max, lambda: _LOOPS.format(cpu_s_max)):
            yield
    except OwnCodeError:
        raise
    except (Exception, Forbidden, SystemExit) as error:
        raise mistake(address, error) from error


@contextmanager
def guarded(address: str) -> Iterator[None]:
    """Context manager for one step of a user's code within a run: ``reported``, and without real sleep or chance."""
    is_profiled = sys.getprofile() is not None  # Python has room for only one such function
    began_cpu_s = time.thread_time()

    def why_endless() -> str:
        return _LOOPS.format(_STEP_S_MAX) if time.thread_time() - began_cpu_s > _BLOCKED_CPU_S_MAX else _BLOCKS

    with reported(address, _STEP_CPU_S_MAX), _limited(signal.ITIMER_REAL, signal.SIGALRM, _STEP_S_MAX, why_endless):
        try:
            if not is_profiled:
                sys.setprofile(_refuse_sleep_and_chance)
            yield
        finally:
            if not is_profiled:
                sys.setprofile(None)


@contextmanager
def blaming_own_code(scenario: dict[str, Any]) -> Iterator[None]:
    """Context manager for a whole run, which raises ``OwnCodeError`` if the run's error has its cause in the user's code.

    The engine wraps each error as one of the nodes. The user's code may also have started processes or tasks of its own.
    """
    try:
        yield
    except Exception as error:
        files = set(map(str, code_files(scenario)))
        cause: BaseException | None = error
        while cause is not None:
            if isinstance(cause, OwnCodeError):
                raise OwnCodeError(str(cause)) from error
            if any(frame.filename in files for frame in traceback.extract_tb(cause.__traceback__)):
                raise OwnCodeError(describe_error(cause)) from error
            cause = cause.__cause__
        raise


def _refuse_sleep_and_chance(_frame: FrameType, event: str, function: Any) -> None:
    if event != "c_call":
        return
    if getattr(function, "__self__", None) is _SHARED_RANDOM:
        raise Forbidden("the module random would give each run other numbers; use car.rng or attempt.rng")
    if function.__name__ == "sleep" and function.__module__ == "time":
        raise Forbidden("time.sleep would stop the whole run; use yield car.wait(…) or await asyncio.sleep(…)")


@contextmanager
def _limited(timer: int, number: signal.Signals, seconds: float, problem: Callable[[], str]) -> Iterator[None]:
    """Context manager that raises ``Forbidden`` when an interval timer's signal comes, unless a debugger is at work.

    Only the main thread can be interrupted. Somebody else's timer goes on afterwards.
    """

    def interrupt(*_: object) -> None:
        if not any(frame.f_globals.get("__name__") in _DEBUGGERS for frame, _ in traceback.walk_stack(None)):
            raise Forbidden(problem())

    if threading.current_thread() is not threading.main_thread():
        yield
        return
    other_timer = signal.setitimer(timer, seconds)
    other_handler = signal.signal(number, interrupt)
    try:
        yield
    finally:
        signal.setitimer(timer, *other_timer)
        signal.signal(number, other_handler)
