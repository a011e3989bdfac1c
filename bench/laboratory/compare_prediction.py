"""The capacity that virtual time predicts, next to that of real processes, on scenarios that the calibration doesn't use.

The load generator needs about as much CPU time as a node. So that it takes none from them, all nodes and their writers get one
core, and the generator and the broker the others. The prediction knows of that core (``virtual.cores``).

A shared machine changes its speed between the calibration and a step. A probe measures by how much, and each step's rate is
corrected by that factor.
"""

import os
import time
from concurrent.futures import ProcessPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from multiprocessing import get_context
from pathlib import Path
from tempfile import TemporaryDirectory

from bench.interleave import ratio
from bench.result import Options, Result, Row
from bench.speed_probe import SpeedProbe, probing
from sim.runs.progress import Progress
from sim.studies.calibration.calibration import calibrate
from sim.studies.calibration.processes import child_pids
from sim.studies.capacity import CapacityPlan, CapacityReport, Listener, find_capacity

SCENARIOS = Path(__file__).parents[1] / "prediction"
_CALIBRATION_S = 45
_STEP_S = 3.0
_LOAD_S = 1 + _STEP_S
"""With the warm-up."""
_LOOPBACK = ("virtual.cores=1", "virtual.latency_ms=0.05")
_FIRST_SHARE = 0.8
"""The live search begins at this share of the predicted rate. That only saves steps."""


@dataclass(frozen=True, slots=True)
class Case:
    """A scenario with a strategy, and a rate of vehicles below its capacity."""

    scenario: str
    start_rate: float
    strategy: str = "mailbox"


@dataclass(frozen=True, slots=True)
class _Live:
    report: CapacityReport
    rate: float
    """Requests a second, at the speed which the machine had during the calibration."""


CASES = {
    "mailbox": Case("hot_points", 1_200),
    "row_lock": Case("hot_points", 50, "row_lock"),
    "optimistic": Case("hot_points", 100, "optimistic"),
    "many_points": Case("many_points", 200),
    "trips": Case("trips", 80),
    "stations": Case("stations", 150),
}
_STRATEGIES = ("mailbox", "row_lock", "optimistic")


def run(options: Options) -> Result:
    """Calibrate, predict all cases, then measure them."""
    title = "Predicted and live capacity"
    if not hasattr(os, "sched_getaffinity") or len(os.sched_getaffinity(0)) < 2:
        return Result(title, [], notes=["left out: it needs Linux and two cores"])
    names = list(options.cases or CASES)
    if unknown := [name for name in names if name not in CASES]:
        raise SystemExit(f"--cases: there is no {', '.join(unknown)}; there are {', '.join(CASES)}")
    cores = os.sched_getaffinity(0)
    with TemporaryDirectory(prefix="recarga-") as name, probing(cores, folder := Path(name)) as probe:
        began_s = time.monotonic()
        calibration = calibrate(folder, _CALIBRATION_S)
        calibrated = probe.slowness(cores, began_s, time.monotonic())
        changes = [f"virtual.cpu={calibration.profile.model_dump_json(exclude_none=True)}", *_LOOPBACK]
        plans = [_plan(name, folder, "virtual", CASES[name].start_rate, changes) for name in names]
        with ProcessPoolExecutor(len(cores), get_context("spawn")) as pool:
            predicted = dict(zip(names, pool.map(find_capacity, plans), strict=True))
        live = {name: _measure(name, folder, predicted[name], probe, calibrated) for name in names}
    rates = {name: _rate(report) for name, report in predicted.items()}
    ratios = [
        ratio(f"requests a second, {name}: predicted / live (aim 0.75 to 1.25)", [rates[name]], [live[name].rate])
        for name in names
        if live[name].rate
    ]
    notes = [f"profile: {calibration.profile.name}; it misses its own loads by {100 * calibration.misfit:.0f} %"]
    if all(name in names for name in _STRATEGIES):
        live_order = _order({name: each.rate for name, each in live.items()})
        notes.append(f"strategies, best first: predicted {_order(rates)}; live {live_order}")
    notes.append("live: the most that held, at the speed which the machine had during the calibration")
    notes.append("each search ends within 10 %; where the generator is the limit, the live figure is too low")
    return Result(title, [_row(name, predicted[name], live[name]) for name in names], ratios, notes)


def _plan(name: str, folder: Path, mode: str, start_rate: float, changes: list[str]) -> CapacityPlan:
    case = CASES[name]
    return CapacityPlan(
        scenario=SCENARIOS / f"{case.scenario}.yaml",
        changes=[f"network.strategy={case.strategy}", *changes],
        mode=mode,
        out=folder / f"{name}-{mode}",
        step_s=_STEP_S,
        start_rate=start_rate,
        precision=0.1,
    )


def _measure(name: str, folder: Path, predicted: CapacityReport, probe: SpeedProbe, calibrated: float) -> _Live:
    """``calibrated``: the probe's slowness during the calibration."""
    rate = max(1.0, round(_FIRST_SHARE * (predicted.capacity.vehicles_per_s or CASES[name].start_rate)))
    pinning = _Pinning(probe)
    try:
        report = find_capacity(_plan(name, folder, "local", rate, []), pinning)
    finally:
        pinning.release()
    steps = [(step, slowness / calibrated) for step, slowness in zip(report.steps, pinning.slowness, strict=True)]
    return _Live(report, max((step.goodput_per_s * factor for step, factor in steps if step.held), default=0.0))


class _Pinning(Listener):
    """While vehicles drive, keeps the nodes and their writers on one core, and this process and the broker off it."""

    def __init__(self, probe: SpeedProbe) -> None:
        self.slowness: list[float] = []
        """Of the nodes' core, in each step."""
        self._probe = probe
        self._cores = os.sched_getaffinity(0)
        self._of_nodes = {max(self._cores)}
        self._pinned_s: float | None = None

    def progress(self, rate: float, progress: Progress) -> None:
        del rate
        if progress.phase == "audit":
            assert self._pinned_s is not None
            self.slowness.append(self._probe.slowness(self._of_nodes, self._pinned_s, self._pinned_s + _LOAD_S))
            self.release()
        elif progress.phase == "driving" and self._pinned_s is None:
            self._pinned_s = time.monotonic()
            _pin(os.getpid(), self._cores - self._of_nodes)
            for child in child_pids(os.getpid()):
                command = Path(f"/proc/{child}/cmdline").read_bytes()
                if b"speed_probe" not in command:
                    for pid in (child, *child_pids(child)):
                        _pin(pid, self._of_nodes if b"\0node\0" in command else self._cores - self._of_nodes)

    def release(self) -> None:
        """Give this process, and so the next step's starting nodes, all cores again."""
        self._pinned_s = None
        _pin(os.getpid(), self._cores)


def _pin(pid: int, cores: set[int]) -> None:
    for thread in Path(f"/proc/{pid}/task").iterdir():
        with suppress(ProcessLookupError):
            os.sched_setaffinity(int(thread.name), cores)


def _rate(report: CapacityReport) -> float:
    return report.capacity.requests_per_s or 0.0


def _order(rates: dict[str, float]) -> str:
    return ", ".join(sorted(_STRATEGIES, key=lambda name: -rates[name]))


def _row(name: str, predicted: CapacityReport, live: _Live) -> Row:
    return {
        "case": name,
        "predicted requests/s": round(_rate(predicted)),
        "live requests/s": round(live.rate),
        "live, as measured": round(_rate(live.report)),
        "predicted / live": round(_rate(predicted) / live.rate, 2) if live.rate else "-",
        "predicted limit": predicted.limited_by or "-",
        "live limit": live.report.limited_by or "-",
    }
