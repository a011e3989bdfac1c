"""A comparison as test cases and as a summary for CI systems."""

from collections.abc import Iterable, Iterator
from pathlib import Path

from sim.errors import ExperimentError, ReportError
from sim.measure.run_metadata import FAIL, INVALID, PASS
from sim.report.ci.ci_files import Case, case_table, write_ci_files
from sim.report.text_table import Table
from sim.studies.experiments.changes import WORSE, Change
from sim.studies.experiments.comparison import Comparison, ComparisonOutcome
from sim.studies.experiments.comparison_page import result_words
from sim.studies.experiments.figures import format_value
from sim.studies.experiments.load_comparison_page import change_words, load_sentences, main_table
from sim.studies.experiments.prediction import prediction_notes, prediction_table

_VERDICTS = {ComparisonOutcome.WORSE: FAIL, ComparisonOutcome.INVALID: INVALID}


def results_folder(page: Path) -> Path:
    """Return the folder for a comparison's results. Directly beside the page, they could replace a run's own."""
    return page.with_name(f"{page.stem}-results")


def write_results(found: Comparison, page: Path) -> None:
    """Write ``junit.xml`` and ``summary.md``, with a test case for each figure or harm. Raises ``ExperimentError``."""
    cases = [Case("runs", f"{label}: no new failure", FAIL, why) for label, why in found.newly_broken.items()]
    cases += (
        Case("runs", f"{label}: valid runs", INVALID, " ".join(found.invalid_runs)) for label in found.proves_nothing
    )
    parts: list[str | Table]
    if found.is_of_load_tests:
        sentences = load_sentences(found)
        cases.append(
            Case("runs", "The comparison", _VERDICTS.get(found.outcome, PASS), f"{found.outcome}: {sentences[0]}")
        )
        cases += (
            Case("harms", f"{change.cell}: {change.measure.title}", FAIL, change_words(found, change))
            for change in found.regressions
        )
        parts = [*sentences, main_table(found)]
    else:
        cases += _figure_cases(found.changes)
        parts = [prediction_table(found), *prediction_notes(found), case_table("Figure", cases)]
    folder = results_folder(page)
    try:
        folder.mkdir(exist_ok=True)
        write_ci_files(folder, "comparison", found.outcome, cases, [*parts, *found.notes, *found.warnings])
    except (OSError, ReportError) as error:
        raise ExperimentError(str(error)) from error


def _figure_cases(changes: Iterable[Change]) -> Iterator[Case]:
    """Yield a test case for each figure, the worse ones first."""
    for change in sorted(changes, key=lambda change: change.verdict != WORSE):
        before = format_value(change.measure, change.before)
        after = format_value(change.measure, change.after)
        message = f"from {before} to {after}: {result_words(change)}"
        verdict = FAIL if change.verdict == WORSE else PASS
        yield Case("figures", f"{change.cell}: {change.measure.title}", verdict, message)
