"""A run of a scenario in wall-clock time, on real processes, on containers, or on nodes that run elsewhere."""

import asyncio
import os
import shlex
import time
from collections.abc import Collection, Generator, Sequence
from contextlib import AsyncExitStack, ExitStack
from functools import partial
from random import SystemRandom
from typing import Any, BinaryIO

from simpy import Environment
from simpy.events import Event

from sim.city.city import CityPoint
from sim.engine.pacing import Pacer
from sim.engine.randomness import Randomness
from sim.fleet.background.crowds import Crowds
from sim.fleet.background.operator import Watcher
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.pooled_client import PooledClient
from sim.fleet.fleet import Fleet
from sim.records.history import Json
from sim.records.power_log import PowerLog
from sim.runs.event_loop import uninterrupted
from sim.runs.final_reads import read_final_points, read_final_views
from sim.runs.fleet_part import Assignment
from sim.runs.limit_watch import LimitWatch
from sim.runs.nemesis import Nemesis
from sim.runs.progress import OnProgress, Progress
from sim.runs.real_sampler import RealSampler
from sim.runs.recent_requests import RecentRequests
from sim.runs.restart_watch import RestartWatch
from sim.runs.run_folder import RunFolder, RunRecord
from sim.runs.scheduler_problems import log_scheduler_problems
from sim.runs.spectator import Spectator, WatchedNetwork
from sim.runs.split_fleet import SplitFleet, WholeFleet
from sim.runs.stations import RemoteStations, keep_time, own_stations, with_lateness_of
from sim.runs.task_failures import check_no_task_failed
from sim.runs.workers import Worker
from sim.scenario.faults import Fault, OneWay, Partition, plain_fault
from sim.scenario.load import LoadedScenario
from sim.scenario.quantities import NOT_NODES, VEHICLES
from sim.util.wording import numeral
from sim.worlds.containers.own_world import ComposeWorld
from sim.worlds.http_client import LEAD_S_MAX
from sim.worlds.http_target import HttpTarget
from sim.worlds.http_volleys import HttpVolleys, node_options, provide_connections
from sim.worlds.local import LocalWorld
from sim.worlds.namespaces import Namespaces
from sim.worlds.process import BrokerKind, resource_usage
from sim.worlds.remote import RemoteWorld
from sim.worlds.standbys import StandbyWorld

_UNPLUG_S = 30.0
"""Wall-clock seconds without an accepted request, after which vehicles get no more time to tidy up."""
_PROGRESS_S = 0.25
_QUICK_START_NODES = 8
"""Maximum size of a network that starts within seconds, and so reports no progress while starting."""


class RealTimeRun:
    """Plays a scenario and leaves its history and the nodes' databases in the run folder.

    Starts the nodes on this machine, as processes or ``on_containers``. Or uses the nodes of ``remote``, on which
    ``discover`` was called before.

    Stages of ``play``:

    1. Start broker and nodes with their civil time stopped, and wait until all nodes know all points.
    2. Start the civil time and, at the same moment, the vehicles (``_run_vehicles``) and the faults (``Nemesis``).
    3. At the end of the scenario, or when a limit aborts the run, let the vehicles unplug (``closing``).
    4. Wait until views and trips have converged.
    5. Read the views, and every point from its owner, for the audit; then stop the processes.
    """

    def __init__(
        self,
        loaded: LoadedScenario,
        folder: RunFolder,
        command: str,
        on_progress: OnProgress,
        broker: BrokerKind = BrokerKind.EMBEDDED,
        remote: RemoteWorld | None = None,
        ignored: Sequence[str] = (),
        point_ids: Collection[str] = (),
        workers: Sequence[Worker] | None = None,
        remote_stations: RemoteStations | None = None,
        *,
        on_containers: bool = False,
        spectator: Spectator | None = None,
    ) -> None:
        """Plan the fleet. Raises ``DocumentError`` for invalid files that the scenario names.

        The history of a remote run records ``ignored``, the ignored keys that ``loaded`` no longer shows, and uses
        ``point_ids``, the ids of all points of the nodes. ``workers`` (``load_workers``) play the vehicles in place of
        this process.
        """
        self._loaded = loaded
        self._scenario = loaded.scenario
        self._folder = folder
        self._command = command
        self._on_progress = on_progress
        self._spectator = spectator
        self._fleet = Fleet(loaded.scenario, loaded.problem, has_nodes=True)
        self._vehicles = SplitFleet(self._fleet, loaded, workers) if workers else WholeFleet(self._fleet)
        self._connections_max = provide_connections(loaded)
        self._planned_end_s = self._estimate_end_s()
        self._recent = RecentRequests()
        self._restart_watch = RestartWatch()
        self._namespaces = None if on_containers or remote is not None else _namespaces(loaded)
        self._run_id = f"{SystemRandom().getrandbits(32):08x}" if remote is None else remote.run_id
        self._stations = None if remote_stations is None else remote_stations.stations
        if remote_stations is not None:
            self._fleet.city.stations = remote_stations.places
        self.driver_suffix = "" if remote is None else f"-{self._run_id}"
        """Suffix of the ids of this run's drivers, which tells the run's data on remote nodes from everybody else's."""
        self._mode_members: dict[str, Any] = {"mode": "local", "broker": broker.value}
        self._world: LocalWorld | ComposeWorld | RemoteWorld
        network = loaded.scenario.network
        options = node_options(self._connections_max)
        if remote is not None:
            self._mode_members = {
                "mode": "remote",
                "driver_suffix": self.driver_suffix,
                "unused_points": sorted(set(point_ids).difference(point.id for point in self._points())),
                "ignored": list(ignored),
            }
            self._world = remote
        elif on_containers:
            self._mode_members = {"mode": "compose", "broker": BrokerKind.MOSQUITTO.value}
            self._world = ComposeWorld(self._fleet.city, network, folder.path, self._show_phase, options)
        else:
            self._world = (StandbyWorld if loaded.scenario.has_standbys else LocalWorld)(
                self._fleet.city,
                folder.nodes,
                broker=broker,
                namespaces=self._namespaces,
                strategy=network.strategy,
                keep_history_s=network.keep_history_s,
                node_options=options,
            )

    def _estimate_end_s(self) -> float:
        """Return when vehicles, crowds, stations and faults are planned to be done, in the scenario's time."""
        scenario = self._scenario
        faults_s = (fault.at_s + fault.for_s for fault in scenario.faults)
        return max(self._fleet.last_departure_s(), scenario.crowds_until_s, scenario.stations_until_s, *faults_s)

    @property
    def warnings(self) -> list[str]:
        """Warnings about probable mistakes in the scenario or the points files."""
        city = self._fleet.city
        scale = self._scenario.time.scale
        limited = {point for site in city.power_sites if site.definition is not None for point in site.points}
        if scale <= 1 or limited.isdisjoint(point.id for point in city.station_points):
            return city.warnings
        slow = (
            f"time.scale: a node gives a station one minute of real time to follow a limit, here {numeral(scale)} minutes of the "
            "scenario, so sites deliver too little. For their energy, set time.scale: 1, or run in virtual time"
        )
        return [*city.warnings, slow]

    @property
    def urls(self) -> dict[str, str]:
        """The nodes' addresses by id, available once the nodes have started."""
        return self._world.urls

    async def play(self) -> None:
        """Play the scenario. Raises ``ChildError`` if a process does not start or ends unexpectedly; all others are
        stopped.

        A scenario with partitions runs in network namespaces. Raises ``NamespacesError`` where namespaces are not
        available.
        """
        if self._namespaces is None:
            await self._play()
            return
        await self._namespaces.start()
        try:
            with self._namespaces.on(VEHICLES):
                await self._play()
        finally:
            await self._namespaces.stop()

    async def _play(self) -> None:
        self._folder.write_scenario(self._loaded.resolved)
        world = self._world
        self._show_phase("starting the network" if world.is_own else "connecting to the nodes")
        start_ms = int(self._scenario.time.start.timestamp() * 1000)
        starts_slowly = len(self._fleet.city.node_ids) > _QUICK_START_NODES
        await world.start(civil_ms=start_ms, on_started=self._show_started if starts_slowly else None)
        target = HttpTarget(world.urls, self._connections_max, world.credentials)
        with ExitStack() as files:
            try:
                await world.wait_until_ready()
                if self._stations is None and self._fleet.city.stations:
                    operator = world.credentials.operator
                    self._stations = await own_stations(self._scenario, self._fleet.city, world.urls, operator)
                await self._vehicles.prepare(
                    Assignment(
                        self._scenario, self._fleet, self.urls, world.credentials, self._run_id, self.driver_suffix
                    )
                )
                file = files.enter_context(self._folder.history.open("wb"))
                power_log = files.enter_context(PowerLog.open(self._folder.power))
                await self._run_vehicles(target, file, power_log, start_ms)
            finally:
                await target.close()
                self._show_phase("stopping the network" if world.is_own else "exporting the nodes' data")
                await uninterrupted(world.stop())  # remote nodes' exports say what to give back
            log_scheduler_problems(self._folder.nodes, self._fleet.city, power_log)  # containers' logs exist only now
            check_no_task_failed(self._folder.nodes)

    def _show_phase(self, phase: str) -> None:
        self._show(Progress(phase, departed=self._fleet.departed, vehicles=self._fleet.size))

    def _show(self, progress: Progress) -> None:
        self._on_progress(progress)
        if self._spectator is not None:
            self._spectator.show(progress)

    def _watched_network(self) -> WatchedNetwork:
        world = self._world
        return WatchedNetwork(self._fleet.city.points, world.urls, world.credentials.operator, world.breakable)

    def _save_faults(self, played: Sequence[Fault], record: RunRecord) -> None:
        """Write the faults as they happened into the run's ``scenario.yaml``, and record the command that plays the file."""
        faults: list[Any] = [plain_fault(fault) for fault in played]
        self._folder.write_scenario(self._loaded.resolved | {"faults": faults})
        record.rerun(_with_saved_scenario(self._command, self._folder))

    def _show_started(self, started: int) -> None:
        self._show_phase(f"starting the network: {started} of {len(self._fleet.city.node_ids)} nodes are up")

    async def _run_vehicles(self, target: HttpTarget, file: BinaryIO, power_log: PowerLog, start_ms: int) -> None:
        """Play the scenario on nodes that are ready, and write the history."""
        scenario = self._scenario
        scale = self._scenario.time.scale
        environment = Environment(initial_time=-LEAD_S_MAX * scale)
        limits = LimitWatch(scenario, environment, is_watched=self._spectator is not None)
        pacer = Pacer(environment, scale, 0, records_lateness=False)
        closing = environment.event()
        client = PooledClient(
            scenario=scenario,
            environment=environment,
            bridge=pacer,
            target=target,
            history=self._vehicles.history(file, self._recent.observer(partial(self._observe, limits))),
            randomness=Randomness(scenario.seed),
            city=self._fleet.city,
            run_id=self._run_id,
            closing=closing,
            scale=scale,
            fleet_size=self._fleet.numbers,
            driver_suffix=self.driver_suffix,
            power_log=power_log,
            connections_max=self._connections_max,
        )
        crowds = environment.process(Crowds.of_scenario(client, HttpVolleys(client, target)).run())
        environment.run(until=0)  # prepares the first crowds before the clock starts
        await target.wait_for_connections()
        sampler = RealSampler(self._world, scenario, scale, self._folder)
        await sampler.prepare(closing)
        # The nodes read their clock's settings from a file, so simulated time starts a little later for all at once.
        head_start_s = self._world.starts_in_s(start_ms)
        wall_ms = time.time_ns() // 1_000_000 + int(head_start_s * 1000)
        pacer.start_ns = time.monotonic_ns() + int(head_start_s * 1e9)
        self._world.start_clock(wall_ms=wall_ms, civil_ms=start_ms, factor=scale)
        record = RunRecord(self._loaded, self._fleet, client)
        record.begin(command=self._command, scale=scale, has_retry_after=True, **self._mode_members)
        nemesis = Nemesis(scenario, pacer, record, limits, self._world.inject)
        if self._spectator is not None:
            self._spectator.begin(self._watched_network())
            environment.process(nemesis.follow_orders(self._spectator, closing))
        fleet = self._vehicles.start(client, pacer.start_ns)
        busy_shares = environment.process(self._busy_shares(client))
        finished = environment.process(self._phases(fleet, crowds, client, nemesis, limits))
        try:
            # The record goes on until the views agree, so that the last changes have their lags.
            async with sampler.recording(pacer.start_ns):
                try:
                    await asyncio.sleep(max(0.0, head_start_s))
                    await self._watch_with_stations(pacer, record, finished, client)
                finally:
                    await uninterrupted(self._vehicles.stop())
                await self._read_final_state(client, record)
        finally:
            pacer.close()  # also after an error: a fault that went on could restart a process that was stopped
            if nemesis.has_left_the_plan:
                self._save_faults(nemesis.played, record)
            client.history.flush()
        generator = {"vehicles": resource_usage(os.getpid())} | self._vehicles.resource_usage()
        network = await self._world.measure_usage()
        shares = busy_shares.value if busy_shares.triggered else None  # a run can end before time.duration_s
        for name, share in (shares or {}).items():
            if network.get(name):
                network[name]["busy_share"] = share
        record.resources(network | generator)
        record.end(
            **({} if self._stations is None else with_lateness_of(self._stations, client)),
            **limits.end_members,
            is_ended_by_hand=limits.is_ended_by_hand,
            connection_waits=client.connection_waits,
            connections_max=self._connections_max,
            lost_workers=self._vehicles.lost_workers(),
        )
        client.history.flush()

    def _busy_shares(self, client: FleetClient) -> Generator[Event, Any, dict[str, float]]:
        """Return the share of the load's time in which each process computed, unless the process was restarted."""
        if not (pids := self._world.pids()):
            return {}
        before = {pid: resource_usage(pid) for pid in pids.values()}
        yield from client.pause(self._scenario.time.duration_s)
        load_s = client.bridge.elapsed_ns() / 1e9
        shares = {}
        for name, pid in self._world.pids().items():
            if (first := before.get(pid)) and (last := resource_usage(pid)):
                shares[name] = (last["cpu_s"] - first["cpu_s"]) / load_s
        return shares

    def _observe(self, limits: LimitWatch, line: Json) -> None:
        self._restart_watch.record(line)
        if limits.on_record is not None:
            limits.on_record(line)

    async def _read_final_state(self, client: FleetClient, record: RunRecord) -> None:
        """Read views and points for the audit, and record the restarts that all responses have shown."""
        world = self._world
        if self._scenario.faults or len(world.urls) > 1:
            self._show_phase("waiting until the nodes' views agree")
            await read_final_views(client, record, world.urls, world.credentials.operator, are_own=world.is_own)
        await read_final_points(client, self._points())
        client.history.flush()
        for node_id, restart in self._restart_watch.restarts:
            record.restart(node_id, restart)

    async def _watch_with_stations(self, pacer: Pacer, record: RunRecord, finished: Event, client: FleetClient) -> None:
        async with AsyncExitStack() as stack:
            if (stations := self._stations) is not None:
                stations.start_ms = client.start_ms
                files = (self._folder.ocpp, self._folder.stations)
                client.environment.process(keep_time(client))
                await stack.enter_async_context(stations.playing(pacer.start_ns, *files, client))
            await self._watch(pacer, record, finished, client)

    def _points(self) -> list[CityPoint]:
        """Return the points that the run may use.

        In a run with only stations, remote nodes needn't have points for vehicles.
        """
        city = self._fleet.city
        return [*(() if self._has_only_stations else city.points), *city.station_points]

    @property
    def _has_only_stations(self) -> bool:
        return bool(self._fleet.city.stations) and not self._fleet.numbers and not self._scenario.has_crowds

    def _phases(
        self, fleet: Event, crowds: Event, client: FleetClient, nemesis: Nemesis, limits: LimitWatch
    ) -> Generator[Event, Any]:
        """Run vehicles and crowds until the scenario's end, then close the run and give the vehicles time to unplug."""
        environment = client.environment
        closing = client.closing
        end = limits.or_aborted(environment.timeout(self._fleet.end_s))
        limits.start(client.closing)
        if client.city.points and not self._has_only_stations:
            rng = Randomness(self._scenario.seed).stream("views")
            environment.process(Watcher(client).watch_views(rng, self._scenario.virtual.view_reads_per_hour))
        yield fleet | end
        yield limits.or_aborted(crowds)
        if (left_s := self._scenario.stations_until_s - environment.now) > 0:
            yield limits.or_aborted(environment.timeout(left_s))
        closing.succeed()
        yield nemesis.all_ended()
        yield from _wait_for_tidying(fleet & crowds, client)
        if self._stations is not None:
            yield client.bridge.event_of(self._stations.leave())

    def _progress(self, pacer: Pacer, record: RunRecord, client: FleetClient) -> Progress:
        progress = record.progress("driving")
        progress.recent = self._recent.figures(pacer.elapsed_ns())
        progress.stations = "" if self._stations is None else self._stations.words()
        progress.urls = self.urls
        progress.elapsed_s = pacer.elapsed_ns() / 1e9
        progress.scale = pacer.scale
        progress.total_s = max(self._planned_end_s, progress.civil_s)
        left_s = self._planned_end_s / pacer.scale - progress.elapsed_s
        progress.left_s = 0.0 if client.closing.triggered else max(0.0, left_s)
        if not client.closing.triggered:
            progress.left_s_max = max(progress.left_s, self._fleet.end_s / pacer.scale - progress.elapsed_s)
        return progress

    async def _watch(self, pacer: Pacer, record: RunRecord, finished: Event, client: FleetClient) -> None:
        """Report progress until the run has finished. Raises any error that ends the run early."""
        running = asyncio.ensure_future(pacer.run(finished))
        failing = asyncio.ensure_future(self._world.failed())
        try:
            while not running.done():
                await asyncio.wait((running, failing), timeout=_PROGRESS_S, return_when=asyncio.FIRST_COMPLETED)
                client.history.flush()
                client.history.flush_file()
                self._show(self._progress(pacer, record, client))
                if failing.done():
                    failing.result()
            running.result()
        finally:
            for task in (running, failing):
                task.cancel()
            await asyncio.gather(running, failing, return_exceptions=True)


def _with_saved_scenario(command: str, folder: RunFolder) -> str:
    """Return a command ``recarga run SCENARIO …`` for a run's ``scenario.yaml``, which already has the overrides."""
    options = shlex.split(command)[3:]
    overrides = {at for at, word in enumerate(options) if word in ("--set", "--seed")}
    kept = [word for at, word in enumerate(options) if overrides.isdisjoint((at, at - 1))]
    return shlex.join(["recarga", "run", str(folder.scenario), *kept])


def _wait_for_tidying(finished: Event, client: FleetClient) -> Generator[Event, Any]:
    """Wait until all drivers have tidied up, for as long as the nodes keep accepting their requests."""

    def count_accepted() -> int:
        return sum(client.counts[f"{kind}.ok"] for kind in ("cancel", "cancel_trip", "stop", "leave"))

    accepted = -1
    while not finished.triggered and count_accepted() > accepted:
        accepted = count_accepted()
        yield finished | client.environment.timeout(_UNPLUG_S * client.scale)


def _namespaces(loaded: LoadedScenario) -> Namespaces | None:
    """Return network namespaces if the scenario has partitions, else None."""
    scenario = loaded.scenario
    if not any(isinstance(fault, Partition | OneWay) for fault in scenario.faults):
        return None
    return Namespaces([*scenario.network.node_ids, *NOT_NODES])
