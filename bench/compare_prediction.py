"""The capacity that virtual time predicts, next to that of real processes, on scenarios that the calibration doesn't use.

The load generator needs about as much CPU time as a node. So that it takes none from them, all nodes and their writers get one
core, and the generator and the broker the others. The prediction knows of that core (``virtual.cores``).
"""

from __future__ import annotations

import os
from concurrent.futures import ProcessPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from multiprocessing import get_context
from pathlib import Path
from tempfile import TemporaryDirectory

from bench.interleave import ratio
from bench.result import Options, Result, Row
from sim.calibration._calibration import calibrate
from sim.calibration._processes import child_pids
from sim.capacity import CapacityPlan, CapacityReport, Listener, find_capacity
from sim.runs.progress import Progress

SCENARIOS = Path(__file__).with_name("prediction")
_CALIBRATION_S = 30
_STEP_S = 3.0
_LOOPBACK = ("virtual.cores=1", "virtual.latency_ms=0.05")
_FIRST_SHARE = 0.8
"""The live search begins at this share of the predicted rate. That only saves steps."""


@dataclass(frozen=True, slots=True)
class Case:
    """A scenario with a strategy, and a rate of vehicles below its capacity."""

    scenario: str
    start_rate: float
    strategy: str = "mailbox"


CASES = {
    "mailbox": Case("hot_points", 400),
    "row_lock": Case("hot_points", 50, "row_lock"),
    "optimistic": Case("hot_points", 100, "optimistic"),
    "many_points": Case("many_points", 100),
    "trips": Case("trips", 40),
    "stations": Case("stations", 80),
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
    with TemporaryDirectory(prefix="recarga-") as name:
        folder = Path(name)
        calibration = calibrate(folder, _CALIBRATION_S)
        changes = [f"virtual.cpu={calibration.profile.model_dump_json(exclude_none=True)}", *_LOOPBACK]
        plans = [_plan(name, folder, "virtual", CASES[name].start_rate, changes) for name in names]
        with ProcessPoolExecutor(len(os.sched_getaffinity(0)), get_context("spawn")) as pool:
            predicted = dict(zip(names, pool.map(find_capacity, plans), strict=True))
        live = {name: _measure(name, folder, predicted[name]) for name in names}
    ratios = [
        ratio(f"requests a second, {name}: predicted / live (aim 0.75 to 1.25)", [_rate(predicted[name])], [rate])
        for name in names
        if (rate := _rate(live[name]))
    ]
    notes = [f"profile: {calibration.profile.name}; it misses its own loads by {100 * calibration.misfit:.0f} %"]
    if all(name in names for name in _STRATEGIES):
        notes.append(f"strategies, best first: predicted {_order(predicted)}; live {_order(live)}")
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


def _measure(name: str, folder: Path, predicted: CapacityReport) -> CapacityReport:
    rate = max(1.0, round(_FIRST_SHARE * (predicted.capacity.vehicles_per_s or CASES[name].start_rate)))
    pinning = _Pinning()
    try:
        return find_capacity(_plan(name, folder, "local", rate, []), pinning)
    finally:
        pinning.release()


class _Pinning(Listener):
    """While vehicles drive, keeps the nodes and their writers on one core, and this process and the broker off it."""

    def __init__(self) -> None:
        self._cores = os.sched_getaffinity(0)
        self._is_pinned = False

    def progress(self, rate: float, progress: Progress) -> None:
        del rate
        if progress.phase == "audit":
            self.release()
        elif progress.phase == "driving" and not self._is_pinned:
            self._is_pinned = True
            of_nodes = {max(self._cores)}
            _pin(os.getpid(), self._cores - of_nodes)
            for child in child_pids(os.getpid()):
                is_node = b"\0node\0" in Path(f"/proc/{child}/cmdline").read_bytes()
                for pid in (child, *child_pids(child)):
                    _pin(pid, of_nodes if is_node else self._cores - of_nodes)

    def release(self) -> None:
        """Give this process, and so the next step's starting nodes, all cores again."""
        self._is_pinned = False
        _pin(os.getpid(), self._cores)


def _pin(pid: int, cores: set[int]) -> None:
    for thread in Path(f"/proc/{pid}/task").iterdir():
        with suppress(ProcessLookupError):
            os.sched_setaffinity(int(thread.name), cores)


def _rate(report: CapacityReport) -> float:
    return report.capacity.requests_per_s or 0.0


def _order(reports: dict[str, CapacityReport]) -> str:
    return ", ".join(sorted(_STRATEGIES, key=lambda name: -_rate(reports[name])))


def _row(name: str, predicted: CapacityReport, live: CapacityReport) -> Row:
    return {
        "case": name,
        "predicted requests/s": round(_rate(predicted)),
        "live requests/s": round(_rate(live)),
        "predicted / live": round(_rate(predicted) / _rate(live), 2) if _rate(live) else "-",
        "predicted limit": predicted.limited_by or "-",
        "live limit": live.limited_by or "-",
    }
