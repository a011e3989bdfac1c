"""Latency and errors by the node that was asked, by the point's owner and by route, and which of these stands out."""

from collections.abc import Iterator, Mapping
from statistics import median

from sim.measure.request_figures import RequestFigures
from sim.report.load_summary import request_table
from sim.report.model import Report
from sim.report.text_table import Table
from sim.report.wording import milliseconds, share

_NODES_MAX = 12
_REQUESTS_MIN = 30
"""Number of requests below which a group's figures may be luck."""
_FACTOR = 3
_MARGIN_MS = 20
_ERROR_SHARE_MIN = 0.01
"""A group stands out if its figure is ``_FACTOR`` times the other groups' median, and beyond these two amounts."""


def route_table(report: Report) -> Table:
    """Return a row for each route, and for each of the slowest nodes and owners; no rows for a single node."""
    rows: dict[str, RequestFigures] = {}
    for groups in _tags(report):
        slowest = sorted(groups, key=lambda name: (-_error_share(groups[name]), -(groups[name].p99_ms or 0)))
        rows |= {name: groups[name] for name in sorted(slowest[:_NODES_MAX], key=lambda name: (len(name), name))}
    return request_table("Latency and errors by node and by route", "Requests", rows)


def outlier_words(report: Report) -> str:
    """Return which node, owner or route has far more errors or latency than the others; empty if none has."""
    found = [outlier for groups in _tags(report) for outlier in _outliers(groups)]
    return max(found)[-1] if found else ""


def _tags(report: Report) -> list[dict[str, RequestFigures]]:
    """Return the groups of each tag, by their names in limits."""
    requests = report.requests
    if requests is None or len(requests.by_node | requests.by_owner) < 2:
        return []
    return [
        {f"node.{name}": figures for name, figures in requests.by_node.items()},
        {f"owner.{name}": figures for name, figures in requests.by_owner.items()},
        dict(requests.by_route),
        {f"{route}.reserve": figures for route, figures in requests.reserve_by_route.items()},
    ]


def _outliers(groups: Mapping[str, RequestFigures]) -> Iterator[tuple[float, float, str]]:
    """Yield the excess of errors, the excess of latency, and a sentence, for each group that stands out among a tag's."""
    large = {name: figures for name, figures in groups.items() if figures.outcomes.offered >= _REQUESTS_MIN}
    for name, figures in large.items() if len(large) > 1 else ():
        others = [large[other] for other in large if other != name]
        usual_share = median(map(_error_share, others))
        usual_ms = median(other.decided.p95_ms or 0 for other in others)
        p95_ms = figures.decided.p95_ms or 0
        if _error_share(figures) > max(_ERROR_SHARE_MIN, _FACTOR * usual_share):
            errors = share(figures.outcomes.errors, figures.outcomes.offered)
            yield _error_share(figures) - usual_share, 0, f"The row {name} stands out, with {errors} errors"
        elif p95_ms > max(_FACTOR * usual_ms, usual_ms + _MARGIN_MS):
            against = f"{milliseconds(p95_ms)} ms against {milliseconds(usual_ms)} ms"
            yield 0, p95_ms - usual_ms, f"The row {name} stands out, with a p95 of {against}"


def _error_share(figures: RequestFigures) -> float:
    return figures.outcomes.errors / figures.outcomes.offered
