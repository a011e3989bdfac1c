"""Audits a run's files and writes the run's report."""

from pathlib import Path

from sim.audit import audit
from sim.measure.recording import SharedReading
from sim.report.build import build_report
from sim.report.check_runner import run_checks
from sim.report.files import write_report
from sim.report.model import Report


def audit_and_report(run_dir: Path, *, runs_checks: bool = False) -> Report:
    """Audit a run and write its report and tables. Raises ``AuditError``, ``ReportError`` and ``OwnCodeError``.

    The user's own checks are executed only with ``runs_checks``. Otherwise their stored results count.
    """
    history = SharedReading()
    promises = audit(run_dir, history.take).to_json()
    if runs_checks:
        run_checks(run_dir, promises)
    report = build_report(run_dir, promises, recording=history.recording)
    write_report(report, run_dir, history.recording)
    return report
