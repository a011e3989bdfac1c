"""Runs a sweep: sends tasks of the schedule to the engine, saves the results, and recovers from workers that die."""

from collections import deque
from collections.abc import Callable
from concurrent.futures import FIRST_COMPLETED, BrokenExecutor, Future, wait
from dataclasses import replace

from sim.errors import ExperimentError
from sim.studies.experiments.engines import Engine
from sim.studies.experiments.replication import Result, Results, Task
from sim.studies.experiments.schedule import Schedule
from sim.util.wording import count

LOST_MAX = 20
"""Maximum number of replications that may fail to run.

Beyond this, something is wrong with the sweep or the machine: the sweep ends, and can be resumed.
"""
_PROGRESS_S = 1.0
"""Interval of progress reports while nothing ends."""
_BREAKING_S = 30.0
"""Time limit for a broken pool to fail all futures, which happens one after the other."""

OnProgress = Callable[[Task | None, Result | None], None]
"""Progress callback, called with each task and its result (None if the task could not be run), and with two None
when only time has passed.
"""


class SweepRunner:
    """Runs a schedule on an engine.

    When a worker dies, the executor fails all tasks in flight without naming the cause. These tasks become suspects,
    and run again one at a time: a task whose worker dies then is recorded as lost.
    """

    def __init__(self, schedule: Schedule, engine: Engine, results: Results, on_progress: OnProgress) -> None:
        self._schedule = schedule
        self._engine = engine
        self._results = results
        self._on_progress = on_progress
        self._playing: dict[Future[Result], Task] = {}
        self._suspects: deque[Task] = deque()
        """Tasks that were in flight when a worker died. While there are any, only one task runs at a time."""

    def run(self) -> None:
        """Run all tasks. Raises ``ExperimentError``. Results are saved on arrival, however the sweep ends."""
        try:
            while True:
                self._begin_tasks()
                if not self._playing:
                    return
                done, _ = wait(self._playing, _PROGRESS_S, FIRST_COMPLETED)
                if not done:
                    self._on_progress(None, None)
                for future in done:
                    if future in self._playing:
                        self._end(future)
        finally:
            self._engine.close()

    def _begin_tasks(self) -> None:
        while len(self._playing) < (1 if self._suspects else self._engine.slots):
            task = self._suspects[0] if self._suspects else self._schedule.next()
            if task is None:
                return
            try:
                future = self._engine.submit(task)
            except BrokenExecutor:
                # A worker died since the last result. Keep the task: the schedule hands it out only once.
                if not self._suspects:
                    self._suspects.append(task)
                self._engine.restart()
                continue
            self._playing[future] = task
            if self._suspects:
                return

    def _end(self, future: Future[Result]) -> None:
        try:
            result = future.result(0)
        except BrokenExecutor:
            self._recover_pool(future)
            return
        except Exception as error:  # noqa: BLE001 - any error concerns this replication only
            self._lose(self._playing.pop(future), f"{type(error).__name__}: {error}")
            return
        task = self._playing.pop(future)
        self._clear_suspect(task)
        self._results.keep(result)
        result = replace(result, report=b"", observations=b"")  # thousands of results stay in memory
        self._schedule.take(task, result)
        self._on_progress(task, result)

    def _recover_pool(self, broken: Future[Result]) -> None:
        """Sort the tasks in flight after a worker died into finished tasks and suspects."""
        wait(self._playing, _BREAKING_S)
        if len(self._playing) == 1:
            # it ran alone, so it is the cause
            self._engine.restart()
            self._lose(self._playing.pop(broken), "its worker process died while it ran alone")
            return
        for future, task in list(self._playing.items()):
            if future.done() and not isinstance(future.exception(), BrokenExecutor):
                self._end(future)
                continue
            del self._playing[future]
            self._suspects.append(task)
        self._engine.restart()

    def _lose(self, task: Task, why: str) -> None:
        """Record a replication that could not be run."""
        self._clear_suspect(task)
        self._schedule.lose(task, why)
        self._on_progress(task, None)
        lost = len(self._schedule.lost)
        if lost > LOST_MAX:
            raise ExperimentError(f"{count(lost, 'replication')} could not be run; the last: {why}")

    def _clear_suspect(self, task: Task) -> None:
        if self._suspects and self._suspects[0] is task:
            self._suspects.popleft()
