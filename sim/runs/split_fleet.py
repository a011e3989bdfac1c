"""Plays the vehicles of a live run, either in the main process or in workers whose histories the main process
merges.
"""

import asyncio
from bisect import bisect_right
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from ipaddress import ip_address
from math import ceil, inf
from operator import itemgetter
from typing import BinaryIO

import orjson
from simpy.events import Event
from yarl import URL

from nodes.util.documents import DocumentError
from sim.errors import WorkerError
from sim.fleet.client.pooled_client import PooledClient
from sim.fleet.fleet import Fleet
from sim.records.history import BufferedHistoryWriter, HistoryWriter, Json
from sim.runs.fleet_part import Assignment, Update
from sim.runs.workers import Worker
from sim.scenario.faults import OneWay, Partition
from sim.scenario.load import LoadedScenario

_UPDATE_S = 0.1
"""Interval between two updates of a worker. The history, and any reader during the run, lags by this time."""
_time_of = itemgetter("time_ns")
OnRecord = Callable[[Json], None] | None


class WholeFleet:
    """Plays all vehicles in the main process. A run calls the methods in the order of definition."""

    def __init__(self, fleet: Fleet) -> None:
        self._fleet = fleet

    async def prepare(self, assignment: Assignment) -> None:
        """Do the slow preparations before the clock starts. Raises ``WorkerError``."""
        assignment.fleet.prepare()

    def history(self, file: BinaryIO, on_record: OnRecord) -> HistoryWriter:
        """Return the writer of the run's history. The caller must call ``flush`` at the end."""
        return BufferedHistoryWriter(file, on_record=on_record)

    def start(self, client: PooledClient, start_ns: int) -> Event:
        """Start the vehicles at the monotonic time ``start_ns``.

        The returned event triggers when all vehicles have finished.
        """
        del start_ns
        return self._fleet.start(client)

    async def stop(self) -> None:
        """Stop the remaining vehicles, and complete the history."""

    def resource_usage(self) -> dict[str, Json | None]:
        """Return CPU time and memory of the workers, by name."""
        return {}

    def lost_workers(self) -> list[str]:
        """Return which workers were lost, and how."""
        return []


@dataclass(slots=True)
class _Part:
    """The state of a worker during a run."""

    worker: Worker
    offsets_ns: list[tuple[int, int]] = field(default_factory=list)
    """Lower and upper bounds of the worker's clock offset, measured before and after the run."""
    until_ns: float = -inf
    """Time up to which the worker's history has arrived; infinite once the history is complete."""
    resources: Json | None = None
    lost: str | None = None

    @property
    def offset_ns(self) -> int:
        """The clock offset by which the worker converts its times to the run's times."""
        return sum(self.offsets_ns[0]) // 2

    def to_json(self) -> Json:
        """Return the worker's entry in the history.

        A drifting clock stays between the offsets measured before and after the run.
        """
        uncertainty_ns = max(abs(bound - self.offset_ns) for bounds in self.offsets_ns for bound in bounds)
        clock = {"offset_ns": self.offset_ns, "uncertainty_ns": uncertainty_ns, "measured_ns": list(self.offsets_ns)}
        return {"worker": self.worker.number, "name": self.worker.name, **clock, "lost": self.lost}


class _MergedHistory(HistoryWriter):
    """A history writer that holds records back until no worker can have an earlier record, and writes in order of
    time.
    """

    def __init__(self, file: BinaryIO, on_record: OnRecord, parts: Sequence[_Part]) -> None:
        super().__init__(file, on_record=on_record)
        self._parts = parts
        self._held: list[Json] = []
        self._is_merged = False

    def append(self, line: Json) -> None:
        """Take a record of the main process."""
        if self._is_merged or not len(self):
            super().append(line)
        else:
            self._held.append(line)

    def merge(self, lines: list[Json], now_ns: int) -> None:
        """Merge records of a worker into the history. ``now_ns`` is the main process's time."""
        until_ns = min(part.until_ns for part in self._parts)
        self._is_merged = until_ns == inf
        held = sorted(self._held + lines, key=_time_of)  # stable: each process's own order stays
        count = len(held) if self._is_merged else bisect_right(held, min(until_ns, now_ns), key=_time_of)
        self._held = held[count:]
        for line in held[:count]:
            super().append(line)


class SplitFleet(WholeFleet):
    """Splits the vehicles among workers: worker *k* of *n* plays the vehicles whose number modulo *n* is *k* - 1.

    A vehicle's plan, random numbers, driver and keys depend on the vehicle's number alone, so the fleet is the same as
    in a single process. The run's client and fleet get the workers' totals. If a worker is lost, the others close the
    run.
    """

    _client: PooledClient
    _history: _MergedHistory

    def __init__(self, fleet: Fleet, loaded: LoadedScenario, workers: Sequence[Worker]) -> None:
        """Set up the workers' parts. Raises ``DocumentError`` for parts of the scenario that can't be split."""
        super().__init__(fleet)
        _check_scenario(loaded)
        self._parts = [_Part(worker) for worker in workers]
        self._following: list[asyncio.Task[None]] = []
        self._is_stopping = False

    async def prepare(self, assignment: Assignment) -> None:
        """Send each worker the fleet and a share of the connections, and measure the worker's clock.

        Raises ``WorkerError``.
        """
        for part in self._parts:
            _check_machine(part.worker, assignment)
        scenario = assignment.scenario
        count = len(self._parts)
        client = scenario.client.model_copy(update={"connections_max": ceil(scenario.client.connections_max / count)})
        shared = replace(assignment, scenario=scenario.model_copy(update={"client": client}))
        await asyncio.gather(*(part.worker.call("prepare", shared, at, count) for at, part in enumerate(self._parts)))
        for part in self._parts:  # one at a time: the quicker the responses, the narrower the bounds
            part.offsets_ns.append(await part.worker.measure_clock())

    def history(self, file: BinaryIO, on_record: OnRecord) -> HistoryWriter:
        """Return a history writer that merges the records of the main process and the workers in order of time."""
        self._history = _MergedHistory(file, on_record, self._parts)
        return self._history

    def start(self, client: PooledClient, start_ns: int) -> Event:
        """Start the workers' vehicles at the monotonic time ``start_ns``, and begin to collect the workers' updates.

        The returned event triggers when every worker has finished or is lost.
        """
        self._client = client
        self._record_workers(0)
        self._following = [asyncio.ensure_future(self._follow(part, start_ns)) for part in self._parts]
        return client.bridge.event_of(self._wait_for_workers())

    async def stop(self) -> None:
        """Stop the workers' vehicles, wait for the last updates, and write the workers' entries into the history."""
        self._is_stopping = True
        await self._wait_for_workers()
        self._record_workers(self._client.bridge.elapsed_ns())

    def resource_usage(self) -> dict[str, Json | None]:
        """Return the CPU time and memory that each worker has reported, under the name ``vehicles <number>``."""
        return {f"vehicles {part.worker.number}": part.resources for part in self._parts}

    def lost_workers(self) -> list[str]:
        """Return the error message of each worker that was lost."""
        return [part.lost for part in self._parts if part.lost is not None]

    async def _wait_for_workers(self) -> None:
        await asyncio.wait(self._following)  # unlike ``gather``, it leaves them running if it is cancelled
        for task in self._following:
            task.result()

    async def _follow(self, part: _Part, start_ns: int) -> None:
        """Start a worker, collect all updates, and measure the worker's clock again."""
        try:
            await part.worker.call("start", start_ns + part.offset_ns)
            while part.until_ns != inf:
                await asyncio.sleep(_UPDATE_S)
                closes = self._client.closing.triggered or bool(self.lost_workers())
                self._take(part, await part.worker.call("update", closes, self._is_stopping))
            part.offsets_ns.append(await part.worker.measure_clock())
        except WorkerError as error:
            part.lost = str(error)
            part.until_ns = inf
            self._history.merge([], self._client.bridge.elapsed_ns())

    def _take(self, part: _Part, update: Update) -> None:
        client = self._client
        lines = list(map(orjson.loads, update.lines.splitlines()))
        for line in lines:
            line["worker"] = part.worker.number
            if "intended_ns" in line and "tidying" not in line:
                client.lateness.add(line["time_ns"] - line["intended_ns"])
        for charge in update.charges:
            client.power_log.write(charge)
        client.counts.update(update.counts)
        client.connection_waits += update.connection_waits
        self._fleet.departed += update.departed
        part.until_ns = inf if update.is_last else update.until_ns
        part.resources = update.resources
        self._history.merge(lines, client.bridge.elapsed_ns())

    def _record_workers(self, time_ns: int) -> None:
        self._history.write(
            time_ns, "run", "info", "workers", value={"workers": [part.to_json() for part in self._parts]}
        )


def _check_scenario(loaded: LoadedScenario) -> None:
    """Raise ``DocumentError`` for the parts of a scenario that need all vehicles in the main process."""
    scenario = loaded.scenario
    advice = "run it without --workers and --engine"
    problems = [
        loaded.problem(
            ("fleet", "classes", at, "queue_share"),
            f"drivers keep one queue, which can't be split among workers; set it to 0, or {advice}",
        )
        for at, vehicle_class in enumerate(scenario.fleet.classes)
        if vehicle_class.queue_share and vehicle_class.walk_up_share and scenario.fleet.replay is None
    ]
    problems += [
        loaded.problem(("network", "sites", at), f"its vehicles can't be split among workers; {advice}")
        for at, site in enumerate(scenario.network.sites)
        if site.own_vehicles is not None
        or (scenario.fleet.replay is not None and scenario.fleet.replay.site == site.name)
    ]
    problems += [
        loaded.problem(("faults", at, "kind"), f"workers are outside the network that {fault.kind} cuts; {advice}")
        for at, fault in enumerate(scenario.faults)
        if isinstance(fault, Partition | OneWay)
    ]
    if problems:
        raise DocumentError(problems)


def _check_machine(worker: Worker, assignment: Assignment) -> None:
    """Raise ``WorkerError`` if a worker on another machine would send the load to its own machine, or get private
    keys.
    """
    if worker.is_on_this_machine:
        return
    for url in assignment.urls.values():
        if _means_own_machine(URL(url).host or ""):
            advice = "name nodes with --target, at addresses that all machines reach"
            raise WorkerError(f"{worker.name}: is on another machine, where {url} is not this node; {advice}")
    if assignment.credentials is not None and assignment.credentials.signs:
        raise WorkerError(f"{worker.name}: --auth-keys are not sent to other machines; use --token-file")


def _means_own_machine(host: str) -> bool:
    try:
        address = ip_address(host)
    except ValueError:
        return host.rstrip(".").rpartition(".")[2] == "localhost"
    return address.is_loopback or address.is_unspecified
