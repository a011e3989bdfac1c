"""The words, the table and the chart of a comparison of two load tests, which the page, the terminal and CI share."""

from collections.abc import Mapping

from sim.report.text_table import Table
from sim.studies.experiments.changes import BETTER, SAME, Change
from sim.studies.experiments.comparison import Comparison, ComparisonOutcome
from sim.studies.experiments.figures import format_value
from sim.studies.experiments.measures import ALL_P99, DECIDED, DOUBLE_BOOKINGS, ERRORS, SHARE, further_measures
from sim.studies.experiments.slice_chart import slice_chart
from sim.studies.gate.judging import REQUESTS_MIN
from sim.util.wording import NOTHING, count, margin, sentence

_MAIN_FIGURES = (DECIDED, ALL_P99, ERRORS, DOUBLE_BOOKINGS)
"""The four figures of a load report."""
_NAMED_MAX = 5


def load_sentences(found: Comparison) -> list[str]:
    """Return the reasons of the outcome. The first is the headline, which also names a run that fails again."""
    first, *others = _reasons(found)
    if found.still_failing and not found.newly_broken:
        name, why = next(iter(found.still_failing.items()))
        first += f" {name} fails, as it did before: {why}"
    if len(others) > _NAMED_MAX:
        others[_NAMED_MAX - 1 :] = [f"junit.xml and --json have {count(len(others) - _NAMED_MAX + 1, 'more finding')}."]
    return [first, *others]


def _reasons(found: Comparison) -> list[str]:
    judgements = found.judgements.items()
    doubts = [_of_setting(found, cell, doubt) for cell, judgement in judgements for doubt in judgement.doubts]
    gains = [change_words(found, change) for change in found.changes if change.verdict == BETTER]
    match found.outcome:
        case ComparisonOutcome.WORSE:
            failures = [
                _of_setting(found, cell, f"The load test now fails, and did not before: {why}")
                for cell, why in found.newly_broken.items()
            ]
            return [*(change_words(found, change) for change in found.regressions), *failures, *found.invalid_runs]
        case ComparisonOutcome.INVALID:
            return found.invalid_runs or [
                f"The comparison proves nothing. It needs {REQUESTS_MIN} requests on each side."
            ]
        case ComparisonOutcome.SAME:
            return [_of_setting(found, cell, judgement.scope) for cell, judgement in judgements if judgement.scope]
    return [*doubts, *gains]


def change_words(found: Comparison, change: Change) -> str:
    """Return a harm or a gain as a sentence."""
    if change.finding is not None:
        return _of_setting(found, change.cell, f"{change.finding.words}.")
    before, after = (format_value(change.measure, value) for value in (change.before, change.after))
    return _of_setting(found, change.cell, sentence(f"{change.measure.title} went from {before} to {after}"))


def _of_setting(found: Comparison, cell: str, words: str) -> str:
    return f"{cell}: {words}" if len(found.judgements) > 1 else words


def main_changes(found: Comparison) -> list[Change]:
    """Return the main figures of each setting, with those of the bystanders, the classes and the user's own."""
    figures = [change for change in found.changes if change.finding is None]
    further = further_measures(change.measure.name for change in figures)
    names = {*_MAIN_FIGURES, *(measure.name for measure in further)}
    return [change for change in figures if change.measure.name in names]


def main_table(found: Comparison) -> Table:
    """Return the main figures side by side. They describe the runs, and don't decide the outcome."""
    rows = [
        [
            _of_setting(found, change.cell, change.measure.title),
            format_value(change.measure, change.before),
            format_value(change.measure, change.after),
            _difference_words(change),
        ]
        for change in main_changes(found)
    ]
    for cell, measure, before, after in found.one_sided:
        values = format_value(measure, before), format_value(measure, after)
        rows.append([_of_setting(found, cell, measure.title), *values, NOTHING])
    return Table("Main figures", ["Figure", "Before", "After", "Difference"], rows)


def _difference_words(change: Change) -> str:
    """Format a difference: of shares in points, of other figures in per cent of the value before if there is one."""
    difference = change.difference.value
    if change.measure.unit == SHARE:
        return f"{margin(round(100 * difference, 2))} points"
    if change.before:
        return f"{margin(round(100 * difference / abs(change.before)))} %"
    return format_value(change.measure, difference)


def load_context(found: Comparison) -> Mapping[str, object]:
    """Return the template's variables. Only two single runs have a chart."""
    main = main_changes(found)
    findings = (finding for judged in found.judgements.values() for finding in (*judged.harms, *judged.gains))
    return {
        "sentences": load_sentences(found),
        "slice_chart": found.runs and slice_chart(*found.runs, next((one for one in findings if one.source), None)),
        "table": main_table(found),
        "others": [
            change
            for change in found.changes
            if change.finding is None and change.verdict != SAME and change not in main
        ],
    }
