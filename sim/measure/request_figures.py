"""The figures of a load report: counts, rates and latencies of all requests, and by each tag."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from math import inf
from statistics import median

from sim.measure.columns import Operations, Outcome, Tally
from sim.measure.latency import ALL
from sim.measure.recording import Recording
from sim.measure.request_table import CROWD, grouped, last_attempts
from sim.measure.slow_nodes import SlowNode, slow_nodes
from sim.measure.throughput import RequestTimes, chart_step_s, counted_rows
from sim.measure.timeline import LatencyOverTime, latency_by_period
from sim.scenario.limits.terms import ROUTES
from sim.util.statistics.samples import percentile

_LATENCY_STEPS = 60
"""Usual maximum of the steps in the chart of latencies. With more, a step would have too few requests for a p99."""
_MEDIAN_REQUESTS_MIN = 5
"""Number of requests below which a node's median may be luck."""
_THIRD_REQUESTS_MIN = 10
"""Fewest requests for a median in a third of the load. Five periods are tested, so chance needs a higher bar."""
_Comparable = Mapping[str, Sequence[Mapping[str, Sequence[int]]]]
"""The rows of changes and of reads, for each of the ``ROUTES``, by owner."""


@dataclass(frozen=True, slots=True)
class Percentiles:
    """The usual percentiles of some latencies; None if there is no latency."""

    p50_ms: float | None = None
    p95_ms: float | None = None
    p99_ms: float | None = None
    max_ms: float | None = None

    @classmethod
    def of(cls, durations_ns: Iterable[int]) -> Percentiles:
        """Return the percentiles of durations."""
        ordered = sorted(durations_ns)
        return cls(*(percentile(ordered, share) / 1e6 for share in (0.5, 0.95, 0.99, 1) if ordered))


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
    """The four latencies include errors, as limits do."""
    without_errors: Percentiles | None = None
    """The latencies of the decided requests; None if the group has no error."""

    @property
    def decided(self) -> Percentiles:
        """The latencies of the decided requests, which people are shown first."""
        return self.without_errors or Percentiles(self.p50_ms, self.p95_ms, self.p99_ms, self.max_ms)


@dataclass(frozen=True, slots=True)
class WholeWait:
    """How long drivers waited for a kind of request, from its first attempt to the response to its last."""

    requests: int
    """Number of requests, each with all its attempts."""
    retried: int
    """Number of requests with more than one attempt."""
    latency: Percentiles


@dataclass(frozen=True, slots=True)
class OwnerMedians:
    """The median latency of comparable requests by their owner, from the time at which the requests were sent."""

    local_ms: dict[str, float]
    """The medians of the requests that were sent to their owner, and so depend on no other node."""
    forwarded_ms: dict[str, float]


@dataclass(frozen=True, slots=True)
class Third:
    """The medians of the requests that were sent in a third of the load."""

    from_s: float
    until_s: float
    owner_medians: dict[str, OwnerMedians]


@dataclass(frozen=True, slots=True)
class Requests:
    """The requests of the load."""

    total: RequestFigures
    by_kind: dict[str, RequestFigures]
    by_node: dict[str, RequestFigures]
    """The figures by the node to which the requests were sent, which may have forwarded them."""
    span_s: float
    """The history's time until the last response to a request that was due during the load."""
    latency_over_time: LatencyOverTime | None
    """Percentiles of the requests of all kinds that were due during the load."""
    per_vehicle: float | None
    """Mean number of requests that a vehicle sent, or None if no vehicle came."""
    by_class: dict[str, RequestFigures] = field(default_factory=dict)
    """The figures by the class of the senders. The drivers of crowds are the class ``crowd``."""
    by_owner: dict[str, RequestFigures] = field(default_factory=dict)
    by_route: dict[str, RequestFigures] = field(default_factory=dict)
    reserve_by_route: dict[str, RequestFigures] = field(default_factory=dict)
    """The figures of one kind of request by route, whose difference is the cost of forwarding."""
    whole_waits: dict[str, WholeWait] = field(default_factory=dict)
    """The ``total_latency_ms`` of each kind of request that was retried."""
    owner_medians: dict[str, OwnerMedians] = field(default_factory=dict)
    """The medians of accepted ``changes`` and of ``reads``, without crowds, trips, and nodes with few requests."""
    thirds: list[Third] = field(default_factory=list)
    """The medians of ``owner_medians`` in five overlapping thirds of the load."""
    slow_nodes: list[SlowNode] = field(default_factory=list)
    """The nodes that were slow or failed for several steps of the load; empty in files of older versions."""


def request_figures(recording: Recording, load_s: float, shortest_fault_s: float, grid_step_s: int) -> Requests:
    """Return the figures of a run whose load lasted ``load_s``. ``grid_step_s`` is the step of the chart of rates."""
    operations = recording.operations
    sent_until_s = RequestTimes(operations, "offered").end_s(load_s)
    span_s = RequestTimes(operations, "goodput").end_s(load_s)

    all_rows = range(len(operations))
    total = _figures(operations, all_rows, sent_until_s)
    kinds = grouped(operations, "kind", all_rows)

    def by_tag(tag: str, rows: Sequence[int] = all_rows) -> dict[str, RequestFigures]:
        return {
            name: total if len(group) == len(all_rows) else _figures(operations, group, sent_until_s)
            for name, group in grouped(operations, tag, rows).items()
        }

    during_load = (row for row, due_ns in enumerate(operations.intended_ns) if due_ns < load_s * 1e9)
    step_s = chart_step_s(max(1, int(span_s)), _LATENCY_STEPS, shortest_fault_s)
    comparable = _comparable_rows(operations, kinds)
    return Requests(
        total=total,
        by_kind=by_tag("kind"),
        by_node=by_tag("node"),
        span_s=span_s,
        latency_over_time=latency_by_period(operations, ALL, during_load, step_s),
        per_vehicle=recording.vehicle_requests / len(recording.arrived) if recording.arrived else None,
        by_class=by_tag("class"),
        by_owner=by_tag("owner"),
        by_route=by_tag("route"),
        reserve_by_route=by_tag("route", kinds.get("reserve", ())),
        whole_waits={
            kind: _whole_wait(operations, rows)
            for kind, rows in kinds.items()
            if not operations.retry_of.keys().isdisjoint(rows)
        },
        owner_medians=_owner_medians(operations, comparable, 0, inf, _MEDIAN_REQUESTS_MIN),
        thirds=[
            Third(from_s, until_s, _owner_medians(operations, comparable, from_s, until_s, _THIRD_REQUESTS_MIN))
            for from_s, until_s in ((sixth * load_s / 6, (sixth + 2) * load_s / 6) for sixth in range(5))
        ],
        slow_nodes=slow_nodes(operations, load_s, grid_step_s),
    )


def _comparable_rows(operations: Operations, kinds: Mapping[str, Sequence[int]]) -> _Comparable:
    """Return the requests by which nodes can be compared, whatever the mix of requests at each node.

    Reads and refusals wait for no disk, a crowd waits for itself, and a trip waits for other nodes.
    """
    crowd = operations.classes.get(CROWD)
    comparable: dict[str, list[int]] = {"changes": [], "reads": []}
    for kind, rows in kinds.items():
        if kind not in ("trip", "cancel_trip"):
            accepted = counted_rows(operations, "accepted", rows)
            group = comparable["reads" if kind == "read" else "changes"]
            group += (row for row in accepted if operations.vehicle_class[row] != crowd)
    found = {}
    for name, rows in comparable.items():
        routes = grouped(operations, "route", rows)
        found[name] = [grouped(operations, "owner", routes.get(route, ())) for route in ROUTES]
    return found


def _owner_medians(
    operations: Operations, comparable: _Comparable, from_s: float, until_s: float, requests_min: int
) -> dict[str, OwnerMedians]:
    """Return the medians of the requests that were sent in a period."""
    sent_ns = operations.sent_ns

    def medians_ms(by_owner: Mapping[str, Sequence[int]]) -> dict[str, float]:
        found = {}
        for owner, rows in by_owner.items():
            took_ns = [operations.done_ns[row] - sent_ns[row] for row in rows if from_s <= sent_ns[row] / 1e9 < until_s]
            if len(took_ns) >= requests_min:
                found[owner] = median(took_ns) / 1e6
        return found

    return {name: OwnerMedians(*map(medians_ms, routes)) for name, routes in comparable.items()}


def _figures(operations: Operations, rows: Sequence[int], until_s: float) -> RequestFigures:
    counts = Counter(map(operations.outcome.__getitem__, rows))
    outcomes = Tally.of([counts[outcome] for outcome in Outcome])
    per_s = RequestTimes(operations, "offered", rows).rate(0, until_s)
    decided = _latencies(operations, counted_rows(operations, "goodput", rows)) if outcomes.errors else None
    return RequestFigures(outcomes, per_s, **asdict(_latencies(operations, rows)), without_errors=decided)


def _latencies(operations: Operations, rows: Iterable[int]) -> Percentiles:
    done_ns = operations.done_ns
    intended_ns = operations.intended_ns
    return Percentiles.of([done_ns[row] - intended_ns[row] for row in rows if done_ns[row] >= 0])


def _whole_wait(operations: Operations, rows: Sequence[int]) -> WholeWait:
    last = last_attempts(operations, rows)
    done_ns = operations.done_ns
    latency = Percentiles.of(done_ns[row] - operations.first_due_ns(row) for row in last if done_ns[row] >= 0)
    return WholeWait(len(last), sum(row in operations.retry_of for row in last), latency)
