"""Ending of asyncio tasks."""

import asyncio
from typing import Any

_AGAIN_S = 0.5


async def end(task: asyncio.Task[Any] | None) -> None:
    """Cancel a task, if any, repeatedly until the task has ended. The result or exception stays in the task.

    A single cancellation may not be enough: a library may turn a cancellation into another error.
    """
    while task is not None and not task.done():
        task.cancel()
        await asyncio.wait([task], timeout=_AGAIN_S)
