"""Latency and errors by class, by the node that was asked, by the point's owner and by route, and which node is slow or fails."""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from sim.measure.conclusion import Conclusion
from sim.measure.request_figures import RequestFigures, Requests
from sim.measure.slow_nodes import SlowNode
from sim.report.load_summary import request_table
from sim.report.model import Report
from sim.report.text_table import Table
from sim.report.wording import count, duration, duration_ms, share

_ROWS_MAX = 12
_SLOW_NODES_MAX = 3
_REQUESTS_MIN = 30
"""Number of requests below which a node's share of errors may be luck."""
_FACTOR = 3
_ERROR_SHARE_MIN = 0.01
"""A node stands out if its share of errors is ``_FACTOR`` times that of the other requests, and above this share."""


@dataclass(frozen=True, slots=True)
class FailingNode(Conclusion):
    """A node whose requests got no decision far more often than all other requests, in the whole run."""

    node: str
    relation: str
    """The words that follow "requests", and say which requests are the node's."""
    requests: int
    errors: int
    other_requests: int
    other_errors: int

    @property
    def excess(self) -> float:
        """The node's share of errors, minus the share of the other requests."""
        return self.errors / self.requests - self.other_errors / self.other_requests

    @property
    def words(self) -> str:
        """The sentence about the node."""
        return (
            f"In the whole run, {share(self.errors, self.requests)} of the {self.requests:,} requests {self.relation} got no "
            f"decision, against {share(self.other_errors, self.other_requests)} of the other requests."
        )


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
    slow = report.requests.slow_nodes[:_SLOW_NODES_MAX]
    sentences = list(map(_slow_words, slow))
    failing = max(_failing_nodes(report.requests), key=lambda failing: failing.excess, default=None)
    if failing is not None and not any(named.node == failing.node and named.errors for named in slow):
        sentences.append(failing.words)
    return " ".join(sentences)


def _slow_words(slow: SlowNode) -> str:
    period = f"from {duration(slow.from_s)} to {duration(slow.until_s)}"
    requests = f"its {slow.requests:,} local {slow.kind}"
    usual = f"{duration_ms(slow.usual_ms)} at {slow.usual_node}"
    if slow.median_ms is None:
        return (
            f"{slow.node} failed {period}: {slow.errors:,} of {requests} got no decision, while the median was {usual}."
        )
    errors = f", with {count(slow.errors, 'error')} ranked slowest" if slow.errors else ""
    return f"{slow.node} was slow {period}: {requests} took {duration_ms(slow.median_ms)} in the median{errors}, against {usual}."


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


def _failing_nodes(requests: Requests) -> Iterator[FailingNode]:
    """Yield each node with far more errors than the other requests had, as the node that was asked and as the owner."""
    total = requests.total.outcomes
    for relation, groups in (("sent to {}", requests.by_node), ("that {} had to decide", requests.by_owner)):
        for node_id, figures in groups.items():
            own = figures.outcomes
            others = total.offered - own.offered
            other_errors = total.errors - own.errors
            if min(own.offered, others) < _REQUESTS_MIN:
                continue
            if _error_share(figures) > max(_ERROR_SHARE_MIN, _FACTOR * other_errors / others):
                yield FailingNode(node_id, relation.format(node_id), own.offered, own.errors, others, other_errors)


def _error_share(figures: RequestFigures) -> float:
    return figures.outcomes.errors / figures.outcomes.offered
