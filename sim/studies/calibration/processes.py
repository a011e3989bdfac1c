"""Reads the Linux kernel's counters of processes."""

import ctypes
import os
import time
from contextlib import suppress
from pathlib import Path


def process_cpu_s(pid: int) -> float:
    """Return the CPU time of all threads of a process, more precisely than the 10 ms steps of ``/proc``.

    Raises ``OSError``.
    """
    clock = ctypes.c_int()
    if code := ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(code, os.strerror(code))
    return time.clock_gettime(clock.value)


def wakes(pid: int) -> int:
    """Return how often the main thread of a process has gone to sleep."""
    return _status(Path(f"/proc/{pid}/status"), "voluntary_ctxt_switches")


def asleep_s() -> float:
    """Return a clock that runs while this thread neither computes nor waits for a core."""
    waiting_ns = 0
    with suppress(OSError):  # a kernel without statistics of its scheduler
        waiting_ns = int(Path("/proc/thread-self/schedstat").read_text(encoding="ascii").split()[1])
    return time.perf_counter() - time.thread_time() - waiting_ns / 1e9


def child_pids(pid: int) -> list[int]:
    """Return the children of a process."""
    found = []
    for path in Path("/proc").glob("[0-9]*/status"):
        with suppress(OSError):  # it has ended meanwhile
            if _status(path, "PPid") == pid:
                found.append(int(path.parent.name))
    return found


def _status(path: Path, name: str) -> int:
    return int(path.read_text(encoding="utf-8", errors="replace").partition(f"\n{name}:")[2].split()[0])
