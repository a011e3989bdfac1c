"""Plays steps on real nodes, and measures meanwhile how busy the nodes and the load generator are."""

import asyncio
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

import aiohttp
import orjson
from prometheus_client.parser import text_string_to_metric_families

from nodes.core.metrics import CPU_METRICS
from nodes.util.http_sessions import direct_session
from nodes.util.process import CpuTimes, cpu_times
from sim.city.far_points import area_of
from sim.city.generated_points import Place
from sim.measure.recording import Recording
from sim.runs.event_loop import run_loop
from sim.runs.progress import OnProgress, Progress
from sim.runs.real_time_run import RealTimeRun
from sim.runs.remote_run import RemoteRun
from sim.runs.run_folder import RunFolder
from sim.scenario.advice.modes import check_local, check_nodes, check_remote, warnings_in_mode
from sim.scenario.load import load_scenario
from sim.scenario.schema import Network, Scenario
from sim.studies.capacity.model import Busy
from sim.studies.capacity.plan import LOWEST_RATE, WARM_UP_S, CapacityPlan
from sim.studies.capacity.steps import Warn
from sim.util.wording import whole
from sim.worlds.remote import RemoteWorld

_SCRAPE_TIMEOUT_S = 5.0
_POINTS_PLANNED_PER_S = 2_000
_VEHICLES_PLANNED_PER_S = 20_000
"""How fast a slow machine reads points and plans a fleet, which has to be done before a remote step begins."""
_MANY_EVENTS = 50_000
"""Number of events in the targets' journals from which exports and audits make a search take more than about three
minutes.
"""


class LivePlayer:
    """Plays steps on new processes of this machine, or on the plan's targets."""

    def __init__(self, plan: CapacityPlan, scenario: Scenario, warn: Warn) -> None:
        self.nodes = scenario.network.node_ids
        self.cpu: str | None = None
        self._plan = plan
        self._scenario = scenario
        self._warn = warn
        self._busy = Busy()
        self._urls: dict[str, str] = {}
        self._scale = 1.0
        self._of_targets: list[str] = []
        """Overrides that fit the scenario to the targets."""
        self._head_start_s = 1.0
        lowest = load_scenario(plan.scenario, self._changes(LOWEST_RATE))
        if not plan.targets:
            check_local(lowest)
            warn(warnings_in_mode(lowest.scenario, "local"))
            return
        check_remote(lowest)
        run_loop(self._survey())
        fitted = load_scenario(plan.scenario, self._changes(LOWEST_RATE))
        check_nodes(fitted, self._urls)
        warn(warnings_in_mode(fitted.scenario, "remote"))

    def play(self, rate: float, folder: RunFolder, on_progress: OnProgress) -> None:
        """Play a step at ``rate`` vehicles a second on real nodes, and measure the processes' CPU use meanwhile."""
        run_loop(self._play(rate, folder, on_progress))

    def busy(self, recording: Recording) -> Busy:
        """Return the last step's CPU shares of the busiest node and of the load generator's busiest process."""
        workers = [
            resource.cpu_s / self._plan.load_s
            for resource in recording.resources
            if resource.name.startswith("vehicles ")
        ]
        return replace(self._busy, generator=min(1.0, max([self._busy.generator or 0.0, *workers])))

    def _changes(self, rate: float) -> list[str]:
        return [*self._plan.changes_at(self._scenario, rate, self._scale), *self._of_targets]

    async def _survey(self) -> None:
        """Read from the targets the settings that the scenario leaves open: node ids, clock rate, and the area of
        the points.
        """
        with TemporaryDirectory(prefix="recarga-") as folder:
            world = RemoteWorld(self._plan.targets, Path(folder), self._plan.credentials)
            await world.discover()
            if not self._plan.live_nodes:
                await world.refuse_live_nodes()
            files = await world.fetch_points()
            points = [point for file in files.values() for point in orjson.loads(file.read_bytes())["points"]]
        self._urls = world.urls
        self._scale = world.time.rate
        self.nodes = list(world.urls)
        self._head_start_s += len(points) / _POINTS_PLANNED_PER_S
        if world.events >= _MANY_EVENTS:
            why = f"each step exports and audits all {whole(world.events)} events in the nodes' databases"
            advice = "a --start-rate just below the capacity saves steps"
            self._warn([f"the search may take much longer than three minutes, because {why}; {advice}"])
        network = self._scenario.network
        if network.points_files:
            return
        self._of_targets.append(f"network.nodes={orjson.dumps(self.nodes).decode()}")
        if not any(change.startswith(("network.points=", "network.points_per_node=")) for change in self._plan.changes):
            # the same scenario serves every mode, so only an option is worth the warning that it has no effect
            self._of_targets.append(f"network.points_per_node={Network().points_per_node}")
        if "area" not in network.model_fields_set:
            area = area_of([Place(point["location"]["lat"], point["location"]["lon"]) for point in points])
            self._of_targets.append(f"network.area={area.model_dump_json()}")

    async def _play(self, rate: float, folder: RunFolder, on_progress: OnProgress) -> None:
        plan = self._plan
        driving = asyncio.Event()

        def watch(progress: Progress) -> None:
            if progress.phase == "driving":
                driving.set()
            on_progress(progress)

        changes = self._changes(rate)
        loaded = load_scenario(plan.scenario, changes)
        run: RealTimeRun | RemoteRun
        if plan.targets:
            run = RemoteRun(
                loaded,
                folder,
                plan.command,
                watch,
                changes=changes,
                targets=plan.targets,
                credentials=plan.credentials,
                warn=self._warn,
                head_start_s=self._head_start_s + rate * plan.load_s / _VEHICLES_PLANNED_PER_S,
                workers=plan.workers,
                live_nodes=True,  # the survey has checked the nodes
            )
        else:
            run = RealTimeRun(loaded, folder, plan.command, watch, workers=plan.workers)
            self._warn(run.warnings)
        self._busy = Busy()
        measuring = asyncio.create_task(self._measure(run, driving))
        try:
            await run.play()
        finally:
            measuring.cancel()
            with suppress(asyncio.CancelledError):
                await measuring

    async def _measure(self, run: RealTimeRun | RemoteRun, driving: asyncio.Event) -> None:
        """Read the CPU times of all processes at both ends of the measured time."""
        await driving.wait()
        await asyncio.sleep(WARM_UP_S / 2)  # the first progress comes a moment after the first vehicle
        urls = run.urls if isinstance(run, RealTimeRun) else self._urls
        timeout = aiohttp.ClientTimeout(total=_SCRAPE_TIMEOUT_S)
        async with direct_session(timeout=timeout, headers=self._plan.credentials.operator) as session:
            own = cpu_times()
            reading = asyncio.gather(*(_scrape(session, url) for url in urls.values()))
            before, _ = await asyncio.gather(reading, asyncio.sleep(self._plan.step_s))
            self._busy = Busy(generator=_shares(own, cpu_times())[0])
            after = await asyncio.gather(*(_scrape(session, url) for url in urls.values()))
        for node_id, first, last in zip(urls, before, after, strict=True):
            if first is not None and last is not None:
                share, waiting = _shares(first, last)
                if share >= (self._busy.node or 0.0):
                    self._busy = replace(self._busy, node=share, node_id=node_id, node_waiting=waiting)


async def _scrape(session: aiohttp.ClientSession, url: str) -> CpuTimes | None:
    """Return a node's CPU times from the node's metrics, or None if unavailable."""
    try:
        async with session.get(f"{url}/metrics", raise_for_status=True) as answer:
            families = text_string_to_metric_families(await answer.text())
        values = {sample.name: sample.value for family in families for sample in family.samples}
        return CpuTimes(*(values[name] for name in CPU_METRICS))
    except aiohttp.ClientError, TimeoutError, KeyError, ValueError:
        return None


def _shares(first: CpuTimes, last: CpuTimes) -> tuple[float, float]:
    """Return the shares of the time in which a process was busy, and was waiting for a core."""
    passed_s = max(last.uptime_s - first.uptime_s, 1e-3)
    waiting = (last.waiting_s - first.waiting_s) / passed_s
    return round(min(1.0, (last.cpu_s - first.cpu_s) / passed_s + waiting), 3), round(waiting, 3)
