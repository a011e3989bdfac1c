"""Helpers for work that would block the event loop for too long: scans in steps, and calculations in a thread.

``python -m bench stalls`` shows which code needs these helpers.
"""

import asyncio
import sys
import time
from collections.abc import AsyncIterator, Callable, Generator, Iterable
from contextlib import contextmanager

from nodes.errors import NodeBusy

_WAITING_MAX = 8
"""Maximum number of calculations waiting or running, each of up to two seconds."""
_REST = 3
"""Pause after a calculation, as a multiple of the calculation's duration.

A calculation holds the interpreter's lock, and slows all requests.
"""
_SWITCH_S = 0.000_5
"""How long a calculating thread keeps the interpreter's lock while the loop asks for the lock.

The loop has to ask after each system call, so Python's default of 5 ms adds up to 100 ms for one request.
"""
_USUAL_SWITCH_S = sys.getswitchinterval()
_PAUSE_S = 0.002
_calculating: set[object] = set()
"""A marker for each open context of ``threads_give_way``."""


@contextmanager
def threads_give_way() -> Generator[None]:
    """Make threads hand the interpreter's lock to the loop sooner, while the context waits for a thread's long work."""
    marker = object()
    _calculating.add(marker)
    sys.setswitchinterval(_SWITCH_S)
    try:
        yield
    finally:
        _calculating.discard(marker)
        if not _calculating:
            sys.setswitchinterval(_USUAL_SWITCH_S)


async def in_thread[*Ts, T](function: Callable[[*Ts], T], *arguments: *Ts, is_long: bool = True) -> T:
    """Return a pure function's result: from a thread that gives way to the loop, or at once unless ``is_long``.

    A thread can't give way within one call of a compiled library.
    """
    if not is_long:
        return function(*arguments)
    with threads_give_way():
        return await asyncio.to_thread(function, *arguments)


async def let_others_run() -> None:
    """Pause between two long steps. A request takes several turns of the loop, and ``sleep(0)`` gives it only one."""
    await asyncio.sleep(_PAUSE_S)


async def paced[T](items: Iterable[T], at_once: int = 500) -> AsyncIterator[T]:
    """Yield the items of a snapshot of ``items``, and let other requests go on after each ``at_once`` items."""
    for number, item in enumerate(list(items), 1):
        yield item
        if number % at_once == 0:
            await asyncio.sleep(0)


class Calculations:
    """Runs long pure functions that any caller may ask for, one at a time, for at most a quarter of the time."""

    def __init__(self) -> None:
        self._turn = asyncio.Lock()
        self._waiting = 0
        self._rested_s = 0.0

    async def run[*Ts, T](self, function: Callable[[*Ts], T], *arguments: *Ts) -> T:
        """Return the function's result. Raises ``NodeBusy`` if too many calculations are waiting."""
        if self._waiting >= _WAITING_MAX:
            raise NodeBusy("too many long calculations are waiting", retry_after_s=5)
        self._waiting += 1
        try:
            async with self._turn:
                await asyncio.sleep(self._rested_s - time.monotonic())
                began_s = time.monotonic()
                result = await in_thread(function, *arguments)
                self._rested_s = began_s + (1 + _REST) * (time.monotonic() - began_s)
                return result
        finally:
            self._waiting -= 1
