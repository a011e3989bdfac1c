"""``python -m bench.stalls.watched_node FILE node …``: a node that writes into FILE how long its event loop was held.

A task wakes every millisecond. The time between two wake-ups, without what the thread has waited for a core, is a stall. That
includes waiting for the interpreter's lock. FILE holds the longest one in seconds, and its reader sets it to 0.
"""

import asyncio
import mmap
import os
import sys
import time
from functools import cache
from pathlib import Path

from nodes.node import Node
from nodes.runtime.cli import app
from nodes.util.command_line import run_program

_watching: list[asyncio.Task[None]] = []


def shared_number(path: Path) -> memoryview[float]:
    """Return the file's content as one float, which both processes can change."""
    with path.open("r+b") as file:
        return memoryview(mmap.mmap(file.fileno(), 8)).cast("d")


@cache
def _scheduler_statistics() -> int | None:
    """Return a descriptor that stays open, because each further system call would wait for the interpreter's lock."""
    try:
        return os.open("/proc/thread-self/schedstat", os.O_RDONLY)
    except OSError:  # not Linux
        return None


def _waited_for_core_s() -> float:
    descriptor = _scheduler_statistics()
    return 0.0 if descriptor is None else int(os.pread(descriptor, 100, 0).split()[1]) / 1e9


async def _watch(longest_s: memoryview[float]) -> None:
    before_s = time.perf_counter() - _waited_for_core_s()
    while True:
        await asyncio.sleep(0.001)
        now_s = time.perf_counter() - _waited_for_core_s()
        longest_s[0] = max(longest_s[0], now_s - before_s)
        before_s = now_s


def main() -> None:
    longest_s = shared_number(Path(sys.argv.pop(1)))
    create = Node.__init__

    def create_watched(*arguments: object, **keywords: object) -> None:
        create(*arguments, **keywords)
        _watching.append(asyncio.get_running_loop().create_task(_watch(longest_s)))

    Node.__init__ = create_watched
    run_program(app)


if __name__ == "__main__":
    main()
