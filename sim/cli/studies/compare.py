"""The command ``recarga compare``."""

import re
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from sim.cli.terminal import ExitCode, JsonOption, console, foreseen, say, warn

if TYPE_CHECKING:
    from rich.table import Table

    from sim.studies.experiments.changes import Change
    from sim.studies.experiments.comparison import Comparison

_TITLE = re.compile("<title>.* compared with .* · Recarga</title>".encode())
_PATHS_MAX = 5
"""Maximum number of printed paths at which two scenarios differ."""


def compare(
    before: Annotated[Path, typer.Argument(help="The baseline: the folder of a run or of a sweep.")],
    after: Annotated[
        Path, typer.Argument(help="The folder to compare with the baseline, of the same kind (run or sweep).")
    ],
    fail_on_regression: Annotated[
        bool, typer.Option("--fail-on-regression", help="Exit with code 99 if there is a regression.")
    ] = False,
    tolerance: Annotated[
        float | None,
        typer.Option(
            min=0,
            max=10,
            help="Allowed worsening of a figure, as a share of its baseline value. Default: 0.05; for load "
            "tests 0.1, or 0.5 on real nodes.",
        ),
    ] = None,
    json: JsonOption = False,
    out: Annotated[
        Path | None,
        typer.Option(
            help="The HTML page to write. Default: runs/<before>-<after>-comparison-<hash>.html. "
            "With NAME.html, junit.xml and summary.md go into the folder NAME-results."
        ),
    ] = None,
) -> None:
    """Compare two runs, or two sweeps setting by setting, find regressions, and write a page.

    A regression is a newly failing run, a lasting or a short harm to the drivers of a load test, or else a figure whose
    whole confidence interval is worse by more than the tolerance. Exit code: 0, or 1 error; with --fail-on-regression
    99 if there is a regression, else 3 if a run proves nothing, or if two load tests have too few requests.
    """
    from sim.studies.experiments.comparison import compare as compare_folders
    from sim.studies.experiments.comparison_results import results_folder

    with foreseen(json=json):
        path = _checked_page(out or _default_page(before, after))
        remove_earlier_comparison(path)
        found = compare_folders(before, after, tolerance)
        page = _write_page(found, before, after, path, is_required=out is not None, json=json)
        if json:
            _say(found, page)
        else:
            _print(found, fail_on_regression=fail_on_regression)
            if page is not None:
                typer.echo(f"junit.xml and summary.md: {results_folder(page)}", err=True)
                typer.echo(f"page: {page}", err=True)  # standard output has the result only, for programs
        raise typer.Exit(int(_exit_code(found) if fail_on_regression else ExitCode.PASS))


def _default_page(before: Path, after: Path) -> Path:
    both = [before.resolve(), after.resolve()]
    digest = sha256("\n".join(map(str, both)).encode()).hexdigest()[:8]
    return Path("runs") / f"{both[0].name}-{both[1].name}-comparison-{digest}.html"


def _checked_page(page: Path) -> Path:
    """Return the page to write. Raises ``FileExistsError`` if the page or its results would replace another file."""
    from nodes.util.files import checked_output
    from sim.report.ci.ci_files import check_ci_files
    from sim.studies.experiments.comparison_results import results_folder

    page = checked_output(page, "a comparison", _TITLE.search)
    check_ci_files(results_folder(page))
    return page


def remove_earlier_comparison(page: Path) -> None:
    """Remove the files of an earlier comparison with the same page."""
    from sim.report.ci.ci_files import remove_ci_files
    from sim.studies.experiments.comparison_results import results_folder

    with suppress(OSError, ValueError):  # writing the page reports the problem
        page = _checked_page(page)
        if results_folder(page).is_dir():
            remove_ci_files(results_folder(page))
            page.unlink()


def _write_page(
    found: Comparison, before: Path, after: Path, page: Path, *, is_required: bool, json: bool
) -> Path | None:
    """Write the page and return the path. If the default path can't be written, only warn: the result matters more."""
    from sim.errors import ExperimentError
    from sim.studies.experiments.comparison_page import write_comparison
    from sim.studies.experiments.comparison_results import write_results

    try:
        write_comparison(found, before, after, page)
        write_results(found, page)
    except ExperimentError as error:
        if is_required:
            raise
        warn([f"no page was written: {error}"], json=json)
        return None
    return page


def _exit_code(found: Comparison) -> ExitCode:
    from sim.studies.experiments.comparison import ComparisonOutcome

    codes = {ComparisonOutcome.WORSE: ExitCode.VIOLATION, ComparisonOutcome.INVALID: ExitCode.INVALID}
    return codes.get(found.outcome, ExitCode.PASS)


def _say(found: Comparison, page: Path | None) -> None:
    for change in found.changes:
        say(
            event="change",
            setting=change.cell,
            measure=change.measure.name,
            unit=change.measure.unit,
            currency=change.measure.currency,
            before=change.before,
            after=change.after,
            difference=change.difference.value,
            half_width=change.difference.half_width,
            paired=change.paired,
            verdict=change.verdict,
            agreement=change.agreement,
            low=None if change.difference.half_width is None else change.difference.low,
            high=None if change.difference.half_width is None else change.difference.high,
            finding=None if change.finding is None else change.finding.words,
        )
    say(
        event="result",
        regressed=found.has_regressed,
        regressions=[[change.cell, change.measure.name] for change in found.regressions],
        newly_broken=list(found.newly_broken),
        why_broken=found.newly_broken,
        proves_nothing=found.proves_nothing,
        unlike=found.unlike,
        only_before=found.only_before,
        only_after=found.only_after,
        confidence=found.confidence,
        left_out=found.left_out,
        left_out_failed=found.left_out_failed,
        without_nodes=found.without_nodes,
        notes=found.notes,
        warnings=found.warnings,
        modes=found.modes,
        disagreements=[[change.cell, change.measure.name] for change in found.disagreements],
        page=page,
        judged_nothing=found.has_judged_nothing,
        tolerance=found.tolerance,
        outcome=found.outcome,
    )


def _print(found: Comparison, *, fail_on_regression: bool) -> None:
    from sim.report.terminal.summary import print_tables
    from sim.report.wording import count
    from sim.studies.experiments.changes import SAME
    from sim.studies.experiments.comparison_page import agreement_words
    from sim.studies.experiments.load_comparison_page import main_table
    from sim.studies.experiments.prediction import prediction_notes, prediction_table

    if found.is_of_load_tests:
        print_tables(console(), main_table(found))
    elif found.spans_worlds:
        print_tables(console(), prediction_table(found))
        for words in prediction_notes(found):
            console().print(words)
        console().print(_table(found.changes, found.modes))
    elif any(change.verdict != SAME for change in found.changes):
        console().print(_table([change for change in found.changes if change.verdict != SAME]))
    for words, labels in (("before", found.only_before), ("after", found.only_after)):
        if labels:
            console().print(f"only {words}, not compared: {'; '.join(labels)}")
    if len(found.without_nodes) == 1:
        console().print(
            f"{found.without_nodes[0]}: a run without nodes (--mode model), which has no latencies and no faults"
        )
    if found.left_out:
        runs = count(found.left_out, "replication")
        failed = f"; {found.left_out_failed} failed" if found.left_out_failed else ""
        console().print(f"{runs} not compared: the other side has none with the same seed{failed}")
    for note in found.notes:
        console().print(note)
    for warning in found.warnings:
        console().print(f"WARNING: {warning}", markup=False)
    _print_verdicts(found)
    if found.spans_worlds:
        console().print(agreement_words(found))
        if not fail_on_regression:  # regressions between two worlds matter only as the reason for an exit code
            return
    _print_result(found)


def _print_result(found: Comparison) -> None:
    from sim.studies.experiments.changes import SAME
    from sim.studies.experiments.load_comparison_page import load_sentences

    if found.has_regressed:
        console().print(f"regressions: {len(found.regressions) + len(found.newly_broken)}")
    if found.is_of_load_tests:
        headline, *others = load_sentences(found)
        for line in (*others, f"{found.outcome}: {headline}"):
            console().print(line, markup=False, soft_wrap=True)
    elif not found.has_regressed:
        same = all(change.verdict == SAME for change in found.changes)
        which = "all other figures" if found.notes else "all figures"
        console().print(f"{which} are the same" if same else "no regression")


def _print_verdicts(found: Comparison) -> None:
    """Print the verdicts of both sides."""
    lines = [f"{label}: fails, and did not before: {why}" for label, why in found.newly_broken.items()]
    lines = [] if found.is_of_load_tests else [*lines, *found.invalid_runs]  # the gate's sentences have these
    if found.unlike:
        more = f", and at {len(found.unlike) - _PATHS_MAX} more" if len(found.unlike) > _PATHS_MAX else ""
        lines.append(f"the two scenarios are not the same: they differ at {', '.join(found.unlike[:_PATHS_MAX])}{more}")
    for line in lines:
        console().print(line, markup=False)


def _table(changes: list[Change], columns: tuple[str, str] = ("before", "after")) -> Table:
    from rich.table import Table

    from sim.studies.experiments.comparison_page import result_words
    from sim.studies.experiments.figures import format_difference, format_value
    from sim.studies.experiments.summary import interval_of

    table = Table("", "figure", *columns, "difference", "", box=None)
    for change in changes:
        measure = change.measure
        values = (format_value(measure, change.before), format_value(measure, change.after))
        size = interval_of(change.difference)
        table.add_row(change.cell, measure.title, *values, format_difference(measure, size), result_words(change))
    return table
