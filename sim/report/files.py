"""Writes ``report.json``, ``report.html``, the results for CI and the tables, and reads ``report.json``."""

from pathlib import Path

import orjson

from sim.errors import ReportError
from sim.measure.recording import Recording
from sim.records.files import read_versioned, replace_file
from sim.report.ci.ci_results import write_ci_results
from sim.report.html import render
from sim.report.model import SCHEMA_VERSION, Report
from sim.report.replay import build_replay
from sim.report.tables.row_tables import write_row_tables
from sim.report.tables.writing import as_parquet, tables
from sim.runs.run_folder import RunFolder


def write_report(report: Report, run_dir: Path, recording: Recording | None = None) -> None:
    """Write all files, each atomically. ``recording`` is the history, if already read. Raises ``ReportError``."""
    folder = RunFolder(run_dir)
    replace_file(folder.report_json, orjson.dumps(report.to_json(), option=orjson.OPT_INDENT_2), ReportError)
    write_ci_results(report, run_dir)
    write_tables(report, run_dir)
    written = sorted(path.name for path in folder.tables.glob("*.csv"))
    page = render(report, written, build_replay(report, run_dir, recording))
    replace_file(folder.report_html, page.encode(), ReportError)


def write_tables(report: Report, run_dir: Path) -> None:
    """Write the tables. Raises ``ReportError``."""
    folder = RunFolder(run_dir)
    try:
        folder.tables.mkdir(exist_ok=True)
    except OSError as error:
        raise ReportError(f"{folder.tables}: cannot be made: {error.strerror}") from error
    for name, content in tables(report).items():
        replace_file(folder.tables / f"{name}.csv", content, ReportError)
        parquet = as_parquet(content)
        if parquet is not None:
            replace_file(folder.tables / f"{name}.parquet", parquet, ReportError)
    write_row_tables(run_dir)


def read_report(run_dir: Path) -> Report:
    """Read ``report.json``. Raises ``ReportError`` if the file is missing, truncated, or of another schema."""
    path = RunFolder(run_dir).report_json
    advice = "; recarga report writes it anew"
    return read_versioned(path, SCHEMA_VERSION, Report.model_validate, ReportError, advice)
