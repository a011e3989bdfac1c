"""Plays a scenario in this process, or opens a run folder."""

import os
import shlex
import warnings
from collections.abc import Mapping
from pathlib import Path
from threading import Lock
from typing import Any, Literal

from recarga._errors import Error, ScenarioError, readable_errors
from recarga._finished_run import Run, TemporaryFolder
from recarga._progress import ProgressLine
from recarga._scenarios import ScenarioLike, overrides, scenario_file
from sim.report.audited import audit_and_report
from sim.report.files import read_report
from sim.runs.choice import play_to_end, run_in_mode
from sim.runs.progress import Progress
from sim.runs.run_folder import RunFolder
from sim.scenario.load import LoadedScenario, load_scenario
from sim.util.wording import count

_ONE_AT_A_TIME = Lock()
"""Lock with which runs in several threads take turns, because virtual time replaces ``time.sleep`` and other
functions during a run.
"""


def run(
    scenario: ScenarioLike,
    *,
    seed: int | None = None,
    set: Mapping[str, Any] | None = None,  # noqa: A002 - the name of the command line's option
    mode: Literal["virtual", "model"] = "virtual",
    out: str | os.PathLike[str] | None = None,
    progress: bool = True,
) -> Run:
    """Run and audit a scenario, and return the result. Nothing is printed but a line of progress.

    ``scenario``: a file, the name of a shipped scenario, or a scenario's content: a mapping, or a ``recarga.Scenario``.
    ``seed``: replaces the scenario's seed; the same seed gives the same run.
    ``set``: changes to the scenario, by path: ``{"network.points_per_node": 8}``.
    ``mode``: ``virtual``, with the nodes' own code in virtual time, or ``model``: without nodes, many times faster, for
    questions about chargers and drivers.
    ``out``: the run folder, new or empty; the default is a temporary folder that lives as long as the result.

    Raises ``ScenarioError``, ``Error``, and ``OSError`` for ``out``. Probable mistakes in the scenario are warnings.

    ::

        run = recarga.run("supermarket", seed=7, set={"network.sites.0.chargers.count": 6}, mode="model")
        run.summary["waiting_mean_s"]
    """
    if mode not in ("virtual", "model"):
        raise ScenarioError(f"mode: expected virtual or model, found {mode!r}")
    changes = overrides(set, seed)
    with scenario_file(scenario) as path, readable_errors(str(path) if isinstance(scenario, Mapping) else ""):
        loaded = load_scenario(path, changes)
    temporary = TemporaryFolder() if out is None else None
    name = loaded.scenario.name
    folder = RunFolder.unused(temporary.path / name if temporary is not None else Path(out or ""), name)
    command = _command(folder.scenario if isinstance(scenario, Mapping) else path, changes, mode)
    with readable_errors(), ProgressLine(is_shown=progress) as line:
        _play(loaded, folder, command, mode, line)
        line.show("audit and report")
        report = audit_and_report(folder.path, runs_checks=True)
        finished = Run(folder.path, report, temporary)
        line.end(finished.headline)
    return finished


def _play(loaded: LoadedScenario, folder: RunFolder, command: str, mode: str, line: ProgressLine) -> None:
    def show(progress: Progress) -> None:
        share = f"{progress.civil_s / progress.total_s:.0%}, " if progress.total_s else ""
        line.show(f"{loaded.scenario.name}: {share}{progress.departed:,} of {count(progress.vehicles, 'vehicle')} done")

    planned = run_in_mode(mode, loaded, folder, command, show)
    for message in (*loaded.warnings(mode), *planned.warnings):
        warnings.warn(message, stacklevel=3)
    with _ONE_AT_A_TIME:
        play_to_end(planned)


def _command(scenario: Path, changes: list[str], mode: str) -> str:
    """Return the command that repeats the run."""
    words = ["recarga", "run", str(scenario)]
    for change in changes:
        words += ["--set", change]
    return shlex.join([*words, *([] if mode == "virtual" else ["--mode", mode])])


def open(folder: str | os.PathLike[str]) -> Run:  # noqa: A001 - ``recarga.open``, like ``gzip.open``
    """Return the run in an existing run folder, as written by ``recarga run``. Raises ``Error`` if there is none.

    ::

        recarga.open("runs/rush_hour-20260504T160000Z").vehicles
    """
    path = Path(folder)
    if not RunFolder(path).history.exists():
        raise Error(f"{path}: expected a run folder, with the files that recarga run writes")
    with readable_errors():
        return Run(path, read_report(path) if RunFolder(path).report_json.exists() else audit_and_report(path))
