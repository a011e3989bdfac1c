"""A pool of worker processes, and the workers' program. Tasks start in order; outcomes are yielded on arrival."""

import faulthandler
import gc
import selectors
import signal
import sys
import tempfile
import traceback
from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import cache
from typing import NoReturn, Self

import orjson

from nodes.util.infrequent_gc import GC_THRESHOLDS
from sim.engine.processes.child import Child, last_output, serve
from sim.engine.processes.python import child_environment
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


class Worker:
    """A worker process, which runs one task at a time. Always call ``end``, which removes temporary files."""

    def __init__(self, interpreter: Interpreter) -> None:
        environment = child_environment(interpreter.python)
        environment.pop("PYTHONHASHSEED", None)
        if interpreter.hash_seed is not None:
            environment["PYTHONHASHSEED"] = interpreter.hash_seed
        self.task: Task | None = None
        self.interpreter = interpreter
        # the parent removes the folder of the runs: a process that is killed can't
        self._folder = tempfile.TemporaryDirectory(prefix="recarga-", ignore_cleanup_errors=True)
        environment["TMPDIR"] = self._folder.name
        self._output = tempfile.TemporaryFile()  # noqa: SIM115 - open as long as the process
        try:
            self._child = Child(__name__, interpreter.python, env=environment, stdout=self._output, stderr=self._output)
        except OSError as error:
            self._output.close()
            self._folder.cleanup()
            raise ExploreError(f"{interpreter.python}: cannot be started: {error.strerror}") from error

    @property
    def pid(self) -> int:
        """The worker's process id."""
        return self._child.process.pid

    @property
    def is_out_of_time(self) -> bool:
        """Whether the process has ended at a task's limit of CPU time."""
        return self._child.process.returncode == -signal.SIGPROF

    def fileno(self) -> int:
        """Return the file descriptor that becomes readable when there is a result, or the process has ended."""
        return self._child.channel.socket.fileno()

    def give(self, task: Task) -> None:
        """Send a task. The worker must be idle."""
        assert self.task is None
        self.task = task
        with suppress(OSError):  # it is dead, which ``take`` reports
            self._child.channel.send((task.to_line(), self.interpreter.planted))

    def take(self) -> SeedOutcome:
        """Wait for the outcome of the task.

        Raises ``WorkerDied``, and ``ExploreError`` if the task could not be run.
        """
        assert self.task is not None
        task = self.task
        self.task = None
        try:
            return SeedOutcome.from_json(orjson.loads(self._child.result()))
        except WorkerError:
            if task.is_optional and self.is_out_of_time:
                return SeedOutcome(task.seed, "NO DATA")
            raise WorkerDied(task.seed, self._exit_reason(task) + last_output(self._output)) from None

    def kill(self) -> None:
        """Kill the process. Thread-safe."""
        self._child.process.kill()

    def end(self) -> None:
        """Kill the process, wait for the exit, and remove the temporary files."""
        self._child.close()
        self._output.close()
        self._folder.cleanup()

    def _exit_reason(self, task: Task) -> str:
        code = self._child.process.returncode
        if code == -signal.SIGPROF:
            return f"reached the limit of {figure(task.cpu_limit_s)} s of CPU time for one seed. {_TIME_LIMIT_ADVICE}"
        if code == -signal.SIGALRM:
            return f"reached the limit of {figure(task.wall_limit_s)} s for one seed. {_TIME_LIMIT_ADVICE}"
        return self._child.exit_reason()


class Workers:
    """A pool of up to ``count`` workers, started when needed. Leaving the context manager ends all workers."""

    def __init__(self, count: int, interpreter: Interpreter | None = None) -> None:
        self._count = count
        self._interpreter = interpreter or Interpreter()
        self._workers: list[Worker] = []
        self._selector = selectors.DefaultSelector()
        """Waits for busy workers."""
        self._abandoned: list[Worker] = []
        """Workers busy with tasks whose results are not needed any more."""

    @property
    def count(self) -> int:
        """Maximum number of workers."""
        return self._count

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._selector.close()
        for worker in self._workers:
            worker.end()
        self._workers.clear()

    def play(self, tasks: Iterable[Task]) -> Generator[tuple[Task, SeedOutcome]]:
        """Run tasks, and yield each task with its outcome on arrival. The next task is taken when a worker is idle.

        Close the generator to abandon the tasks in flight. Raises ``WorkerDied`` and ``ExploreError``.
        """
        waiting = iter(tasks)
        playing: list[Worker] = []
        try:
            while True:
                # 1. Give tasks to idle workers, and start workers up to the limit.
                while self._has_room and (task := next(waiting, None)) is not None:
                    playing.append(self._give(task))
                if not playing:
                    return
                # 2. Wait for a result. It may belong to an earlier call of play() that was abandoned.
                worker = self._wait()
                task = worker.task
                assert task is not None
                if worker in self._abandoned:
                    self._discard(worker)
                    continue
                playing.remove(worker)
                yield task, self._take(worker)
        finally:
            self._abandoned += playing

    def kill(self) -> None:
        """Kill all workers. Thread-safe: the waiting thread gets ``WorkerDied``."""
        for worker in list(self._workers):
            worker.kill()

    @property
    def _has_room(self) -> bool:
        return len(self._workers) < self._count or any(worker.task is None for worker in self._workers)

    def _give(self, task: Task) -> Worker:
        """Send a task to an idle worker, or to a new worker."""
        worker = next((idle for idle in self._workers if idle.task is None), None)
        if worker is None:
            worker = Worker(self._interpreter)
            self._workers.append(worker)
        worker.give(task)
        self._selector.register(worker, selectors.EVENT_READ)
        return worker

    def _wait(self) -> Worker:
        """Wait until a busy worker has a result or is dead."""
        ready = self._selector.select()
        worker = ready[0][0].fileobj
        assert isinstance(worker, Worker)
        self._selector.unregister(worker)
        return worker

    def _take(self, worker: Worker) -> SeedOutcome:
        """Return a worker's outcome, and make room for a new worker if an optional task has ended the process."""
        outcome = worker.take()
        if worker.is_out_of_time:
            self._workers.remove(worker)
            worker.end()
        return outcome

    def _discard(self, worker: Worker) -> None:
        """Discard the result of an abandoned task. If the worker failed, end it."""
        self._abandoned.remove(worker)
        with suppress(ExploreError):
            self._take(worker)
            return
        self._workers.remove(worker)
        worker.end()


NewWorkers = Callable[[int, Interpreter], Workers]
"""Factory of pools: ``Workers`` itself, or a factory for a cluster."""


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
        raise ExploreError(f"seed {task.seed}: {type(error).__name__}: {error}{where}") from error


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
