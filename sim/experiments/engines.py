"""Where replications run: processes on this machine, or a Dask cluster."""

from collections.abc import Callable
from concurrent.futures import Executor, Future
from typing import Protocol

from sim._dask import LOCAL, ClusterError, connect, engine_problem
from sim.errors import BadSweep, ExperimentError
from sim.experiments._pool import _Pool
from sim.experiments.replication import Result, Task


class Engine(Protocol):
    """Runs tasks in other processes."""

    slots: int
    """Number of parallel tasks."""

    def submit(self, task: Task) -> "Future[Result]":
        """Start a task. Raises ``BrokenExecutor`` after a worker has died."""

    def restart(self) -> None:
        """Start new workers after a ``BrokenExecutor``. One dead worker makes the whole pool unusable."""

    def close(self) -> None:
        """Cancel all tasks and end all processes that were started."""


class LocalEngine:
    """A pool of processes on this machine."""

    def __init__(self, workers: int) -> None:
        self.slots = workers
        self._pool = _Pool(self.slots)

    def submit(self, task: Task) -> "Future[Result]":
        """See ``Engine.submit``."""
        return self._pool.submit(task)

    def restart(self) -> None:
        """See ``Engine.restart``."""
        self.close()
        self._pool = _Pool(self.slots)

    def close(self) -> None:
        """See ``Engine.close``."""
        self._pool.close()


class ExecutorEngine:
    """A ``concurrent.futures`` executor. Its workers may have threads, so each task runs in a subprocess of its worker."""

    def __init__(self, executor: Executor, slots: int, close: Callable[[], None]) -> None:
        self.slots = slots
        self._executor = executor
        self._close = close
        self._futures: list[Future[Result]] = []

    def submit(self, task: Task) -> "Future[Result]":
        """See ``Engine.submit``."""
        from sim.experiments.worker import play_in_subprocess

        future = self._executor.submit(play_in_subprocess, task)
        self._futures = [each for each in self._futures if not each.done()] + [future]
        return future

    def restart(self) -> None:
        """Do nothing: the cluster replaces its own workers."""

    def close(self) -> None:
        """See ``Engine.close``."""
        for future in self._futures:
            future.cancel()
        self._executor.shutdown(wait=False)
        self._close()


def engine_of(name: str, workers: int) -> Engine:
    """Return the engine for ``--engine``: ``local``, or ``dask://host:port`` of a running scheduler. Raises
    ``BadSweep`` and ``ExperimentError``.
    """
    if problem := engine_problem(name):
        raise BadSweep(problem)
    if name == LOCAL:
        return LocalEngine(workers)
    try:
        client, threads = connect(name)
    except ClusterError as error:
        raise ExperimentError(str(error)) from error
    return ExecutorEngine(client.get_executor(pure=False), sum(threads.values()), client.close)
