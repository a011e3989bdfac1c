"""The limit on errors that a limit on latency implies: errors are quick, so a dead node has a fine latency."""

from collections.abc import Sequence

from sim.scenario.limits.parser import Limit, window_text
from sim.scenario.limits.terms import BYSTANDERS, OF_REQUESTS, Comparison

_FEW_ERRORS = "error_rate < 1 %"
_ERRORS = frozenset({"unavailable", "unknown", "timed_out"})
_DECISIONS = frozenset({"goodput", "accepted"})


class ImpliedLimit(Limit):
    """A limit that the scenario doesn't list."""

    implied_by: str


def implied_error_limits(limits: Sequence[Limit]) -> list[Limit]:
    """Return a limit on errors for each window that has a limit on latency.

    The scenario's own limit on errors counts instead, unless that limit is about another class, node or route.
    A limit on the bystanders' latency implies a limit on the bystanders' errors, because an event's victims have errors.
    """
    own = [set(limit.comparison.figures[0].tags) for limit in limits if _is_about_errors(limit.comparison)]
    by_window: dict[object, Limit] = {}
    for limit in sorted(limits, key=lambda limit: not limit.strict):
        for figure in limit.comparison.figures:
            if figure.name in OF_REQUESTS and not any(tags.issubset(figure.tags) for tags in own):
                tag = f"{BYSTANDERS}." if figure.is_of_bystanders else ""
                text = f"{tag}{_FEW_ERRORS} {window_text(limit.limit)}".strip()
                implied = ImpliedLimit(limit=text, strict=limit.strict, implied_by=limit.limit)
                by_window.setdefault((tag, figure.window_s), implied)
    return list(by_window.values())


def _is_about_errors(comparison: Comparison) -> bool:
    """Whether a limit counts errors, or compares the decisions with the requests that were offered."""
    names = {figure.name for figure in comparison.figures}
    is_share_of_decisions = "offered" in names and not names.isdisjoint(_DECISIONS)
    return is_share_of_decisions or not names.isdisjoint(_ERRORS)
