"""Runs a sweep: sends tasks of the schedule to a pool, saves the results, and recovers from workers that die."""

import gc
import sys
from collections import deque
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from typing import NoReturn

from nodes.util.infrequent_gc import GC_THRESHOLDS
from sim.engine.processes.child import exit_with_parent, serve
from sim.engine.processes.pool import Death, NewPool, Program
from sim.errors import ExperimentError
from sim.studies.experiments.replication import Result, Results, Task
from sim.studies.experiments.schedule import Schedule
from sim.util.wording import count

LOST_MAX = 20
"""Maximum number of replications that may fail to run.

Beyond this, something is wrong with the sweep or the machine: the sweep ends, and can be resumed.
"""
PROGRAM = Program(__name__, path=sys.path, captures_output=False)
"""The workers' program. It gets the parent's ``sys.path``, which a notebook may extend."""
_PROGRESS_S = 1.0
"""Interval of progress reports while nothing ends."""
_WEAR = 1 / 100
"""A worker process is replaced after a hundred tasks, to free memory that a library leaks."""
_WEAR_WITHOUT_NODES = _WEAR / 20
"""A hundred tasks without nodes may take less time than starting a process."""

OnProgress = Callable[[Task | None, Result | None], None]
"""Progress callback, called with each task and its result (None if the task could not be run), and with two None
when only time has passed.
"""


class SweepRunner:
    """Runs a schedule in a pool, ``slots`` tasks at a time.

    A worker may die because of other tasks, for example when memory runs out. Its task therefore becomes a suspect, and
    runs once more, alone. If the worker dies again, the task is recorded as lost.
    """

    def __init__(
        self, schedule: Schedule, new_pool: NewPool, slots: int, results: Results, on_progress: OnProgress
    ) -> None:
        self._schedule = schedule
        self._pool = new_pool(PROGRAM)
        self._slots = slots
        self._results = results
        self._on_progress = on_progress
        self._suspects: deque[Task] = deque()
        """Tasks whose worker has died. A task stays the first while it runs again."""

    def run(self) -> None:
        """Run all tasks. Raises ``ExperimentError`` and ``WorkerError``. Results are saved on arrival."""
        with closing(self._pool):
            self._begin_tasks()
            while self._pool.running:
                if ended := self._pool.wait(_PROGRESS_S):
                    self._end(*ended)
                    self._begin_tasks()
                else:
                    self._on_progress(None, None)

    def _begin_tasks(self) -> None:
        while self._pool.running < (1 if self._suspects else self._slots):
            task = self._suspects[0] if self._suspects else self._schedule.next()
            if task is None:
                return
            self._pool.submit(task, (task,), _WEAR if task.has_nodes else _WEAR_WITHOUT_NODES)

    def _end(self, task: Task, result: Result | Death | Exception) -> None:
        was_suspect = bool(self._suspects) and self._suspects[0] is task
        if was_suspect:
            self._suspects.popleft()
        match result:
            case Death() if was_suspect:
                self._lose(task, f"its worker process died while it ran alone: it {result.reason}{result.output}")
            case Death():
                self._suspects.append(task)
            case Exception():
                self._lose(task, f"{type(result).__name__}: {result}")
            case Result():
                self._results.keep(result)
                result = replace(result, report=b"", observations=b"")  # thousands of results stay in memory
                self._schedule.take(task, result)
                self._on_progress(task, result)

    def _lose(self, task: Task, why: str) -> None:
        """Record a replication that could not be run."""
        self._schedule.lose(task, why)
        self._on_progress(task, None)
        lost = len(self._schedule.lost)
        if lost > LOST_MAX:
            raise ExperimentError(f"{count(lost, 'replication')} could not be run; the last: {why}")


def run_worker() -> NoReturn:
    """The program of a worker process: answer each task with its result."""
    exit_with_parent()
    gc.set_threshold(*GC_THRESHOLDS)  # also for the imports; each replication ends with a collection
    from sim.studies.experiments.one_replication import play  # not in the process that only submits tasks

    def answer(task: Task) -> Result:
        gc.freeze()  # modules and caches: the collections during and after the run skip them, which spares 0.1 s
        return play(task)

    serve(answer)
