"""Repeats a virtual run from its folder. The repetition must be identical, callback by callback."""

from dataclasses import dataclass
from functools import partial
from itertools import zip_longest
from pathlib import Path
from tempfile import TemporaryDirectory

import orjson

from nodes.util.documents import DocumentError
from sim.errors import MeasureError, ReplayError
from sim.measure.databases import read_databases
from sim.records.history import HistoryError, Json, read_history
from sim.runs.run_folder import RunFolder
from sim.scenario.load import LoadedScenario, load_scenario
from sim.scenario.own_code import with_code_files
from sim.studies.explore.outcome import OUTCOME_FILE, Mistake, SeedOutcome
from sim.studies.explore.task import Task
from sim.studies.explore.workers import Interpreter, Workers
from sim.studies.planted_bugs import CATALOGUE

_MAY_DIFFER = ("command", "started_ms", "versions", "scenario_hash")
"""Members of the history's first record that depend on when, where and how the run was made.

``read_recorded`` checks the hash.
"""


@dataclass(frozen=True, slots=True)
class RecordedRun:
    """A run as recorded in its folder."""

    folder: RunFolder
    loaded: LoadedScenario
    seed: int
    planted: str | None
    """Name of the planted bug, if any."""
    trace_hash: str | None
    """Hash of all callbacks of the run; None if an error ended the run."""
    mistake: Mistake | None
    version: str | None = None
    """The version of Recarga that made the run."""
    python: str | None = None
    """The version of Python that made the run."""


@dataclass(frozen=True, slots=True)
class Difference:
    """The first line in which two histories differ; None: the line is missing."""

    number: int
    """Line number, from 1."""
    recorded: str | None
    replayed: str | None


@dataclass(frozen=True, slots=True)
class ReplayResult:
    """Result of a replay."""

    recorded: RecordedRun
    outcome: SeedOutcome
    difference: Difference | None
    """The first difference between the histories, or None."""

    @property
    def same(self) -> bool:
        """Whether the runs were identical, or ended with the same error."""
        same_end = self.outcome.trace_hash == self.recorded.trace_hash and self.outcome.mistake == self.recorded.mistake
        return same_end and self.difference is None


def read_recorded(path: Path) -> RecordedRun:
    """Read and check a run folder. Raises ``ReplayError``, in one line, if files are missing, truncated, or not from a
    virtual run.
    """
    folder = RunFolder(path)
    if not path.is_dir():
        raise ReplayError(f"{path}: {'is no folder' if path.exists() else 'there is no such folder'}")
    # 1. The history: complete, from a virtual run, with a bug that this version has.
    try:
        lines = list(read_history(folder.history))
    except HistoryError as error:
        raise ReplayError(str(error)) from error
    written = folder.history.read_bytes()
    if lines and not written.endswith(b"\n"):
        number = written.count(b"\n") + 1
        raise ReplayError(f"{folder.history}:{number}: the last line is incomplete: the history was truncated")
    begin = _value(lines, 0, "begin")
    end = _value(lines, -1, "end")
    if begin is None:
        raise ReplayError(f"{folder.history}:1: expected the 'begin' record of a run")
    if begin.get("mode") != "virtual":
        mode = begin.get("mode")
        raise ReplayError(f"{folder.history}:1: a {mode} run has no trace hash; only virtual runs can be replayed")
    planted = begin.get("planted")
    if planted not in (None, *(bug.name for bug in CATALOGUE)):
        raise ReplayError(f"{folder.history}:1: planted: this version has no such bug: {planted!r}")
    # 2. The end: a run without an 'end' record is complete only if an error ended it, which outcome.json describes.
    mistake = None if end is not None else _mistake(path / OUTCOME_FILE)
    if end is None and mistake is None:
        raise ReplayError(
            f"{folder.history}:{len(lines)}: the history has no 'end' record: it was truncated, or the run was killed"
        )
    # 3. The scenario: unchanged since the run.
    loaded = _scenario(folder)
    if begin.get("scenario_hash") not in (None, loaded.hash):
        raise ReplayError(f"{folder.scenario}: has the hash {loaded.hash}, the run's was {begin['scenario_hash']}")
    if "cpu" not in begin and loaded.scenario.virtual.cpu != "none":  # of a version in which computing took no time
        loaded = load_scenario(folder.scenario, ["virtual.cpu=none"])
    trace_hash = (end or {}).get("trace_hash")
    if end is not None and not isinstance(trace_hash, str):
        raise ReplayError(f"{folder.history}:{len(lines)}: the last line has no trace_hash")
    if end is not None:
        _check_databases(folder, loaded)
    versions = begin["versions"] if isinstance(begin.get("versions"), dict) else {}
    version = versions.get("recarga")
    python = versions.get("python")
    return RecordedRun(folder, loaded, loaded.scenario.seed, planted, trace_hash, mistake, version, python)


def replay(recorded: RecordedRun) -> ReplayResult:
    """Repeat a run in a new process with the same planted bug. Raises ``WorkerDied``."""
    with TemporaryDirectory(prefix="recarga-") as path, Workers(1, Interpreter(planted=recorded.planted)) as workers:
        resolved = with_code_files(recorded.loaded.resolved, partial(_kept_code, recorded.folder))
        task = Task(recorded.seed, resolved, swarm=False, folder=path, cpu_limit_s=None, wall_limit_s=None)
        ((_, outcome),) = workers.play([task])
        return ReplayResult(recorded, outcome, first_difference(recorded.folder.history, RunFolder(Path(path)).history))


def _kept_code(folder: RunFolder, file: Path) -> Path:
    """Return a run's copy of a file with the user's code. A run of an older version has no copy."""
    copy = folder.copy_of(file).absolute()
    return copy if copy.is_file() else file


def first_difference(recorded: Path, replayed: Path) -> Difference | None:
    """Return the first difference between two histories, ignoring when, where and how the runs were made."""
    with recorded.open("rb") as one, replayed.open("rb") as other:
        for number, (left, right) in enumerate(zip_longest(one, other), 1):
            # only the first record has members that may differ
            if left != right and (number > 1 or _comparable(left) != _comparable(right)):
                return Difference(number, _text(left), _text(right))
    return None


def _scenario(folder: RunFolder) -> LoadedScenario:
    try:
        return load_scenario(folder.scenario)
    except DocumentError as error:
        raise ReplayError(str(error.problems[0])) from error


def _check_databases(folder: RunFolder, loaded: LoadedScenario) -> None:
    """Check that the nodes' databases are complete. The replay doesn't need the databases, but debugging does."""
    try:
        read_databases(folder.nodes, loaded.scenario.network.node_ids)
    except MeasureError as error:
        raise ReplayError(str(error)) from error


def _mistake(path: Path) -> Mistake | None:
    """Return the error that ended the run, from the outcome that the exploration saved."""
    try:
        return SeedOutcome.from_json(orjson.loads(path.read_bytes())).mistake
    except OSError, ValueError, KeyError, TypeError:
        return None


def _value(lines: list[Json], place: int, f: str) -> Json | None:
    """Return the value of a record of the run itself; None if the line is another record."""
    if not lines or lines[place]["process"] != "run" or lines[place]["f"] != f:
        return None
    value = lines[place].get("value")
    return value if isinstance(value, dict) else None


def _comparable(line: bytes | None) -> Json | None:
    """Return the first record without the members that may differ."""
    if line is None:
        return None
    found: Json = orjson.loads(line)
    value = {name: member for name, member in found["value"].items() if name not in _MAY_DIFFER}
    return found | {"value": value}


def _text(line: bytes | None) -> str | None:
    return None if line is None else line.decode(errors="replace").rstrip("\n")
