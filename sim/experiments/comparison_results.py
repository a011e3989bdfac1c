"""A comparison as test cases and as a summary for CI systems."""

from pathlib import Path

from sim.errors import ExperimentError, ReportError
from sim.experiments.comparison import WORSE, Comparison
from sim.experiments.comparison_page import result_words
from sim.experiments.figures import format_value
from sim.measure.run_metadata import FAIL, INVALID, PASS
from sim.report.ci_files import Case, case_table, write_ci_files


def results_folder(page: Path) -> Path:
    """Return the folder for a comparison's results. Directly beside the page, they could replace a run's own."""
    return page.with_name(f"{page.stem}-results")


def write_results(found: Comparison, page: Path) -> None:
    """Write ``junit.xml`` and ``summary.md``, with a test case for each figure. Raises ``ExperimentError``."""
    cases = [Case("runs", f"{label}: no new failure", FAIL, why) for label, why in found.newly_broken.items()]
    cases += (Case("runs", f"{label}: valid runs", INVALID, "a run proves nothing") for label in found.proves_nothing)
    for change in sorted(found.changes, key=lambda change: change.verdict != WORSE):
        before = format_value(change.measure, change.before)
        after = format_value(change.measure, change.after)
        name = f"{change.cell}: {change.measure.title}"
        message = f"from {before} to {after}: {result_words(change)}"
        cases.append(Case("figures", name, FAIL if change.verdict == WORSE else PASS, message))
    verdict = FAIL if found.has_regressed else INVALID if found.proves_nothing else PASS
    folder = results_folder(page)
    try:
        folder.mkdir(exist_ok=True)
        write_ci_files(
            folder, "comparison", verdict, cases, [case_table("Figure", cases), *found.notes, *found.warnings]
        )
    except (OSError, ReportError) as error:
        raise ExperimentError(str(error)) from error
