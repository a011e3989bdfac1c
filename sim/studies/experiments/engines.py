"""Engines that run replications: processes on this machine, or a Dask cluster."""

import gc
import signal
import sys
from collections.abc import Callable
from concurrent.futures import BrokenExecutor, Executor, Future
from contextlib import closing
from queue import SimpleQueue
from tempfile import TemporaryDirectory, TemporaryFile
from threading import Lock, Thread
from typing import NoReturn, Protocol

from nodes.util.infrequent_gc import GC_THRESHOLDS
from sim.engine.processes.child import Child, exit_with_parent, last_output, serve
from sim.engine.processes.dask import LOCAL, ClusterError, connect, engine_problem
from sim.engine.processes.python import child_environment
from sim.errors import BadSweep, ExperimentError, WorkerError
from sim.studies.experiments.replication import Result, Task

_TASKS_PER_WORKER = 100
"""Number of tasks after which a worker process is replaced, to free memory that a library leaks."""
_WEIGHT_WITHOUT_NODES = 0.05
"""Weight of a task without nodes towards ``_TASKS_PER_WORKER``.

A hundred such tasks may take less time than starting a process.
"""
_BROKEN = "a worker process died, or the engine was closed"


class Engine(Protocol):
    """Runs tasks in other processes."""

    slots: int
    """Number of parallel tasks."""

    def submit(self, task: Task) -> Future[Result]:
        """Start a task. Raises ``BrokenExecutor`` after a worker has died."""

    def restart(self) -> None:
        """Start new workers after a ``BrokenExecutor``. One dead worker makes the whole pool unusable."""

    def close(self) -> None:
        """Cancel all tasks and end all processes that were started."""


class _Worker(Child):
    """A worker process, which runs one task at a time. The parent's ``sys.path`` is used: a notebook may extend it."""

    def __init__(self) -> None:
        self._folder = TemporaryDirectory(prefix="recarga-", ignore_cleanup_errors=True)
        super().__init__(__name__, path=sys.path, env=child_environment(sys.executable) | {"TMPDIR": self._folder.name})
        self.played = 0.0

    def kill(self) -> None:
        """Kill the process, and remove the folders of its runs, which a killed process can't do itself."""
        self.process.kill()
        self.process.wait()
        self._folder.cleanup()

    def close(self) -> None:
        """Kill the process, and close its pipes and its channel."""
        self.kill()
        super().close()


def run_worker() -> NoReturn:
    """The program of a worker process: answer each task with its result."""
    exit_with_parent()
    gc.set_threshold(*GC_THRESHOLDS)  # also for the imports; each replication ends with a collection
    from sim.studies.experiments.one_replication import play  # not in the process that only submits tasks

    def answer(task: Task) -> Result:
        gc.freeze()  # modules and caches: the collections during and after the run skip them, which spares 0.1 s
        return play(task)

    serve(answer)


class _Pool:
    """A pool of up to ``size`` workers, started when needed. When a busy worker dies, all tasks fail with
    ``BrokenExecutor``.

    The pool's threads are daemons and are never joined: Ctrl-C can leave a future's lock held, and a thread blocked.
    """

    def __init__(self, size: int) -> None:
        self._size = size
        self._threads = 0
        self._tasks: SimpleQueue[tuple[Task, Future[Result]] | None] = SimpleQueue()
        self._lock = Lock()
        """Guards the members below, so that no worker starts after ``close``."""
        self._is_closed = False
        self._idle: list[_Worker] = []
        self._busy: set[_Worker] = set()

    def submit(self, task: Task) -> Future[Result]:
        """Start a task. Raises ``BrokenExecutor``."""
        future: Future[Result] = Future()
        with self._lock:
            if self._is_closed:
                raise BrokenExecutor(_BROKEN)
            self._tasks.put((task, future))
        if self._threads < self._size:
            self._threads += 1
            Thread(target=self._run_tasks, name="sweep", daemon=True).start()
        return future

    def close(self) -> None:
        """Kill all workers, and wait until they have ended."""
        with self._lock:
            self._is_closed = True
            self._tasks.put(None)
            for worker in self._busy:  # their threads close the files
                worker.kill()
            while self._idle:
                self._idle.pop().close()

    def _run_tasks(self) -> None:
        # Only the main thread may get Ctrl-C: elsewhere it would not interrupt the wait for results.
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
        for task, future in iter(self._tasks.get, None):
            if future.set_running_or_notify_cancel():
                try:
                    future.set_result(self._play(task))
                except Exception as error:  # noqa: BLE001 - the future raises it
                    future.set_exception(error)
        self._tasks.put(None)  # for the next thread

    def _play(self, task: Task) -> Result:
        worker = self._acquire()
        try:
            result: Result = worker.call((task,))
        except WorkerError:
            self.close()
            raise BrokenExecutor(_BROKEN) from None
        finally:
            self._release(worker, task)
        return result

    def _acquire(self) -> _Worker:
        with self._lock:
            if self._is_closed:
                raise BrokenExecutor(_BROKEN)
            while self._idle and self._idle[-1].process.poll() is not None:
                self._idle.pop().close()
            worker = self._idle.pop() if self._idle else _Worker()
            self._busy.add(worker)
            return worker

    def _release(self, worker: _Worker, task: Task) -> None:
        with self._lock:
            self._busy.remove(worker)
            worker.played += 1 if task.has_nodes else _WEIGHT_WITHOUT_NODES
            if self._is_closed or worker.played >= _TASKS_PER_WORKER:
                worker.close()
            else:
                self._idle.append(worker)


class LocalEngine:
    """A pool of processes on this machine."""

    def __init__(self, workers: int) -> None:
        self.slots = workers
        self._pool = _Pool(self.slots)

    def submit(self, task: Task) -> Future[Result]:
        """Queue a task for the pool. Raises ``BrokenExecutor`` after the death of a busy worker, or after ``close``."""
        return self._pool.submit(task)

    def restart(self) -> None:
        """Kill the pool's workers, and replace the pool with a new pool of the same size."""
        self.close()
        self._pool = _Pool(self.slots)

    def close(self) -> None:
        """Kill the pool's workers, and wait until the workers have ended. Unfinished tasks fail."""
        self._pool.close()


class ExecutorEngine:
    """An engine on a ``concurrent.futures`` executor. Workers may have threads, so each task runs in a subprocess."""

    def __init__(self, executor: Executor, slots: int, close: Callable[[], None]) -> None:
        self.slots = slots
        self._executor = executor
        self._close = close
        self._futures: list[Future[Result]] = []

    def submit(self, task: Task) -> Future[Result]:
        """Submit a task to the executor, which runs the task in a new subprocess."""
        future = self._executor.submit(play_in_subprocess, task)
        self._futures = [earlier for earlier in self._futures if not earlier.done()] + [future]
        return future

    def restart(self) -> None:
        """Do nothing: the cluster replaces its own workers."""

    def close(self) -> None:
        """Cancel the tasks' futures, shut the executor down without waiting, and call the ``close`` callback."""
        for future in self._futures:
            future.cancel()
        self._executor.shutdown(wait=False)
        self._close()


def play_in_subprocess(task: Task) -> Result:
    """Run a task in a new process and wait for the result. Raises ``ExperimentError`` if the process ends without one.

    Engines whose workers have threads and sockets need this, because virtual time forbids both in the whole process.
    """
    with TemporaryFile() as output, closing(Child(__name__, stdout=output, stderr=output)) as worker:
        try:
            result: Result = worker.call((task,))
        except WorkerError:
            raise ExperimentError(
                f"seed {task.seed}: its process {worker.exit_reason()}{last_output(output)}"
            ) from None
    return result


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
