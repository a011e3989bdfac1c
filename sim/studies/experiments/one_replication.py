"""Runs, audits and measures one replication."""

import gc
import time
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from sim.audit import audit
from sim.errors import ExperimentError, LaboratoryError, OwnCodeError
from sim.measure.observations import observe
from sim.measure.recording import SharedReading
from sim.records.history import select_history
from sim.report.answers import failures_of
from sim.report.build import report_of
from sim.report.findings import Finding
from sim.report.html import render
from sim.report.own_checks.check_runner import run_checks
from sim.report.replay import build_replay
from sim.report.run_files import read_run_files
from sim.runs.choice import play_to_end, run_in_mode
from sim.runs.run_folder import RunFolder
from sim.scenario.load import LoadedScenario, scenario_from_data
from sim.studies.experiments.margins import limit_results
from sim.studies.experiments.measuring import Measured, measure, records_of
from sim.studies.experiments.replication import Result, Task

MISTAKE = "MISTAKE"


def play(task: Task) -> Result:
    """Run a task in a temporary folder. Raises ``DocumentError`` for an invalid scenario."""
    started_s = time.process_time()
    loaded = scenario_from_data(task.data, f"seed {task.seed}")
    try:
        with TemporaryDirectory(prefix="recarga-", ignore_cleanup_errors=True) as path:
            return _played(task, loaded, RunFolder(Path(path)), started_s)
    finally:
        gc.collect()  # frees reference cycles, so that thousands of runs in one process don't accumulate them


def _played(task: Task, loaded: LoadedScenario, folder: RunFolder, started_s: float) -> Result:
    mode = "virtual" if task.has_nodes else "model"
    try:
        play_to_end(run_in_mode("local" if task.is_local else mode, loaded, folder, task.command, lambda _: None))
    except LaboratoryError as error:
        # A process that didn't start, or a mistake in the user's code, says nothing about the setting, and must not be kept as its result.
        if task.is_local or isinstance(error, OwnCodeError):
            raise ExperimentError(str(error)) from None
        nothing = Measured(0.0, settled=True, figures={})
        words = f"{type(error).__name__}: {error}"
        findings = [Finding("error_in_nodes", words)]
        return _result(task, loaded, nothing, started_s, findings, verdict=MISTAKE, explanation=words, trace_hash=None)
    history = SharedReading()
    promises = audit(folder.path, history.take).to_json()
    if loaded.scenario.checks:
        run_checks(folder.path, promises)
    files = read_run_files(folder.path, recording=history.recording)
    report = report_of(files, promises, optimum=False)
    page = b""
    # without nodes a run fails only by limits, which is a result like any other, and its report has nothing to explain
    if task.with_report or ((task.has_nodes or report.checks) and report.verdict != "PASS"):
        page = render(report, replay=build_replay(report, folder.path, files.recording)).encode()
    records = records_of(files)
    found = measure(records, task.warm_up)
    if task.has_nodes:
        found.add_report(report)
    fates = list(select_history(folder.history, ("fate",)))
    limits = limit_results(report.slo, files, records, found.from_s, fates)
    members: dict[str, Any] = {
        "margins": limits.margins,
        "limit_figures": limits.figures,
        "verdict": report.verdict,
        "explanation": report.explanation,
        "trace_hash": report.run.trace_hash,
        "failures": failures_of(report),
    }
    if report.kind == "load":
        observed = observe(files.scenario, files.recording, files.propagation, report.usage, fates)
        members["observations"] = observed.to_bytes()
    return _result(task, loaded, found, started_s, report.findings, **members, notes=report.notes, report=page)


def _result(
    task: Task, loaded: LoadedScenario, found: Measured, started_s: float, findings: list[Finding], **members: Any
) -> Result:
    return Result(
        key=task.key,
        seed=task.seed,
        scenario_hash=loaded.hash,
        figures=found.figures,
        histograms=found.histograms,
        currency=found.currency,
        later_energy_share=found.later_energy_share,
        present=found.present,
        from_s=found.from_s,
        settled=found.settled,
        cpu_s=time.process_time() - started_s,
        has_report=bool(members.get("report")),
        worst_finding=findings[0].kind if findings else None,
        **members,
    )
