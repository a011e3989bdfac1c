"""Plays a control run and audits it for double bookings, in the calling process or in a worker process.

A control run repeats a scenario without concurrency control, to show that its drivers really race for points.
"""

import gc
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from nodes.errors import RecargaError
from nodes.util.infrequent_gc import GC_THRESHOLDS
from sim.audit import audit
from sim.engine.errors import Deadlock, Livelock, UnhandledError
from sim.engine.processes.child import exit_with_parent, serve
from sim.errors import LaboratoryError
from sim.measure.recording import SharedReading
from sim.report.control.comparison import Control
from sim.report.run_files import read_run_files
from sim.report.sequences import violation_diagram
from sim.report.verdict import promises_from
from sim.runs.progress import OnProgress
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario

_CHANGE = "network.strategy=none"
"""The only setting in which a control run differs from the main run."""


def play_control(
    path: Path, changes: Sequence[str], strategy: str, command: str, scratch: Path, on_progress: OnProgress
) -> bytes:
    """Play the control run of a scenario in the folder ``scratch``, and return the content of ``control.json``.

    ``changes``, ``strategy`` and ``command`` describe the main run.
    """
    loaded = load_scenario(path, [*changes, _CHANGE])
    command = f"{command} --set {_CHANGE}"
    error = None
    try:
        VirtualRun(loaded, RunFolder(scratch), command, on_progress, is_control=True).play()
    except (UnhandledError, Deadlock, Livelock) as ending:  # the nodes' code doesn't expect double bookings
        error = type(ending).__name__

    history = SharedReading()
    promise = promises_from(audit(scratch, history.take, only="P1").to_json())["P1"]
    diagram = violation_diagram(read_run_files(scratch, recording=history.recording), "P1", promise)
    if diagram is not None:
        diagram = replace(diagram, title="The first double booking of the control run")
    control = Control(
        strategy=strategy, double_bookings=promise.double_bookings, diagram=diagram, command=command, error=error
    )
    return control.model_dump_json(indent=2).encode()


def run_worker() -> None:
    """Run the worker process. The worker's request holds the arguments of ``play_control``, without ``on_progress``."""
    exit_with_parent()
    gc.set_threshold(*GC_THRESHOLDS)
    gc.freeze()
    serve(_play_in_worker)


def _play_in_worker(path: Path, changes: Sequence[str], strategy: str, command: str, scratch: Path) -> bytes:
    try:
        return play_control(path, changes, strategy, command, scratch, lambda _progress: None)
    except (LaboratoryError, RecargaError) as error:
        raise LaboratoryError(str(error)) from None  # not every subclass can be pickled for the parent
