"""Errors that end a run in virtual time, and helpers that describe where they arose.

Each error is a finding about the code that ran.
"""

import asyncio
import traceback
from pathlib import Path
from typing import Any

from sim.errors import LaboratoryError

_TASKS_SHOWN = 20


def describe_waiting_tasks(loop: asyncio.AbstractEventLoop) -> str:
    """Return one line per pending task: its name, the await chain with file and line, and what it waits for."""
    lines = sorted(_describe_task(task) for task in asyncio.all_tasks(loop))
    more = [f"  and {len(lines) - _TASKS_SHOWN} more"] if len(lines) > _TASKS_SHOWN else []
    return "\n".join(lines[:_TASKS_SHOWN] + more) or "  none: no task is left that could complete the main future"


def raise_location(error: BaseException | None) -> str:
    """Return where an exception was raised, as ``file:line in function``."""
    while error is not None and type(error.__cause__) is type(error):
        error = error.__cause__  # SimPy raises a copy of what a process raised
    frames = traceback.extract_tb(error.__traceback__) if error is not None else []
    if not frames:
        return "unknown place"
    return f"{_short_path(frames[-1].filename)}:{frames[-1].lineno} in {frames[-1].name}"


def _describe_task(task: asyncio.Task[Any]) -> str:
    coroutine: Any = task.get_coro()
    name = getattr(coroutine, "__qualname__", "?")
    places = []
    while coroutine is not None and (frame := getattr(coroutine, "cr_frame", None)) is not None:
        places.append(f"{_short_path(frame.f_code.co_filename)}:{frame.f_lineno} in {frame.f_code.co_name}")
        coroutine = coroutine.cr_await
    waits_for = type(coroutine).__name__ if coroutine is not None else "nothing"
    return f"  {name} waits at {' > '.join(places) or 'its end'} for a {waits_for}"


def _short_path(filename: str) -> str:
    return "/".join(Path(filename).parts[-3:])


class Deadlock(LaboratoryError):
    """A task still waits although no event is scheduled any more. The message lists the waiting tasks."""


class Livelock(LaboratoryError):
    """Callbacks schedule further callbacks without end, and virtual time does not advance."""


class RealIOError(LaboratoryError):
    """Code in virtual time tried to use a real socket, process, thread or sleep. The text names the call."""


class UnhandledError(LaboratoryError):
    """Code in virtual time raised an exception that nothing handled.

    ``place`` is where the exception was raised, as ``file:line in function``.
    """

    def __init__(self, text: str, place: str) -> None:
        super().__init__(text)
        self.place = place

    @classmethod
    def of(cls, text: str, error: BaseException | None) -> UnhandledError:
        """Wrap an exception. If asyncio reports an error without an exception, wrap only the message."""
        where = raise_location(error)
        return cls(text if error is None else f"{text}: {type(error).__name__}: {error} ({where})", where)
