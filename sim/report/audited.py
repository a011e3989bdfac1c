"""Audits a run's files and writes the run's report."""

from pathlib import Path

from sim.audit import audit
from sim.measure.recording import SharedReading
from sim.report.build import build_report
from sim.report.files import write_report
from sim.report.model import Report


def audit_and_report(run_dir: Path) -> Report:
    """Audit a run and write its report and tables. Raises ``AuditError`` and ``ReportError``."""
    history = SharedReading()
    promises = audit(run_dir, history.take).to_json()
    report = build_report(run_dir, promises, recording=history.recording)
    write_report(report, run_dir, history.recording)
    return report
