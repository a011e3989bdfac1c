"""A node's Prometheus metrics, from the core and from the features."""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable
from itertools import accumulate
from typing import Protocol

from prometheus_client import ProcessCollector, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, HistogramMetricFamily, Metric
from prometheus_client.registry import Collector

from nodes.actors.admission import Admission
from nodes.actors.node_actor import NodeActor
from nodes.cluster.event_stream import EventStream
from nodes.cluster.gossip.anti_entropy import AntiEntropy
from nodes.cluster.gossip.publisher import GossipPublisher
from nodes.cluster.gossip.rollback_detection import RollbackDetector
from nodes.cluster.gossip.stale_peers import StalePeers
from nodes.cluster.gossip.view import View
from nodes.cluster.peers.circuit_breaker import BreakerState, CircuitBreakerPeers
from nodes.domain.cluster import NodeState, Refused
from nodes.domain.point import PointStatus
from nodes.util.fair_queue import CallerClass, FairQueue
from nodes.util.hooks import Hook
from nodes.util.log_buffer import LogBuffer
from nodes.util.long_work import let_others_run, paced
from nodes.util.process import cpu_times
from nodes.util.trusted_clock import TrustedClock

_SECONDS = (0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 20.0, 60.0)
CPU_METRICS = {
    "process_cpu_seconds_total": "CPU time of the node's process, without its writer process",
    "recarga_cpu_wait_seconds_total": "Time in which the event loop was ready to run, but had no core",
    "recarga_uptime_seconds_total": "Time since the process began",
}
"""Names and help texts of the metrics of ``CpuTimes``, in the order of the fields."""


class _Components(Protocol):
    """The components of a node that are read at each scrape."""

    actor: NodeActor
    admission: Admission
    anti_entropy: AntiEntropy
    clock: TrustedClock
    event_stream: EventStream
    fair_queue: FairQueue
    peers: CircuitBreakerPeers
    publisher: GossipPublisher | None
    rollback_detector: RollbackDetector
    stale_peers: StalePeers
    view: View
    metric_sources: list[Callable[[], Iterable[Metric]]]
    count_standbys: Hook[[], int | None]


class NodeMetrics:
    """The node's metrics. Only requests are counted as they happen; everything else is read at each scrape."""

    def __init__(self, node: _Components) -> None:
        self._responses = _Responses()
        self.answered = self._responses.add
        """Counts a response.

        The arguments are the operation (from a fixed set of names), the status and the seconds taken.
        """
        self._refusals = _Refusals()
        self.refused = self._refusals.add
        """Counts a request rejected by authentication or a rate limit.

        The argument is the reason, from a fixed set of names.
        """
        self._node = node
        self._collectors = (_State(node), _PROCESS, self._responses, self._refusals, _Turns(node.fair_queue))

    def text(self) -> bytes:
        """Return all metrics in Prometheus' text format."""
        now_ms = self._node.clock.now_ms()
        points = _Points(point.status(now_ms) for point in self._node.actor.points())
        return b"".join(map(generate_latest, (*self._collectors, points)))

    async def text_in_steps(self) -> bytes:
        """Return ``text``, and let other requests go on while the points are counted and between the collectors."""
        now_ms = self._node.clock.now_ms()
        points = _Points([point.status(now_ms) async for point in paced(self._node.actor.points())])
        parts = []
        for collector in (*self._collectors, points):
            await let_others_run()
            parts.append(generate_latest(collector))
        return b"".join(parts)


class _Process(ProcessCollector):
    """Reads the usual figures of a process, which only Linux tells.

    Among them are ``process_resident_memory_bytes`` and ``process_open_fds``. The CPU time is left to ``CPU_METRICS``, which every system has.
    """

    def collect(self) -> Iterable[Metric]:
        return [family for family in super().collect() if family.name != "process_cpu_seconds"]


_PROCESS = _Process(registry=None)


class _Responses(Collector):
    """Counts responses and their durations, in plain numbers because this is on the hot path.

    A *series* has a count for each bucket of ``_SECONDS``, then the count of slower responses, and last the sum of
    seconds.
    """

    def __init__(self) -> None:
        self._series: defaultdict[tuple[str, int], list[float]] = defaultdict(lambda: [0] * (len(_SECONDS) + 2))
        """Histogram of response times for each operation and status.

        A list holds a count for each bucket of ``_SECONDS``, the count of slower responses, and the sum of all seconds.
        """

    def add(self, operation: str, status: int, seconds: float) -> None:
        """Count a response in the bucket of its duration."""
        series = self._series[operation, status]
        series[bisect_left(_SECONDS, seconds)] += 1
        series[-1] += seconds

    def collect(self) -> Iterable[Metric]:
        """Yield the responses by operation and status, and a histogram of their durations by operation."""
        responses = CounterMetricFamily("recarga_answers", "Responses sent", labels=["operation", "status"])
        by_operation: defaultdict[str, list[list[float]]] = defaultdict(list)
        for (operation, status), series in sorted(self._series.items()):
            responses.add_metric([operation, str(status)], sum(series[:-1]))
            by_operation[operation].append(series)
        yield responses
        seconds = HistogramMetricFamily(
            "recarga_answer_seconds", "Response time, with the wait for admission", labels=["operation"]
        )
        for operation, all_series in by_operation.items():
            *times, sum_s = map(sum, zip(*all_series, strict=True))
            bounds = [*map(str, _SECONDS), "+Inf"]
            seconds.add_metric([operation], list(zip(bounds, accumulate(times), strict=True)), sum_s)
        yield seconds


class _Refusals(Collector):
    """Counts requests that authentication or rate limits rejected."""

    def __init__(self) -> None:
        self._counts: Counter[str] = Counter()

    def add(self, reason: str) -> None:
        self._counts[reason] += 1

    def collect(self) -> Iterable[Metric]:
        """Yield the number of rejected requests by reason."""
        refused = CounterMetricFamily(
            "recarga_refused", "Requests rejected by authentication or a rate limit", labels=["reason"]
        )
        for reason, count in sorted(self._counts.items()):
            refused.add_metric([reason], count)
        yield refused


class _Turns(Collector):
    """Reads how long each class of callers has waited for its turn at expensive work."""

    def __init__(self, fair_queue: FairQueue) -> None:
        self._fair_queue = fair_queue

    def collect(self) -> Iterable[Metric]:
        """Yield the fair queue's delays, waiting time and refusals, each by the class of callers."""
        queue = self._fair_queue
        for name, text, amounts in (
            (
                "recarga_turns_delayed_total",
                "Expensive requests and messages that waited for their turn",
                queue.delayed,
            ),
            ("recarga_turn_wait_seconds_total", "Time that expensive work waited for its turn", queue.waited_s),
            ("recarga_turns_refused_total", "Expensive requests refused because too many were waiting", queue.refused),
        ):
            family = CounterMetricFamily(name, text, labels=["caller"])
            for caller_class in CallerClass:
                family.add_metric([caller_class.value], amounts[caller_class])
            yield family


class _State(Collector):
    """Reads the node's state and counters at each scrape."""

    def __init__(self, node: _Components) -> None:
        self._node = node

    def collect(self) -> Iterable[Metric]:
        """Yield the metrics of the process, the requests, the journal, the features and the cluster."""
        node = self._node
        node_actor = self._node.actor
        journal = self._node.actor.journal
        yield gauge("recarga_epoch", "Epoch of the running process; each start raises it", node_actor.epoch)
        yield gauge("recarga_standby", "1 in a process that waits to take over, 0 in the one that serves", 0)
        if (standbys := node.count_standbys()) is not None:
            yield gauge("recarga_standbys_waiting", "Standbys that could take over now", standbys)
        for (name, text), seconds in zip(CPU_METRICS.items(), cpu_times(), strict=True):
            yield counter(name, text, seconds)
        yield gauge("recarga_requests_in_flight", "Requests in flight", node_actor.in_flight)
        yield gauge("recarga_requests_waiting", "Requests that wait for their admission", node.admission.waiting)
        yield counter("recarga_requests_shed_total", "Requests refused before their admission", node.admission.refused)
        by_point = node_actor.in_flight_by_point() + node.admission.waiting_by_point()
        yield gauge(
            "recarga_point_requests_in_flight_max",
            "Requests waiting or in flight at the point that has the most",
            max(by_point.values(), default=0),
        )
        yield gauge("recarga_journal_pending_records", "Events and cached responses not yet on disk", journal.depth)
        yield gauge(
            "recarga_alarms", "Points with a timer, such as for the start of a reservation", len(node_actor.timers)
        )
        yield gauge(
            "recarga_answers_in_memory",
            "Responses cached in memory under their idempotency keys",
            len(node_actor.idempotency_cache),
        )
        yield gauge("recarga_streams", "Open event streams", len(node.event_stream))
        yield gauge(
            "recarga_broker_connected",
            "1 while the node is connected to the MQTT broker",
            int(node.view.is_connected),
        )
        yield self._broker_refusals()
        yield counter("recarga_journal_commits", "Group commits, with one fsync each", journal.commits)
        yield counter("recarga_journal_records", "Events and cached responses written to disk", journal.records)
        yield counter("recarga_log_lines_dropped", "Lines of the log that nobody read in time", LogBuffer.dropped)
        failed = CounterMetricFamily("recarga_task_failures", "Failures of background tasks", labels=["task"])
        for name, failures in sorted(node_actor.supervisor.failures.items()):
            failed.add_metric([name], failures.total)
        yield failed
        for source in node.metric_sources:
            yield from source()
        gossip = CounterMetricFamily("recarga_gossip_heard", "Gossip messages received", labels=["outcome"])
        for outcome, count in sorted(node.view.counts.items()):
            gossip.add_metric([outcome], count)
        yield gossip
        yield self._stale_seconds()
        yield from self._breakers()
        yield gauge(
            "recarga_history_forked",
            "1 if the database is an outdated copy, so that the node refuses to serve",
            int(bool(node.rollback_detector.forked)),
        )
        yield counter(
            "recarga_pulls",
            "Anti-entropy requests, which read from other nodes what gossip has lost",
            node.anti_entropy.questions,
        )
        yield counter(
            "recarga_pulls_failed",
            "Anti-entropy rounds that ended without a valid response",
            node.anti_entropy.failures,
        )
        yield counter("recarga_pulled_points", "Points received by anti-entropy", node.anti_entropy.points)
        if node.publisher is not None:
            yield counter(
                "recarga_gossip_published", "Gossip messages acknowledged by the broker", node.publisher.published
            )
            yield counter("recarga_gossip_failed", "Failed attempts to publish gossip", node.publisher.failed)

    def _broker_refusals(self) -> Metric:
        """Return a gauge for each kind of refusal, which is 1 for the broker's present refusal."""
        family = GaugeMetricFamily(
            "recarga_broker_refused",
            "1 while the MQTT broker refuses the node's login, connection, subscription or some of its messages",
            labels=["what"],
        )
        refusal = self._node.stale_peers.refusal
        for what in Refused:
            family.add_metric([what], int(refusal is not None and refusal.what is what))
        return family

    def _stale_seconds(self) -> Metric:
        """Return, for each peer that isn't removed, for how long its points have been stale."""
        family = GaugeMetricFamily(
            "recarga_peer_stale_seconds",
            "Time for which this node has shown a peer's points as stale; 0 while the points are current",
            labels=["peer"],
        )
        for peer in self._node.view.nodes.values():
            if peer.state is not NodeState.REMOVED:
                family.add_metric([peer.node_id], self._node.stale_peers.stale_for_s(peer.node_id))
        return family

    def _breakers(self) -> Iterable[Metric]:
        """Return the state, the openings and the rejected requests of each peer's circuit breaker."""
        state = GaugeMetricFamily(
            "recarga_peer_breaker",
            "Circuit breaker of each peer: 1 for its present state, 0 for the others",
            labels=["peer", "state"],
        )
        opened = CounterMetricFamily(
            "recarga_peer_breaker_opened", "Times that a peer's circuit breaker opened", labels=["peer"]
        )
        refused = CounterMetricFamily(
            "recarga_peer_breaker_refused", "Requests rejected by a peer's open circuit breaker", labels=["peer"]
        )
        for peer, its_state, its_openings, its_refusals in self._node.peers.states():
            for breaker_state in BreakerState:
                state.add_metric([peer, breaker_state], int(breaker_state is its_state))
            opened.add_metric([peer], its_openings)
            refused.add_metric([peer], its_refusals)
        return state, opened, refused


class _Points(Collector):
    """Counts the node's points by status, for one scrape."""

    def __init__(self, statuses: Iterable[PointStatus]) -> None:
        self._counts = Counter(statuses)

    def collect(self) -> Iterable[Metric]:
        """Yield the number of points for every status, also where it is 0."""
        family = GaugeMetricFamily("recarga_points", "Own points", labels=["status"])
        for status in PointStatus:
            family.add_metric([status], self._counts[status])
        yield family


def gauge(name: str, text: str, value: float) -> Metric:
    """Return a gauge without labels."""
    return GaugeMetricFamily(name, text, value=value)


def counter(name: str, text: str, value: float) -> Metric:
    """Return a counter without labels."""
    return CounterMetricFamily(name, text, value=value)
