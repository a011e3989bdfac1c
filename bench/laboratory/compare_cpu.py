"""Modelled CPU time next to measured CPU time, for each kind of request and for whole scenarios.

Other programs delay a node, but change the node's CPU time far less. So this benchmark, unlike ``prediction``, needs no idle machine.

1. Each kind of request is a load with pauses, which the calibration plays in turns with its own loads but doesn't fit. The modelled
   time is the counted work at the profile's costs. This part checks the costs.
2. Each scenario runs in virtual time and on real processes. This part also checks the amount of work that virtual time charges.
"""

import asyncio
import os
import sys
import time
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from bench.laboratory.compare_prediction import SCENARIOS
from bench.result import Options, Result, Row
from bench.speed_probe import SpeedProbe, probing
from nodes.domain.commands import Meter, PlugIn, Stop
from sim.report.run_files import read_run_files
from sim.runs.progress import Progress
from sim.runs.real_time_run import RealTimeRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.cpu import CpuProfile
from sim.scenario.load import LoadedScenario, load_scenario
from sim.studies.calibration.calibration import Calibration, calibrate
from sim.studies.calibration.loads import LOCKING, MAIN, PEER, Load, Loads
from sim.studies.calibration.processes import child_pids, process_cpu_s

_CALIBRATION_S = 80
_CLIENTS = 8
_PAUSE_S = 0.015
"""Mean pause of a client, which keeps a node about half busy."""
_SESSIONS = 300
_SCENARIO_S = 10
_VEHICLES_PER_S = {"many_points": 60, "trips": 40, "stations": 20}
_AIM = 0.25
_Step = Callable[[int], Awaitable[object]]


@dataclass(frozen=True, slots=True)
class Kind:
    """A kind of request: the load that causes it, the work that counts it at the first node, and the nodes that serve it."""

    load: str
    counted_as: str
    nodes: tuple[str, ...] = (MAIN,)


KINDS = {
    "search": Kind("long searches", "search"),
    "read": Kind("reads", "read"),
    "reserve": Kind("reservations of many points", "reserve"),
    "refusal": Kind("refusals", "reserve"),
    "start": Kind("starts", "change"),
    "meter": Kind("meters", "change"),
    "stop": Kind("stops", "change"),
    "forwarded request": Kind("forwarded requests", "forward", (PEER, MAIN)),
    "gossip message": Kind("reservations of many points", "gossip_received", (LOCKING,)),
    "trip": Kind("trips over two nodes", "trip", (MAIN, PEER)),
    "station message": Kind("stations", "ocpp", (PEER,)),
}


@dataclass(frozen=True, slots=True)
class CpuTime:
    """CPU seconds of event loops and of writer processes."""

    loop_s: float
    writer_s: float


def run(options: Options) -> Result:
    """Calibrate with the kinds of request as checks, then play each scenario in both worlds."""
    del options
    title = "Modelled and measured CPU time"
    if sys.platform != "linux":
        return Result(title, [], notes=["left out: it needs Linux"])
    cores = os.sched_getaffinity(0)
    with TemporaryDirectory(prefix="recarga-") as name, probing(cores, folder := Path(name)) as probe:
        began_s = time.monotonic()
        calibration = calibrate(folder, _CALIBRATION_S, checks=checks)
        calibrated = probe.slowness(cores, began_s, time.monotonic())
        rows = list(rows_of_kinds(calibration))
        rows += [_scenario_row(name, calibration.profile, folder, probe, calibrated) for name in _VEHICLES_PER_S]
    notes = [
        f"profile: {calibration.profile.name}; load average {os.getloadavg()[0]:.1f} on {len(cores)} cores",
        "scenarios: measured at the speed which the machine had during the calibration",
    ]
    return Result(title, rows, notes=notes)


def checks(loads: Loads) -> list[Load]:
    """Return a load with pauses for each kind of request."""
    sessions = _Sessions(loads)
    steps = {load.name: load.step for load in loads.all()}
    steps |= {"starts": sessions.start, "meters": sessions.meter, "stops": sessions.stop}
    names = dict.fromkeys(kind.load for kind in KINDS.values())
    return [Load(f"check of {name}", _CLIENTS, _after_a_pause(steps[name])) for name in names]


def _after_a_pause(step: _Step) -> _Step:
    rng = Random(1)

    async def paused(client: int) -> None:
        await asyncio.sleep(rng.expovariate(1 / _PAUSE_S))
        await step(client)

    return paused


class _Sessions:
    """Starts, meters and stops sessions in separate loads, on points where the calibration starts none."""

    def __init__(self, loads: Loads) -> None:
        self._loads = loads
        self._free = loads.points[MAIN][-_SESSIONS:]
        self._charging: list[tuple[str, str, int]] = []
        """The point, the id and the energy in Wh of each open session."""

    async def start(self, _client: int) -> None:
        if self._free:
            point_id = self._free.pop()
            action = PlugIn(f"driver-at-{point_id}", duration_s=600)
            response = await self._loads.ask(MAIN, "change", point_id, action, 201)
            self._charging.append((point_id, response.json()["id"], 0))

    async def meter(self, _client: int) -> None:
        point_id, session_id, energy_wh = self._charging.pop(0)
        await self._loads.ask(MAIN, "change", point_id, Meter(session_id, energy_wh + 1), 200)
        self._charging.append((point_id, session_id, energy_wh + 1))

    async def stop(self, _client: int) -> None:
        if self._charging:
            point_id, session_id, energy_wh = self._charging.pop()
            await self._loads.ask(MAIN, "change", point_id, Stop(session_id, energy_wh), 200)
            self._free.append(point_id)


def rows_of_kinds(calibration: Calibration) -> Iterator[Row]:
    """Yield a row for each kind of request, from a calibration that has played ``checks``."""
    profile = calibration.profile
    for name, kind in KINDS.items():
        totals = [calibration.totals[f"check of {kind.load}", node_id] for node_id in kind.nodes]
        modelled = CpuTime(
            sum(work[unit] * cost_us for work in totals for unit, cost_us in profile.loop_us) / 1e6,
            sum(work[unit] * cost_us for work in totals for unit, cost_us in profile.writer_us) / 1e6,
        )
        measured = CpuTime(sum(work["loop_s"] for work in totals), sum(work["writer_s"] for work in totals))
        yield row_of(name, modelled, measured, max(1, totals[0][kind.counted_as]))


def _scenario_row(name: str, profile: CpuProfile, folder: Path, probe: SpeedProbe, calibrated: float) -> Row:
    """Play a scenario in both worlds. ``calibrated`` is the probe's slowness during the calibration."""
    changes = [
        f"virtual.cpu={profile.model_dump_json(exclude_none=True)}",
        "virtual.latency_ms=0.05",
        f"fleet.rate_per_h={3_600 * _VEHICLES_PER_S[name]}",
        f"time.duration_s={_SCENARIO_S}",
        "slo=[]",
    ]
    loaded = load_scenario(SCENARIOS / f"{name}.yaml", changes)
    modelled = _play_virtual(loaded, RunFolder.create(folder / f"{name}-virtual", name))
    began_s, used = asyncio.run(_play_local(loaded, RunFolder.create(folder / f"{name}-local", name)))
    speed = calibrated / probe.slowness(os.sched_getaffinity(0), began_s, began_s + _SCENARIO_S)
    measured = CpuTime(used.loop_s * speed, used.writer_s * speed)
    return row_of(f"vehicle of the scenario {name}", modelled, measured, _VEHICLES_PER_S[name] * _SCENARIO_S)


def _play_virtual(loaded: LoadedScenario, folder: RunFolder) -> CpuTime:
    VirtualRun(loaded, folder, "bench cpu", lambda _: None).play()
    used_s = {resource.name: resource.cpu_s for resource in read_run_files(folder.path).recording.resources}
    nodes = loaded.scenario.network.node_ids
    return CpuTime(sum(used_s[node] for node in nodes), sum(used_s[f"{node} writer"] for node in nodes))


async def _play_local(loaded: LoadedScenario, folder: RunFolder) -> tuple[float, CpuTime]:
    """Return when the vehicles began to arrive, and the nodes' CPU time while vehicles arrived."""
    driving = asyncio.Event()

    def watch(progress: Progress) -> None:
        if progress.phase == "driving":
            driving.set()

    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(RealTimeRun(loaded, folder, "bench cpu", watch).play())
        await driving.wait()
        nodes = _node_pids()
        writers = [writer for pid in nodes for writer in child_pids(pid)]
        began_s = time.monotonic()
        before = CpuTime(_cpu_s(nodes), _cpu_s(writers))
        await asyncio.sleep(_SCENARIO_S)
        used = CpuTime(_cpu_s(nodes) - before.loop_s, _cpu_s(writers) - before.writer_s)
    return began_s, used


def _node_pids() -> list[int]:
    return [pid for pid in child_pids(os.getpid()) if b"\0node\0" in Path(f"/proc/{pid}/cmdline").read_bytes()]


def _cpu_s(pids: list[int]) -> float:
    return sum(map(process_cpu_s, pids))


def row_of(name: str, modelled: CpuTime, measured: CpuTime, count: float) -> Row:
    """Return the times for one of ``count`` requests or vehicles, and whether loop and writer together meet the aim."""
    ratio = (modelled.loop_s + modelled.writer_s) / (measured.loop_s + measured.writer_s)
    return {
        "µs for one": name,
        "loop, modelled": round(1e6 * modelled.loop_s / count),
        "loop, measured": round(1e6 * measured.loop_s / count),
        "writer, modelled": round(1e6 * modelled.writer_s / count),
        "writer, measured": round(1e6 * measured.writer_s / count),
        "modelled / measured": round(ratio, 2),
        "within 25 %": "yes" if abs(ratio - 1) <= _AIM else "NO",
    }
