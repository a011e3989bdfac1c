"""Breakdown of request latency into waiting, deciding, writing and network; and the queues in the points' mailboxes.

The mean queue length is the sum of the waiting times divided by the length of the load (Little, 1961). A wait counts
from its request's sending, and includes the wait for admission before the mailbox. Trips and searches wait in no mailbox.
"""

from array import array
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from heapq import nlargest
from math import ceil
from pathlib import Path

from nodes.domain.ids import owner_of
from sim.measure.columns import Operations, Outcome
from sim.measure.contention.exchanges import exchanges_of, lines_between
from sim.measure.intervals import Interval, mean_number
from sim.measure.node_record import NodeRecord
from sim.measure.run_metadata import Gauge
from sim.util.statistics.samples import percentile

SLOWEST_MAX = 10
_PARTS = 6


@dataclass(frozen=True, slots=True)
class Spread:
    """Mean, percentiles and maximum of a component of the latency, in milliseconds."""

    mean_ms: float
    p50_ms: float
    p99_ms: float
    max_ms: float


@dataclass(frozen=True, slots=True)
class WaySpread:
    """The latency breakdown of one kind of request. The means add up to the mean latency."""

    kind: str
    count: int
    late: Spread
    """Delay of the load generator."""
    queue: Spread
    """Wait at the point's owner, or at a trip's coordinator, before execution began."""
    decide: Spread
    write: Spread
    """Time until the result was on disk."""
    forward: Spread
    """Time between the nodes. For a trip, also the wait for the owners of the stops."""
    network: Spread
    """The remaining time, spent between the vehicle and its node."""


@dataclass(frozen=True, slots=True)
class SlowRequest:
    """One of the slowest requests.

    The components of the latency are in milliseconds, and None without ``Server-Timing``.
    """

    kind: str
    node: str
    point: str
    outcome: str
    error: str
    at_s: float
    """Intended sending time, in the history's time."""
    took_ms: float
    """Latency from the intended sending time."""
    late_ms: float
    queue_ms: float | None
    decide_ms: float | None
    write_ms: float | None
    forward_ms: float | None
    network_ms: float | None
    id: str = ""
    """The id that ``recarga explain`` takes; empty in files of older versions."""


def latency_breakdown(operations: Operations) -> list[WaySpread]:
    """Return the breakdown by kind of request, without kinds that have no ``Server-Timing``."""
    names = list(operations.functions)
    parts: defaultdict[int, array[float]] = defaultdict(lambda: array("d"))  # the parts of one request after the other
    for row in range(len(operations)):
        if operations.queue_us[row] >= 0 and operations.done_ns[row] >= 0:
            parts[operations.function[row]].extend(_parts_ms(operations, row))
    order = {number: place for place, number in enumerate(operations.kinds.values())}
    return [
        WaySpread(names[number], len(values) // _PARTS, *(_spread(values[at::_PARTS]) for at in range(_PARTS)))
        for number, values in sorted(parts.items(), key=lambda item: order[item[0]])
    ]


def slowest(operations: Operations, history: Path) -> list[SlowRequest]:
    """Return the slowest completed requests."""
    done = (row for row in range(len(operations)) if operations.done_ns[row] >= 0)
    rows = nlargest(SLOWEST_MAX, done, key=lambda row: operations.done_ns[row] - operations.intended_ns[row])
    functions = list(operations.functions)
    nodes = list(operations.nodes)
    points = list(operations.points)
    errors = list(operations.errors)
    found = []
    for row in rows:
        kind = functions[operations.function[row]]
        node = nodes[operations.node[row]]
        slow = _slow_request(operations, row, kind, node, points[operations.point[row]], errors[operations.error[row]])
        found.append(replace(slow, id=_id_of(history, node, operations.sent_ns[row], operations.done_ns[row])))
    return found


def _id_of(history: Path, node: str, sent_ns: int, done_ns: int) -> str:
    """Return the id of the request with these times, which only the history has."""
    lines = (line for at_ns in sorted({sent_ns, done_ns}) for line in lines_between(history, "time_ns", at_ns, at_ns))
    found = (
        exchange.id
        for exchange in exchanges_of(lines)
        if (exchange.node, exchange.sent_ns, exchange.done_ns) == (node, sent_ns, done_ns)
    )
    return next(found, "")


def _slow_request(operations: Operations, row: int, kind: str, node: str, point: str, error: str) -> SlowRequest:
    late_ms, *way = _parts_ms(operations, row)
    has_timing = operations.queue_us[row] >= 0
    took_ms = (operations.done_ns[row] - operations.intended_ns[row]) / 1e6
    at_s = operations.intended_ns[row] / 1e9
    outcome = Outcome(operations.outcome[row]).word
    queue_ms, decide_ms, write_ms, forward_ms, network_ms = way if has_timing else (None,) * 5
    return SlowRequest(
        kind, node, point, outcome, error, at_s, took_ms, late_ms, queue_ms, decide_ms, write_ms, forward_ms, network_ms
    )


def _parts_ms(operations: Operations, row: int) -> tuple[float, float, float, float, float, float]:
    """Return the delay before sending, the four parts of ``Server-Timing``, and the rest."""
    sent_ns = operations.sent_ns[row]
    queue_us = operations.queue_us[row]
    decide_us = operations.decide_us[row]
    write_us = operations.write_us[row]
    forward_us = operations.forward_us[row]
    late_ms = (sent_ns - operations.intended_ns[row]) / 1e6
    rest_ms = max(
        0.0, (operations.done_ns[row] - sent_ns) / 1e6 - (queue_us + decide_us + write_us + forward_us) / 1000
    )
    return late_ms, queue_us / 1000, decide_us / 1000, write_us / 1000, forward_us / 1000, rest_ms


def _spread(values: array[float]) -> Spread:
    ordered = sorted(values)
    mean_ms = sum(ordered) / len(ordered)
    return Spread(mean_ms, percentile(ordered, 0.5), percentile(ordered, 0.99), ordered[-1])


_DEPTH = "mailbox_depth"


@dataclass(frozen=True, slots=True)
class Queue:
    """Queueing statistics of the mailboxes of a node's points."""

    node: str
    requests: int
    """Number of requests with ``Server-Timing``."""
    p50_ms: float
    p99_ms: float
    max_ms: float
    service_p50_ms: float
    """Median time for deciding and writing, over the same requests."""
    service_p99_ms: float
    mean_waiting: float
    """Mean number of requests that waited during the load, before or in a mailbox."""
    deepest: int | None
    """The longest queue of one point during the load, before or in its mailbox; None if the node gave no figures."""
    bound: int | None
    """Capacity of a mailbox."""


@dataclass(frozen=True, slots=True)
class Queues:
    """Queueing statistics of all mailboxes, by node and over time."""

    nodes: list[Queue]
    waiting: list[float]
    """Mean queue length per bucket of the timeline, until the load's end."""
    waiting_later: list[float] = field(default_factory=list)
    """Mean queue length in the timeline's remaining buckets."""


def queues(
    operations: Operations, record: NodeRecord, gauges: Sequence[Gauge], load_s: float, bucket_s: float, buckets: int
) -> Queues:
    """Return the queues of every node whose points got requests."""
    rows_by_owner: defaultdict[str, array[int]] = defaultdict(lambda: array("I"))
    owners = [point.partition(".")[0] for point in operations.points]
    for row, queue_us in enumerate(operations.queue_us):
        if queue_us >= 0 and operations.point[row]:
            rows_by_owner[owners[operations.point[row]]].append(row)
    bounds = {gauge.node: gauge.bound for gauge in gauges if gauge.name == _DEPTH}
    deepest: dict[str, int] = {}
    for marks in (*record.lines, *record.mailboxes):
        for point_id, length in marks.items():
            deepest[owner_of(point_id)] = max(length, deepest.get(owner_of(point_id), 0))
    nodes = [
        _queue(node, operations, rows, load_s, deepest.get(node), bounds.get(node))
        for node, rows in sorted(rows_by_owner.items())
    ]

    def lengths(end_s: float) -> list[float]:
        waits_us = (wait for rows in rows_by_owner.values() for wait in _waits_us(operations, rows, end_s))
        return mean_number(waits_us, 0, round(bucket_s * 1e6), buckets, digits=5)

    load_buckets = ceil(load_s / bucket_s)
    return Queues(nodes, lengths(load_s)[:load_buckets], lengths(buckets * bucket_s)[load_buckets:])


def _waits_us(operations: Operations, rows: Sequence[int], end_s: float) -> Iterator[Interval]:
    """Yield the part of each request's wait that lies before ``end_s``."""
    end_us = round(end_s * 1e6)
    for row in rows:
        from_us = operations.sent_ns[row] // 1000
        if operations.queue_us[row] and from_us < end_us:
            yield from_us, min(end_us, from_us + operations.queue_us[row])


def _queue(
    node: str, operations: Operations, rows: Sequence[int], load_s: float, deepest: int | None, bound: int | None
) -> Queue:
    ordered = sorted(operations.queue_us[row] for row in rows)
    served = sorted(operations.decide_us[row] + operations.write_us[row] for row in rows)
    waited_us = sum(until_us - from_us for from_us, until_us in _waits_us(operations, rows, load_s))
    return Queue(
        node=node,
        requests=len(ordered),
        p50_ms=percentile(ordered, 0.5) / 1000,
        p99_ms=percentile(ordered, 0.99) / 1000,
        max_ms=ordered[-1] / 1000,
        service_p50_ms=percentile(served, 0.5) / 1000,
        service_p99_ms=percentile(served, 0.99) / 1000,
        mean_waiting=waited_us / 1e6 / max(1e-9, load_s),
        deepest=deepest,
        bound=bound,
    )
