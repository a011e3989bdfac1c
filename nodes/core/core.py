"""The core that every feature of a node builds on: the points and their store, the cluster, and the dispatcher."""

import asyncio
import logging
import secrets
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from functools import cached_property
from typing import TYPE_CHECKING, Any, get_args

import orjson

from nodes.actors.admission import Admission
from nodes.actors.node_actor import NodeActor
from nodes.actors.strategies import MakeTransactions
from nodes.cluster.event_stream import EventStream
from nodes.cluster.fan_out import FanOut
from nodes.cluster.foreign_nodes import ForeignNodes, KeyLimits
from nodes.cluster.gossip.anti_entropy import AntiEntropy
from nodes.cluster.gossip.publisher import GossipPublisher
from nodes.cluster.gossip.replication import ReplicationEndpoint
from nodes.cluster.gossip.rollback_detection import RollbackDetector
from nodes.cluster.gossip.stale_peers import StalePeers
from nodes.cluster.gossip.view import NodeView, View
from nodes.cluster.gossip.watchers import Watchers
from nodes.cluster.lease import Lease, LeasedBus, LeasedPeers
from nodes.cluster.membership.membership import Membership
from nodes.cluster.membership.points_summary import PointsSummary
from nodes.cluster.outside_parties import NoOutsideParties, OutsideParties
from nodes.cluster.peers.circuit_breaker import CircuitBreakerPeers
from nodes.cluster.peers.fencing import FencingState
from nodes.cluster.peers.queued_peers import QueuedPeers
from nodes.cluster.roaming import NoRoaming, Roaming
from nodes.cluster.sender_guard import SenderGuard
from nodes.config import NodeConfig
from nodes.core.dispatcher import KINDS, Dispatcher
from nodes.core.driver_bookings import DriverBookings
from nodes.core.events import NodeBusListener, NodeEvents
from nodes.core.point_search.index import Filters, PointIndex, PointSearch, Searcher
from nodes.domain.alerts import ConditionSource
from nodes.domain.cluster import NodeState
from nodes.domain.commands import Command, MoveReservation, PrepareStop, ReserveAny
from nodes.domain.ids import owner_of
from nodes.errors import RecargaError, StoreError, TaskFailed
from nodes.ports import Buggify, Bus, Clock, Loader, Peers, Store, never
from nodes.requests.actions import (
    CallApi,
    FindPoints,
    ReadBookings,
    ReadCalendar,
    ReadJournal,
    ReadPoint,
    ReadReservation,
    ReadSession,
    ReadSnapshot,
)
from nodes.requests.claims import Claim
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.store.queries import refuse_features_records
from nodes.util.fair_queue import FairQueue
from nodes.util.hooks import ExtensionPoint, Hook
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import TrustedClock

if TYPE_CHECKING:
    from prometheus_client import Metric

    from nodes.core.metrics import NodeMetrics

_log = logging.getLogger(__name__)

_ACTORS_KINDS = (
    *(kind for kind in get_args(Command) if kind not in (MoveReservation, PrepareStop, ReserveAny)),
    ReadPoint,
    ReadCalendar,
    ReadReservation,
    ReadSession,
    CallApi,
)
"""The kinds of request that go straight to a point's actor.

The other commands are answered by features, which pass them on to the actor. A ``CallApi`` is meant for other nodes, so
on this node it finds no point.
"""


def route_core_requests(
    dispatcher: Dispatcher, actor: NodeActor, replication: ReplicationEndpoint, bookings: DriverBookings
) -> None:
    """Register the handlers of the requests that need no feature."""
    dispatcher.route(_ACTORS_KINDS, lambda request: actor.handle(request))  # noqa: PLW0108 - tests patch the method
    dispatcher.route_node_query(FindPoints, lambda query, _sender: replication.find(query))
    dispatcher.route_node_query(ReadJournal, replication.journal)
    dispatcher.route_node_query(ReadSnapshot, replication.snapshot)
    dispatcher.route_node_query(ReadBookings, bookings.respond)


class Core:
    """A node without its features. ``CoreNode`` adds the life cycle, and ``Node`` the features.

    Features and routes see a node as this class, so they can't reach a feature that they weren't given.
    """

    def __init__(
        self,
        config: NodeConfig,
        clock: TrustedClock,
        store: Store,
        bus: Bus | None,
        peers: Peers,
        *,
        loaders: Sequence[Loader] = (refuse_features_records,),
        url: str,
        supervisor: Supervisor,
        buggify: Buggify = never,
        transactions: MakeTransactions | None = None,
        random_bytes: Callable[[int], bytes] = secrets.token_bytes,
        lease: Lease | None = None,
        key_limits: KeyLimits | None = None,
        queue_clock: Clock | None = None,
    ) -> None:
        """Open the store, and recover the points and the state that ``loaders`` read.

        See ``Node`` for the other arguments.
        """
        self.config = config
        self.url = url
        self.clock = clock
        self.store = store
        self.bus = bus
        self.lease = lease
        self.random_bytes = random_bytes
        self.failed: asyncio.Future[StoreError] = asyncio.get_running_loop().create_future()
        """Future that completes, with the error, when the store or a vital task has failed and the node must stop."""

        self.events = events = NodeEvents()
        self.roaming: ExtensionPoint[Roaming] = ExtensionPoint(NoRoaming())
        self.outside_parties: ExtensionPoint[OutsideParties] = ExtensionPoint(NoOutsideParties())
        self.condition_sources: list[ConditionSource] = []
        """Sources of problems that operators must be told about. A feature that detects such problems adds itself."""
        self.metric_sources: list[Callable[[], Iterable[Metric]]] = []
        self.count_standbys: Hook[[], int | None] = Hook(lambda: None)
        """Returns the number of standby processes, or None if this process runs without ``--standby``."""
        self.network_search: Hook[[], Searcher | None] = Hook(lambda: None)
        """Returns the searcher to use in place of ``search`` when other nodes hold points that this node lacks."""
        self.is_area_loaded: Hook[[], bool | None] = Hook(lambda: None)
        """Whether it is decided which points this node holds.

        None if the network is so small that the node holds all.
        """

        faults = None if buggify is never else buggify  # a live node does not even call it
        self.actor = NodeActor(
            config,
            clock,
            store,
            supervisor=supervisor,
            loaders=loaders,
            on_durable=events.durable,
            on_time=events.time_passed,
            on_failed=events.store_failed,
            buggify=faults,
            transactions=transactions,
        )
        self.supervisor = supervisor
        """The root of the supervisors through which all background tasks start."""
        queue_clock = self.supervisor.vital_timers("admission", queue_clock or clock)
        self.admission = Admission(config, queue_clock, self.actor.has_backlog, self.actor.actors)
        self.fair_queue = FairQueue(queue_clock, lambda: self.actor.in_flight > 0)
        self.started_ms = clock.now_ms()
        self._build_cluster(peers if lease is None else LeasedPeers(peers, lease), key_limits, faults)
        self._build_requests(faults)
        self._observe()

    def _build_cluster(self, peers: Peers, key_limits: KeyLimits | None, faults: Buggify | None) -> None:
        """Create the cluster components, which track the other nodes and tell them about this node."""
        config = self.config
        node_id = config.node_id
        limits = config.limits
        clock = self.clock
        events = self.events
        self.fencing = FencingState(node_id, events.fenced, self.lease)
        self.foreign_nodes = ForeignNodes(node_id, key_limits, lambda peer_id: self.roaming.current.has_terms(peer_id))  # noqa: PLW0108 - a feature registers later
        self.view = View(
            node_id,
            config.cluster,
            limits,
            hears_addresses=config.hears_addresses,
            on_out_of_sync=events.view_outdated,
            on_claim=events.history_doubted,
            is_foreign=self.foreign_nodes.includes,
        )
        self.stale_peers = StalePeers(self.view, clock, self.bus)
        self.publisher: GossipPublisher | None = None
        if self.bus is not None:
            bus = self.bus if self.lease is None else LeasedBus(self.bus, self.lease)
            self.publisher = GossipPublisher(
                self.actor, config.cluster, self.url, clock, bus, limits, faults, lambda: self.view.own_sample
            )
        self._points_summary = PointsSummary(self.actor)
        self.membership = Membership(
            Claim(node_id, NodeState.ALIVE, self.actor.epoch, 0, self.url),
            self.view,
            clock,
            peers,
            limits,
            self.fencing,
            state_of_points=self._points_summary.read,
            on_change=events.member_changed,
            on_removed=events.removed,
            on_replaced=lambda peer_id: self.peers.retry_now(peer_id),  # noqa: PLW0108 - self.peers is set below
            foreign_nodes=self.foreign_nodes,
            has_broker=self.bus is not None,
            supervisor=self.supervisor.child(),
        )
        self.peers = CircuitBreakerPeers(self.membership.peers, clock, limits)
        self.membership.peers.on_response.add(self.peers.answered)
        self.replication = ReplicationEndpoint(self.actor, self.store, self.view, self.publisher, clock, limits)
        self.anti_entropy = AntiEntropy(
            node_id, clock, self.membership.peers, self.view, limits, self.supervisor.child()
        )
        self.rollback_detector = RollbackDetector(
            node_id,
            clock,
            self.membership.peers,
            self.view,
            limits,
            self.replication.position,
            events.forked,
            self.foreign_nodes,
            supervisor=self.supervisor.child(),
        )

    def _build_requests(self, faults: Buggify | None) -> None:
        """Create the components that answer requests and stream events to readers."""
        config = self.config
        limits = config.limits
        clock = self.clock
        self.point_index = PointIndex(self.actor, self.view, self.stale_peers, clock)
        self.search = PointSearch(self.actor.journal, self.point_index, clock)
        self.dispatcher = Dispatcher(
            config,
            clock,
            node_actor=self.actor,
            view=self.view,
            replication=self.replication,
            rollback_detector=self.rollback_detector,
            membership=self.membership,
            fencing=self.fencing,
            peers=QueuedPeers(self.peers, self.supervisor.vital_timers("forwarding", clock), limits),
            buggify=faults,
            roaming=self.roaming,
        )
        self.fan_out = FanOut(config, self.view, clock, self.dispatcher.ask)
        self.driver_bookings = DriverBookings(
            self.actor, self.store, self.view, clock, limits, self.dispatcher.ask, self.roaming
        )
        route_core_requests(self.dispatcher, self.actor, self.replication, self.driver_bookings)
        self.dispatcher.guard(KINDS, SenderGuard(self.foreign_nodes, self.roaming).check)
        self.event_stream = EventStream(readers_max=limits.streams_max, backlog=limits.stream_backlog)
        self.watchers = Watchers(self.bus, config.cluster, self.view, self.supervisor.child())
        self.bus_listener = NodeBusListener(
            self.config,
            self.actor.journal,
            self.view,
            self.membership,
            self.publisher,
            self.stale_peers,
            self.event_stream,
            clock,
        )

    def _observe(self) -> None:
        """Add the core's observers of each event. The core's observers are called before the features' observers."""
        events = self.events
        if self.publisher is not None:
            events.durable.add(self.publisher.on_durable)
            events.time_passed.add(self.publisher.on_time)
            events.removed.add(self.publisher.republish)
        events.durable.add(self._points_summary.on_durable)
        events.durable.add(self.replication.on_durable)
        events.durable.add(self.event_stream.on_durable)
        events.view_outdated.add(self.anti_entropy.schedule_sync)
        events.history_doubted.add(self.rollback_detector.suspect)
        events.member_changed.add(self.event_stream.on_member_changed)
        events.member_changed.add(self._on_member_changed)
        events.store_failed.add(self._on_store_failed)
        events.fenced.add(self._on_fenced)
        events.forked.add(self._on_forked)
        self.dispatcher.on_changed_elsewhere.add(self.event_stream.on_booking)

    @cached_property
    def metrics(self) -> NodeMetrics:
        """The node's metrics. They are created when first used: a node without HTTP API needs no Prometheus client."""
        from nodes.core.metrics import NodeMetrics

        return NodeMetrics(self)

    @property
    def id(self) -> str:
        """The node's id."""
        return self.config.node_id

    @property
    def forked(self) -> str | None:
        """The evidence that the node's database is an outdated copy, or None if there is no such evidence."""
        return self.rollback_detector.forked

    def handle(self, request: Request, *, forwarded_by: str | None = None) -> Coroutine[Any, Any, Response]:
        """Respond to a request, here or at the node that owns its point: see ``Dispatcher.handle``."""
        return self.dispatcher.handle(request, forwarded_by=forwarded_by)

    async def catch_errors(self, handling: Awaitable[Response]) -> Response:
        """Return the awaited answer, or the error response if awaiting raises: see ``Dispatcher.catch_errors``."""
        return await self.dispatcher.catch_errors(handling)

    def check_history(self) -> None:
        """Raise when this node's data is outdated: see ``Dispatcher.check_history``."""
        self.dispatcher.check_history()

    async def list_points(self, filters: Filters, after: str, limit: int, *, is_timed: bool = False) -> Response:
        """Return a page of the points of all nodes. The state shown for this node's own points is durable."""
        self.check_history()
        search = self.network_search() or self.search
        return await search.page(filters, after, limit, is_timed=is_timed)

    def known_point(self, point_id: str) -> Response | None:
        """Return another node's point from this node's view. None if the view lacks the point, or this node owns it."""
        item = None if owner_of(point_id) == self.id else self.point_index.foreign(point_id)
        return None if item is None else Response(200, orjson.dumps(item), item["witness"])

    async def _start_gossip(self) -> None:
        """Start anti-entropy and, if there is a broker, the publisher and the subscriptions."""
        self.anti_entropy.start()  # without a broker, it is the only source of other nodes' points
        if self.publisher is not None and self.bus is not None:
            self.publisher.start()
            await self.watchers.start_bus(self.bus_listener)

    async def _drain(self) -> None:
        """Finish the requests for this node's points, and then all other requests, within one ``drain_s``."""
        deadline_s = self.clock.monotonic_s() + self.config.limits.drain_s
        try:
            await self.actor.drain()
            await self.dispatcher.finish_requests(deadline_s)
        except RecargaError as error:
            _log.error("the node stops without writing its last changes, which it hasn't acknowledged: %s", error)

    async def _leave_cluster(self, *, says_farewell: bool) -> None:
        """Stop probes and gossip, and close the connections and the store."""
        await self.rollback_detector.stop()
        await self.anti_entropy.stop()
        await self.membership.prober.stop()
        says_farewell = says_farewell and self.fencing.refusal is None
        if says_farewell:
            await self.membership.prober.send_farewell()
        if self.publisher is not None and self.bus is not None:
            await self.publisher.stop(says_farewell=says_farewell)
            await self.bus.stop()
        await self.peers.close()
        await self.store.close()

    def _on_member_changed(self, node: NodeView) -> None:
        """Let the circuit breaker try a node that is back, without waiting for the next trial, and forget a removed node."""
        if node.state is NodeState.ALIVE:
            self.peers.retry_now(node.node_id)
        elif node.state is NodeState.REMOVED:
            self.peers.forget(node.node_id)

    def _on_store_failed(self, error: StoreError) -> None:
        """Give up the lease, and complete ``failed``, upon which the process stops."""
        if self.lease is not None:
            if self.lease.is_released:  # the successor has ended this process's sessions
                return
            self.lease.revoke()
        failed = f"the task {error.path}" if isinstance(error, TaskFailed) else "the store"
        _log.critical("%s failed, the node stops: %s", failed, error)
        if not self.failed.done():
            self.failed.set_result(error)

    def _on_fenced(self) -> None:
        """Stop timers, pings and gossip, because a later process of this node has taken over."""
        self.actor.timers.stop()
        self.membership.prober.stop_sending()
        if self.bus is not None:
            self.supervisor.once("broker_disconnection", self.bus.stop)

    def _on_forked(self, reason: str) -> None:
        """Stop timers and gossip, and tell the operator, because the database is an outdated copy."""
        _log.critical(
            "%s refuses requests, because its database is an outdated copy (a restored backup?): %s. Put the newer "
            "database back, or accept the loss: restart the other nodes, and then this node",
            self.id,
            reason,
        )
        self.actor.timers.stop()
        if self.publisher is not None:
            self.publisher.stop_sending()
