"""Reads the folder of a run or a sweep as one side of a comparison."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from nodes.util.documents import DocumentError
from sim.audit import audit
from sim.errors import ExperimentError, MeasureError, ReportError
from sim.measure.load_samples import load_hash
from sim.measure.observations import Observations, observe
from sim.measure.run_metadata import MODEL, VIRTUAL
from sim.records.history import select_history
from sim.report.answers import failures_of
from sim.report.build import report_of
from sim.report.model import Report
from sim.report.run_files import read_run_files
from sim.report.stamp import stamped_report
from sim.runs.run_folder import RunFolder
from sim.scenario.load import load_scenario
from sim.studies.experiments.grid import yaml_text
from sim.studies.experiments.measures import DECIDED, DOUBLE_BOOKINGS, Measure
from sim.studies.experiments.measuring import measure, records_of
from sim.studies.experiments.model import CellRow, RunRow, SweepReport
from sim.studies.experiments.page import JSON_FILE, read_sweep
from sim.studies.experiments.replication import read_observations, read_result
from sim.studies.experiments.schedule import pooled_percentile
from sim.studies.experiments.summary import label_of
from sim.studies.gate.judging import Played

_FAILED = ("FAIL", "MISTAKE")
_INVALID = "INVALID"
_IGNORED_KEYS = ("seed", "sweep", "slo")
"""Keys of a scenario that don't change the load on the nodes, or differ between replications."""


@dataclass(frozen=True, slots=True)
class Side:
    """One side of a comparison: the runs of one setting (a cell of a sweep, or a single run)."""

    label: str
    runs: list[RunRow]
    pooled: dict[str, float] = field(default_factory=dict)
    """A sweep's figures over all replications, by name; empty for a single run."""
    scenario: dict[str, str] = field(default_factory=dict)
    """A single run's scenario values, by path; empty for a sweep."""
    folder: Path | None = None
    """The sweep's folder; None for a single run."""
    has_nodes: bool = True
    mode: str = VIRTUAL
    vehicles: int = 0
    """Number of vehicles of a single run; 0 for a sweep."""
    version: str = ""
    """The version of Recarga that played the runs."""
    is_of_passed_sweep: bool = False
    """Whether the runs belong to a sweep that passed, which a sweep may do although nobody came in some runs."""
    load_s: float | None = None
    """The runs' ``time.duration_s``; None for a sweep of an older version."""
    scale: float = 1.0
    """The ``time.scale`` at which the runs were played."""
    is_load_test: bool = False
    """Whether the runs have load reports."""
    report: Report | None = None
    observed: Observations | None = None
    """The report and the observations of a load test's single run."""
    load_hashes: frozenset[str] = frozenset()
    """Hashes of the load that the runs' scenario asks for, with and without names; empty if a sweep has none."""
    source: Path = Path()
    """The folder of the run or the sweep, as the user has named it."""

    @property
    def is_real(self) -> bool:
        """Whether real processes answered the requests."""
        return self.mode not in (VIRTUAL, MODEL)

    def percentile(self, what: Measure, seeds: Sequence[int]) -> float | None:
        """Return a percentile over the pooled values of the replications with these seeds.

        Return None if the distributions are not known, because the result files are of an older version, or were
        removed.
        """
        if seeds == list(values_by_seed(self.runs, what.name)) and what.name in self.pooled:
            return self.pooled[what.name]
        if self.folder is None:
            return None
        found = [read_result(self.folder, run.key) for run in self.runs if run.seed in seeds]
        results = [result for result in found if result is not None]
        return pooled_percentile(what, results) if len(results) == len(found) else None

    def has_load_of(self, other: Side) -> bool:
        """Whether both sides were asked for the same load. The names of classes don't count."""
        return self.scale == other.scale and not self.load_hashes.isdisjoint(other.load_hashes)

    def played(self) -> Played | None:
        """Return a load test as the gate needs it; None if a sweep lacks observations."""
        runs = sorted(self.runs, key=lambda run: run.seed)
        found = [self.observed] if self.folder is None else [read_observations(self.folder, run.key) for run in runs]
        observed = [one for one in found if one is not None]
        if not observed or len(observed) < len(found) or self.load_s is None:
            return None
        return Played(observed, round(sum(values_by_seed(runs, DOUBLE_BOOKINGS).values())), self.load_s)

    def of_seeds(self, seeds: Collection[int] | None) -> Side:
        """Return the side with only the replications of these seeds; with all replications if ``seeds`` is None."""
        runs = [run for run in self.runs if seeds is None or run.seed in seeds]
        return self if len(runs) == len(self.runs) else replace(self, runs=runs, pooled={})

    @property
    def currency(self) -> str | None:
        """Currency of the runs' revenue; None if no run has a revenue, or if the currencies differ."""
        found = {run.currency for run in self.runs} - {None}
        return found.pop() if len(found) == 1 else None

    @property
    def failed(self) -> dict[int, RunRow]:
        """Failed runs by seed: a promise was broken, a strict limit did not hold, or an error ended the run."""
        return {run.seed: run for run in self.runs if run.verdict in _FAILED}

    @property
    def invalid(self) -> int:
        """Number of runs whose verdict is ``INVALID``, unless their sweep has passed."""
        return 0 if self.is_of_passed_sweep else sum(run.verdict == _INVALID for run in self.runs)

    def newly_failed(self, before: Side) -> RunRow | None:
        """Return the first failing run whose seed passed before. If no run failed before, any failing run counts."""
        passed = {run.seed for run in before.runs} - set(before.failed)
        new = (run for seed, run in sorted(self.failed.items()) if seed in passed or not before.failed)
        return next(new, None)

    def why_newly_broken(self, before: Side) -> str:
        """Return why a run newly fails, or else, in a load test, what newly fails in a run that failed before too."""
        if (run := self.newly_failed(before)) is not None:
            return run.why_failed
        known = {name for run in before.runs for name in run.failures}
        new = (words for run in self.runs for name, words in run.failures.items() if name not in known)
        return next(new, "") if known and self.is_load_test else ""


def is_sweep(folder: Path) -> bool:
    """Whether a folder holds the report of a sweep."""
    return (folder / JSON_FILE).exists()


def sides(folder: Path) -> dict[str, Side]:
    """Return the settings in a folder by name; a run has a single setting. Raises ``ExperimentError``."""
    if is_sweep(folder):
        report = read_sweep(folder)
        return {label_of(cell.settings): _cell_side(cell, folder, report) for cell in report.cells}
    if not RunFolder(folder).history.exists():
        raise ExperimentError(f"{folder}: holds neither a run (history.jsonl) nor a sweep ({JSON_FILE})")
    try:
        return {"": _run_side(folder)}
    except (MeasureError, ReportError, OSError) as error:
        raise ExperimentError(str(error)) from error
    except DocumentError as error:
        raise ExperimentError(str(error.problems[0])) from error


def _cell_side(cell: CellRow, folder: Path, report: SweepReport) -> Side:
    pooled = {name: estimate.value for name, estimate in cell.estimates.items()}
    return Side(
        cell.label,
        cell.runs,
        pooled,
        folder=folder,
        has_nodes=report.has_nodes,
        mode=report.mode,
        version=report.versions.get("recarga", ""),
        is_of_passed_sweep=report.verdict == "PASS",
        load_s=cell.load_s,
        scale=cell.scale,
        is_load_test=DECIDED in cell.estimates,
        load_hashes=frozenset({cell.load_hash, cell.nameless_load_hash}) - {""},
        source=folder,
    )


def _run_side(folder: Path) -> Side:
    files = read_run_files(folder)
    begin = files.recording.begin
    report = stamped_report(folder) or report_of(files, audit(folder).to_json(), optimum=False)
    records = records_of(files)
    measured = measure(records)
    is_load_test = report.kind == "load"
    if is_load_test:
        measured.add_report(report)
    run = RunRow(
        seed=begin.seed,
        verdict=report.verdict,
        explanation=report.explanation,
        trace_hash=None,
        from_s=0.0,
        settled=True,
        report=None,
        command=begin.command,
        figures=measured.figures,
        currency=measured.currency,
        warnings={note.key: note.text for note in report.notes if note.is_warning},
        failures=failures_of(report),
    )
    resolved = load_scenario(RunFolder(folder).scenario).resolved
    played = {name: value for name, value in resolved.items() if name not in _IGNORED_KEYS}
    fates = select_history(files.folder.history, ("fate",))
    observed = (
        observe(files.scenario, files.recording, files.propagation, report.usage, fates) if is_load_test else None
    )
    return Side(
        begin.name,
        [run],
        scenario=dict(_flat("", played)),
        has_nodes=begin.has_nodes,
        mode=begin.mode,
        vehicles=len(records.vehicles),
        version=begin.versions.get("recarga", ""),
        load_s=files.scenario.time.duration_s,
        scale=begin.scale,
        is_load_test=is_load_test,
        report=report if is_load_test else None,
        observed=observed,
        load_hashes=frozenset({load_hash(files.scenario), load_hash(files.scenario, has_names=False)}),
        source=folder,
    )


def _flat(path: str, value: Any) -> Iterator[tuple[str, str]]:
    """Yield every value of a scenario with its path."""
    if isinstance(value, dict):
        for name, member in value.items():
            yield from _flat(f"{path}.{name}" if path else str(name), member)
    else:
        yield path, yaml_text(value)


def values_by_seed(runs: Sequence[RunRow], name: str) -> dict[int, float]:
    """Return a figure of the runs that have a value for the figure, in the order of their seeds."""
    return {
        run.seed: value
        for run in sorted(runs, key=lambda run: run.seed)
        if (value := run.figures.get(name)) is not None
    }
