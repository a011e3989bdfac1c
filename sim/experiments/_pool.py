"""The processes of the local engine. Each has a connection of its own, which ends when the process does.

``ProcessPoolExecutor`` shares one pipe among its processes. If one is killed while it writes a result, the executor waits
forever for the rest, and the interpreter's exit waits for the executor.
"""

import gc
import os
import signal
import subprocess
import sys
from concurrent.futures import BrokenExecutor, Future
from multiprocessing.connection import Connection, Pipe
from queue import SimpleQueue
from threading import Lock, Thread
from typing import NoReturn

from sim.experiments.replication import Result, Task

_TASKS_PER_WORKER = 100
"""After these a worker process is replaced, to free memory that a library leaks."""
_WEIGHT_WITHOUT_NODES = 0.05
"""What a task without nodes counts of those. A hundred of them may take less time than starting a process."""
_PROGRAM = f"import sys; sys.path[:] = sys.argv[2:]; from {__name__} import _serve; _serve(int(sys.argv[1]))"
"""A worker finds modules where its parent does: a notebook may have extended ``sys.path``."""
_BROKEN = "a worker process died, or the engine was closed"


class _Worker:
    """A process that runs one task at a time."""

    def __init__(self) -> None:
        self.connection, theirs = Pipe()
        with theirs:
            command = [sys.executable, "-P", "-c", _PROGRAM, str(theirs.fileno()), *map(str, sys.path)]
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, pass_fds=[theirs.fileno()])  # noqa: S603 - ours
        self.played = 0.0

    def end(self) -> None:
        """Kill the process and close its files."""
        with self.process, self.connection:
            self.process.kill()


class _Pool:
    """Up to ``size`` workers, started when needed. When one dies in a task, all tasks fail with ``BrokenExecutor``.

    Its threads are daemons that nobody joins: Ctrl-C can leave a future's lock held, and its thread blocked.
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

    def submit(self, task: Task) -> "Future[Result]":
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
                worker.process.kill()
            for worker in self._busy:
                worker.process.wait()
            while self._idle:
                self._idle.pop().end()

    def _run_tasks(self) -> None:
        # Workers inherit the mask. They never see Ctrl-C, not even while they import; the parent ends them.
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
            worker.connection.send(task)
            answer: Result | Exception = worker.connection.recv()
        except (EOFError, OSError):
            self.close()
            raise BrokenExecutor(_BROKEN) from None
        finally:
            self._release(worker, task)
        if isinstance(answer, Exception):
            raise answer
        return answer

    def _acquire(self) -> _Worker:
        with self._lock:
            if self._is_closed:
                raise BrokenExecutor(_BROKEN)
            while self._idle and self._idle[-1].process.poll() is not None:
                self._idle.pop().end()
            worker = self._idle.pop() if self._idle else _Worker()
            self._busy.add(worker)
            return worker

    def _release(self, worker: _Worker, task: Task) -> None:
        with self._lock:
            self._busy.remove(worker)
            worker.played += 1 if task.has_nodes else _WEIGHT_WITHOUT_NODES
            if self._is_closed or worker.played >= _TASKS_PER_WORKER:
                worker.end()
            else:
                self._idle.append(worker)


def _serve(descriptor: int) -> NoReturn:
    """The worker's program: answer each task with its result or its error."""
    Thread(target=_exit_with_parent, daemon=True).start()
    from sim.experiments.worker import play  # not in the process that only submits tasks

    connection = Connection(descriptor)
    try:
        while True:
            task = connection.recv()
            gc.freeze()  # modules and caches: the collections during and after the run skip them, which spares 0.1 s
            try:
                answer: Result | Exception = play(task)
            except Exception as error:  # noqa: BLE001 - the parent raises it
                answer = error
            connection.send(answer)
    except (EOFError, ConnectionError):  # the parent has ended
        os._exit(1)


def _exit_with_parent() -> None:
    os.read(0, 1)  # the parent never writes to stdin
    os._exit(1)
