"""The load generator's workers: processes on this machine or on a Dask cluster, which share the vehicles of live runs."""

import asyncio
import socket
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from itertools import cycle, islice
from typing import Any

from nodes.util.version import VERSION
from sim.engine.processes.child import Child, Link
from sim.engine.processes.dask import LOCAL, connect
from sim.engine.processes.relay import DaskChild
from sim.errors import WorkerError

_MODULE = "sim.runs.fleet_part"
_START_S = 120.0
"""Time limit for a worker's start, and for planning a large fleet, on a busy machine."""
_RESPONSE_S = 15.0
"""Time limit for a worker's response during a run, after which the worker is considered lost."""
_CLOCK_READINGS = 16
_SENDING_S = 1.0
"""Time allowed for sending the fleet to the workers."""
_CALLS_MARGIN = 1.5
"""Factor by which calls may take longer than the timed call."""


class Worker:
    """The main process's handle of a worker. Calls raise ``WorkerError``, whose text names the worker."""

    def __init__(self, number: int, link: Link) -> None:
        self.number = number
        self.name = f"worker {number} ({link.where})"
        self.is_on_this_machine = True
        self._link = link
        self._thread = ThreadPoolExecutor(1, f"worker-{number}")

    def greet(self) -> None:
        """Wait until the worker has started, and check the worker's version."""
        version, host = self._call("hello", (), _START_S)
        if version != VERSION:
            raise WorkerError(
                f"{self.name}: has Recarga {version}, this machine {VERSION}: install the same everywhere"
            )
        self.is_on_this_machine = host == socket.gethostname()

    async def call(self, name: str, *arguments: Any) -> Any:
        """Call a method of ``sim.runs.fleet_part._Worker``."""
        timeout_s = _START_S if name == "prepare" else _RESPONSE_S
        return await asyncio.get_running_loop().run_in_executor(self._thread, self._call, name, arguments, timeout_s)

    async def measure_clock(self) -> tuple[int, int]:
        """Return bounds of how far the worker's monotonic clock is ahead of this process's, in nanoseconds.

        The worker reads the clock between the request and the response (Cristian's algorithm), however long either way
        takes.
        """
        return await asyncio.get_running_loop().run_in_executor(self._thread, self._measure_clock)

    def close(self) -> None:
        """End the worker's process."""
        self._link.close()
        self._thread.shutdown(wait=False, cancel_futures=True)

    def _measure_clock(self) -> tuple[int, int]:
        lows = []
        highs = []
        for _ in range(_CLOCK_READINGS):
            asked_ns = time.monotonic_ns()
            theirs_ns = self._call("clock", (), _RESPONSE_S)
            lows.append(theirs_ns - time.monotonic_ns())
            highs.append(theirs_ns - asked_ns)
        low, high = sorted((max(lows), min(highs)))  # drift may cross them
        return low, high

    def _call(self, name: str, arguments: tuple[Any, ...], timeout_s: float) -> Any:
        try:
            return self._link.call((name, *arguments), timeout_s)
        except WorkerError as error:
            self._link.close()
            raise WorkerError(f"{self.name}: {error}") from error


async def preparation_s(workers: Sequence[Worker]) -> float:
    """Return the time to allow for preparing workers for a run. Raises ``WorkerError``.

    The workers' clocks are read in turn, so the time grows with the number and distance of the workers.
    """
    began_s = time.monotonic()
    for worker in workers:
        await worker.call("clock")
    return _SENDING_S + (time.monotonic() - began_s) * _CLOCK_READINGS * _CALLS_MARGIN


@contextmanager
def load_workers(count: int | None, engine: str = LOCAL) -> Iterator[list[Worker] | None]:
    """Context manager that starts workers for any number of consecutive runs, and ends the workers. Raises
    ``LaboratoryError``.

    ``engine`` is ``local``, or ``dask://host:port``. Without ``count`` there is a single local worker, or a worker for
    each of the cluster's workers. Yields None for a single local worker: the main process then plays the vehicles
    itself.
    """
    if engine == LOCAL and count in (None, 1):
        yield None
        return
    with ExitStack() as stack:
        workers: list[Worker] = []

        def add(link: Link) -> None:
            workers.append(Worker(len(workers) + 1, link))
            stack.callback(workers[-1].close)

        if engine == LOCAL:
            for _ in range(count or 1):
                add(Child(_MODULE, start_new_session=True))  # signals to our group leave us time to collect its history
        else:
            client, threads = connect(engine)
            stack.callback(client.close)
            for address in islice(cycle(sorted(threads)), count or len(threads)):
                add(DaskChild(_MODULE, client, address))
        greeting = ThreadPoolExecutor(len(workers))  # on a cluster, the greeting starts the process
        stack.callback(greeting.shutdown, wait=False)
        list(greeting.map(Worker.greet, workers))
        yield workers
