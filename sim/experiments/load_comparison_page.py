"""The words, the table and the chart of a comparison of two load tests, which the page, the terminal and CI share."""

from collections.abc import Mapping, Sequence

from sim.experiments.changes import BETTER, SAME, UNCLEAR, Change
from sim.experiments.comparison import Comparison
from sim.experiments.figures import format_value
from sim.experiments.load_measures import MAIN_FIGURES
from sim.experiments.measuring import MILLISECONDS, SHARE, latency_name
from sim.measure.latency import ALL
from sim.report.figures.canvas import NARROW, WIDE, joined
from sim.report.figures.percentiles import percentiles_figure
from sim.report.text_table import Table
from sim.wording import count, listed, margin, sentence

_MUCH = 0.5
"""Share by which a main figure must have worsened for the headline to name it, although it may be chance."""
_NAMED_MAX = 2


def load_verdict(found: Comparison) -> tuple[str, str]:
    """Return the word at the top, and its reason in one sentence."""
    judged = found.judged_changes
    names = (*MAIN_FIGURES, latency_name(ALL, 50), latency_name(ALL, 95))
    main = [change for change in judged if change.measure.name in names and change.verdict == UNCLEAR]
    better = [change for change in judged if change.verdict == BETTER]
    if found.regressions:
        return "WORSE", sentence(_named(found.regressions, found))
    if found.newly_broken:
        return "WORSE", " ".join(_new_failures(found))
    if found.has_judged_nothing:
        return "INVALID", f"The comparison proves nothing: {_why_nothing(found)}."
    if found.proves_nothing:
        return "INVALID", f"The comparison proves nothing, because a run of {listed(found.proves_nothing)} is invalid."
    if doubtful := [change for change in main if change.exceeds(found.tolerances.usual if better else _MUCH)]:
        return "UNCLEAR", sentence(f"{_named(doubtful, found)}; these runs can't tell that from chance")
    if better:
        return "BETTER", sentence(_named(better, found))
    return "SAME", f"No figure is clearly worse by more than {found.tolerances.words}."


def load_sentences(found: Comparison) -> list[str]:
    """Return the verdict's sentence, and then why a run newly fails, unless that sentence says so."""
    _, words = load_verdict(found)
    return [words, *(_new_failures(found) if found.regressions else ())]


def _new_failures(found: Comparison) -> list[str]:
    return [f"{name} fails, and did not before: {why}" for name, why in found.newly_broken.items()]


def _why_nothing(found: Comparison) -> str:
    latencies = [change for change in found.judged_changes if change.measure.unit == MILLISECONDS and change.note]
    return f"{latencies[0].measure.title} {latencies[0].note}" if latencies else "the runs have no requests to compare"


def _named(changes: Sequence[Change], found: Comparison) -> str:
    """Return the most important changes in words: the main figures first."""
    ordered = sorted(changes, key=lambda change: change.measure.name not in MAIN_FIGURES)
    words = []
    for change in ordered[:_NAMED_MAX]:
        before, after = (format_value(change.measure, value) for value in (change.before, change.after))
        setting = "" if found.runs else f" with {change.cell}"
        words.append(f"{change.measure.title} went from {before} to {after}{setting}")
    more = len(ordered) - len(words)
    return ", and ".join(words) + (f"; {count(more, 'more figure')} moved the same way" if more else "")


def change_table(found: Comparison) -> Table:
    """Return the judged figures, each with its difference and interval."""
    rows = [
        [
            change.measure.title if found.runs else f"{change.cell}: {change.measure.title}",
            change.verdict,
            format_value(change.measure, change.before),
            format_value(change.measure, change.after),
            relative_words(change, change.difference.value),
            interval_words(change),
        ]
        for change in found.judged_changes
    ]
    return Table("Figures", ["Figure", "Result", "Before", "After", "Difference", "Interval"], rows, words=2)


def relative_words(change: Change, difference: float) -> str:
    """Format a difference: of shares in points, of other figures in per cent of the value before if there is one."""
    if change.measure.unit == SHARE:
        return f"{margin(round(100 * difference, 2))} points"
    return f"{margin(round(100 * difference / change.before))} %" if change.before else margin(difference)


def interval_words(change: Change) -> str:
    """Return the ends of a difference's interval, or why the figure could not be judged."""
    found = change.difference
    if found.half_width is None:
        return change.note
    return f"{relative_words(change, found.low).removesuffix(' points')} to {relative_words(change, found.high)}"


def load_context(found: Comparison) -> Mapping[str, object]:
    """Return the template's variables for two single runs."""
    assert found.runs is not None
    before, after = found.runs
    by_name = {change.measure.name: change for change in found.judged_changes}
    chart = ""
    if before.requests.latency_over_time is not None and (latency := after.requests.latency_over_time) is not None:
        label = "Latency of all requests over time, before and after. The table below has the percentiles."
        span_s = max(before.report.load_s, after.report.load_s)
        earlier = before.requests.latency_over_time
        chart = joined(
            percentiles_figure(after.report, latency, size, label, span_s, earlier) for size in (WIDE, NARROW)
        )
    return {
        "tiles": [by_name[name] for name in MAIN_FIGURES if name in by_name],
        "latency_chart": chart,
        "table": change_table(found),
        "others": [change for change in found.changes if not change.measure.better and change.verdict != SAME],
    }
