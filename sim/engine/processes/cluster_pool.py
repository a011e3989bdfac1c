"""A pool on a Dask cluster. Each request runs in a new subprocess of a Dask worker.

A Dask worker has threads and sockets, and virtual time forbids both in the whole process.
"""

import pickle
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from functools import partial
from queue import Empty, SimpleQueue
from typing import Any

from nodes.util.version import VERSION
from sim.engine.processes.dask import LOCAL, connect
from sim.engine.processes.pool import LocalPool, NewPool, Program
from sim.errors import WorkerError

_CHECK_S = 1.0
"""Interval between two checks of the connection while no request ends."""
_Warn = Callable[[Sequence[str]], None]


@contextmanager
def cluster_pools(engine: str, warn: _Warn = lambda _: None) -> Iterator[tuple[NewPool, int] | None]:
    """Yield a factory of pools on the cluster of ``--engine``, and its number of threads; None for the local engine.

    ``warn`` is called when the cluster has lost its last worker. Raises ``ClusterError``.
    """
    if engine == LOCAL:
        yield None
        return
    client, threads = connect(engine)
    with closing(client):
        yield partial(_ClusterPool, client, warn), sum(threads.values())


class _ClusterPool:
    """Implements ``Pool``. Dask repeats the request of a lost Dask worker on another.

    Requests must not name a folder, which would be on another machine.
    """

    def __init__(self, client: Any, warn: _Warn, program: Program) -> None:
        self._client = client
        self._warn = warn
        self._has_workers = True
        self._program = program
        self._jobs: dict[Any, object] = {}
        """The job of each of Dask's futures."""
        self._ended: SimpleQueue[Any] = SimpleQueue()
        """Dask's finished futures."""
        self._is_killed = False

    @property
    def running(self) -> int:
        """Number of requests on the cluster."""
        return len(self._jobs)

    def submit(self, job: object, request: tuple[Any, ...], wear: float = 0.0) -> None:  # noqa: ARG002 - no reuse
        """Send a request to the cluster. Raises ``WorkerError`` after ``kill``, or without a connection."""
        self._check_usable()
        message = pickle.dumps((self._program, request))  # Dask would search it for data that it encodes its own way
        future = self._client.submit(_run_in_subprocess, VERSION, message, pure=False)
        self._jobs[future] = job
        future.add_done_callback(self._ended.put)

    def wait(self, timeout_s: float | None = None) -> tuple[Any, Any] | None:
        """Return the next job that ends, with its result; None if no job ends in time. Raises as ``submit`` does."""
        while True:
            self._check_usable()  # after the loss of the scheduler, futures may never end
            try:
                future = self._ended.get(timeout=timeout_s or _CHECK_S)
            except Empty:
                self._check_workers()
                if timeout_s is not None:
                    return None
            else:
                return self._jobs.pop(future), _result(future)

    def kill(self) -> None:
        """Make ``submit`` and ``wait`` raise. Requests that have begun on the cluster run to the end."""
        self._is_killed = True

    def close(self) -> None:
        """Withdraw the requests that haven't begun."""
        for future in self._jobs:
            future.release()

    def _check_workers(self) -> None:
        """Warn once each time that the cluster is left without workers. Dask keeps the requests until a worker joins."""
        had_workers = self._has_workers
        with suppress(OSError):  # the scheduler is lost, which the next ``_check_usable`` reports
            self._has_workers = self._client.status != "running" or bool(self._client.nthreads())
        if had_workers and not self._has_workers:
            self._warn(["the cluster has lost its last worker; waiting until a worker joins, or until Ctrl-C"])

    def _check_usable(self) -> None:
        if self._is_killed:
            raise WorkerError("the workers were stopped")
        if self._client.status in ("closing", "closed"):
            raise WorkerError("the connection to the cluster's scheduler was lost")


def _result(future: Any) -> object:
    try:
        return pickle.loads(future.result())  # noqa: S301 - as all that Dask sends
    except Exception as error:  # noqa: BLE001 - Dask raises whatever happened there, such as a missing module
        return WorkerError(f"the cluster could not run it: {error!r}")


def _run_in_subprocess(version: str, message: bytes) -> bytes:
    """Run a pickled program and request in a subprocess of a Dask worker, and return the pickled result."""
    if version != VERSION:
        versions = f"a worker of the cluster has Recarga {VERSION}, this machine {version}"
        return pickle.dumps(WorkerError(f"{versions}: install the same everywhere"))
    program, request = pickle.loads(message)  # noqa: S301 - as all that Dask sends
    with closing(LocalPool(replace(program, python=sys.executable, path=(), captures_output=True))) as pool:
        pool.submit(None, request)
        ended = pool.wait()
    assert ended is not None
    _, result = ended
    return pickle.dumps(result)
