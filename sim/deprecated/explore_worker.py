"""``python -m sim.explore.worker``: reads tasks from stdin, one a line, runs each, and writes a line with its outcome.

What the nodes' code prints goes to stderr.
"""

import faulthandler
import gc
import os
import signal
import sys
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from typing import BinaryIO

import orjson

from sim.errors import LaboratoryError
from sim.explore.task import Task


def main() -> None:
    """Plant the bug that the first line names, if any; then run tasks until stdin ends."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C also reaches the parent, which ends its workers
    for number in (signal.SIGPROF, signal.SIGALRM):  # of the time limits: write the stack to stderr, then end
        faulthandler.register(number, all_threads=False, chain=True)
    results = _reserve_stdout()
    tasks = sys.stdin.buffer
    first = tasks.readline()
    if not first:
        return
    planted: str | None = orjson.loads(first)["planted"]
    planting_error = _plant(planted)
    for line in tasks:
        results.write(_run(Task.from_line(line), planted) if planting_error is None else _error_line(planting_error))
        results.flush()


def _plant(planted: str | None) -> LaboratoryError | None:
    """Plant a bug; return the error if that failed."""
    if planted is None:
        return None
    from sim.planted_bugs import find, plant

    try:
        plant(find(planted))
    except LaboratoryError as error:
        return error
    return None


def _run(task: Task, planted: str | None) -> bytes:
    """Run a task and return its outcome as a line; for an error of the laboratory, a line that the parent raises."""
    from sim.explore.one_seed import play  # imports nodes, in which the bug had to be planted before

    gc.freeze()  # modules and caches: the collections during and after the run skip them, which spares 0.1 s
    try:
        with _time_limits(task):
            return play(task, planted).to_line()
    except Exception as error:  # noqa: BLE001 - the parent reports any error with its seed
        return _error_line(error)


@contextmanager
def _time_limits(task: Task) -> Iterator[None]:
    """End this process with SIGPROF or SIGALRM when the task exceeds its CPU time or its wall-clock time.

    The signals' default action ends the process even in C code that never returns to Python.
    """
    signal.setitimer(signal.ITIMER_PROF, task.cpu_limit_s or 0)  # 0: no limit
    signal.setitimer(signal.ITIMER_REAL, task.wall_limit_s or 0)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
        signal.setitimer(signal.ITIMER_REAL, 0)


def _error_line(error: Exception) -> bytes:
    """Return an error as a line of JSON, with the line of code if it was not foreseen."""
    last = traceback.extract_tb(error.__traceback__)[-1:]
    foreseen = isinstance(error, LaboratoryError) or type(error).__name__ == "DocumentError"
    where = "" if foreseen or not last else f" ({last[0].filename}:{last[0].lineno} in {last[0].name})"
    members = {"error": type(error).__name__, "message": f"{error}{where}"}
    return orjson.dumps(members, option=orjson.OPT_APPEND_NEWLINE)


def _reserve_stdout() -> BinaryIO:
    """Return a file for results that writes to stdout, and redirect everything else that prints there to stderr."""
    results = os.fdopen(os.dup(1), "wb")
    os.dup2(2, 1)
    return results


if __name__ == "__main__":
    main()
