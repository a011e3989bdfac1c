"""A call of ``recarga explore``: plays the seeds, and saves, shrinks and describes the lowest failing seed."""

from collections.abc import Mapping, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from rich.table import Table

from nodes.util.documents import DocumentError
from sim.cli.progress import ExplorationDisplay
from sim.cli.terminal import (
    CommandError,
    ExitCode,
    console,
    say,
    warn,
)
from sim.engine.processes.pool import LocalPool, NewPool
from sim.fleet.fleet import Fleet
from sim.records.history import Json
from sim.report.verdict import PROMISES
from sim.report.wording import count
from sim.runs.run_folder import RunFolder
from sim.scenario.load import LoadedScenario, load_scenario
from sim.scenario.schema import Scenario
from sim.studies.explore.exploration import Plan, Tally, explore_seeds, explore_twice
from sim.studies.explore.failing_run import KeptRun, Shrunk, keep_run, shrink
from sim.studies.explore.one_seed import scenario_data
from sim.studies.explore.outcome import SeedOutcome
from sim.studies.explore.planted import BugResult, BugSearch
from sim.studies.explore.simplify import settings_of
from sim.studies.explore.task import parse_seeds
from sim.studies.explore.workers import Interpreter, Workers
from sim.studies.planted_bugs import CATALOGUE, find
from sim.util.wording import flow_text

_FAILED_SHOWN = 20
_NOT_FAULTS = ("requests", "messages", "vehicles", "commits", "starts", "callbacks", "shared_wh")
_OF_MESSAGES = ("lost", "duplicated", "reordered", "cut")


def summary(tally: Tally) -> list[str]:
    """Return the totals of an exploration: seeds, speed and injected faults."""
    failed = len(tally.failed)
    figures = tally.figures
    shown = ", ".join(map(str, tally.failed[:_FAILED_SHOWN])) + (", …" if failed > _FAILED_SHOWN else "")
    without_audit = f"{tally.times_the_clock_without_audit:,.0f} x without the audit"
    speed = f"{tally.times_the_clock:,.0f} x real time per CPU-second ({without_audit})"
    lines = [
        f"{count(tally.seeds, 'seed')}, {failed:,} failed" + (f" ({shown})" if failed else ""),
        f"{tally.virtual_s / 3_600:,.1f} virtual hours in {tally.cpu_s:,.1f} CPU-seconds: {speed}",
    ]
    if agreed := tally.convergence_ms:
        lines.append(
            f"{count(agreed['views'], 'view')} agreed with their owners after {agreed['p50'] / 1000:.1f} s (median), "
            f"{agreed['p99'] / 1000:.1f} s (99 %), {agreed['max'] / 1000:.1f} s at the most"
        )
    if figures:
        messages = ", ".join(f"{figures[name]:,} {name}" for name in _OF_MESSAGES if figures[name])
        crashes = figures["crash"] + figures["crash_at_commit"] + figures["crash_at_answer"]
        lines.append(
            f"{count(figures['vehicles'], 'vehicle')}, {count(figures['requests'], 'request')}, {figures['commits']:,} commits, "
            f"{figures['messages']:,} messages" + (f" ({messages})" if messages else "")
        )
        lines.append(
            f"{count(crashes, 'crash', 'crashes')}, {count(figures['partition'] + figures['one_way'], 'partition')}; {_others(figures)}"
        )
    if never := [f"“{PROMISES[name].title}”" for name, seeds in tally.unchecked.items() if seeds == tally.seeds]:
        lines.append(f"all promises were checked except {', '.join(never)}, which had NO DATA in every seed")
    if "shared_wh" in figures:
        lines.append(f"stations at sites with a limit delivered {figures['shared_wh'] / 1000:,.0f} kWh")
    return lines


def settings_line(data: Mapping[str, Any]) -> list[str]:
    """Return the settings of the virtual world that a shrunk scenario still needs."""
    virtual = data.get("virtual") or {}
    needed = [f"{name} {flow_text(virtual[name])}" if name in virtual else name for name in settings_of(dict(data))]
    return [f"  required settings: {', '.join(needed)}"] if needed else []


def _others(figures: Mapping[str, int]) -> str:
    injected = {
        name: count for name, count in sorted(figures.items()) if count and name not in _NOT_FAULTS + _OF_MESSAGES
    }
    return ", ".join(f"{name} {count:,}" for name, count in injected.items())


@dataclass(frozen=True, slots=True, kw_only=True)
class Exploring:
    """The options and actions of a call of ``recarga explore``."""

    scenario: Path
    changes: Sequence[str]
    workers: int
    through_api_share: float | None
    planted: str | None
    out: Path | None
    again: str
    """The command line without ``--seeds``."""
    json: bool
    new_pool: NewPool
    slots: int
    """Number of seeds that a pool of ``new_pool`` runs at a time, on this machine or on a cluster.

    A failing seed is always saved and shrunk on this machine, by ``workers`` processes.
    """

    def seeds(self, text: str, *, keep_going: bool, shrink_s: float | None) -> ExitCode:
        """Play the seeds; save, shrink and describe the lowest failing seed. With ``shrink_s`` None, don't shrink."""
        loaded = self._load()
        seeds = parse_seeds(text)
        folder = None if self.out is None else self._folder(loaded, seeds[0])
        plan = Plan(self._data(loaded), seeds, keep_going, self.through_api_share)
        tally = Tally()
        interpreter = Interpreter(planted=self.planted)
        with Workers(self.workers, interpreter) as workers, ExitStack() as stack:
            playing = workers
            if self.new_pool is not LocalPool:
                playing = stack.enter_context(Workers(self.slots, interpreter, self.new_pool))
            try:
                lowest = self._play(plan, playing, tally)
            finally:  # also after an interruption or error
                self._sum_up(tally)
            if lowest is None:
                return ExitCode.PASS
            kept = self._keep(workers, plan, lowest, folder or self._folder(loaded, lowest.seed))
            if shrink_s is not None:
                self._shrink(workers, kept, shrink_s)
        return ExitCode.VIOLATION

    def _play(self, plan: Plan, workers: Workers, tally: Tally) -> SeedOutcome | None:
        """Play the seeds and add up the results. Return the lowest failing seed's outcome. Raises ``WorkerDied``."""
        lowest: SeedOutcome | None = None
        with ExplorationDisplay(json=self.json) as display:
            display.phase("seed", len(plan.seeds), f"seed {plan.seeds[0]}" if len(plan.seeds) == 1 else "")
            for outcome in explore_seeds(plan, workers):
                tally.add(outcome)
                if outcome.failed:
                    display.print(f"seed {outcome.seed}: {outcome.first_failure}")
                    lowest = outcome if lowest is None or outcome.seed < lowest.seed else lowest
                display.step(_so_far(tally), **_of_seed(outcome))
        return lowest

    def planted_bugs(self, text: str | None) -> ExitCode:
        """Search for every planted bug that fits the scenario, and print the table."""
        loaded = self._load()
        seeds = None if text is None else parse_seeds(text)
        search = BugSearch(loaded.resolved, seeds, self.through_api_share, self.slots, self.new_pool)
        network = loaded.scenario.network
        shares_power = network.stations.per_node > 0 and network.power is not None and network.power.has_limit
        needs = _makes_trips(loaded.scenario), network.stations.per_node > 0, shares_power
        bugs = [bug for bug in CATALOGUE if (bug.needs_trips, bug.needs_stations, bug.promise == "P13") == needs]
        has_tariffs = bool(loaded.scenario.tariffs)
        bugs = [bug for bug in (CATALOGUE if has_tariffs else bugs) if bug.needs_tariffs == has_tariffs]
        has_standbys = loaded.scenario.has_standbys
        bugs = [bug for bug in (CATALOGUE if has_standbys else bugs) if ("takeover" in bug.scenario) == has_standbys]
        has_companies = bool(network.companies)
        bugs = [bug for bug in (CATALOGUE if has_companies else bugs) if bug.needs_companies == has_companies]
        has_line = bool(loaded.scenario.asking_classes)
        bugs = [bug for bug in (CATALOGUE if has_line else bugs) if ("line" in bug.scenario) == has_line]
        has_parties = bool(network.parties)
        bugs = [bug for bug in (CATALOGUE if has_parties else bugs) if ("party" in bug.scenario) == has_parties]
        bugs = [bug for bug in bugs if not bug.needs_load]
        found: dict[str, BugResult] = {}
        with ExplorationDisplay(json=self.json) as display, closing(search.run(bugs)) as results:
            display.phase("bug", len(bugs))
            for result in results:
                found[result.name] = result
                if not self.json:
                    display.step(f"{result.name} {'found' if result.found else 'NOT FOUND'}")
        rows = [found[bug.name] for bug in bugs]
        if self.json:
            say(event="result", planted=[result.to_json() for result in rows])
        else:
            console().print(_table(rows))
            console().print(f"{sum(result.found for result in rows)} of {len(rows)} planted bugs found")
        return ExitCode.PASS if all(result.found for result in rows) else ExitCode.VIOLATION

    def twice(self, text: str, python: str | None) -> ExitCode:
        """Play every seed twice and compare the hashes."""
        loaded = self._load()
        seeds = parse_seeds(text)
        plan = Plan(self._data(loaded), seeds, through_api_share=self.through_api_share)
        differing: list[int] = []
        with (
            ExplorationDisplay(json=self.json) as display,
            closing(explore_twice(plan, self.slots, python, self.planted, self.new_pool)) as playings,
        ):
            display.phase("playing", 2 * len(seeds))
            for played in playings:
                if not played.same:
                    differing.append(played.outcome.seed)
                    display.print(f"seed {played.outcome.seed}: the second run differs")
                display.step(
                    f"{len(differing)} differ", **_of_seed(played.outcome), round=played.round, same=played.same
                )
        if self.json:
            say(event="result", seeds=len(seeds), differing=sorted(differing))
        else:
            console().print(f"{len(differing)} of {len(seeds)} differ")
        return ExitCode.VIOLATION if differing else ExitCode.PASS

    def _load(self) -> LoadedScenario:
        loaded = load_scenario(self.scenario, self.changes)
        if self.through_api_share and loaded.scenario.network.companies:
            message = "doesn't work with --through-api-share, because simulated nodes have no keys"
            raise DocumentError([loaded.problem(("network", "companies"), message, on_key=True)])
        city = Fleet(loaded.scenario, loaded.problem).city  # reads the files that the scenario names
        warn([*loaded.warnings(), *city.warnings], json=self.json)
        return loaded

    def _data(self, loaded: LoadedScenario) -> Json:
        """Return the scenario as plain data, with the settings that provoke the planted bug."""
        return loaded.resolved if self.planted is None else find(self.planted).provoked_in(loaded.resolved)

    def _folder(self, loaded: LoadedScenario, seed: int) -> RunFolder:
        try:
            return RunFolder.unused(self.out, f"{loaded.scenario.name}-seed{seed}")
        except FileExistsError as error:
            raise CommandError(str(error)) from error

    def _sum_up(self, tally: Tally) -> None:
        if self.json:
            say(event="summary", **tally.to_json())
            return
        for line in summary(tally):
            console().print(line)

    def _keep(self, workers: Workers, plan: Plan, failed: SeedOutcome, folder: RunFolder) -> KeptRun:
        """Play the failing seed again, into a run folder."""
        command = f"{self.again} --seeds {failed.seed}"
        kept = keep_run(workers, failed.seed, scenario_data(plan.task(failed.seed)), folder.path, command)
        same = kept.outcome.same_as(failed)
        if self.json:
            say(event="failure", folder=str(folder.path), same=same, **failed.to_json())
            return kept
        console().print(f"seed {failed.seed} fails: {failed.first_failure}")
        console().print(f"  its run is in {folder.path}; replay it: recarga replay {folder.path}")
        for line in _file_lines(folder.path):
            console().print(line)
        if not same:
            console().print(
                f"  a second run differs (trace hash {kept.outcome.trace_hash}): the run is not deterministic"
            )
        return kept

    def _shrink(self, workers: Workers, kept: KeptRun, for_s: float) -> None:
        if not kept.outcome.failed:
            return
        if not self.json:
            console().print("shrinking …")
        small = shrink(workers, kept, kept.outcome.signatures[0], f"{self.again} --seeds {kept.outcome.seed}", for_s)
        if self.json:
            sizes = {"before": kept.sizes(), "after": small.run.sizes()}
            say(
                event="shrunk",
                folder=str(small.run.folder),
                tries=small.tries,
                **sizes,
                story=small.story,
                is_cut_short=small.is_cut_short,
            )
            return
        for line in shrunk_lines(kept, small):
            console().print(line)


def _so_far(tally: Tally) -> str:
    hours = tally.virtual_s / 3_600
    return (
        f"{len(tally.failed)} failed, {hours:,.1f} virtual h, {tally.times_the_clock:,.0f} x real time per CPU-second"
    )


def _of_seed(outcome: SeedOutcome) -> dict[str, Any]:
    return {
        "seed": outcome.seed,
        "verdict": outcome.verdict,
        "trace_hash": outcome.trace_hash,
        "failure": outcome.first_failure if outcome.failed else None,
        "virtual_s": round(outcome.virtual_s, 3),
        "cpu_s": round(outcome.cpu_s, 3),
    }


def shrunk_lines(kept: KeptRun, small: Shrunk) -> list[str]:
    """Return lines with the size of the shrunk scenario, the replay command, and the timeline of the failure."""
    before = kept.sizes()
    after = small.run.sizes()
    sizes = ", ".join(f"{name} {before[name]:,.0f} -> {after[name]:,.0f}" for name in before)
    folder = small.run.folder
    return [
        f"  shrunk in {count(small.tries, 'try', 'tries')}: {sizes}",
        *(
            ["  the time or the tries ran out, so a smaller run may exist; see --shrink-s"]
            if small.is_cut_short
            else []
        ),
        *settings_line(small.run.data),
        f"  the smallest run is in {folder}; replay it: recarga replay {folder}",
        *_file_lines(folder),
        "",
        *small.story,
    ]


def _file_lines(folder: Path) -> list[str]:
    """Return lines with the paths of a failing run's report and of the nodes' log, as far as these files have content."""
    run = RunFolder(folder)
    files = {"see what happened": run.report_html, "the nodes' log": run.nodes / "nodes.log"}
    return [f"  {words}: {path}" for words, path in files.items() if path.is_file() and path.stat().st_size]


def _table(rows: Sequence[BugResult]) -> Table:
    table = Table("bug", "promise", "seeds", "budget", "CPU s", "found", "broke", box=None)
    for result in rows:
        found = "yes" if result.found else "NO"
        broke = result.error.splitlines()[0] if result.error else ", ".join(result.broke[:3])
        numbers = (str(result.seeds), str(result.budget_seeds), f"{result.cpu_s:.1f}")
        table.add_row(result.name, result.promise, *numbers, found, broke)
    return table


def _makes_trips(scenario: Scenario) -> bool:
    return any(vehicle_class.trip_share > 0 for vehicle_class in scenario.fleet.classes)
