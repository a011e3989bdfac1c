"""The search: raises the arrival rate until a limit fails, then bisects between the rates that held and failed."""

import gc
import platform
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from math import sqrt
from pathlib import Path

from nodes.util.version import VERSION
from sim.audit import audit
from sim.audit.verdicts import Verdict
from sim.errors import ExperimentError
from sim.measure.headroom import SATURATED
from sim.measure.recording import SharedReading, read_recording
from sim.measure.run_metadata import FAIL
from sim.report.audited import audit_and_report
from sim.runs.progress import Progress
from sim.runs.run_folder import RunFolder
from sim.scenario.limits.parser import Limit
from sim.scenario.load import load_scenario
from sim.scenario.schema import VEHICLES_MAX, Scenario
from sim.studies.capacity.answer import Answer, answer_of, bracket, broken_answer, rounded, step_warnings
from sim.studies.capacity.measuring import BACKLOG_LIMIT, measure_step
from sim.studies.capacity.model import CapacityReport, Step
from sim.studies.capacity.page import write_capacity
from sim.studies.capacity.plan import LOWEST_RATE, PRECISION, STEP_S, CapacityPlan, check_has_rate, left_out, limits_of
from sim.studies.capacity.steps import Player, VirtualPlayer, Warn
from sim.util.wording import figure, listed, numeral

_START_PER_NODE = 25.0
_PER_NODE_MAX = 10_000.0
"""Default highest rate per node, in vehicles a second: more than a node can take even if each vehicle sends a
single request.
"""
_PER_NODE_WITHOUT_CPU_MAX = 1_000.0
_GROWTH_MIN = 1.44
_GROWTH_MAX = 4.0
"""Least and greatest factor from one rate to the next. Two bisections narrow the least factor to 10 %."""
_AIM = 1.1
"""Busy share of the busiest process that the next rate aims at, so that a running node is overloaded only a little."""
_REPEATS_MAX = 2
_NARROWING_UNTIL_S = 165.0
"""Time limit of a search with steps of the default length on real nodes: no bisection begins that would end later."""
_NO_CPU = (
    "computing takes no virtual time here (virtual.cpu: none), so this is not the capacity of real nodes: "
    "only disks, locks and queues can run out"
)


class Listener:
    """Receives the events of a search. This base class ignores all events."""

    def warn(self, message: str) -> None:
        """Receive a warning. Each warning is passed only once."""

    def begin(self, limits: Sequence[str]) -> None:
        """Receive the texts of the limits that each step must meet, before the first step."""

    def progress(self, rate: float, progress: Progress) -> None:
        """Receive the progress of the step at ``rate`` vehicles a second."""

    def step(self, step: Step) -> None:
        """Receive a finished step."""


@dataclass(frozen=True, slots=True)
class Range:
    """The range of rates of a search, in vehicles a second, and the precision."""

    start: float
    highest: float
    precision: float
    is_noisy: bool = False
    """Whether a step may fail by chance, as on real machines."""


def next_rate(steps: Sequence[Step], rates: Range) -> float | None:
    """Return the rate to try after these steps, or None if the search is over."""
    if not steps:
        return rates.start
    last = steps[-1]
    tried = [step.vehicles_per_s for step in steps]
    may_repeat = rates.is_noisy and tried.count(last.vehicles_per_s) == 1 and len(tried) - len({*tried}) < _REPEATS_MAX
    if may_repeat and not last.held and last.busy.highest < SATURATED:  # one stall of a machine fails a short step
        return last.vehicles_per_s
    held, failed = bracket(steps)
    if held is None:
        lowest = min(tried)
        return None if lowest <= LOWEST_RATE else max(LOWEST_RATE, rounded(lowest / _GROWTH_MAX))
    low = held.vehicles_per_s
    if failed is None:
        growth = max(_GROWTH_MIN, _AIM / max(held.busy.highest, _AIM / _GROWTH_MAX))
        return None if low >= rates.highest else min(rates.highest, rounded(low * growth))
    high = failed.vehicles_per_s
    return None if high <= low * (1 + rates.precision) else rounded(sqrt(low * high))


class Search:
    """Runs a search and writes the report, whatever plays the steps.

    Raises ``FileExistsError`` if the folder is in use.
    """

    def __init__(self, plan: CapacityPlan, scenario: Scenario, listener: Listener) -> None:
        self.folder = RunFolder.unused(plan.out, f"{scenario.name}-capacity").path
        self._plan = plan
        self._name = scenario.name
        self._listener = listener
        self._stated = [*(limit.limit for limit in limits_of(scenario)), BACKLOG_LIMIT]
        self._steps: list[Step] = []
        self._warnings: list[str] = []
        self._started = datetime.now(UTC)
        self._started_s = time.monotonic()

    def warn(self, messages: Iterable[str]) -> None:
        """Pass on the warnings that are new."""
        for message in messages:
            if message not in self._warnings:
                self._warnings.append(message)
                self._listener.warn(message)

    def play(self, rates: Range, play_step: Callable[[float, Path], Step | None]) -> list[Step]:
        """Play steps until the search is over.

        ``play_step`` gets a rate and a folder, and ends the search by returning None.
        """
        steps = self._steps
        self._listener.begin(self._stated)
        while (rate := next_rate(steps, rates)) is not None:
            step_began_s = time.monotonic()
            step = play_step(rate, self.folder / f"step-{len(steps) + 1:02d}")
            if step is None:
                break
            steps.append(step)
            self._listener.step(step)
            if step.audit == FAIL:
                break
            next_ends_s = 2 * time.monotonic() - step_began_s - self._started_s
            is_late = _is_hurried(self._plan) and next_ends_s > _NARROWING_UNTIL_S
            held, failed = bracket(steps)
            if is_late and held and failed and next_rate(steps, rates):
                self.warn([_ended_early(held.vehicles_per_s, failed.vehicles_per_s)])
                break
        return steps

    def report(self, answer: Answer, nodes: list[str], cpu: str | None = None) -> CapacityReport:
        """Write the report into the search's folder, and return the report."""
        report = CapacityReport(
            **answer,
            limits=self._stated,
            steps=self._steps,
            warnings=self._warnings,
            name=self._name,
            mode=self._plan.mode,
            nodes=nodes,
            cpu=cpu,
            step_s=self._plan.step_s,
            command=self._plan.command,
            started=self._started.isoformat(timespec="seconds"),
            duration_s=round(time.monotonic() - self._started_s, 1),
            versions={"recarga": VERSION, "python": platform.python_version(), "machine": platform.platform()},
            folder=str(self.folder),
        )
        write_capacity(report, self.folder)
        return report


def find_capacity(plan: CapacityPlan, listener: Listener | None = None) -> CapacityReport:
    """Search for the capacity, and write the result into the plan's folder.

    Raises ``DocumentError`` for the scenario, ``RemoteError`` for the targets and ``FileExistsError`` for the folder,
    before any load; ``LaboratoryError`` if a step cannot be played.
    """
    listener = listener or Listener()
    loaded = load_scenario(plan.scenario, plan.changes)
    check_has_rate(loaded)
    scenario = loaded.scenario
    limits = limits_of(loaded.scenario)
    search = Search(plan, scenario, listener)
    player = _player(plan, scenario, search.warn)
    has_cpu = plan.mode != "virtual" or player.cpu is not None
    search.warn([*loaded.notes, *left_out(scenario), *([] if has_cpu else [_NO_CPU])])
    search.warn(["checks have no effect in a search for the capacity"] if scenario.checks else [])
    rates = _range(plan, len(player.nodes), has_cpu=has_cpu)
    steps = search.play(rates, lambda rate, path: _step(plan, player, rate, RunFolder(path), limits, listener))

    is_broken = steps[-1].audit == FAIL
    run = RunFolder(search.folder / steps[-1].folder)
    answer = (
        broken_answer(steps[-1], audit_and_report(run.path), run)
        if is_broken
        else answer_of(steps, player.nodes, player.cpu)
    )
    search.warn([] if is_broken else step_warnings(steps, plan))
    return search.report(answer, player.nodes, player.cpu)


def _player(plan: CapacityPlan, scenario: Scenario, warn: Warn) -> Player:
    if plan.mode == "virtual":
        return VirtualPlayer(plan, scenario, warn)
    from sim.studies.capacity.live_steps import LivePlayer  # with the libraries for servers

    return LivePlayer(plan, scenario, warn)


def _is_hurried(plan: CapacityPlan) -> bool:
    """Whether the search has a time limit: on real nodes, unless the user has asked for more than the defaults."""
    return plan.mode != "virtual" and plan.precision is None and plan.step_s <= STEP_S


def _ended_early(low: float, high: float) -> str:
    options = f"--start-rate {numeral(low, grouped=False)} --precision {PRECISION}"
    return (
        f"the steps took long, so the search ended early: the capacity is between {figure(low)} and {figure(high)} "
        f"vehicles a second; {options} narrows it down without a time limit"
    )


def _range(plan: CapacityPlan, nodes: int, *, has_cpu: bool) -> Range:
    usual = max(plan.start_rate or 0.0, nodes * (_PER_NODE_MAX if has_cpu else _PER_NODE_WITHOUT_CPU_MAX))
    highest = min(plan.max_rate or usual, VEHICLES_MAX // plan.load_s)
    start = min(plan.start_rate or nodes * _START_PER_NODE, highest)
    return Range(start, highest, plan.precision or PRECISION, is_noisy=plan.mode != "virtual")


def _step(
    plan: CapacityPlan, player: Player, rate: float, run: RunFolder, limits: Sequence[Limit], listener: Listener
) -> Step:
    """Play, audit and measure a step."""
    gc.collect()  # what the last audit has left would be collected during this step, and delay its requests
    player.play(rate, run, lambda progress: listener.progress(rate, progress))
    listener.progress(rate, Progress("audit"))
    history = SharedReading()
    verdict = audit(run.path, history.take).verdict
    if verdict is Verdict.NO_DATA:
        raise ExperimentError(f"{run.path}: the audit could check nothing, so this step proves nothing")
    recording = history.recording or read_recording(run.history)
    lost = [] if recording.end is None else recording.end.lost_workers
    if lost and verdict is not Verdict.FAIL:  # the rest of the load would hold, and be taken for the whole
        raise ExperimentError(f"{run.path}: the load generator lost {listed(lost)}, so this step proves nothing")
    step = measure_step(run, recording, rate, plan.step_s, limits, player.busy(recording))
    return replace(step, held=False, limited_by=None, evidence="", audit=FAIL) if verdict is Verdict.FAIL else step
