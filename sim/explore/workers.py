"""A pool of worker processes. Tasks start in order; outcomes are yielded as they end."""

import selectors
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Generator, Iterable
from contextlib import suppress
from dataclasses import dataclass
from types import TracebackType
from typing import IO, Self

import orjson

from sim._wording import figure
from sim.child_python import child_environment, module_command
from sim.errors import ExploreError, WorkerDied
from sim.explore.outcome import SeedOutcome
from sim.explore.task import Task

_STDERR_LINES = 12
"""Lines of a dead worker's stderr that its error shows."""
_TIME_LIMIT_ADVICE = (
    "If the code below loops or waits forever, correct it; if not, the scenario is too large to explore: "
    "lower time.duration_s or fleet.vehicles. Where the process was:"
)
_END_S = 10.0
"""Time limit for a killed process to end."""


@dataclass(frozen=True, slots=True)
class Interpreter:
    """The Python interpreter of the workers, and their environment."""

    python: str = sys.executable
    planted: str | None = None
    """Name of the bug to plant in the nodes' code."""
    hash_seed: str | None = None
    """``PYTHONHASHSEED``; None: random."""


class Worker:
    """A worker process, which runs one task at a time. Call ``end`` in any case: it removes temporary files."""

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
        self._errors: IO[bytes] = tempfile.TemporaryFile()  # noqa: SIM115 - open as long as the process
        try:
            self._process = subprocess.Popen(  # noqa: S603 - our own program
                module_command("sim.explore.worker", python=interpreter.python),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=self._errors,
                env=environment,
            )
        except OSError as error:
            self._errors.close()
            self._folder.cleanup()
            raise ExploreError(f"{interpreter.python}: cannot be started: {error.strerror}") from error
        self._write(orjson.dumps({"planted": interpreter.planted}) + b"\n")

    @property
    def pid(self) -> int:
        """Its process id."""
        return self._process.pid

    def fileno(self) -> int:
        """Return the file descriptor that becomes readable when there is a result, or the process has ended."""
        assert self._process.stdout is not None
        return self._process.stdout.fileno()

    def give(self, task: Task) -> None:
        """Send a task. The worker must be idle."""
        assert self.task is None
        self.task = task
        self._write(task.to_line())

    def take(self) -> SeedOutcome:
        """Wait for the outcome of its task. Raises ``WorkerDied``, and ``ExploreError`` if the task could not be
        run.
        """
        assert self._process.stdout is not None
        assert self.task is not None
        task, self.task = self.task, None
        line = self._process.stdout.readline()
        if not line.endswith(b"\n"):
            raise WorkerDied(task.seed, f"{self._exit_reason(task)}{self._stderr_tail()}")
        said = orjson.loads(line)
        if "error" in said:
            raise ExploreError(f"seed {task.seed}: {said['error']}: {said['message']}")
        return SeedOutcome.from_json(said)

    def kill(self) -> None:
        """Kill the process. Thread-safe."""
        with suppress(ProcessLookupError):
            self._process.kill()

    def end(self) -> None:
        """Kill the process, wait until it has ended, and remove its temporary files."""
        self.kill()
        for pipe in (self._process.stdin, self._process.stdout):
            if pipe is not None:
                with suppress(OSError):
                    pipe.close()
        self._process.wait(_END_S)
        self._errors.close()
        self._folder.cleanup()

    def _write(self, line: bytes) -> None:
        """Write to its stdin. If the process is dead, reading the outcome reports that."""
        assert self._process.stdin is not None
        with suppress(BrokenPipeError):
            self._process.stdin.write(line)
            self._process.stdin.flush()

    def _exit_reason(self, task: Task) -> str:
        with suppress(subprocess.TimeoutExpired):
            code = self._process.wait(_END_S)
            if code == -signal.SIGPROF:
                return (
                    f"reached the limit of {figure(task.cpu_limit_s)} s of CPU time for one seed. {_TIME_LIMIT_ADVICE}"
                )
            if code == -signal.SIGALRM:
                return f"reached the limit of {figure(task.wall_limit_s)} s for one seed. {_TIME_LIMIT_ADVICE}"
            return f"was killed by signal {-code}" if code < 0 else f"ended with exit code {code}"
        return "stopped answering"

    def _stderr_tail(self) -> str:
        """Return the last lines of its stderr; of a stack by ``faulthandler`` the first, which are the innermost calls."""
        self._errors.seek(0)
        lines = self._errors.read().decode(errors="replace").splitlines()
        stacks = [at for at, line in enumerate(lines) if line.endswith("(most recent call first):")]
        shown = lines[stacks[-1] :][:_STDERR_LINES] if stacks else lines[-_STDERR_LINES:]
        return "".join(f"\n  {line}" for line in shown)


class Workers:
    """A pool of up to ``count`` workers, started when needed. A context manager that ends them."""

    def __init__(self, count: int, interpreter: Interpreter | None = None) -> None:
        self._count = count
        self._interpreter = interpreter or Interpreter()
        self._workers: list[Worker] = []
        self._selector = selectors.DefaultSelector()
        """Waits for busy workers."""
        self._abandoned: list[Worker] = []
        """Busy with tasks whose result is not needed any more."""

    @property
    def count(self) -> int:
        """Maximum number of workers."""
        return self._count

    @property
    def pids(self) -> list[int]:
        """Process ids of the started workers."""
        return [worker.pid for worker in self._workers]

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _: type[BaseException] | None, __: BaseException | None, ___: TracebackType | None) -> None:
        self._selector.close()
        for worker in self._workers:
            worker.end()
        self._workers.clear()

    def play(self, tasks: Iterable[Task]) -> Generator[tuple[Task, SeedOutcome], None, None]:
        """Run tasks, and yield each with its outcome as it ends. The next task is taken from ``tasks`` when a worker is
        idle.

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
                yield task, worker.take()
        finally:
            self._abandoned += playing

    def kill(self) -> None:
        """Kill all workers. Thread-safe: the thread that waits for them gets ``WorkerDied``."""
        for worker in list(self._workers):
            worker.kill()

    @property
    def _has_room(self) -> bool:
        return len(self._workers) < self._count or any(worker.task is None for worker in self._workers)

    def _give(self, task: Task) -> Worker:
        """Send a task to an idle worker, or to a new one."""
        worker = next((each for each in self._workers if each.task is None), None)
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

    def _discard(self, worker: Worker) -> None:
        """Discard the result of an abandoned task. If the worker failed, end it."""
        self._abandoned.remove(worker)
        with suppress(ExploreError):
            worker.take()
            return
        self._workers.remove(worker)
        worker.end()


NewWorkers = Callable[[int, Interpreter], Workers]
"""Makes a pool: ``Workers`` itself, or one on a cluster."""
