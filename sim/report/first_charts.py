"""Chooses the charts at the top of a report, by what the scenario asks. Each is a template in ``assets/figures``."""

from sim.report.answers import is_about_servers
from sim.report.model import Report
from sim.scenario.limits import parse_limit

_CHARTS_MIN, _CHARTS_MAX = 3, 4
_BESIDE_POWER = 2
"""Runs with sites have one or two charts of power among their answers."""
_SITES_MAX = 12
"""Rows up to which the bars by site are no taller than a chart."""
_OF_DRIVERS = ("vehicles", "waiting", "sites", "hours", "demand", "heatmap")
_OF_SITES = ("connections", "vehicles", "waiting", "sites")
_OF_SERVERS = ("demand", "heatmap", "ways")
_OF_BOTH = ("vehicles", "demand", "heatmap")


def first_charts(report: Report) -> list[str]:
    """Return the names of the first charts, among those that have data. The diagram of a violation takes their place."""
    if any(diagram.kind in report.promises for diagram in report.diagrams):
        return []
    has_data = {
        "vehicles": any(report.drivers.under_way),
        "waiting": report.drivers.waiting is not None and report.drivers.waiting.max_s > 0,
        "sites": 1 < len(report.drivers.sites) <= _SITES_MAX,
        "hours": len(report.service_by_hour) > 1,
        "demand": report.bookings.offered > 0,
        "heatmap": report.heatmap is not None,
        "ways": bool(report.ways),
    }
    are_stations_load = report.stations is not None and (is_about_servers(report) or not report.run.vehicles)
    first = ["connections"] if are_stations_load else []
    first = [*first, *(name for name in _by_interest(report) if has_data[name])][:_CHARTS_MAX]
    others = [name for name in _OF_DRIVERS if has_data[name] and name not in first]
    if report.power:
        return [name for name in first if _by_interest(report) != _OF_DRIVERS or name in _OF_SITES][:_BESIDE_POWER]
    return [*first, *others][: max(len(first), _CHARTS_MIN)]


def _by_interest(report: Report) -> tuple[str, ...]:
    if is_about_servers(report):
        return _OF_SERVERS
    tests_servers = report.faults or any(parse_limit(limit.limit).needs_nodes for limit in report.slo)
    return _OF_BOTH if report.run.has_nodes and tests_servers else _OF_DRIVERS
