"""The steps of a sequence diagram in which a request's change reaches the other nodes' views."""

from collections.abc import Sequence

from nodes.domain.ids import owner_of
from sim.measure.contention.exchanges import Exchange
from sim.measure.propagation.lags import Change, Lag, Propagation
from sim.report.diagram import Draft, Step
from sim.report.wording import staleness

_VIEWS_MAX = 3
"""Maximum number of other nodes whose views a diagram shows."""
_LAG_ENDS = {
    "gossip": "knows of it by gossip",
    "repair": "knows of it by asking the owner",
    "dropped": "drops the point without having learned of it",
    "process": "is lost with its process, without having learned of it",
    "run": "still lacks it when the run ends",
    "hole": "still lacks it where the record has a hole",
}
"""Words for the end of a lag, by ``Lag.ended_by``."""


def commit_of(exchange: Exchange, propagation: Propagation) -> Change | None:
    """Return the change that a request has made, as the nodes' record has it; None if the record has no such change."""
    if not exchange.is_accepted or exchange.invoke["f"] == "read":
        return None
    point = exchange.point
    version = exchange.version
    alike = [change for change in propagation.changes if change.point == point and change.version == version]
    return min(alike, key=lambda change: abs(change.at_s - exchange.left_ns / 1e9), default=None)


def lags_of(exchange: Exchange, propagation: Propagation) -> list[Lag]:
    """Return the lags of a request's change, in the order of their end: of many, the first few and the last."""
    if (own := commit_of(exchange, propagation)) is None:
        return []
    lags = [lag for lag in propagation.lags if lag.point == own.point and lag.change == own]
    lags.sort(key=lambda lag: lag.until_s)
    return lags if len(lags) <= _VIEWS_MAX else [*lags[: _VIEWS_MAX - 1], lags[-1]]


def add_views(draft: Draft, letter: str, exchange: Exchange, lags: Sequence[Lag]) -> None:
    """Add when each holder's view knew of a request's change."""
    for lag in lags:
        draft.add(max(exchange.left_ns, round(lag.until_s * 1e9)), view_step(draft, letter, lag))


def view_step(draft: Draft, letter: str, lag: Lag) -> Step:
    """Return the step at which a lag ends. ``letter`` stands for the client that made the change."""
    after = staleness(lag.age_ms()) if lag.age_ms() else "0 ms"
    text = f"{after} after the commit of {letter}'s change, the view of {lag.node} {_LAG_ENDS[lag.ended_by]}"
    holder = draft.lane(lag.node)
    if not lag.has_arrived:
        return Step(text, [holder], outcome="unavailable", is_inferred=False)
    return Step(text, [draft.lane(owner_of(lag.point)), holder], "request", label=lag.ended_by, is_inferred=False)
