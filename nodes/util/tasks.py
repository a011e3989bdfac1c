"""Ending of asyncio tasks."""

import asyncio
from typing import Any

_AGAIN_S = 0.5


async def end(task: asyncio.Task[Any] | None) -> None:
    """Cancel a task, if there is one, until it has ended. Its result or exception stays in it.

    One cancellation may not be enough: before Python 3.12 ``asyncio.wait_for`` loses one that coincides with a
    result (https://github.com/python/cpython/issues/86296), and a library may turn one into its own error.
    """
    while task is not None and not task.done():
        task.cancel()
        await asyncio.wait([task], timeout=_AGAIN_S)
