"""The page of a comparison: one HTML file that needs no network, in the style of a run's report."""

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from markupsafe import Markup

from sim.errors import ExperimentError
from sim.records.files import replace_file
from sim.report.figures.canvas import Scale, element, line
from sim.report.wording import count, listed, sentence, visible
from sim.runs.run_folder import RunFolder
from sim.studies.experiments.agreement import AGREES, DIFFERS, WORDS
from sim.studies.experiments.changes import BETTER, SAME, UNCLEAR, WORSE, Change
from sim.studies.experiments.comparison import Comparison, ComparisonOutcome
from sim.studies.experiments.comparison_sides import is_sweep
from sim.studies.experiments.figures import format_difference, format_value
from sim.studies.experiments.load_comparison_page import load_context
from sim.studies.experiments.measures import REVENUE, SHARE
from sim.studies.experiments.page import page_environment, style_of_pages
from sim.studies.experiments.prediction import prediction_notes, prediction_table
from sim.studies.experiments.summary import interval_of
from sim.util.wording import percent

_CSS = {ComparisonOutcome.WORSE: "fail", ComparisonOutcome.INVALID: "invalid", ComparisonOutcome.UNCLEAR: "invalid"}
_ORDER = (WORSE, BETTER, UNCLEAR, SAME)
_HEADLINES = ("served_share", "satisfied_share", "energy_share", "waiting_mean_s", "waiting_p90_s", "reserve_p99_ms")
"""The headline figures, shown large if there is a single setting."""
_OF_SITES = ("satisfied_share", "energy_share", "peak_15min_w", "energy_cost_minor")
"""The headline figures that come first in runs with sites."""
_HEADLINES_MAX = 5
_BY_SETTING_MAX = 4
"""Maximum number of headline figures with several settings, where the figures are columns of a table."""
_NAMED_MAX = 4
_SHOWN = 12
"""Number of differences visible without a click. More are shown if more figures are worse."""
_WIDTH = 200
_HEIGHT = 18
_MARGIN = 6.0


@dataclass(frozen=True, slots=True)
class Side:
    """One of the two compared folders: the name, and the relative link to the folder's report, if any."""

    name: str
    link: str | None


@dataclass(frozen=True, slots=True)
class Reason:
    """One part of the verdict, as in a run's report."""

    verdict: str
    words: str


def write_comparison(found: Comparison, before: Path, after: Path, page: Path) -> None:
    """Write the page, atomically. Raises ``ExperimentError``."""
    try:
        page.parent.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise ExperimentError(f"{page.parent}: cannot be made: {error.strerror}") from error
    sides = [_side(folder, page.parent) for folder in (before, after)]
    replace_file(page, render(found, sides).encode(), ExperimentError)


def render(found: Comparison, sides: Sequence[Side]) -> str:
    """Return the page's HTML. ``sides`` are the folders before and after."""
    context = _context(found, sides)
    if not found.is_of_load_tests:
        return visible(page_environment().get_template("comparison.html").render(context))
    return visible(page_environment().get_template("load_comparison.html").render({**context, **load_context(found)}))


def _side(folder: Path, beside: Path) -> Side:
    report = folder / "sweep.html" if is_sweep(folder) else RunFolder(folder).report_html
    link = Path(os.path.relpath(report.resolve(), beside.resolve())).as_posix() if report.exists() else None
    return Side(folder.resolve().name, link)


def _context(found: Comparison, sides: Sequence[Side]) -> Mapping[str, object]:
    changes = sorted(found.changes, key=lambda change: (_ORDER.index(change.verdict), -abs(_relative(change) or 0)))
    settings = list(dict.fromkeys(change.cell for change in found.changes))
    widest = max((abs(edge) for change in changes for edge in _edges(change)), default=0)
    scale = Scale(-min(1.0, widest or 1.0), min(1.0, widest or 1.0), _MARGIN, _WIDTH - _MARGIN)
    by_name = {change.measure.name: change for change in found.changes} if len(settings) == 1 else {}
    word, css = _verdict(found)
    return {
        "style": style_of_pages(),
        "found": found,
        "measures": list(dict.fromkeys(change.measure for change in found.changes if change.finding is None)),
        "before": sides[0],
        "after": sides[1],
        "word": word,
        "css": css,
        "reasons": _reasons(found),
        "prediction": prediction_table(found),
        "headlines": [by_name[name] for name in _main_figures(found, _HEADLINES_MAX) if name in by_name],
        "by_setting": _by_setting(found, settings) if len(settings) > 1 else [],
        "css_of": _css,
        "result": result_words,
        "changed": [change for change in changes if change.verdict != SAME],
        "shown": max(_SHOWN, sum(change.verdict == WORSE for change in changes)),
        "same": [change for change in changes if change.verdict == SAME],
        "is_single": all(change.difference.half_width is None for change in found.changes),
        "format_value": format_value,
        "difference": difference_words,
        "chart": lambda change: _chart(change, scale, found.tolerance),
        "widest": percent(scale.high),
        "tolerance": percent(found.tolerance, 6),
        "confidence": percent(found.confidence, 4),
    }


def _main_figures(found: Comparison, most: int) -> list[str]:
    """Return the names of the headline figures.

    Revenue is included if it differs: a new price changes no other figure.
    """
    measured = {change.measure.name for change in found.changes}
    wanted = [*_OF_SITES, *_HEADLINES] if "peak_w" in measured else _HEADLINES
    names = [name for name in dict.fromkeys(wanted) if name in measured]
    differing = {change.measure.name for change in found.changes if change.verdict != SAME}
    if REVENUE not in differing or found.spans_worlds:
        return names[:most]
    others = names[:_BY_SETTING_MAX]
    return [REVENUE, *others] if differing == {REVENUE} else [*others, REVENUE]


def _by_setting(found: Comparison, settings: Sequence[str]) -> list[tuple[str, list[Change]]]:
    """Return the most important changes of each setting."""
    by_name = {(change.cell, change.measure.name): change for change in found.changes}
    shown = _main_figures(found, _BY_SETTING_MAX)
    return [(cell, [by_name[cell, name] for name in shown if (cell, name) in by_name]) for cell in settings]


def difference_words(change: Change) -> str:
    """Return the difference with the interval's half width: ``+12.3 points ± 0.4``, ``+2.1 ± 0.3 min``."""
    found = interval_of(change.difference)
    measure = change.measure
    if measure.unit == SHARE and found.is_symmetric:
        width = "" if found.half_width is None else f" ± {100 * found.half_width:.1f}"
        sign = "+" if found.value > 0 else "\N{MINUS SIGN}" if found.value < 0 else ""
        return f"{sign}{100 * abs(found.value):.1f}{width} points"
    return format_difference(measure, found)


def _verdict(found: Comparison) -> tuple[str, str]:
    """Return the word at the top, and its CSS class."""
    if found.spans_worlds and not found.newly_broken:
        return ("INVALID", "invalid") if found.proves_nothing else _agreement(found)
    return found.outcome, _CSS.get(found.outcome, "pass")


def _agreement(found: Comparison) -> tuple[str, str]:
    """Return the word for the agreement of a simulated and a real side, and its CSS class."""
    if found.disagreements:
        return "DIFFERENT", "fail"
    return ("AGREE", "pass") if _has_agreeing_figure(found) else ("UNCLEAR", "invalid")


def _has_agreeing_figure(found: Comparison) -> bool:
    return any(change.agreement == AGREES for change in found.changes)


def _reasons(found: Comparison) -> list[Reason]:
    reasons = [Reason("fail", f"{name} fails, and did not before: {why}") for name, why in found.newly_broken.items()]
    if found.spans_worlds:
        reasons += [Reason("invalid", words) for words in prediction_notes(found)]
        reasons.append(Reason(_agreement(found)[1], sentence(agreement_words(found))))
    for words, mark in ((WORSE, "fail"), (BETTER, "pass"), ("higher", "no-data"), ("lower", "no-data")):
        titles = list(dict.fromkeys(change.measure.title for change in found.changes if result_words(change) == words))
        if titles:
            more = f"{len(titles) - _NAMED_MAX} more" if len(titles) > _NAMED_MAX else ""
            reasons.append(Reason(mark, f"{words.capitalize()}: {listed([*titles[:_NAMED_MAX], more])}."))
    reasons += [Reason("invalid", words) for words in found.invalid_runs]
    unclear = sum(result_words(change) == UNCLEAR for change in found.changes)
    if unclear:
        reasons.append(Reason("no-data", f"{count(unclear, 'difference')} may be chance, or small."))
    reasons += [Reason("no-data", sentence(note)) for note in found.notes]
    if found.unlike:
        reasons.append(Reason("no-data", "The two scenarios differ."))
    return reasons or [Reason("pass", "All figures are the same.")]


def agreement_words(found: Comparison) -> str:
    """Return a sentence that says whether a simulated and a real side agree."""
    modes = f"the modes {found.modes[0]} (before) and {found.modes[1]} (after)"
    titles = list(dict.fromkeys(change.measure.title for change in found.disagreements))
    if not titles and not _has_agreeing_figure(found):
        return f"{modes} can't be compared: each figure is 0, or depends on the machine"
    return (
        f"{modes} differ beyond chance in: {listed(titles)}" if titles else f"{modes} agree on what drivers experience"
    )


def result_words(change: Change) -> str:
    """Return the result; for figures of which neither direction is better, the direction.

    Between a simulated and a real side, the result says whether the figure should agree, and whether it does.
    """
    if change.agreement is not None:
        return WORDS[change.agreement]
    if change.has_moved:
        return "higher" if change.difference.value > 0 else "lower"
    return change.verdict


def _css(change: Change) -> str:
    """Return the CSS class of a result. Between two worlds, only a disagreement is marked."""
    if change.agreement is None:
        return change.verdict
    return WORSE if change.agreement == DIFFERS else UNCLEAR


def _relative(change: Change) -> float | None:
    """Return the difference as a share of the value before; None if the value before is 0."""
    return change.difference.value / abs(change.before) if change.before else None


def _edges(change: Change) -> tuple[float, ...]:
    """Return both ends of the relative difference's interval; none if the value before is 0."""
    if not change.before:
        return ()
    width = change.difference.half_width or 0.0
    return tuple((change.difference.value + side * width) / abs(change.before) for side in (-1, 1))


def _chart(change: Change, x: Scale, tolerance: float) -> Markup:
    """Draw the relative difference with its interval, and the tolerance as a band."""
    relative = _relative(change)
    middle = _HEIGHT / 2
    if relative is None:
        return Markup("")
    low, high, value = (x(min(x.high, max(x.low, value))) for value in (*_edges(change), relative))
    band = min(tolerance, x.high)
    parts = [
        element("rect", x=x(-band), y=0.0, width=x(band) - x(-band), height=float(_HEIGHT), class_="tolerance"),
        line(x(0), 0, x(0), _HEIGHT, "axis"),
        line(min(x(0), value), middle, max(x(0), value), middle, f"stem {_css(change)}"),
        line(low, middle, high, middle, f"whisker {_css(change)}"),
        element("circle", cx=value, cy=middle, r=4.0, class_=f"change {_css(change)}"),
    ]
    label = f"{change.measure.title}: {difference_words(change)}"
    return element("svg", *parts, viewBox=f"0 0 {_WIDTH} {_HEIGHT}", class_="change-bar", role="img", aria_label=label)
