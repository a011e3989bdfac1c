"""The words, the table and the chart of a comparison of two load tests, which the page, the terminal and CI share."""

from collections.abc import Mapping, Sequence
from math import ceil

from sim.measure.latency import ALL
from sim.measure.load_samples import PLAYED
from sim.measure.request_groups import is_slice
from sim.measure.throughput import counted_rows
from sim.measure.timeline import LatencyOverTime, latency_by_period
from sim.report.figures.canvas import NARROW, WIDE, joined
from sim.report.figures.percentiles import percentiles_figure
from sim.report.text_table import Table
from sim.studies.experiments.changes import BETTER, SAME, WORSE, Change
from sim.studies.experiments.comparison import Comparison, ComparisonOutcome
from sim.studies.experiments.comparison_sides import LoadRun
from sim.studies.experiments.figures import format_value
from sim.studies.experiments.load_measures import MAIN_FIGURES
from sim.studies.experiments.measuring import SHARE
from sim.util.wording import count, margin, sentence

_NAMED_MAX = 2
_CHART_STEPS = 60
_TOO_FEW = (
    "The comparison proves nothing. It needs 30 requests on each side, and sweeps need two replications unless they "
    "repeat one seed in virtual time."
)
_COLUMNS = ["Figure", "Result", "Before", "After", "Difference", "Interval"]


def load_sentences(found: Comparison) -> list[str]:
    """Return the reasons of the outcome. The first is the headline, which also names a run that fails again."""
    first, *others = _reasons(found)
    if found.still_failing and not found.newly_broken:
        name, why = next(iter(found.still_failing.items()))
        first += f" {name} fails, as it did before: {why}"
    return [first, *others]


def _reasons(found: Comparison) -> list[str]:
    match found.outcome:
        case ComparisonOutcome.WORSE:
            figures = [sentence(_named(found.regressions, found))] if found.regressions else []
            failures = [f"{name} fails, and did not before: {why}" for name, why in found.newly_broken.items()]
            return [*figures, *failures, *found.invalid_runs]
        case ComparisonOutcome.INVALID:
            return found.invalid_runs or [_TOO_FEW]
        case ComparisonOutcome.UNCLEAR if not found.suspects:
            return [f"No figure is clearly worse, but the rate was not judged: {found.why_no_rate}."]
        case ComparisonOutcome.UNCLEAR:
            return [sentence(f"{_named(found.suspects, found)}; that may be chance, and a longer load decides")]
        case ComparisonOutcome.BETTER:
            return [sentence(_named([change for change in found.changes if change.verdict == BETTER], found))]
    return [f"No figure is clearly worse by more than {found.tolerances.words}."]


def _named(changes: Sequence[Change], found: Comparison) -> str:
    """Return the most important changes in words: the main figures first."""
    ordered = sorted(
        changes, key=lambda change: (change.measure.name not in (PLAYED, *MAIN_FIGURES), is_slice(change.measure.name))
    )
    words = []
    for change in ordered[:_NAMED_MAX]:
        before, after = (format_value(change.measure, value) for value in (change.before, change.after))
        setting = "" if found.runs else f" with {change.cell}"
        words.append(f"{change.measure.title} went from {before} to {after}{setting}")
    more = len(ordered) - len(words)
    return ", and ".join(words) + (f"; {count(more, 'more figure')} moved the same way" if more else "")


def change_tables(found: Comparison) -> tuple[Table, Table]:
    """Return a table of the main figures and of whatever has changed, and a table of the other judged figures. Worse comes first."""
    shown: list[list[str]] = []
    folded: list[list[str]] = []
    for change in sorted(found.judged_changes, key=lambda change: change.verdict != WORSE):
        is_shown = change.measure.name in MAIN_FIGURES or change.verdict in (BETTER, WORSE) or change.is_suspect
        (shown if is_shown else folded).append(
            [
                change.measure.title if found.runs else f"{change.cell}: {change.measure.title}",
                load_result(change),
                format_value(change.measure, change.before),
                format_value(change.measure, change.after),
                relative_words(change, change.difference.value),
                interval_words(change),
            ]
        )
    return Table("Figures", _COLUMNS, shown, words=2), Table("Other figures", _COLUMNS, folded, words=2)


def folded_words(folded: Table) -> str:
    """Return the line that stands for the table of the other figures."""
    return f"{count(len(folded.rows), 'other figure')}: no clear change, or not judged" if folded.rows else ""


def load_result(change: Change) -> str:
    """Return a figure's result in words."""
    if change.verdict in (BETTER, WORSE):
        return change.verdict
    return "may be worse" if change.is_suspect else "not judged" if change.note else "no clear change"


def relative_words(change: Change, difference: float) -> str:
    """Format a difference: of shares in points, of other figures in per cent of the value before if there is one."""
    if change.measure.unit == SHARE:
        return f"{margin(round(100 * difference, 2))} points"
    return (
        f"{margin(round(100 * difference / change.before))} %"
        if change.before
        else format_value(change.measure, difference)
    )


def interval_words(change: Change) -> str:
    """Return the ends of a difference's interval, or why the figure could not be judged."""
    found = change.difference
    if not found.half_width:
        return change.note
    return f"{relative_words(change, found.low).removesuffix(' points')} to {relative_words(change, found.high)}"


def load_context(found: Comparison) -> Mapping[str, object]:
    """Return the template's variables. Only two single runs have tiles and a chart."""
    by_name = {change.measure.name: change for change in found.judged_changes if found.runs}
    table, folded = change_tables(found)
    return {
        "sentences": load_sentences(found),
        "tiles": [by_name[name] for name in MAIN_FIGURES if name in by_name],
        "load_result": load_result,
        "latency_chart": _latency_chart(*found.runs) if found.runs else "",
        "table": table,
        "folded": folded,
        "others": [change for change in found.changes if not change.measure.better and change.verdict != SAME],
    }


def _latency_chart(before: LoadRun, after: LoadRun) -> str:
    if (latency := _latency_over_time(after)) is None:
        return ""
    earlier = _latency_over_time(before)
    label = "Latency of the decided requests over time, before and after. The table below has the percentiles."
    span_s = max(before.report.load_s, after.report.load_s)
    return joined(percentiles_figure(after.report, latency, size, label, span_s, earlier) for size in (WIDE, NARROW))


def _latency_over_time(run: LoadRun) -> LatencyOverTime | None:
    """Return the latency of the decided requests of a run's load."""
    load_s = run.report.load_s
    of_load = (row for row, due_ns in enumerate(run.operations.intended_ns) if due_ns < load_s * 1e9)
    decided = counted_rows(run.operations, "goodput", of_load)
    return latency_by_period(run.operations, ALL, decided, ceil(load_s / _CHART_STEPS))
