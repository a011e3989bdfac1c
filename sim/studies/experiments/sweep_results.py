"""A sweep as test cases and as a summary for CI systems."""

from pathlib import Path

from sim.measure.run_metadata import FAIL, INVALID, PASS
from sim.report.ci.ci_files import Case, write_ci_files
from sim.report.text_table import Table
from sim.studies.experiments.figures import format_estimate
from sim.studies.experiments.limit_figures import further_tables, limit_table
from sim.studies.experiments.measures import DEFAULT_MEASURES, OF_GOSSIP
from sim.studies.experiments.model import CellRow, SweepReport
from sim.util.wording import count


def write_sweep_results(report: SweepReport, folder: Path) -> None:
    """Write ``junit.xml`` and ``summary.md``, with a test case for the sweep and each setting. Raises ``ReportError``."""
    verdict = report.verdict if report.verdict in (PASS, FAIL) else INVALID
    cases = [_case(cell, report) for cell in report.cells]
    measures = report.leading_measures or report.measured(DEFAULT_MEASURES)
    measures += report.measured(OF_GOSSIP)
    rows = [
        [cell.label, case.verdict, *(format_estimate(measure, cell) for measure in measures)]
        for cell, case in zip(report.cells, cases, strict=True)
    ]
    table = Table("", ["Setting", "Result", *(measure.title for measure in measures)], rows, words=2)
    parts: list[str | Table] = [report.scope or report.explanation, report.answer, table, limit_table(report)]
    parts += further_tables(report)
    parts += (f"Warning: {text}" for text in report.warnings)
    write_ci_files(
        folder, report.name, report.verdict, [Case("sweep", "The sweep", verdict, report.explanation), *cases], parts
    )


def _case(cell: CellRow, report: SweepReport) -> Case:
    """Return a setting's worst result. A sweep may pass although some runs are invalid, because nobody came."""
    for run in cell.runs:
        if run.verdict not in (PASS, INVALID):
            return Case("settings", cell.label, FAIL, f"seed {run.seed}: {run.why_failed}")
    doubts = [*cell.lost, *(run.explanation for run in cell.runs if run.verdict == INVALID)]
    if doubts and report.verdict != PASS:
        return Case("settings", cell.label, INVALID, doubts[0])
    return Case("settings", cell.label, PASS, count(len(cell.runs), "replication"))
