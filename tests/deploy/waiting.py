"""Waiting for processes that start, take over and stop by themselves."""

import asyncio
from collections.abc import Awaitable, Callable

PATIENCE_S = 300
"""Far longer than anything takes, on a busy machine too."""


async def eventually(condition: Callable[[], Awaitable[object]]) -> None:
    """Wait until the condition holds."""
    async with asyncio.timeout(PATIENCE_S):
        while not await condition():
            await asyncio.sleep(0.1)
