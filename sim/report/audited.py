"""Audits a run's files and writes the run's report."""

from pathlib import Path
from typing import Any, NamedTuple

from sim.audit import audit
from sim.measure.recording import Recording, SharedReading
from sim.report.build import build_report
from sim.report.check_runner import run_checks
from sim.report.files import write_report
from sim.report.model import Report


class Audited(NamedTuple):
    """The audit's result as JSON data, and the history as it was read meanwhile."""

    promises: dict[str, Any]
    recording: Recording | None


def audit_run(run_dir: Path) -> Audited:
    """Audit a run. Raises ``AuditError``."""
    history = SharedReading()
    return Audited(audit(run_dir, history.take).to_json(), history.recording)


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
    return report
