"""The number of workers for pytest's option ``-n auto``: one more than the usable cores, as far as the memory allows."""

import os
import re
from pathlib import Path

WORKER_BYTES = 1_000_000_000
"""Memory for one worker of the quick tests. Each of two workers grows to nearly this size, and more workers stay smaller."""
WORKERS_MAX = 12
"""Each worker collects all tests, and the tests of a folder run in one worker, so further workers gain nothing."""


def worker_count(cores: int, memory_bytes: int) -> int:
    """Return how many workers to start on a machine with so many usable cores and so much available memory.

    The tests wait for a quarter of their time, which the additional worker uses.
    """
    return max(1, min(cores + 1, memory_bytes // WORKER_BYTES, WORKERS_MAX))


def available_memory_bytes(root: Path = Path("/")) -> int:
    """Return the memory that new processes can use, within the limit of a container. ``root`` holds ``proc`` and ``sys``."""
    available = re.search(r"^MemAvailable: +(\d+) kB", _text(root / "proc/meminfo"), re.MULTILINE)
    if available is None:  # macOS tells only the total, of which other programs need a part
        return os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") // 2
    available_bytes = int(available[1]) * 1024
    limit = _text(root / "sys/fs/cgroup/memory.max").strip()
    return min(available_bytes, int(limit)) if limit.isdecimal() else available_bytes


def _text(path: Path) -> str:
    return path.read_text(encoding="ascii") if path.exists() else ""
