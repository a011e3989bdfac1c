"""Audits a run's files and writes the run's report."""

from pathlib import Path
from typing import Any, NamedTuple

from sim.audit import audit
from sim.errors import ReportError
from sim.measure.recording import Recording, SharedReading
from sim.measure.run_metadata import PASS
from sim.report.build import build_report
from sim.report.files import read_report, write_report
from sim.report.model import Report
from sim.report.own_checks.check_runner import run_checks
from sim.report.stamp import stamp_report
from sim.report.verdict import Promise, promises_from
from sim.runs.run_folder import RunFolder


class Audited(NamedTuple):
    """The audit's result as JSON data, and the history as it was read meanwhile."""

    promises: dict[str, Any]
    recording: Recording | None


def audit_run(run_dir: Path) -> Audited:
    """Audit a run. Raises ``AuditError``."""
    history = SharedReading()
    return Audited(audit(run_dir, history.take).to_json(), history.recording)


def challenged(run_dir: Path, audit_result: dict[str, Any]) -> dict[str, Promise]:
    """Return an audit's verdicts, each with the events that the run's report counts as the promise's test.

    Raises ``ReportError`` if the run has no report and can't be measured.
    """
    promises = promises_from(audit_result)
    folder = RunFolder(run_dir)
    if not folder.scenario.exists() or all(promise.verdict != PASS for promise in promises.values()):
        return promises
    try:
        report = read_report(run_dir)
    except ReportError:
        report = build_report(run_dir, audit_result)
    challenges = {name: promise.challenge for name, promise in report.promises.items()}
    return {name: promise.model_copy(update={"challenge": challenges.get(name)}) for name, promise in promises.items()}


def audit_and_report(run_dir: Path, *, runs_checks: bool = False, audited: Audited | None = None) -> Report:
    """Audit a run, unless it is ``audited``, and write its report and tables.

    The user's own checks are executed only with ``runs_checks``. Otherwise their stored results count. Raises
    ``AuditError``, ``ReportError`` and ``OwnCodeError``.
    """
    promises, recording = audited or audit_run(run_dir)
    if runs_checks:
        run_checks(run_dir, promises)
    report = build_report(run_dir, promises, recording=recording)
    write_report(report, run_dir, recording)
    stamp_report(run_dir)
    return report
