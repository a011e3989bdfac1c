"""The figures of a load report: counts, rates and latencies of all requests, by kind, by node and by class."""

from array import array
from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field

from sim.measure.columns import Operations, Outcome, Tally
from sim.measure.latency import ALL
from sim.measure.recording import Recording
from sim.measure.throughput import RequestTimes, chart_step_s
from sim.measure.timeline import LatencyOverTime, latency_by_period
from sim.statistics.samples import percentile

_LATENCY_STEPS = 60
"""Usual maximum of the steps in the chart of latencies. With more, a step would have too few requests for a p99."""


@dataclass(frozen=True, slots=True)
class RequestFigures:
    """Outcomes, rate and latency of a group of requests. Latency counts from the time at which a request was due."""

    outcomes: Tally
    per_s: float
    """Mean rate at which the requests were sent during the load."""
    p50_ms: float | None = None
    p95_ms: float | None = None
    p99_ms: float | None = None
    max_ms: float | None = None


@dataclass(frozen=True, slots=True)
class Requests:
    """The requests of the load."""

    total: RequestFigures
    by_kind: dict[str, RequestFigures]
    by_node: dict[str, RequestFigures]
    """The figures by the node to which the requests were sent, which may have forwarded them."""
    span_s: float
    """The history's time until the last answer to a request that was due during the load."""
    latency_over_time: LatencyOverTime | None
    """Percentiles of the requests of all kinds that were due during the load."""
    per_vehicle: float | None
    """Mean number of requests that a vehicle sent, or None if no vehicle came."""
    by_class: dict[str, RequestFigures] = field(default_factory=dict)
    """The figures by the class of the senders. The drivers of crowds are the class ``crowd``."""


def request_figures(recording: Recording, load_s: float, shortest_fault_s: float) -> Requests:
    """Return the figures of a run whose load lasted ``load_s``."""
    operations = recording.operations
    sent_until_s = RequestTimes(operations, "offered").end_s(load_s)
    span_s = RequestTimes(operations, "goodput").end_s(load_s)

    def grouped(column: Sequence[int], numbers: dict[str, int]) -> dict[str, RequestFigures]:
        rows: defaultdict[int, array[int]] = defaultdict(lambda: array("I"))
        for row, number in enumerate(column):
            rows[number].append(row)
        return {name: _figures(operations, rows[number], sent_until_s) for name, number in numbers.items()}

    during_load = (row for row, due_ns in enumerate(operations.intended_ns) if due_ns < load_s * 1e9)
    step_s = chart_step_s(max(1, int(span_s)), _LATENCY_STEPS, shortest_fault_s)
    return Requests(
        total=_figures(operations, range(len(operations)), sent_until_s),
        by_kind=grouped(operations.function, operations.kinds),
        by_node=grouped(operations.node, operations.nodes),
        span_s=span_s,
        latency_over_time=latency_by_period(operations, ALL, during_load, step_s),
        per_vehicle=recording.vehicle_requests / len(recording.arrived) if recording.arrived else None,
        by_class=grouped(
            operations.vehicle_class, {name: number for name, number in operations.classes.items() if name}
        ),
    )


def _figures(operations: Operations, rows: Sequence[int], until_s: float) -> RequestFigures:
    counts = Counter(operations.outcome[row] for row in rows)
    done_ns = operations.done_ns
    took_ns = sorted(done_ns[row] - operations.intended_ns[row] for row in rows if done_ns[row] >= 0)
    percentiles_ms = [percentile(took_ns, share) / 1e6 for share in (0.5, 0.95, 0.99, 1)] if took_ns else []
    per_s = RequestTimes(operations, "offered", rows).rate(0, until_s)
    return RequestFigures(Tally.of([counts[outcome] for outcome in Outcome]), per_s, *percentiles_ms)
