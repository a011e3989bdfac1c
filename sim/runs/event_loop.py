"""The event loop of runs on real nodes, and the shielding of work that must finish in spite of Ctrl-C."""

import asyncio
from collections.abc import Coroutine
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any


def run_loop(playing: Coroutine[Any, Any, None]) -> None:
    """Run a coroutine on a new event loop, in another thread if the current thread has a loop already, as in a
    notebook.
    """
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        pass
    else:
        _run_in_thread(playing)
        return
    try:
        import uvloop
    except ImportError:
        asyncio.run(playing)
    else:
        uvloop.run(playing)


def _run_in_thread(playing: Coroutine[Any, Any, None]) -> None:
    tasks: list[asyncio.Task[None]] = []

    async def play() -> None:
        tasks.append(asyncio.create_task(playing))
        await tasks[0]

    with ThreadPoolExecutor(1) as thread:
        done = thread.submit(run_loop, play())
        try:
            done.result()
        except KeyboardInterrupt:
            for task in tasks:
                with suppress(RuntimeError):  # the loop has just closed
                    task.get_loop().call_soon_threadsafe(task.cancel)
            raise


async def uninterrupted[T](work: Coroutine[Any, Any, T]) -> T:
    """Await the work to completion, even if the caller is cancelled once meanwhile; then pass the cancellation on."""
    task = asyncio.create_task(work)
    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        await task
        raise
