"""The table and the charts of the figures that a user's behaviours have recorded."""

from sim.report.figures.chart import Chart
from sim.report.figures.node_strips import strip
from sim.report.model import Report
from sim.report.text_table import Table
from sim.report.wording import duration, figure, whole
from sim.scenario.limits.terms import OWN, OWN_NAMES_MAX


def table(report: Report) -> Table:
    """Return a row for each figure."""
    rows = [
        [
            OWN + own.name,
            whole(own.count),
            *map(figure, (own.sum, own.mean, own.min, own.p50, own.p95, own.p99, own.max)),
        ]
        for own in report.own_figures
    ]
    return Table("Own figures", ["Own figure", "Count", "Sum", "Mean", "Min", "p50", "p95", "p99", "Max"], rows)


def charts(report: Report) -> list[Chart]:
    """Return a chart for each figure that is not always 0."""
    found = []
    for own in report.own_figures[:OWN_NAMES_MAX]:  # each worker of the load generator has its own limit
        span_s = own.step_s * max(map(len, own.curves.values()))
        found.append(
            strip(report, OWN + own.name, f"in steps of {duration(own.step_s)}", own.curves, own.step_s, span_s)
        )
    return list(filter(None, found))
