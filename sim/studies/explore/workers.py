"""Runs tasks in a pool of worker processes, and is the workers' program. Tasks start in order."""

import faulthandler
import gc
import signal
import sys
import traceback
from collections.abc import Generator, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cache
from typing import NoReturn, Self

import orjson

from nodes.util.infrequent_gc import GC_THRESHOLDS
from sim.engine.processes.child import serve
from sim.engine.processes.pool import Death, LocalPool, NewPool, Program
from sim.errors import ExploreError, LaboratoryError, WorkerDied, WorkerError
from sim.studies.explore.outcome import SeedOutcome
from sim.studies.explore.task import Task
from sim.util.wording import figure

_TIME_LIMIT_ADVICE = (
    "If the code below loops or waits forever, correct it; if not, the scenario is too large to explore: "
    "lower time.duration_s or fleet.vehicles. Where the process was:"
)


@dataclass(frozen=True, slots=True)
class Interpreter:
    """The Python interpreter of the workers, and their environment."""

    python: str = sys.executable
    planted: str | None = None
    """Name of the bug to plant in the nodes' code."""
    hash_seed: str | None = None
    """``PYTHONHASHSEED``; None: random."""


class Workers:
    """Runs up to ``count`` tasks at a time in a pool. Leaving the context manager ends all workers."""

    def __init__(self, count: int, interpreter: Interpreter | None = None, new_pool: NewPool = LocalPool) -> None:
        interpreter = interpreter or Interpreter()
        self._count = count
        self._planted = interpreter.planted
        self._pool = new_pool(
            Program(__name__, interpreter.python, variables={"PYTHONHASHSEED": interpreter.hash_seed})
        )

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._pool.close()

    def play(self, tasks: Iterable[Task]) -> Generator[tuple[Task, SeedOutcome]]:
        """Run tasks, and yield each task with its outcome on arrival. The next task is taken when a worker is idle.

        Close the generator to abandon the tasks in flight. Raises ``WorkerDied`` and ``ExploreError``.
        """
        waiting = iter(tasks)
        playing: set[_Job] = set()
        try:
            while True:
                # 1. Fill the free slots. Abandoned tasks of an earlier call still take theirs.
                while self._pool.running < self._count and (task := next(waiting, None)) is not None:
                    job = _Job(task)
                    playing.add(job)
                    self._pool.submit(job, (task.to_line(), self._planted))
                has_no_task_left = self._pool.running < self._count
                if has_no_task_left and not playing:
                    return
                # 2. Wait for a result, and drop it if its task was abandoned.
                ended = self._pool.wait()
                assert ended is not None
                job, result = ended
                if job in playing:
                    playing.remove(job)
                    yield job.task, _outcome(job.task, result)
        except WorkerError as error:
            raise ExploreError(str(error)) from error

    def kill(self) -> None:
        """Kill all workers. Thread-safe: the waiting thread gets an ``ExploreError``."""
        self._pool.kill()


@dataclass(eq=False, slots=True)
class _Job:
    """One start of a task. Jobs are compared by identity, because an abandoned task may equal a later task."""

    task: Task


def _outcome(task: Task, result: bytes | Death | Exception) -> SeedOutcome:
    """Return the outcome in a worker's result. Raises ``WorkerDied``, and ``ExploreError`` if the task couldn't run."""
    if isinstance(result, bytes):
        return SeedOutcome.from_json(orjson.loads(result))
    if isinstance(result, Exception):
        raise ExploreError(f"seed {task.seed}: {result}")
    reason = result.reason
    if result.returncode == -signal.SIGPROF:
        if task.is_optional:
            return SeedOutcome(task.seed, "NO DATA")
        reason = f"reached the limit of {figure(task.cpu_limit_s)} s of CPU time for one seed. {_TIME_LIMIT_ADVICE}"
    elif result.returncode == -signal.SIGALRM:
        reason = f"reached the limit of {figure(task.wall_limit_s)} s for one seed. {_TIME_LIMIT_ADVICE}"
    raise WorkerDied(task.seed, reason + result.output)


# In the worker's process


def run_worker() -> NoReturn:
    """The program of a worker process. An orphaned worker finishes its seed, so that the run's files are removed."""
    for number in (signal.SIGPROF, signal.SIGALRM):  # of the time limits: write the stack to stderr, then end
        faulthandler.register(number, all_threads=False, chain=True)
    gc.set_threshold(*GC_THRESHOLDS)  # also for imports and audits; each seed ends with a collection
    serve(_run)


def _run(line: bytes, planted: str | None) -> bytes:
    """Run a task and return the outcome as a line of JSON. Raises ``ExploreError``."""
    task = Task.from_line(line)
    try:
        if planted is not None:
            _plant(planted)
        from sim.studies.explore.one_seed import play  # imports nodes, in which the bug had to be planted before

        gc.freeze()  # modules and caches: the collections during and after the run skip them, which spares 0.1 s
        with _time_limits(task):
            return play(task, planted).to_line()
    except Exception as error:
        last = traceback.extract_tb(error.__traceback__)[-1]
        foreseen = isinstance(error, LaboratoryError) or type(error).__name__ == "DocumentError"
        where = "" if foreseen else f" ({last.filename}:{last.lineno} in {last.name})"
        raise ExploreError(f"{type(error).__name__}: {error}{where}") from error


@cache
def _plant(name: str) -> None:
    """Plant a bug, once. Raises ``PlantingError``."""
    from sim.studies.planted_bugs import find, plant

    plant(find(name))


@contextmanager
def _time_limits(task: Task) -> Iterator[None]:
    """End this process with SIGPROF or SIGALRM when the task exceeds the limit of CPU time or wall-clock time.

    The signals' default action ends the process even in C code that never returns to Python.
    """
    signal.setitimer(signal.ITIMER_PROF, task.cpu_limit_s or 0)  # 0: no limit
    signal.setitimer(signal.ITIMER_REAL, task.wall_limit_s or 0)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
        signal.setitimer(signal.ITIMER_REAL, 0)
