"""The option ``--control`` of ``recarga run``: the same drivers once more, without concurrency control."""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

from sim.audit import audit
from sim.cli.progress import ProgressDisplay
from sim.cli.terminal import BadOption, CommandError, stopping_in_order
from sim.engine.errors import Deadlock, Livelock, UnhandledError
from sim.errors import ReportError
from sim.files import replace_file
from sim.measure.recording import SharedReading
from sim.report.control import Control
from sim.report.run_files import read_run_files
from sim.report.sequences import violation_diagram
from sim.report.verdict import promises_from
from sim.runs.progress import Progress
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import LoadedScenario, load_scenario
from sim.scenario.schema import Scenario

_CHANGE = "network.strategy=none"
"""All that differs from the run itself."""


def check_control(scenario: Scenario, *, is_virtual: bool) -> None:
    """Raise ``BadOption`` if the run can't have a control run."""
    if not is_virtual or scenario.race is not None:
        raise BadOption("--control is for virtual runs: only simulated nodes can do without concurrency control")
    if scenario.network.strategy == "none":
        raise BadOption("--control: network.strategy is none, so the run has no concurrency control to leave out")


def run_control(
    path: Path, changes: Sequence[str], strategy: str, folder: RunFolder, command: str, *, json: bool
) -> None:
    """Play the control of the run in ``folder``, and write ``control.json``. The other arguments are that run's."""
    loaded = load_scenario(path, [*changes, _CHANGE])
    command = f"{command} --set {_CHANGE}"
    with TemporaryDirectory(prefix="recarga-control-") as name:
        played = RunFolder(Path(name))
        try:
            error = _play(loaded, played, command, json=json)
        except KeyboardInterrupt:
            raise CommandError(
                f"the control run was interrupted; for the run itself: recarga report {folder.path}"
            ) from None
        history = SharedReading()
        promise = promises_from(audit(played.path, history.take, only="P1").to_json())["P1"]
        diagram = violation_diagram(read_run_files(played.path, recording=history.recording), "P1", promise)
    if diagram is not None:
        diagram = replace(diagram, title="The first double booking of the control run")
    control = Control(
        strategy=strategy, double_bookings=promise.double_bookings, diagram=diagram, command=command, error=error
    )
    replace_file(folder.control, control.model_dump_json(indent=2).encode(), ReportError)


def _play(loaded: LoadedScenario, folder: RunFolder, command: str, *, json: bool) -> str | None:
    """Play a control run. Return the error that ended it early, if any: the nodes' code expects no double bookings."""
    with stopping_in_order(), ProgressDisplay(json=json, time_lapse=True) as display:

        def show(progress: Progress) -> None:
            display.show(replace(progress, phase="control run"))

        try:
            VirtualRun(loaded, folder, command, show, is_control=True).play()
        except (UnhandledError, Deadlock, Livelock) as error:
            return type(error).__name__
    return None
