"""A worker process that plays a part of a fleet, under the control of the main process.

The worker ends when the main process ends or stops calling, so that the load never outlasts the main process.
"""

import asyncio
import gc
import os
import socket
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from io import BytesIO
from threading import Thread
from typing import Any, NoReturn

from simpy import Environment
from yarl import URL

from nodes.util.infrequent_gc import GC_THRESHOLDS
from nodes.util.version import VERSION
from sim.engine.pacing import Pacer
from sim.engine.processes.child import serve
from sim.engine.randomness import Randomness
from sim.errors import OwnCodeError, WorkerError
from sim.fleet.client.pooled_client import PooledClient
from sim.fleet.fleet import Fleet
from sim.records.history import BufferedHistoryWriter, Json
from sim.records.power_log import PowerLog
from sim.scenario.schema import Scenario
from sim.worlds.credentials import Credentials
from sim.worlds.http_target import HttpTarget
from sim.worlds.http_volleys import allow_connections_to
from sim.worlds.process import resource_usage

_SILENCE_S = 30.0
"""Time without a call during a run after which the main process is considered lost."""
_IDLE_S = 3_600.0
"""Time without a call between runs after which the main process is considered lost.

The main process may be auditing a large run meanwhile.
"""
_CONNECT_S = 5.0


@dataclass(frozen=True, slots=True)
class Assignment:
    """The input that all workers of a run get.

    The fleet is planned already, so workers need none of the scenario's files.
    """

    scenario: Scenario
    fleet: Fleet
    urls: dict[str, str]
    credentials: Credentials | None
    run_id: str
    driver_suffix: str


@dataclass(frozen=True, slots=True)
class Update:
    """A worker's results since the previous update."""

    lines: bytes
    """New lines of the worker's history."""
    until_ns: int
    """Time up to which the worker's history is complete: no later line will have an earlier time."""
    counts: Counter[str]
    departed: int
    connection_waits: int
    is_last: bool
    resources: Json | None
    """The worker's CPU time in this run, and memory. Set only in the last update."""
    charges: Sequence[Json] = ()
    """New records of the worker's power log."""


class _Run:
    """A worker's part of one run."""

    def __init__(self, assignment: Assignment, start_ns: int) -> None:
        scenario = assignment.scenario
        environment = Environment()
        self._cpu_before_s = time.process_time()
        self._fleet = assignment.fleet
        self._file = BytesIO()
        connections_max = allow_connections_to(len(assignment.urls), scenario.client.connections_max)
        self._target = HttpTarget(assignment.urls, connections_max, assignment.credentials)
        self._pacer = Pacer(environment, scenario.time.scale, start_ns, records_lateness=False)
        self._client = PooledClient(
            scenario=scenario,
            environment=environment,
            bridge=self._pacer,
            target=self._target,
            history=BufferedHistoryWriter(self._file),
            randomness=Randomness(scenario.seed),
            city=self._fleet.city,
            run_id=assignment.run_id,
            closing=environment.event(),
            scale=scenario.time.scale,
            fleet_size=self._fleet.numbers,
            driver_suffix=assignment.driver_suffix,
            connections_max=connections_max,
        )
        self._charges: list[Json] = []
        self._client.power_log = PowerLog(self._charges.append)  # the main process has logged the sites
        environment.timeout(self._fleet.end_s).callbacks.append(self._close)
        self._is_told_to_close = False
        self._playing = asyncio.ensure_future(self._pacer.run(self._fleet.start(self._client)))

    def _close(self, _: object) -> None:
        if not self._client.closing.triggered:
            self._client.closing.succeed()

    async def update(self, *, closes: bool, stops: bool) -> Update:
        """Return the results since the previous update. Raises any error that the vehicles raised.

        With ``closes`` the vehicles must unplug now. With ``stops`` the run ends at once.
        """
        client = self._client
        if closes and not self._is_told_to_close:
            self._is_told_to_close = True
            self._pacer.event_of(asyncio.sleep(0)).callbacks.append(self._close)  # at the present time, by the pacer
        resources = None
        if is_last := stops or self._playing.done():
            self._playing.cancel()
            self._pacer.close()
            await asyncio.wait([self._playing])
            await self._target.close()
            if not self._playing.cancelled():
                self._playing.result()
            if used := resource_usage(os.getpid()):
                resources = used | {"cpu_s": round(time.process_time() - self._cpu_before_s, 2)}
        client.history.flush()
        news = self._file.getvalue(), self._pacer.elapsed_ns(), client.counts, self._fleet.departed
        update = Update(*news, client.connection_waits, is_last, resources, list(self._charges))
        self._charges.clear()
        self._file.seek(0)
        self._file.truncate()
        client.counts = Counter()
        self._fleet.departed = 0
        client.connection_waits = 0
        return update


class _Worker:
    """The calls that a worker answers, in the order of calling."""

    def __init__(self) -> None:
        self.run: _Run | None = None
        self._assignment: Assignment | None = None

    async def hello(self) -> tuple[str, str]:
        """Return Recarga's version and the machine's name."""
        return VERSION, socket.gethostname()

    async def prepare(self, assignment: Assignment, index: int, count: int) -> None:
        """Take every ``count``-th vehicle, from ``index`` on. Raises ``OSError`` if a node can't be reached from here."""
        for url in map(URL, assignment.urls.values()):
            try:
                socket.create_connection((url.raw_host, url.port or 0), _CONNECT_S).close()
            except OSError as error:
                raise OSError(f"{url} cannot be reached from there: {error}") from error
        assignment.fleet.prepare(index, count)
        self._assignment = assignment

    async def start(self, start_ns: int) -> None:
        """Begin the run at ``start_ns`` of this machine's monotonic clock."""
        assert self._assignment is not None
        self.run = _Run(self._assignment, start_ns)

    async def update(self, closes: bool, stops: bool) -> Update:
        """Return the run's results since the previous update, and forget the run after the last update.

        With ``closes`` the vehicles must unplug now. With ``stops`` the run ends at once.
        """
        assert self.run is not None
        update = await self.run.update(closes=closes, stops=stops)
        if update.is_last:
            self.run = None
        return update


def _new_loop() -> asyncio.AbstractEventLoop:
    try:
        import uvloop
    except ImportError:
        return asyncio.new_event_loop()
    return uvloop.new_event_loop()


def run_worker() -> NoReturn:
    """Main function of a worker process. The event loop runs in a separate thread."""
    gc.freeze()
    gc.set_threshold(*GC_THRESHOLDS)
    loop = _new_loop()
    worker = _Worker()
    Thread(target=loop.run_forever, daemon=True).start()

    def respond(name: str, *arguments: Any) -> Any:
        if name == "clock":
            return time.monotonic_ns()
        try:
            return asyncio.run_coroutine_threadsafe(getattr(worker, name)(*arguments), loop).result()
        except OwnCodeError:
            raise
        except Exception as error:
            raise WorkerError(str(error) if isinstance(error, OSError) else repr(error)) from error

    serve(respond, lambda: _IDLE_S if worker.run is None else _SILENCE_S)
