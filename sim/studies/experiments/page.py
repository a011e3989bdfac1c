"""Writes and reads the report of a sweep: ``sweep.json``, ``sweep.csv`` and ``sweep.html``.

The HTML page is a single file without network access, in the style of a run's report.
"""

import io
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from functools import cache
from importlib.resources import files
from importlib.resources.abc import Traversable
from pathlib import Path

import orjson
from jinja2 import ChoiceLoader, Environment, PackageLoader, StrictUndefined
from markupsafe import Markup
from pydantic import TypeAdapter

from sim.errors import ExperimentError
from sim.measure.run_metadata import FAIL, PASS, VIRTUAL
from sim.records.files import read_versioned, replace_file
from sim.report import wording
from sim.report.tables.writing import write_csv
from sim.scenario.limits.of_sites import OF_POWER
from sim.scenario.limits.parser import parse_limit
from sim.scenario.site_power.economics import PAYBACK
from sim.studies.experiments.answers.limits import needs_titles, titled
from sim.studies.experiments.figures import (
    Series,
    format_difference,
    format_estimate,
    format_range,
    format_value,
    is_visible,
    key,
    sweep_figure,
)
from sim.studies.experiments.grid import yaml_text
from sim.studies.experiments.limit_figures import further_tables, limit_measures, limit_table, with_limits_as_estimates
from sim.studies.experiments.measures import (
    FURTHER,
    MARGIN,
    MEASURES,
    MILLISECONDS,
    OF_A_YEAR,
    OF_BOOKINGS,
    OF_GOSSIP,
    OF_LOAD,
    OF_NODES,
    OF_PREDICTION,
    REVENUE,
    SECONDS,
    TOO_DEAR,
    YEARLY_REVENUE,
    Measure,
)
from sim.studies.experiments.model import SCHEMA_VERSION, CellRow, SweepReport
from sim.studies.experiments.payback import payback_columns, ranking
from sim.studies.experiments.setting_names import has_no_order, value_words
from sim.studies.experiments.summary import label_of
from sim.util.wording import flow_text, percent

SERIES_MAX = 6
"""Maximum number of curves in a chart. More curves can't be told apart; the table has the rest."""
_FIRST_MAX = 4
"""Number of charts visible without a click."""
_OF_DRIVERS = ("served_share", "waiting_mean_s", "waiting_p90_s", "busy_share", "satisfied_share", "energy_share")
_OF_SERVERS = ("reserve_p99_ms", "granted_per_h", "unanswered_share", "refused_share")
_OF_POINTS = ("charging_share", "idle_share", "served_per_h", "energy_kwh_per_h", REVENUE, TOO_DEAR)
_OF_SHARING = (
    "satisfied_share",
    "energy_share",
    "energy_cost_minor",
    "delay_mean_s",
    "vehicles_without_energy",
    "peak_15min_w",
)
"""The measures shown first if a setting of a site's power varies."""
_SERVER_SETTINGS = ("virtual.", "client.", "faults", "random_faults.", "network.strategy")
"""Path prefixes of the settings that are varied to learn about the servers."""
_TABLE = (
    "offered_per_h",
    "served_share",
    TOO_DEAR,
    "satisfied_share",
    "energy_share",
    "waiting_mean_s",
    "waiting_p90_s",
    "busy_share",
    "energy_kwh_per_h",
    REVENUE,
)
_TABLES = {
    "Load": (*OF_LOAD, *OF_PREDICTION, *OF_GOSSIP),
    "Drivers": _TABLE,
    "Power of sites": tuple(OF_POWER),
    "Requests to reserve": OF_BOOKINGS,
}
_STYLE_OF_RUNS = files("sim.report") / "assets"
_OURS = files("sim.studies.experiments") / "assets"


@cache
def page_environment(*packages: str) -> Environment:
    """Return the templates' environment for the pages of sweeps and comparisons, which keeps the compiled templates.

    ``packages`` have further templates in their folder ``assets``, and get an environment of their own.
    """
    loaders = [PackageLoader(package, "assets") for package in (*packages, "sim.studies.experiments", "sim.report")]
    environment = Environment(
        loader=ChoiceLoader(loaders),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters |= {
        "whole": wording.whole,
        "capitalize_first": lambda words: words[:1].upper() + words[1:],
        "duration": wording.duration,
        "count": wording.count,
        "sentence": wording.sentence,
        "typeset": wording.typeset,
        "flow_text": flow_text,
        "percent": percent,
    }
    return environment


def style_of_pages() -> Markup:
    """Return the style sheet of a run's report, with the additions for sweeps."""
    sheets = (*(_STYLE_OF_RUNS / name for name in ("chart.css", "report.css", "load.css")), _OURS / "sweep.css")
    return Markup("".join(map(_text, sheets)))  # noqa: S704 - files of ours


def render(report: SweepReport) -> str:
    """Return the HTML page."""
    return wording.visible(page_environment().get_template("sweep.html").render(_context(report)))


def _context(report: SweepReport) -> Mapping[str, object]:
    series = _series(report)
    panels = _panels(report, series, report.measured(_by_interest(report)))
    of_limits = with_limits_as_estimates(report)
    main = next(iter(report.measured(_by_interest(report))), None)
    verdicts = sum((Counter(cell.verdicts) for cell in report.cells), Counter[str]())
    verdict_words = {FAIL: "missed", PASS: "held"} if report.scope and not report.has_nodes else {}
    without = {*(() if report.has_nodes else OF_NODES), *(() if report.measured(OF_POWER) else OF_POWER)}
    without |= set() if report.measured(OF_A_YEAR) else set(OF_A_YEAR)
    without |= set() if report.measured(OF_LOAD) else set(OF_LOAD)
    without |= set() if report.measured(OF_PREDICTION) else set(OF_PREDICTION)
    without |= set() if report.measured(OF_GOSSIP) else set(OF_GOSSIP)
    without |= set() if report.measured([TOO_DEAR]) else {TOO_DEAR}
    return {
        "report": report,
        "ranking": ranking(report.cells),
        "leading": report.leading_measures,
        "limit_table": limit_table(report),
        "further": [
            (table, _panels(report, series, report.further(FURTHER[table.title]))) for table in further_tables(report)
        ],
        "limit_panels": _panels(report, _series(of_limits), limit_measures(report)),
        "style": style_of_pages(),
        "script": _text(_STYLE_OF_RUNS / "report.js"),
        "first": panels[:_FIRST_MAX],
        "more": panels[_FIRST_MAX:],
        "has_waiting": any(measure.unit == SECONDS for measure, _ in panels),
        "has_latency": any(measure.unit == MILLISECONDS for measure, _ in panels),
        "not_passed": [cell for cell in report.cells if cell.verdicts.keys() - {PASS}],
        "key_figure": "no data" if main is None else _key_figure(report, main),
        "key_difference": "no data" if main is None else _key_difference(report, main),
        "verdict_words": verdict_words,
        "key_verdicts": ", ".join(
            f"{number:,} {verdict_words.get(verdict, verdict)}" for verdict, number in verdicts.items()
        )
        or "none",
        "series": [(key(at), one.name) for at, one in enumerate(series) if one.name],
        "series_left_out": max(0, _series_count(report) - SERIES_MAX),
        "tables": [
            (subject, measures)
            for subject, names in _TABLES.items()
            if (measures := report.measured(names)) or subject == "Drivers"
        ],
        "all_measures": [measure for measure in MEASURES.values() if measure.name not in without],
        "value_words": value_words,
        "are_bars": bool(report.axes) and has_no_order(report.axes[0].path),
        "formatted": format_estimate,
        "two_lines": _two_lines,
        "range_of_runs": format_range,
        "difference": _difference,
        "unsteady": [cell for cell in report.cells if cell.settled < len(cell.runs)],
        "imprecise": [cell for cell in report.cells if cell.precise is False],
        "replications": _replications(report),
    }


def _by_interest(report: SweepReport) -> list[str]:
    """Return the measures with a chart: first the measures named by limits, then by relevance to the sweep's
    subject. In a sweep about servers, the measures of requests come before all others.
    """
    limits = [parse_limit(limit) for limit in dict.fromkeys(limit for cell in report.cells for limit in cell.margins)]
    varies_servers = any(axis.path.startswith(_SERVER_SETTINGS) for axis in report.axes)
    limits_servers = any(limit.needs_nodes for limit in limits)
    is_about_servers = report.has_nodes and (report.mode != VIRTUAL or varies_servers or limits_servers)
    names = [*_OF_SERVERS, *_OF_DRIVERS] if is_about_servers else [*_OF_DRIVERS, *_OF_SERVERS]
    if any(".power." in axis.path for axis in report.axes):
        names = [*_OF_SHARING, *names]
    asked = {figure.name for limit in limits for figure in limit.figures}
    if report.varies_prices:
        asked |= {REVENUE, TOO_DEAR}
    ordered = sorted(
        [MARGIN, YEARLY_REVENUE, *names, *OF_POWER, *_OF_POINTS], key=lambda name: name not in {MARGIN, *asked}
    )
    leading = [measure.name for measure in report.leading_measures]
    return list(dict.fromkeys([*leading, *((*OF_GOSSIP, *_OF_SERVERS) if leading else ()), *ordered]))


def _key_figure(report: SweepReport, measure: Measure) -> str:
    """Return the range of a measure over all settings."""
    cells = [cell for cell in report.cells if measure.name in cell.estimates]
    cells.sort(key=lambda cell: cell.estimates[measure.name].value)
    ends = (format_value(cell.shown(measure), cell.estimates[measure.name].value) for cell in (cells[0], cells[-1]))
    return f"{measure.title}: {' to '.join(dict.fromkeys(ends))}"


def _key_difference(report: SweepReport, measure: Measure) -> str:
    """Return how many differences of a measure are more than chance."""
    clear = [_difference(cell, measure)[1] for cell in report.cells if cell.against is not None]
    return f"{measure.title}: {sum(clear)} of {wording.count(len(clear), 'difference')} beyond chance"


def _text(path: Traversable) -> Markup:
    return Markup(path.read_text(encoding="utf-8"))  # noqa: S704 - a file of this package


def _replications(report: SweepReport) -> str:
    counts = [len(cell.runs) for cell in report.cells]
    low = min(counts)
    high = max(counts)
    return f"{low}" if low == high else f"{low} to {high}"


def _others(report: SweepReport, cell: CellRow) -> str:
    if needs_titles([axis.path for axis in report.axes]):
        return titled(report.axes[1:], cell.settings)
    first = report.axes[0].path
    return label_of({path: value for path, value in cell.settings.items() if path != first})


def _series_count(report: SweepReport) -> int:
    return len({_others(report, cell) for cell in report.cells}) if report.axes else 0


def _series(report: SweepReport) -> list[Series]:
    """Return the curves: each has the cells that differ only on the first axis."""
    if not report.axes:
        return []
    found: dict[str, list[CellRow]] = {}
    for cell in report.cells:
        found.setdefault(_others(report, cell), []).append(cell)
    return [Series(name, cells) for name, cells in list(found.items())[:SERIES_MAX]]


def _panels(report: SweepReport, series: Sequence[Series], measures: Sequence[Measure]) -> list[tuple[Measure, Markup]]:
    panels: list[tuple[Measure, Markup]] = []
    currencies = {cell.currency for one in series for cell in one.cells} - {None}
    for plain in measures:
        name = plain.name
        if plain.is_money and len(currencies) != 1:  # an axis has one unit
            continue
        measure = report.cells[0].shown(plain).in_currency(next(iter(currencies), None))
        if any(name in cell.estimates for one in series for cell in one.cells) and not _is_nothing(series, name):
            axis = report.axes[0]
            label = f"{measure.title} over {axis.title or axis.path}, with 95 % confidence intervals; the section All settings has the figures"
            panels.append((measure, sweep_figure(measure, axis.path, series, label, axis.title)))
    return panels


def _is_nothing(series: Sequence[Series], name: str) -> bool:
    """Whether a measure is 0 everywhere. The page then says so instead of showing a flat line."""
    return all(cell.estimates[name].value == 0 for one in series for cell in one.cells if name in cell.estimates)


def _two_lines(words: str) -> tuple[str, str]:
    """Split ``2.1 ± 0.3 min`` into ``2.1 min`` and ``± 0.3 min``: the rows of a column may have different units.

    The ends of an interval in parentheses go to the second line, too.
    """
    value, parenthesis, ends = words.partition(" (")
    if parenthesis:
        return value, f"({ends}"
    value, _, width = words.partition(" ± ")
    unit = width.partition(" ")[2]
    return (f"{value} {unit}" if unit and value[-1].isdigit() else value), width and f"± {width}"


def _difference(cell: CellRow, measure: Measure) -> tuple[str, bool]:
    """Return a difference as text, and whether the difference is beyond chance: visible, with an interval that excludes 0."""
    found = cell.differences.get(measure.name)
    if found is None:
        return wording.NOTHING, False
    shown = cell.shown(measure)
    value = cell.estimates[measure.name].value
    excludes_zero = found.low is not None and found.high is not None and (found.low > 0 or found.high < 0)
    return format_difference(shown, found), excludes_zero and is_visible(shown, value - found.value, value)


JSON_FILE = "sweep.json"
CSV_FILE = "sweep.csv"
HTML_FILE = "sweep.html"


def write_sweep(report: SweepReport, folder: Path) -> None:
    """Write all three files, each atomically. Raises ``ExperimentError``."""
    replace_file(folder / JSON_FILE, orjson.dumps(asdict(report), option=orjson.OPT_INDENT_2), ExperimentError)
    replace_file(folder / CSV_FILE, _table(report).encode(), ExperimentError)
    replace_file(folder / HTML_FILE, render(report).encode(), ExperimentError)


def read_sweep(folder: Path) -> SweepReport:
    """Read ``sweep.json``. Raises ``ExperimentError`` if it is missing, truncated, or of another schema."""
    read = TypeAdapter(SweepReport).validate_python
    advice = "; run the same recarga sweep again to rewrite it"
    return read_versioned(folder / JSON_FILE, SCHEMA_VERSION, read, ExperimentError, advice)


def _table(report: SweepReport) -> str:
    """Return the CSV file, in long format: one line per cell and measure or limit, for pandas, R and spreadsheets."""
    paths = [axis.path for axis in report.axes]
    header = ["cell", *paths, "measure", "value", "low", "high", "half_width", "replications", "currency"]
    rows = []
    for cell in report.cells:
        values = [cell.settings[path] for path in paths]
        # As text, a negative number would be guarded like a formula.
        settings = [value if type(value) in (int, float) else yaml_text(value) for value in values]
        for name, estimate in (cell.estimates | cell.limit_figures).items():
            is_money = name in MEASURES and MEASURES[name].is_money
            figures = [estimate.value, estimate.low, estimate.high, estimate.half_width, estimate.count]
            rows.append([cell.number, *settings, name, *figures, cell.currency if is_money else None])
        if cell.payback is not None:
            rows.append(
                [
                    cell.number,
                    *settings,
                    PAYBACK,
                    *payback_columns(cell.payback),
                    None,
                    cell.estimates[MARGIN].count,
                    None,
                ]
            )
    text = io.StringIO(newline=None)  # lines end with LF
    write_csv(text, header, rows)
    return text.getvalue()
