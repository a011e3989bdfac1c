"""A calibration: start three nodes and a broker, play the loads in turns, and fit the costs to the nodes' CPU time.

The calibration measures CPU time, not elapsed time, so other programs on the machine have little effect.
"""

import asyncio
import math
import os
import platform
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass, field
from pathlib import Path
from statistics import quantiles
from tempfile import TemporaryDirectory, TemporaryFile

import aiohttp
import aiomqtt
import orjson
from prometheus_client.parser import text_string_to_metric_families

from nodes.cluster.gossip.topics import is_watched, subscriptions
from nodes.util.http_sessions import direct_session
from sim.city.city import City
from sim.fleet.client.target import NoResponseError, NotSentError
from sim.scenario.cpu import PROFILE_VERSION, CpuProfile, LoopCosts, WriterCosts
from sim.scenario.distribution import Distribution
from sim.studies.calibration.fit import Observation, fit_costs, misfit, scaled_to
from sim.studies.calibration.loads import LOCKING, PEER, CalibrationError, Load, Loads, calibration_city
from sim.studies.calibration.processes import asleep_s, child_pids, process_cpu_s, wakes
from sim.worlds.http_target import HttpTarget
from sim.worlds.process import Child, free_port
from sim.worlds.virtual.cpu import is_own, updates_view

_TURN_S = 0.8
"""Length of a load's turn. Turns are short and repeated, because a machine's speed varies."""
_CONNECTIONS = 32
_JOURNAL = {"recarga_journal_commits_total": "batch", "recarga_journal_records_total": "record"}
_ALWAYS_CACHED = ("wake", "search_point", "response_kb", "row")
"""Work that costs no more in a mix: all requests wake by the same code, and the other kinds repeat within one request."""
_FSYNCS = 200
_QUARTILES_IN_SIGMAS = 1.349
"""Distance between the quartiles of a normal distribution, in standard deviations."""
_Totals = list[defaultdict[str, float]]
"""Totals of work and CPU time, with an entry for each pair of a load and a node."""
_TotalsByLoad = dict[tuple[str, str], defaultdict[str, float]]
"""Totals of work and CPU time, by the load's name and the node's id."""


@dataclass(frozen=True, slots=True)
class Calibration:
    """A CPU profile, and how well the profile explains the measurements."""

    profile: CpuProfile
    misfit: float
    """Error of the fitted costs on the loads that repeat a single step, as a share of the event loops' CPU time."""
    totals: _TotalsByLoad = field(default_factory=dict)
    """The work and the CPU time of all loads, including the checks."""


def calibrate(
    folder: Path,
    seconds: float,
    on_progress: Callable[[float], None] = lambda _: None,
    checks: Callable[[Loads], list[Load]] = lambda _: [],
) -> Calibration:
    """Measure this machine, and the disk of ``folder``, with ``seconds`` of load.

    ``on_progress`` gets the completed share. ``checks`` returns further loads, which take turns with the calibration's
    loads but are left out of the fit. Raises ``LaboratoryError`` or ``OSError``.
    """
    if sys.platform != "linux":
        raise CalibrationError("calibrating needs Linux, to read the CPU time of the nodes' processes")
    with TemporaryDirectory(prefix=".recarga-calibration-", dir=folder) as name:
        fsync_ms = _measure_fsync(Path(name))
        try:
            alike, mixes, totals = asyncio.run(_observe(Path(name), seconds, on_progress, checks))
        except (NotSentError, NoResponseError, TimeoutError, aiohttp.ClientError, aiomqtt.MqttError) as error:
            raise CalibrationError(f"a node or the broker has stopped answering ({error}); try again") from error
    loop_s = fit_costs(_times(alike, "loop_s"), list(LoopCosts.model_fields))
    writer_s = fit_costs(_times(alike, "writer_s"), list(WriterCosts.model_fields))
    profile = CpuProfile(
        version=PROFILE_VERSION,
        name=f"{_processor()}, Python {platform.python_version()}",
        loop_us=LoopCosts(**_in_us(scaled_to(_times(mixes, "loop_s"), loop_s, _ALWAYS_CACHED))),
        writer_us=WriterCosts(**_in_us(scaled_to(_times(mixes, "writer_s"), writer_s))),
        fsync_ms=fsync_ms,
    )
    return Calibration(profile, misfit(_times(alike, "loop_s"), loop_s), totals)


def _times(totals: _Totals, process: str) -> list[Observation]:
    return [(work, work[process]) for work in totals]


async def _observe(
    folder: Path, seconds: float, on_progress: Callable[[float], None], checks: Callable[[Loads], list[Load]]
) -> tuple[_Totals, _Totals, _TotalsByLoad]:
    """Return each node's work and CPU time under each load that repeats a single step, under each mix, and by load."""
    city = calibration_city()
    async with AsyncExitStack() as stack:
        broker_port, urls, pids = await _start_processes(city, folder, stack)
        session = await stack.enter_async_context(direct_session())
        target = HttpTarget(urls, _CONNECTIONS)
        stack.push_async_callback(target.close)
        loads = Loads(city, target)
        stack.push_async_callback(loads.close)
        gossip = await stack.enter_async_context(aiomqtt.Client("127.0.0.1", broker_port))
        await gossip.subscribe([(topic, 0) for topic in subscriptions("recarga")])
        stack.callback(asyncio.create_task(_count_gossip(gossip, loads, list(urls))).cancel)
        await loads.prepare(session, urls[PEER])
        meter = _Meter(session, urls, pids, loads)
        fitted = loads.all()
        all_loads = fitted + checks(loads)
        for load in all_loads:  # the first requests of a kind import and compile
            await _play(load, 0)
        turns = all_loads * max(1, round(seconds / _TURN_S / len(all_loads)))
        for number, load in enumerate(turns):
            on_progress(number / len(turns))
            await meter.measure(load, seconds / len(turns))
    return (
        [meter.totals[load.name, node_id] for load in fitted if not load.is_mix for node_id in urls],
        [meter.totals[load.name, node_id] for load in fitted if load.is_mix for node_id in urls],
        meter.totals,
    )


async def _start_processes(
    city: City, folder: Path, stack: AsyncExitStack
) -> tuple[int, dict[str, str], dict[str, int]]:
    """Start the broker and the nodes. Return the broker's port, and each node's URL and process id."""
    broker_port = free_port()
    ports = {node_id: free_port() for node_id in city.node_ids}
    urls = {node_id: f"http://127.0.0.1:{port}" for node_id, port in ports.items()}
    commands = {"broker": ["broker", "--host", "127.0.0.1", "--port", str(broker_port)]}
    for node_id, port in ports.items():
        points = folder / f"{node_id}.json"
        points.write_bytes(orjson.dumps(city.files[node_id]))
        command = ["node", "--id", node_id, "--host", "127.0.0.1", "--port", str(port), "--data", str(folder)]
        command += ["--points", str(points), "--broker", f"mqtt://127.0.0.1:{broker_port}", "--cluster", "recarga"]
        command += ["--strategy", "row_lock" if node_id == LOCKING else "mailbox"]
        commands[node_id] = command + [f"--peer={peer}={url}" for peer, url in urls.items() if peer != node_id]
    pids = {}
    for name, command in commands.items():
        child = Child(name, command, folder / f"{name}.log")
        stack.push_async_callback(child.kill)  # their data is thrown away
        await child.start()
        pids[name] = child.pid or 0
    return broker_port, urls, pids


async def _count_gossip(client: aiomqtt.Client, loads: Loads, node_ids: list[str]) -> None:
    """Count the broker's messages as work of the nodes.

    Every node receives all messages, including its own, except for the topics that only readers of the event stream need.
    """
    async for message in client.messages:
        topic = message.topic.value
        size_kb = len(message.payload) / 1_000
        for node_id in node_ids:
            work = loads.work[node_id]
            work["gossip_received"] += not is_watched(topic)
            if is_own(topic, node_id):
                work["gossip_sent"] += 1
                work["gossip_sent_kb"] += size_kb
            elif updates_view(topic, node_id):
                work["gossip_received_kb"] += size_kb


class _Meter:
    """Adds up, by load and node, the work and the CPU time (``loop_s``, ``writer_s``)."""

    def __init__(
        self, session: aiohttp.ClientSession, urls: dict[str, str], pids: dict[str, int], loads: Loads
    ) -> None:
        self.totals: _TotalsByLoad = defaultdict(lambda: defaultdict(float))
        self._session = session
        self._urls = urls
        self._pids = pids
        self._writers = {node_id: child_pids(pids[node_id]) for node_id in urls}
        self._loads = loads

    async def measure(self, load: Load, duration_s: float) -> None:
        """Play a load. The nodes' metrics are read outside of the CPU time that counts."""
        await self._add_journals(load, -1)
        self._add_counters(load, -1)
        await _play(load, duration_s)
        self._add_counters(load, 1)
        await self._add_journals(load, 1)

    def _add_counters(self, load: Load, sign: int) -> None:
        for node_id in self._urls:
            pid = self._pids[node_id]
            counters = self._loads.work[node_id] | {
                "loop_s": process_cpu_s(pid),
                "writer_s": sum(map(process_cpu_s, self._writers[node_id])),
                "wake": 0 if load.has_reads and node_id == LOCKING else wakes(pid),
            }
            for name, value in counters.items():
                self.totals[load.name, node_id][name] += sign * value

    async def _add_journals(self, load: Load, sign: int) -> None:
        for node_id, url in self._urls.items():
            async with self._session.get(f"{url}/metrics", raise_for_status=True) as response:
                families = text_string_to_metric_families(await response.text())
            for sample in (sample for family in families for sample in family.samples if sample.name in _JOURNAL):
                self.totals[load.name, node_id][_JOURNAL[sample.name]] += sign * sample.value


async def _play(load: Load, duration_s: float) -> None:
    """Let each client repeat the load's step for ``duration_s``, and at least once."""
    end_s = time.monotonic() + duration_s

    async def repeat(client: int) -> None:
        await load.step(client)
        while time.monotonic() < end_s:
            await load.step(client)

    results = await asyncio.gather(*map(repeat, range(load.clients)), return_exceptions=True)
    for error in results:
        if error is not None:
            raise error


def _measure_fsync(folder: Path) -> Distribution:
    """Return how long a process waits for an appended page to be on disk.

    The CPU time of the wait is left out, being part of the writer's costs.
    """
    waits_ms = []
    with TemporaryFile(dir=folder, buffering=0) as file:
        for _ in range(_FSYNCS):
            file.write(bytes(4_096))
            before_s = asleep_s()
            os.fsync(file.fileno())
            waits_ms.append(max(0.001, 1_000 * (asleep_s() - before_s)))
    low, median, high = quantiles(waits_ms)
    sigma = math.log(high / low) / _QUARTILES_IN_SIGMAS
    # The bound keeps the tail from having waits that never occurred.
    return Distribution(lognormal=(round(median, 3), round(sigma, 2)), at_most=round(max(waits_ms), 3))


def _in_us(costs_s: dict[str, float]) -> dict[str, float]:
    return {kind: round(cost_s * 1e6, 2) for kind, cost_s in costs_s.items()}


def _processor() -> str:
    with suppress(OSError):
        for line in Path("/proc/cpuinfo").read_text(encoding="utf-8").splitlines():
            if line.startswith("model name"):
                return line.partition(":")[2].strip()
    return platform.machine()
