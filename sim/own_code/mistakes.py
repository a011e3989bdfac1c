"""Turns a mistake in a user's code into an ``OwnCodeError`` that names the user's own file and line."""

import random
import signal
import threading
import time
import traceback
from collections.abc import Callable, Coroutine, Generator, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from pathlib import Path
from types import FrameType
from typing import Any

from nodes.util.documents.own_functions import describe_error, is_users, with_siblings
from sim.errors import OwnCodeError
from sim.scenario.own_code import code_files

_STEP_CPU_S_MAX = 5.0
"""CPU time after which a step between two waits counts as an endless loop."""
_STEP_S_MAX = 15.0
_BLOCKS = f"has blocked the whole run for {_STEP_S_MAX:.0f} s; use asyncio's locks and queues, not those of threading"
_BLOCKED_CPU_S_MAX = 0.5
"""CPU time up to which a step that doesn't end counts as blocked. On a busy machine, a loop gets only a part of a core."""
_LOOPS = "has computed for {:.0f} s without a pause, probably in an endless loop"
_NESTED_FINALLY_MAX = 10
_DEBUGGERS = ("bdb", "pydevd")
_DRAWS = "the module random would give each run other numbers; in the step near this line, use car.rng or attempt.rng"


class Forbidden(BaseException):
    """A user's code did what would spoil the run. The user's own ``except Exception`` doesn't hide this error."""


def mistake(address: str, problem: BaseException | str, source: object = None) -> OwnCodeError:
    """Return the error about a mistake in the function at an address.

    An exception's traceback has the place. For a text, ``source`` has it: a suspended coroutine or generator, a frame,
    or a function.
    """
    name = address.rpartition(":")[2]
    if isinstance(problem, BaseException):
        return OwnCodeError(f"{name}: {describe_error(_origin(problem)).removeprefix('Forbidden: ')}")
    return OwnCodeError(f"{name}: {problem}{place_of(source)}")


def _origin(error: BaseException) -> BaseException:
    """Return the error behind a task group's errors, or behind the copies that SimPy gives to waiting processes."""
    if isinstance(error, BaseExceptionGroup):
        return _origin(error.exceptions[0])
    cause = error.__cause__
    return _origin(cause) if cause and type(cause) is type(error) and cause.__traceback__ else error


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
def reported(address: str, cpu_s_max: float, s_max: float) -> Iterator[None]:
    """Context manager that raises ``OwnCodeError`` for an exception, an endless loop or an endless wait in a user's code."""
    time_limit = _limited(signal.ITIMER_REAL, signal.SIGALRM, s_max, lambda: f"has not ended within {s_max:.0f} s")
    with blamed(address), _limited_cpu(cpu_s_max), time_limit:
        yield


@contextmanager
def blamed(address: str) -> Iterator[None]:
    """Context manager that raises ``OwnCodeError`` in place of any exception, also of a ``StopIteration``."""
    try:
        yield
    except OwnCodeError:
        raise
    except (Exception, Forbidden, SystemExit) as error:
        raise mistake(address, error) from error


@contextmanager
def guarded(steps: object = None) -> Iterator[None]:
    """Context manager for one step of a user's generator or coroutine ``steps``. Raises ``Forbidden``.

    The guards act before and after the step, so the user's code runs at full speed.
    """
    shared_random = random.getstate()
    began_cpu_s = time.thread_time()

    def why_endless() -> str:
        return _LOOPS.format(_STEP_S_MAX) if time.thread_time() - began_cpu_s > _BLOCKED_CPU_S_MAX else _BLOCKS

    with _limited_cpu(_STEP_CPU_S_MAX), _limited(signal.ITIMER_REAL, signal.SIGALRM, _STEP_S_MAX, why_endless):
        try:
            yield
        finally:
            if random.getstate() != shared_random:
                raise Forbidden(_DRAWS + place_of(steps))


def close_quietly(steps: Generator[Any, Any, Any] | Coroutine[Any, Any, Any]) -> None:
    """Close a user's generator or coroutine. A ``finally`` block runs until it fails or waits."""
    for _ in range(_NESTED_FINALLY_MAX):
        with suppress(Exception):
            steps.close()


@contextmanager
def blaming_own_code(scenario: dict[str, Any]) -> Iterator[None]:
    """Context manager for a whole run, which raises ``OwnCodeError`` if the run's error has its cause in the user's code.

    The engine wraps each error as one of the nodes. The user's code may also run in callbacks.
    """
    try:
        yield
    except Exception as error:
        files = {source.resolve() for file in code_files(scenario) for source in with_siblings(file)}
        cause: BaseException | None = error
        while cause is not None:
            if isinstance(cause, OwnCodeError):
                raise OwnCodeError(str(cause)) from error
            if any(Path(frame.filename).resolve() in files for frame in traceback.extract_tb(cause.__traceback__)):
                raise OwnCodeError(describe_error(cause)) from error
            is_failed_event = type(cause.__cause__) is type(cause) and not cause.__cause__.__traceback__
            if is_failed_event and files:
                raise OwnCodeError(f"no process handles an event's failure: {describe_error(cause)}") from error
            cause = cause.__cause__
        raise


def _limited_cpu(seconds: float) -> AbstractContextManager[None]:
    return _limited(signal.ITIMER_VIRTUAL, signal.SIGVTALRM, seconds, lambda: _LOOPS.format(seconds))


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
