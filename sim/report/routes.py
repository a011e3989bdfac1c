"""Latency and errors by class, by the node that was asked, by the point's owner and by route, and which node is slow or fails."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from statistics import median, median_low

from sim.measure.request_figures import RequestFigures, Requests
from sim.report.load_summary import request_table
from sim.report.model import Report
from sim.report.text_table import Table
from sim.report.wording import duration, milliseconds, share

_ROWS_MAX = 12
_SLOW_NODES_MAX = 3
_REQUESTS_MIN = 30
"""Number of requests below which a node's share of errors may be luck."""
_FACTOR = 3
_MARGIN_MS = 5
_ERROR_SHARE_MIN = 0.01
"""A node stands out if its figure is ``_FACTOR`` times the other nodes' median, and beyond these two amounts."""


def group_table(report: Report) -> Table:
    """Return the requests by class, node, owner and route, as groups of rows. Of a large group, the worst rows are shown."""
    rows: dict[str, RequestFigures] = {}
    headings: dict[int, str] = {}
    for heading, group in _groups(report):
        worst = sorted(group, key=lambda name: (-_error_share(group[name]), -(group[name].p99_ms or 0)))[:_ROWS_MAX]
        headings[len(rows)] = (
            heading if len(worst) == len(group) else f"{heading} (worst {len(worst)} of {len(group):,})"
        )
        rows |= {name: group[name] for name in sorted(worst, key=lambda name: (len(name), name))}
    return replace(request_table("Requests by class, node and route", "Requests", rows), headings=headings)


def outlier_words(report: Report) -> str:
    """Return sentences about the slow nodes, and about the node with far more errors than the others; empty if none is."""
    if report.requests is None:
        return ""
    sentences = list(slow_nodes(report.requests).values())[:_SLOW_NODES_MAX]
    if errors := max(_error_outliers(report.requests), default=None):
        sentences.append(errors[-1])
    return " ".join(sentences)


def slow_nodes(requests: Requests) -> dict[str, str]:
    """Return the nodes whose local requests took far longer than the other nodes' did, each with its sentences.

    A node that wasn't slow in the whole run is named with the first third of the load in which it was.
    """
    found: dict[str, str] = {}
    periods = {"": requests.owner_medians}
    for third in requests.thirds:
        periods[f" from {duration(third.from_s)} to {duration(third.until_s)}"] = third.owner_medians
    for when, by_kind in periods.items():
        for what, medians in by_kind.items():
            for node_id, usual_ms in _slow_owners(medians.local_ms):
                local_ms = medians.local_ms[node_id]
                found.setdefault(
                    node_id,
                    f"{node_id} {'was' if when else 'is'} slow{when}: its local {what} took {milliseconds(local_ms)} ms in "
                    f"the median, against {milliseconds(usual_ms)} ms at the other nodes."
                    + _forwarded_words(medians.forwarded_ms.get(node_id), local_ms, usual_ms),
                )
    return found


def _slow_owners(medians_ms: Mapping[str, float]) -> Iterator[tuple[str, float]]:
    """Yield the nodes whose median stands out, the slowest first, each with the usual median of the other nodes."""
    for node_id, own_ms in sorted(medians_ms.items(), key=lambda item: -item[1]):
        usual_ms = median_low([other_ms for other, other_ms in medians_ms.items() if other != node_id] or [own_ms])
        if own_ms > max(_FACTOR * usual_ms, usual_ms + _MARGIN_MS):
            yield node_id, usual_ms


def _forwarded_words(forwarded_ms: float | None, local_ms: float, usual_ms: float) -> str:
    """Return whether the requests forwarded to a slow node were nearer to its latency than to the usual latency."""
    if forwarded_ms is None:
        return ""
    effect = "suffered too" if forwarded_ms > (local_ms + usual_ms) / 2 else "suffered less"
    return f" Requests that were forwarded to it {effect}, with {milliseconds(forwarded_ms)} ms."


def _groups(report: Report) -> Iterator[tuple[str, dict[str, RequestFigures]]]:
    """Yield the heading and the rows of each tag that divides the requests. Rows have their names in limits."""
    requests = report.requests
    if requests is None:
        return
    if len(requests.by_class) > 1:
        yield "By the driver's class", {f"class.{name}": figures for name, figures in requests.by_class.items()}
    if len(requests.by_node | requests.by_owner) > 1:
        yield "By the node that was asked", {f"node.{name}": figures for name, figures in requests.by_node.items()}
        yield "By the point's owner", {f"owner.{name}": figures for name, figures in requests.by_owner.items()}
        reserving = {f"{route}.reserve": figures for route, figures in requests.reserve_by_route.items()}
        yield "By route", dict(requests.by_route) | reserving


def _error_outliers(requests: Requests) -> Iterator[tuple[float, str]]:
    """Yield the excess of errors and a sentence, for each node with far more errors than the others."""
    for relation, groups in (("sent to", requests.by_node), ("for the points of", requests.by_owner)):
        large = {name: figures for name, figures in groups.items() if figures.outcomes.offered >= _REQUESTS_MIN}
        for node_id, figures in large.items() if len(large) > 1 else ():
            usual_share = median(_error_share(large[other]) for other in large if other != node_id)
            if _error_share(figures) > max(_ERROR_SHARE_MIN, _FACTOR * usual_share):
                errors = share(figures.outcomes.errors, figures.outcomes.offered)
                sentence = f"Errors were most frequent among the requests {relation} {node_id}: {errors}."
                yield _error_share(figures) - usual_share, sentence


def _error_share(figures: RequestFigures) -> float:
    return figures.outcomes.errors / figures.outcomes.offered
