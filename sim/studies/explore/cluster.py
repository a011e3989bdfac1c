"""Explores on a Dask cluster: each task runs in a new process on a Dask worker."""

import sys
from collections.abc import Generator, Iterable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from functools import partial
from queue import Empty, SimpleQueue
from typing import Any

from nodes.util.version import VERSION
from sim.engine.processes.dask import LOCAL, connect
from sim.errors import ExploreError
from sim.studies.explore.outcome import SeedOutcome
from sim.studies.explore.task import Task
from sim.studies.explore.workers import Interpreter, NewWorkers, Workers

_CHECK_S = 1.0
"""Interval between two checks of the connection while no task ends."""


@contextmanager
def cluster_workers(engine: str, count: int | None) -> Iterator[tuple[NewWorkers, int] | None]:
    """Yield a factory of pools on the cluster of ``--engine``, and the pool size; None for the local engine.

    The size is ``count``, or else the number of the cluster's threads. Raises ``ClusterError``.
    """
    if engine == LOCAL:
        yield None
        return
    client, threads = connect(engine)
    with closing(client):
        yield partial(_ClusterWorkers, client), count or sum(threads.values())


class _ClusterWorkers(Workers):
    """A pool with up to ``count`` tasks on the cluster.

    Tasks must not name a folder, which would be on another machine.
    """

    def __init__(self, client: Any, count: int, interpreter: Interpreter) -> None:
        super().__init__(count, interpreter)
        self._client = client
        self._ended: SimpleQueue[Any] = SimpleQueue()
        """Queue of Dask's finished futures; gets None after ``kill``."""

    def play(self, tasks: Iterable[Task]) -> Generator[tuple[Task, SeedOutcome]]:
        """Run tasks on the cluster, up to ``count`` at a time, and yield each task with its outcome on arrival.

        Dask repeats the task of a lost worker on another worker.
        """
        waiting = iter(tasks)
        playing: dict[Any, Task] = {}
        try:
            while True:
                while len(playing) < self.count and (task := next(waiting, None)) is not None:
                    self._check_connection()
                    future = self._client.submit(
                        _play_in_subprocess, task.to_line(), self._interpreter, VERSION, pure=False
                    )
                    playing[future] = task
                    future.add_done_callback(self._ended.put)
                if not playing:
                    return
                if (future := self._next_ended()) is None:
                    raise ExploreError("the exploration was stopped")
                if (task := playing.pop(future, None)) is not None:
                    yield task, _outcome(task, future)
        finally:
            for future in playing:
                future.release()

    def kill(self) -> None:
        """Make ``play`` stop with an ``ExploreError``. Tasks that have begun on the cluster run to the end."""
        self._ended.put(None)

    def _next_ended(self) -> Any:
        """Wait for a future to end.

        Checks the connection meanwhile: after the loss of the scheduler, futures may never end.
        """
        while True:
            with suppress(Empty):
                return self._ended.get(timeout=_CHECK_S)
            self._check_connection()

    def _check_connection(self) -> None:
        if self._client.status in ("closing", "closed"):
            raise ExploreError("the connection to the cluster's scheduler was lost")


def _outcome(task: Task, future: Any) -> SeedOutcome:
    try:
        outcome: SeedOutcome | str = future.result()
    except Exception as error:  # Dask raises whatever happened there, such as a missing module
        raise ExploreError(f"seed {task.seed}: the cluster could not run it: {error!r}") from error
    if isinstance(outcome, str):
        raise ExploreError(outcome)
    return outcome


def _play_in_subprocess(line: bytes, interpreter: Interpreter, version: str) -> SeedOutcome | str:
    """Run a task in a subprocess of a Dask worker, which has threads. Return the outcome or an error's message."""
    if version != VERSION:
        return f"a worker of the cluster has Recarga {VERSION}, this machine {version}: install the same everywhere"
    try:
        with Workers(1, replace(interpreter, python=sys.executable)) as workers:
            ((_, outcome),) = workers.play([Task.from_line(line)])
    except ExploreError as error:
        return str(error)
    return outcome
