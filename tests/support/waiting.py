"""Waits for a condition by polling it, so that no test sleeps for a fixed time."""

import asyncio
import inspect
import time
from collections.abc import Callable
from typing import Any

from sim.engine.loop import VirtualLoop

PATIENCE_S = 60
"""For servers in the test's process: far longer than they take, on a busy machine too."""
VIRTUAL_PATIENCE_S = 20
"""A busy machine doesn't slow virtual time down, so there the limit is part of what a test asserts."""
PROCESS_PATIENCE_S = 240
"""For other processes, which may have to start first."""


async def until(condition: Callable[[], Any], within_s: float | None = None, every_s: float = 0.01) -> None:
    """Wait until the condition holds, or raise ``TimeoutError``. A condition that returns a coroutine is awaited.

    Times are those of the running loop. If a plain condition holds at once, no other task gets a turn.
    """
    if within_s is None:
        is_virtual = isinstance(asyncio.get_running_loop(), VirtualLoop)
        within_s = VIRTUAL_PATIENCE_S if is_virtual else PATIENCE_S
    async with asyncio.timeout(within_s):
        while True:
            holds = condition()
            if inspect.iscoroutine(holds):
                holds = await holds
            if holds:
                return
            await asyncio.sleep(every_s)


def wait_until[Found](
    condition: Callable[[], Found], within_s: float = PROCESS_PATIENCE_S, every_s: float = 0.02
) -> Found:
    """Block until the condition returns a true value, and return that; or raise ``TimeoutError``."""
    deadline_s = time.monotonic() + within_s
    while not (found := condition()):
        if time.monotonic() >= deadline_s:
            raise TimeoutError(f"the condition didn't hold within {within_s} s")
        time.sleep(every_s)
    return found
