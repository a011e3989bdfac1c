"""The figures of a sweep's limits, bystanders and own figures as tables, which the page, the terminal and CI share."""

from dataclasses import replace

from sim.report.text_table import Table
from sim.scenario.limits.parser import parse_limit
from sim.scenario.limits.terms import Number
from sim.scenario.limits.units import compares_shares, shown_unit
from sim.studies.experiments.answers.limits import hold_all
from sim.studies.experiments.figures import format_estimate, format_interval
from sim.studies.experiments.measures import FURTHER, SHARE, WATTS, Measure
from sim.studies.experiments.model import CellRow, SweepReport
from sim.util.wording import NOTHING


def limit_measure(limit: str) -> Measure:
    """Return a limit's figure as a measure, whose name and title are the limit."""
    comparison = parse_limit(limit)
    unit = "%" if "%" in limit and compares_shares(comparison) else shown_unit(comparison)
    bound = next((side.value for side in (comparison.left, comparison.right) if isinstance(side, Number)), None)
    meaning = "The limit's figure, as the mean of the runs." + (
        "" if bound is None else " The horizontal dashed line is the bound."
    )
    return Measure(limit, limit, {"%": SHARE, "W": WATTS}.get(unit, unit), 0, meaning, bound=bound)


def limit_measures(report: SweepReport) -> list[Measure]:
    """Return a measure for each limit that has a figure in some setting."""
    limits = dict.fromkeys(limit for cell in report.cells for limit in cell.limit_figures)
    return [limit_measure(limit) for limit in limits]


def with_limits_as_estimates(report: SweepReport) -> SweepReport:
    """Return the report with the limits' figures in place of the estimates, for the charts of ``limit_measures``."""
    return replace(report, cells=[replace(cell, estimates=cell.limit_figures) for cell in report.cells])


def limit_table(report: SweepReport) -> Table:
    """Return a row for each setting, with the figure of each limit; no rows if no limit has a figure."""
    measures = limit_measures(report)
    rows = [[cell.label, *(_figure_words(measure, cell) for measure in measures)] for cell in report.cells]
    return Table("Limits", ["Setting", *(measure.title for measure in measures)], rows if measures else [])


def further_tables(report: SweepReport) -> list[Table]:
    """Return a table of the bystanders and a table of the own figures, as far as the sweep has such measures."""
    tables = []
    for title, prefix in FURTHER.items():
        if measures := report.further(prefix):
            rows = [[cell.label, *(format_estimate(measure, cell) for measure in measures)] for cell in report.cells]
            tables.append(Table(title, ["Setting", *(measure.title for measure in measures)], rows))
    return tables


def _figure_words(measure: Measure, cell: CellRow) -> str:
    figure = cell.limit_figures.get(measure.name)
    words = NOTHING if figure is None else format_interval(measure, figure)
    is_missed = measure.name in cell.margins and not hold_all(cell, [measure.name])
    return f"{words}, missed" if is_missed else words
