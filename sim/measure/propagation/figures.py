"""Sums up a run's lags: percentiles, the time until all holders know a change, and the oldest missing change over time."""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from math import inf

from sim.measure.node_record import GossipRates
from sim.measure.propagation.lags import Change, Hole, Lag, Propagation
from sim.util.statistics.samples import percentile


@dataclass(frozen=True, slots=True)
class StalenessFigures:
    """Statistics of the lags. A lag is the time in which one holder of a point lacked one durable change.

    Versions up to 0.15.0 counted the views that drivers had read instead, and have only the first six members.
    """

    looked: int
    """Number of lags."""
    behind: int
    """Number of lags above 0."""
    p50_ms: float | None
    p99_ms: float | None
    max_ms: float | None
    worst_ms: list[float]
    """The age of the oldest missing change in each bucket of the timeline; -1 if no change was missing."""
    changes: int = 0
    """Number of changes that any other node had to learn."""
    never_arrived: int = 0
    """Number of lags that ended without the change, because the holder dropped the point, or was no longer read."""
    all_know_p50_ms: float | None = None
    """Median time until no holder lacked a change; None if that change is among the ``unfinished``.

    A node that drops the point, or whose process ends, is no holder from then on.
    """
    all_know_p99_ms: float | None = None
    unfinished: int = 0
    """Number of changes that a holder still lacked when the run ended. These changes rank as the slowest."""
    messages_per_change: float | None = None
    """The MQTT messages that all nodes published and received during the load, for each change of that time."""
    holes: list[Hole] = field(default_factory=list)
    """The periods of which a node's record is missing. The figures cover only the rest."""


def staleness_figures(
    propagation: Propagation, gossip: GossipRates | None, load_s: float, bucket_s: float, buckets: int
) -> StalenessFigures:
    """Return the statistics of a run whose load lasted ``load_s``, with the MQTT messages of that load."""
    lags = propagation.lags
    ages_ms = propagation.ages_ms()
    last_ms: defaultdict[Change, float] = defaultdict(float)
    for lag, age_ms in zip(lags, ages_ms, strict=True):
        change = lag.change
        last_ms[change] = max(last_ms[change], inf if lag.ended_by == "run" else age_ms)
    ages_ms.sort()
    all_know_ms = sorted(last_ms.values())
    changes_of_load = sum(change.at_s < load_s for change in propagation.changes)
    by_node = oldest_missing_ms(lags, bucket_s).values()
    return StalenessFigures(
        looked=len(lags),
        behind=len(lags) - ages_ms.count(0),
        p50_ms=_percentile(ages_ms, 0.5),
        p99_ms=_percentile(ages_ms, 0.99),
        max_ms=_percentile(ages_ms, 1),
        worst_ms=[max((oldest.get(bucket, -1.0) for oldest in by_node), default=-1.0) for bucket in range(buckets)],
        changes=len(all_know_ms),
        never_arrived=sum(not lag.has_arrived for lag in lags),
        all_know_p50_ms=_percentile(all_know_ms, 0.5),
        all_know_p99_ms=_percentile(all_know_ms, 0.99),
        unfinished=all_know_ms.count(inf),
        messages_per_change=gossip.mean_per_s * load_s / changes_of_load if gossip and changes_of_load else None,
        holes=propagation.holes,
    )


def oldest_missing_ms(lags: Iterable[Lag], step_s: float) -> dict[str, dict[int, float]]:
    """Return the age of each node's oldest missing change, in each step in which the node lacked any change."""
    by_node: defaultdict[str, dict[int, float]] = defaultdict(dict)
    for lag in lags:
        oldest = by_node[lag.node]
        for step in range(int(lag.from_s // step_s), int(lag.until_s // step_s) + 1):
            end_s = (step + 1) * step_s
            age_s = min(lag.until_s, end_s) - lag.from_s
            if step not in oldest or age_s > oldest[step]:
                oldest[step] = age_s
    return {node: {step: round(1000 * age_s, 3) for step, age_s in oldest.items()} for node, oldest in by_node.items()}


def _percentile(ordered: list[float], share: float) -> float | None:
    value = percentile(ordered, share) if ordered else inf
    return None if value == inf else value
