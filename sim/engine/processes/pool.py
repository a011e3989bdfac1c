"""A pool of worker processes on this machine, and the interface that it shares with a pool on a cluster."""

import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from multiprocessing import connection
from tempfile import TemporaryDirectory, TemporaryFile
from typing import Any, Protocol

from sim.engine.processes.child import Child, last_output
from sim.engine.processes.python import child_environment
from sim.errors import WorkerError


@dataclass(frozen=True, slots=True)
class Program:
    """What the workers of a pool run. ``module``, ``python`` and ``path`` are as for a ``Child``."""

    module: str
    python: str = sys.executable
    path: Sequence[str] = ()
    variables: Mapping[str, str | None] = field(default_factory=dict)
    """Environment variables to set; None removes a variable."""
    captures_output: bool = True
    """Whether a worker's output is kept for its ``Death``. Otherwise the worker writes to the parent's terminal."""


@dataclass(frozen=True, slots=True)
class Death:
    """The result of a request whose worker process has ended without an answer."""

    returncode: int | None
    reason: str
    """A predicate such as ``was killed by signal 9``."""
    output: str
    """The last lines of the worker's output, each after a line break."""


class Pool(Protocol):
    """Runs each request at once in a worker process. The caller limits the number of running requests.

    A *job* is any object by which the caller recognises a request's result. Always call ``close``.
    """

    @property
    def running(self) -> int:
        """Number of requests whose results ``wait`` hasn't returned yet."""

    def submit(self, job: object, request: tuple[Any, ...], wear: float = 0.0) -> None:
        """Start a request. Raises ``WorkerError`` if the pool can't run any request.

        A worker is replaced when the ``wear`` of its requests adds up to 1.
        """

    def wait(self, timeout_s: float | None = None) -> tuple[Any, Any] | None:
        """Return the next job that ends, with its result: the worker's answer, an exception, or a ``Death``.

        Returns None if no job ends in time. Raises ``WorkerError`` if the pool can't run any request.
        """

    def kill(self) -> None:
        """Make the running requests and all later requests fail at once. Thread-safe."""

    def close(self) -> None:
        """Give up the running requests, and end the workers."""


NewPool = Callable[[Program], Pool]
"""Factory of pools: ``LocalPool`` itself, or a factory for a cluster."""


class _Worker(Child):
    """A worker with a temporary directory of its own. The parent removes the directory, as a killed process can't."""

    def __init__(self, program: Program) -> None:
        self.wear = 0.0
        self._folder = TemporaryDirectory(prefix="recarga-", ignore_cleanup_errors=True)
        self._output = TemporaryFile()  # noqa: SIM115 - open as long as the process
        variables = {**child_environment(program.python), **program.variables, "TMPDIR": self._folder.name}
        environment = {name: value for name, value in variables.items() if value is not None}
        output = self._output if program.captures_output else None
        try:
            super().__init__(
                program.module, program.python, program.path, env=environment, stdout=output, stderr=output
            )
        except OSError as error:
            self._remove_files()
            raise WorkerError(f"{program.python}: cannot be started: {error.strerror}") from error

    def fileno(self) -> int:
        """Return the file descriptor that becomes readable when there is a result, or the process has ended."""
        return self.channel.socket.fileno()

    def outcome(self) -> object:
        """Wait for the result of a request: the answer, the worker's exception, or a ``Death``."""
        try:
            return self.channel.receive()
        except OSError:
            reason = self.exit_reason()  # waits for the return code
            return Death(self.process.returncode, reason, last_output(self._output))
        except Exception as error:  # noqa: BLE001 - a result that can't be unpickled concerns this request only
            return error

    def close(self) -> None:
        """Kill the process, wait for the exit, and remove the temporary files."""
        super().close()
        self._remove_files()

    def _remove_files(self) -> None:
        self._output.close()
        self._folder.cleanup()


class LocalPool:
    """Worker processes on this machine, which are started when needed and then reused. Implements ``Pool``.

    The pool has no threads, so Ctrl-C interrupts any wait, and leaves no lock held.
    """

    def __init__(self, program: Program) -> None:
        self._program = program
        self._workers: list[_Worker] = []
        self._jobs: dict[_Worker, object] = {}
        """The job of each busy worker, the oldest job first."""
        self._is_killed = False

    @property
    def running(self) -> int:
        """Number of busy workers."""
        return len(self._jobs)

    def submit(self, job: object, request: tuple[Any, ...], wear: float = 0.0) -> None:
        """Send a request to an idle worker, or to a new worker. Raises ``WorkerError`` if no process can be started."""
        worker = self._idle_or_new_worker()
        worker.wear += wear
        self._jobs[worker] = job
        if self._is_killed:
            worker.process.kill()
        with suppress(OSError):  # the worker is dead, which ``wait`` reports
            worker.channel.send(request)

    def wait(self, timeout_s: float | None = None) -> tuple[Any, Any] | None:
        """Return the next job that ends, with its result; None if no job ends in time."""
        ready: list[Any] = connection.wait(self._jobs, timeout_s)  # type: ignore[arg-type] # it needs only ``fileno``
        if not ready:
            return None
        worker = ready[0]
        result = worker.outcome()
        if isinstance(result, Death) or worker.wear >= 1:
            self._end(worker)
        return self._jobs.pop(worker), result

    def kill(self) -> None:
        """Kill all workers, also those that are started later. Thread-safe: the waiting thread gets a ``Death``."""
        self._is_killed = True
        for worker in list(self._workers):
            worker.process.kill()

    def close(self) -> None:
        """Kill all workers, wait until they have ended, and remove their temporary files."""
        self.kill()
        for worker in list(self._workers):
            self._end(worker)

    def _idle_or_new_worker(self) -> _Worker:
        for worker in [worker for worker in self._workers if worker not in self._jobs]:
            if worker.process.poll() is None:
                return worker
            self._end(worker)  # it was killed while idle, which is no job's fault
        self._workers.append(_Worker(self._program))
        return self._workers[-1]

    def _end(self, worker: _Worker) -> None:
        worker.close()
        self._workers.remove(worker)
