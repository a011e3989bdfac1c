"""A sweep from settings to report, for the command line and for programs: plays the missing replications."""

import shlex
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from hashlib import sha256
from pathlib import Path

import orjson

from nodes.util.documents import Plain
from sim.engine.processes.cluster_pool import cluster_pools
from sim.engine.processes.dask import engine_problem
from sim.engine.processes.pool import LocalPool
from sim.engine.processes.python import usable_cores
from sim.errors import BadSweep
from sim.fleet.fleet import Fleet
from sim.report.ci.ci_files import remove_earlier_results
from sim.scenario.advice.modes import (
    check_local,
    refuse_asking,
    refuse_companies,
    refuse_only_crowds,
    warnings_in_mode,
    warnings_without_nodes,
    without_effect,
)
from sim.scenario.advice.overridden import overriding
from sim.scenario.load import load_sweep
from sim.scenario.schema import Scenario
from sim.scenario.sweep import Sweep
from sim.studies.experiments.grid import Axis, Cell, axes_of, cells_of, repeated
from sim.studies.experiments.measures import DEFAULT_MEASURES, OF_NODES
from sim.studies.experiments.model import SweepReport
from sim.studies.experiments.page import write_sweep
from sim.studies.experiments.replication import Result, Results, Task, task_of
from sim.studies.experiments.running import OnProgress, SweepRunner
from sim.studies.experiments.schedule import CellState, Schedule, StoppingRule
from sim.studies.experiments.setting_names import NODES
from sim.studies.experiments.summary import SweepOptions, summarise
from sim.studies.experiments.sweep_results import write_sweep_results
from sim.studies.experiments.warm_up import WarmUp, common_warm_up_s, is_terminating, usual_warm_up
from sim.util.wording import numeral

Warn = Callable[[Iterable[str]], None]
Display = Callable[[Schedule, int], AbstractContextManager[OnProgress]]
"""Takes a schedule and the number of parallel tasks, and returns a context manager that yields the progress
callback.
"""
_PILOTS = 5
"""Number of pilot runs that find a cell's warm-up. The number is fixed, so that adding replications keeps the warm-up."""
_FIRST_PILOT = 10_000
"""Number of the first pilot run, above that of any replication.

MSER-5 tends to cut after a long queue. A warm-up that is chosen from the measured runs therefore shortens their waits.
"""


class SweepInterrupted(KeyboardInterrupt):
    """Ctrl-C ended a sweep. The text says how to go on."""


@dataclass(frozen=True, slots=True)
class PlayedSweep:
    """A finished sweep."""

    report: SweepReport
    folder: Path
    reused: int
    """Number of replications whose results were left by earlier sweeps."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SweepPlan:
    """All inputs of a sweep."""

    scenario: Path
    changes: Sequence[str]
    settings: Sweep
    """The scenario's ``sweep`` section, overridden by the options."""
    engine: str
    workers: int
    keep_reports: str
    out: Path | None
    command: str
    has_nodes: bool = True
    scenario_name: str = ""
    """The scenario's name in the commands that repeat a run. The default is the scenario's path."""
    is_local: bool = False
    """Whether replications run on node processes, in wall-clock time."""

    def play(self, warn: Warn, display: Display) -> PlayedSweep:
        """Play the missing replications and write the report.

        Raises ``BadSweep`` and ``DocumentError`` before the first replication.
        """
        if problem := engine_problem(self.engine):
            raise BadSweep(problem)
        axes = axes_of(self.settings.set, self.changes)
        varied = [axis.path for axis in axes if len(axis.values) > 1]
        no_effect = list(self._check_effect_in_mode(varied))
        of_grid: list[str] = []
        cells = cells_of(self.scenario, axes, of_grid.append)
        of_grid += _growing_points(varied, cells[0].loaded.scenario)
        self._check_effect_in_scenario(varied, cells)
        if not self.has_nodes:
            refuse_companies(cells[0].loaded)
            for cell in cells:
                refuse_asking(cell.loaded)
                refuse_only_crowds(cell.loaded)
        city = Fleet(cells[0].loaded.scenario, cells[0].loaded.problem).city  # reads the files that the scenario names
        ignored = [] if self.has_nodes else self._warnings_without_nodes(cells[0].loaded.scenario)
        ignored += self._check_local(cells) if self.is_local else []
        mode = "local" if self.is_local else "virtual" if self.has_nodes else "model"
        warn([*no_effect, *repeated(self.changes), *of_grid, *cells[0].loaded.warnings(mode), *city.warnings, *ignored])
        chosen = self.settings.warm_up
        warm_up = _usual_warm_up(cells) if chosen is None else chosen
        _check_length(warm_up, cells)
        folder = self.out or Path("runs") / self._folder_name(cells[0], axes, warm_up)
        remove_earlier_results(folder)
        results = Results(folder, self._identity(cells[0], axes))
        options = self._options(axes, warm_up)

        def run(schedule: Schedule) -> Schedule:
            with cluster_pools(self.engine, warn) as cluster:
                new_pool, slots = cluster or (LocalPool, self.workers)
                with display(schedule, slots) as on_progress:
                    try:
                        SweepRunner(schedule, new_pool, slots, results, on_progress).run()
                    except KeyboardInterrupt:
                        again = f"the results are in {folder}, and the same command goes on from there"
                        raise SweepInterrupted(f"interrupted; {again}") from None
            return schedule

        warm_ups: list[WarmUp] = [warm_up] * len(cells)
        if warm_up == "mser5":
            pilots = run(self._schedule(cells, warm_ups, results, are_pilots=True))
            warm_ups = list(map(_warm_up_of, pilots.cells))
        schedule = run(self._schedule(cells, warm_ups, results))
        report = summarise(options, schedule, lambda result: _link(results, folder, result))
        report = replace(report, warnings=[*of_grid, *ignored, *report.warnings])
        if no_effect:  # an answer would ascribe the result to the setting
            named = tuple(f"{path}: has no effect" for path in varied)  # the runs say so, too
            others = [text for text in report.warnings if not text.startswith(named)]
            report = replace(report, answer="", warnings=[*no_effect, *others])
        write_sweep(report, folder)
        write_sweep_results(report, folder)
        return PlayedSweep(report, folder, schedule.reused)

    @property
    def _other_mode(self) -> list[str]:
        """The name of the mode in a list; an empty list for the default mode."""
        return ["local"] if self.is_local else [] if self.has_nodes else ["model"]

    def _check_local(self, cells: Sequence[Cell]) -> list[str]:
        """Raise ``DocumentError`` if a cell can't run on real processes; return the warnings about such runs."""
        for cell in cells:
            check_local(cell.loaded)
        shared = f"{self.workers} runs at a time share this machine, and slow each other down; --workers 1 avoids that"
        is_shared = self.engine == "local" and self.workers > 1
        return [*warnings_in_mode(cells[0].loaded.scenario, "local"), *([shared] if is_shared else [])]

    def _warnings_without_nodes(self, scenario: Scenario) -> list[str]:
        """Return warnings about requested features and measures that only a run with nodes has."""
        lacking = ", ".join(name for name in self.settings.measures if name in OF_NODES)
        message = f"without nodes (--mode model) these measures have no data: {lacking}"
        return [*warnings_without_nodes(scenario), *([message] if lacking else [])]

    def _check_effect_in_mode(self, varied: Sequence[str]) -> Iterator[str]:
        """Raise ``BadSweep`` if a varying setting has no effect in this mode; in virtual time, only yield a warning."""
        for path in without_effect(varied, has_nodes=self.has_nodes, is_local=self.is_local):
            where = "in virtual time" if self.has_nodes else "without nodes (--mode model)"
            where = "in local runs" if self.is_local else where
            message = f"{path}: has no effect {where}, so all its values give the same figures"
            if not self.has_nodes or self.is_local:
                raise BadSweep(message)
            yield message

    def _check_effect_in_scenario(self, varied: Sequence[str], cells: Sequence[Cell]) -> None:
        """Raise ``BadSweep`` if other parts of the scenario override a varying setting in all cells."""
        scenarios = [cell.loaded.scenario for cell in cells]
        for path in varied:
            found = overriding(scenarios[0], path, has_nodes=self.has_nodes)
            if found is None or not all(overriding(scenario, path, has_nodes=self.has_nodes) for scenario in scenarios):
                continue
            raise BadSweep(f"{path}: has no effect in this scenario, because {found.reason}; {found.advice}")

    def _folder_name(self, cell: Cell, axes: Sequence[Axis], warm_up: WarmUp) -> str:
        """Return the default folder's name.

        The number of replications doesn't affect the name, so that a sweep is resumed.
        """
        what = [
            cell.loaded.hash,
            [[axis.path, axis.values] for axis in axes],
            warm_up,
            *self._other_mode,
        ]
        return f"{cell.loaded.scenario.name}-sweep-{sha256(orjson.dumps(what)).hexdigest()[:8]}"

    def _identity(self, cell: Cell, axes: Sequence[Axis]) -> str:
        """Return the hash that identifies the sweep in its folder.

        The hash covers mode and scenario, without the values of varying settings, so that a sweep may go on with more
        values.
        """
        scenario: Plain = dict(cell.loaded.resolved)
        for axis in axes:
            if len(axis.values) > 1:
                scenario = _without_value(scenario, axis.path.split("."))
        what = [self.has_nodes, scenario, *(["local"] if self.is_local else [])]
        return sha256(orjson.dumps(what, option=orjson.OPT_SORT_KEYS)).hexdigest()

    def _schedule(
        self, cells: Sequence[Cell], warm_ups: Sequence[WarmUp], results: Results, *, are_pilots: bool = False
    ) -> Schedule:
        """Return the schedule of the cells' replications, or of their pilot runs. ``warm_ups`` has each cell's rule."""

        def make(cell: Cell, number: int) -> Task:
            number += _FIRST_PILOT if are_pilots else 0
            seed = cell.loaded.scenario.seed + number
            with_report = self.keep_reports == "all" or (self.keep_reports == "first" and number == 0)
            return task_of(
                cell,
                seed,
                warm_ups[cell.number],
                self._command_of(cell, seed),
                with_report=with_report,
                has_nodes=self.has_nodes,
                is_local=self.is_local,
            )

        def find(task: Task) -> Result | None:
            return results.find(task.key, with_report=task.with_report)

        return Schedule(cells, StoppingRule(_PILOTS) if are_pilots else self._stopping_rule(), make, find)

    def _options(self, axes: list[Axis], warm_up: float | str) -> SweepOptions:
        def command_of(state: CellState, seed: int) -> str:
            return self._command_of(state.cell, seed)

        started = datetime.now(UTC)
        return SweepOptions(
            self.scenario_name or str(self.scenario),
            self.command,
            self.engine,
            warm_up,
            axes,
            self._stopping_rule(),
            started,
            command_of,
            self.has_nodes,
            self.is_local,
        )

    def _stopping_rule(self) -> StoppingRule:
        settings = self.settings
        measures = tuple(settings.measures) or DEFAULT_MEASURES
        most = max(settings.replications, settings.replications_max)
        return StoppingRule(settings.replications, settings.until_half_width, most, measures)

    def _command_of(self, cell: Cell, seed: int) -> str:
        words = ["recarga", "run", self.scenario_name or str(self.scenario)]
        for change in cell.changes:
            words += ["--set", change]
        words += ["--mode", *self._other_mode] if self._other_mode else []
        return shlex.join([*words, "--seed", str(seed)])


def settings_of(scenario: Path, given: dict[str, object]) -> Sweep:
    """Return the scenario's ``sweep`` section, overridden by the options. Raises ``DocumentError``."""
    return load_sweep(scenario).model_copy(update={name: value for name, value in given.items() if value is not None})


def cores() -> int:
    """Return the default number of parallel processes."""
    return usable_cores()


def _growing_points(varied: Sequence[str], scenario: Scenario) -> Iterator[str]:
    """Yield a warning if a sweep looks for the number of nodes at which limits hold, but each node brings more points."""
    if NODES in varied and scenario.slo and scenario.network.points_per_node and scenario.fleet.replay is None:
        yield "each node adds network.points_per_node points; to compare nodes on the same points, set network.points"


def _warm_up_of(pilots: CellState) -> float | None:
    """Return the warm-up of all replications of a cell; None if the cell's pilot runs found no steady state."""
    return common_warm_up_s((result.present for result in pilots.in_order), pilots.cell.loaded.scenario.time.duration_s)


def _usual_warm_up(cells: Sequence[Cell]) -> float | str:
    """Return a common warm-up rule, so that cells are comparable: MSER-5, if all cells can have a steady state."""
    scenarios = [cell.loaded.scenario for cell in cells]
    found = {"none" if is_terminating(scenario) else usual_warm_up(scenario) for scenario in scenarios}
    return found.pop() if len(found) == 1 else "none"


def _without_value(data: Plain, keys: Sequence[str]) -> Plain:
    """Return the data with None at a path."""
    if not keys:
        return None
    if isinstance(data, list):
        return [_without_value(item, keys[1:]) if str(at) == keys[0] else item for at, item in enumerate(data)]
    assert isinstance(data, dict)
    return data | {keys[0]: _without_value(data[keys[0]], keys[1:])}


def _check_length(warm_up: float | str, cells: Sequence[Cell]) -> None:
    """Raise ``BadSweep`` if nothing would be left to measure after the warm-up."""
    shortest_s = min(cell.loaded.scenario.time.duration_s for cell in cells)
    if not isinstance(warm_up, str) and warm_up >= shortest_s:
        raise BadSweep(
            f"warm-up of {numeral(warm_up)} s: expected less than time.duration_s, which is {numeral(shortest_s)} s"
        )


def _link(results: Results, folder: Path, result: Result) -> str | None:
    path = results.report_path(result.key)
    return path.relative_to(folder).as_posix() if path.exists() else None
