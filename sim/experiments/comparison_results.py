"""A comparison as test cases and as a summary for CI systems."""

from collections.abc import Iterable, Iterator
from pathlib import Path

from sim.errors import ExperimentError, ReportError
from sim.experiments.changes import WORSE, Change
from sim.experiments.comparison import Comparison
from sim.experiments.comparison_page import result_words
from sim.experiments.figures import format_value
from sim.experiments.load_comparison_page import change_table, load_sentences, load_verdict
from sim.measure.run_metadata import FAIL, INVALID, NO_DATA, PASS
from sim.report.ci_files import Case, case_table, write_ci_files
from sim.report.text_table import Table


def results_folder(page: Path) -> Path:
    """Return the folder for a comparison's results. Directly beside the page, they could replace a run's own."""
    return page.with_name(f"{page.stem}-results")


def write_results(found: Comparison, page: Path) -> None:
    """Write ``junit.xml`` and ``summary.md``, with a test case for each figure. Raises ``ExperimentError``."""
    cases = [Case("runs", f"{label}: no new failure", FAIL, why) for label, why in found.newly_broken.items()]
    cases += (Case("runs", f"{label}: valid runs", INVALID, "a run proves nothing") for label in found.proves_nothing)
    parts: list[str | Table]
    if found.is_of_load_tests:
        _, words = load_verdict(found)
        cases.append(Case("runs", "Figures could be judged", INVALID if found.has_judged_nothing else PASS, words))
        cases += _figure_cases(found.judged_changes)
        parts = [*load_sentences(found), change_table(found)]
    else:
        cases += _figure_cases(found.changes)
        parts = [case_table("Figure", cases)]
    verdict = FAIL if found.has_regressed else INVALID if found.is_invalid else PASS
    folder = results_folder(page)
    try:
        folder.mkdir(exist_ok=True)
        write_ci_files(folder, "comparison", verdict, cases, [*parts, *found.notes, *found.warnings])
    except (OSError, ReportError) as error:
        raise ExperimentError(str(error)) from error


def _figure_cases(changes: Iterable[Change]) -> Iterator[Case]:
    """Yield a test case for each figure, the worse ones first. A figure that could not be judged is skipped."""
    for change in sorted(changes, key=lambda change: change.verdict != WORSE):
        before = format_value(change.measure, change.before)
        after = format_value(change.measure, change.after)
        message = f"from {before} to {after}: {change.note or result_words(change)}"
        verdict = FAIL if change.verdict == WORSE else NO_DATA if change.note else PASS
        yield Case("figures", f"{change.cell}: {change.measure.title}", verdict, message)
