"""The task and the result of a replication, and the cache of results in the sweep's folder."""

import re
import zlib
from collections.abc import Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from typing import Any

import orjson

from nodes.util.version import VERSION
from sim.errors import ExperimentError
from sim.measure.observations import Observations
from sim.measure.run_metadata import MODEL
from sim.records.files import replace_file
from sim.report.model import Note
from sim.studies.experiments.file_hashes import file_hashes
from sim.studies.experiments.grid import Cell
from sim.studies.experiments.warm_up import WarmUp
from sim.util.statistics.samples import Histogram

RESULT_SCHEMA = 12
"""Version of the results, and part of the cache key.

Raise the version when a measure changes its meaning or a sweep needs more of a result: old results are then computed
again.
"""


@dataclass(frozen=True, slots=True)
class Task:
    """One replication, as plain data for a worker."""

    key: str
    """Cache key of the result: a hash of settings, seed, files and version."""
    cell: int
    """Number of the cell."""
    seed: int
    data: dict[str, Any]
    """The scenario as plain data."""
    warm_up: WarmUp
    command: str
    """Command that repeats this replication alone."""
    with_report: bool = False
    """Whether to keep the report in any case. With nodes, a failed replication's report is always kept."""
    has_nodes: bool = True
    """Whether the run has nodes. A run without nodes uses ``sim.runs.model_run``."""
    is_local: bool = False
    """Whether the run uses node processes on the worker's machine, in wall-clock time."""


def task_of(
    cell: Cell,
    seed: int,
    warm_up: WarmUp,
    command: str,
    *,
    with_report: bool,
    has_nodes: bool = True,
    is_local: bool = False,
) -> Task:
    """Return the task of a cell's replication. Raises ``OSError`` if a file of the scenario cannot be read."""
    loaded = cell.with_seed(seed)
    what = [RESULT_SCHEMA, VERSION, loaded.hash, warm_up, *file_hashes(loaded)]
    if not has_nodes:
        what.append(MODEL)
    if is_local:
        what.append("local")
    key = sha256(orjson.dumps(what)).hexdigest()[:16]
    return Task(key, cell.number, seed, dict(loaded.resolved), warm_up, command, with_report, has_nodes, is_local)


@dataclass(frozen=True, slots=True)
class Result:
    """The result of one replication."""

    key: str
    seed: int
    verdict: str
    """``PASS``, ``FAIL`` or ``INVALID`` as in the run's report; ``MISTAKE`` if an error in the nodes' code ended
    the run.
    """
    explanation: str
    trace_hash: str | None
    scenario_hash: str
    figures: dict[str, float | None]
    histograms: dict[str, Histogram]
    from_s: float
    """Length of the discarded warm-up."""
    settled: bool
    """False if no steady state was found."""
    cpu_s: float
    has_report: bool = False
    report: bytes = field(default=b"", repr=False, compare=False)
    """The HTML report, in transit from the worker. On disk the report is a separate file."""
    margins: dict[str, float | None] = field(default_factory=dict)
    """Distance of each limit's figure to the bound: negative if the limit doesn't hold, None without data."""
    limit_figures: dict[str, float] = field(default_factory=dict)
    """The figure of each limit that has one."""
    currency: str | None = None
    """Currency of the revenue; None: there is no such figure."""
    later_energy_share: float | None = None
    """Share of the energy that was delivered after the end of arrivals; None in results of older versions."""
    notes: list[Note] = field(default_factory=list)
    """Notes on limits and defaults that changed the figures."""
    present: Sequence[float] = ()
    """``vehicles_present`` of a pilot run; empty for other runs."""
    worst_finding: str | None = None
    """The kind of the run's worst finding (``sim.report.findings``); None if the run passed."""
    failures: dict[str, str] = field(default_factory=dict)
    """A sentence for each promise, strict limit and check that has failed, by its name."""
    observations: bytes = field(default=b"", repr=False, compare=False)
    """A load test's observations, in transit from the worker. On disk the observations are a separate file."""

    @property
    def failed(self) -> bool:
        """Whether a promise was broken, a strict limit did not hold, or an error ended the run."""
        return self.verdict in ("FAIL", "MISTAKE")

    def to_json(self) -> dict[str, Any]:
        """Return the result as JSON data, without the HTML report and the observations."""
        return {name: getattr(self, name) for name in _PLAIN} | {
            "histograms": {name: histogram.to_json() for name, histogram in self.histograms.items()},
            "notes": [note.model_dump() for note in self.notes],
        }

    @classmethod
    def from_json(cls, data: dict[str, Any]) -> Result:
        """Return the result of ``to_json``. Raises ``KeyError``, ``TypeError`` or ``ValueError`` for other data."""
        histograms = {str(name): Histogram.from_json(histogram) for name, histogram in data["histograms"].items()}
        plain = {name: data[name] for name in _PLAIN if name in data}  # older versions lack members that have a default
        if not isinstance(plain["figures"], dict) or not isinstance(plain["seed"], int):
            raise TypeError("expected figures and a seed")
        plain["margins"] = dict(data.get("margins", {}))
        return cls(
            **plain,
            histograms=histograms,
            notes=[Note.model_validate(note) for note in data.get("notes", ())],
        )


_PLAIN = [name for name in Result.__dataclass_fields__ if name not in ("histograms", "notes", "report", "observations")]
"""Members of a result that are JSON data as they are."""


_RESULTS = "results"
_REPORTS = "reports"
_OWNER = ".sweep"
"""File among the results that identifies the sweep."""
_NEEDED = "a sweep needs a new or empty folder, or its own"
_RESULT_NAME = re.compile(r"[0-9a-f]{16}\.json")
_SWEEP_NAMES = {_RESULTS, _REPORTS, "sweep.json", "sweep.csv", "sweep.html", "junit.xml", "summary.md"}


class Results:
    """Cache of results in a sweep's folder, one file per replication."""

    def __init__(self, folder: Path, sweep: str | None = None) -> None:
        """Create the folders. Raises ``ExperimentError`` on failure, or if the folder holds anything but a sweep.

        ``sweep`` identifies the sweep that owns the folder. A folder of another sweep is refused.
        """
        self._folder = folder
        owner = folder / _RESULTS / _OWNER
        try:
            if folder.exists() and any(folder.iterdir()) and not self._holds_sweep():
                what = "holds a run, not a sweep" if (folder / "history.jsonl").exists() else "is not empty"
                raise ExperimentError(f"{folder}: {what}; {_NEEDED}")
            if sweep is not None and owner.exists() and owner.read_text() != sweep:
                raise ExperimentError(f"{folder}: holds the sweep of another scenario or mode; {_NEEDED}")
            for name in (_RESULTS, _REPORTS):
                (folder / name).mkdir(parents=True, exist_ok=True)
            if sweep is not None:
                owner.write_text(sweep)
        except OSError as error:
            raise ExperimentError(f"{folder}: cannot be made: {error.strerror}") from error

    def _holds_sweep(self) -> bool:
        """Whether a sweep has made the folder: there are results, or nothing but a sweep's files."""
        results = self._folder / _RESULTS
        reports = self._folder / _REPORTS
        if not (results.is_dir() and reports.is_dir()):
            return False
        names = {entry.name for entry in self._folder.iterdir()}
        return any(_RESULT_NAME.fullmatch(file.name) for file in results.iterdir()) or names <= _SWEEP_NAMES

    def find(self, key: str, *, with_report: bool) -> Result | None:
        """Return the cached result; None if the result is missing or damaged, or a required report is missing."""
        return None if with_report and not self.report_path(key).exists() else read_result(self._folder, key)

    def keep(self, result: Result) -> None:
        """Save a result after its other files, so that a saved result is always complete. Raises ``ExperimentError``."""
        if result.report:
            replace_file(self.report_path(result.key), result.report, ExperimentError)
        if result.observations:
            replace_file(_observations_path(self._folder, result.key), result.observations, ExperimentError)
        replace_file(_result_path(self._folder, result.key), orjson.dumps(result.to_json()), ExperimentError)

    def report_path(self, key: str) -> Path:
        """Return the path of a replication's HTML report. The file exists only if the report was kept."""
        return self._folder / _REPORTS / f"{key}.html"


def read_result(folder: Path, key: str) -> Result | None:
    """Return a result from a sweep's folder; None if the file is missing, truncated or of another version."""
    try:
        result = Result.from_json(orjson.loads(_result_path(folder, key).read_bytes()))
    except OSError, ValueError, KeyError, TypeError, AttributeError:
        return None
    return result if result.key == key else None


def read_observations(folder: Path, key: str) -> Observations | None:
    """Return a replication's observations from a sweep's folder; None if the file is missing or damaged."""
    try:
        return Observations.from_bytes(_observations_path(folder, key).read_bytes())
    except OSError, zlib.error:
        return None


def _observations_path(folder: Path, key: str) -> Path:
    return folder / _RESULTS / f"{key}.observations"


def _result_path(folder: Path, key: str) -> Path:
    return folder / _RESULTS / f"{key}.json"
