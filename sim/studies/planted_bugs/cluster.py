"""Bugs between nodes: ownership, gossip, anti-entropy, membership, fencing, circuit breakers, and the booking directory."""

from collections.abc import Callable, Coroutine, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from sim.records.history import Json
from sim.scenario.random_faults import RandomFaults
from sim.studies.planted_bugs.durability import CRASHES_AT_SLOW_COMMITS
from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from sqlalchemy import Connection

    from nodes.actors.node_actor import NodeActor
    from nodes.cluster.foreign_nodes import ForeignNodes
    from nodes.cluster.gossip.messages import Availability, ReplicatedPoint
    from nodes.cluster.gossip.publisher import GossipPublisher
    from nodes.cluster.gossip.replication import ReplicationEndpoint
    from nodes.cluster.gossip.rollback_detection import RollbackDetector
    from nodes.cluster.gossip.view import NodeView, View
    from nodes.cluster.gossip.view_reconciliation import Question
    from nodes.cluster.membership.members import Members, Now
    from nodes.cluster.membership.membership import Membership
    from nodes.cluster.membership.points_summary import PointsSummary
    from nodes.cluster.membership.prober import Prober
    from nodes.cluster.peers.circuit_breaker import Breaker
    from nodes.cluster.peers.fencing import Fence, FencedPeers
    from nodes.config import Limits
    from nodes.core.dispatcher import Dispatcher
    from nodes.features.drivers.directory.index import MarkIndex
    from nodes.ports import Clock, Peers
    from nodes.requests.claims import Claim
    from nodes.requests.request import Request
    from nodes.responses.response import JournalPosition, PointVersion, Response
    from nodes.store.database import Database
    from nodes.util.supervisor import Supervisor

_LOSSY_GOSSIP: Json = {"gossip_loss": {"per_hour": 30, "for_s": 600, "share": 0.5}}
_NO_DRAWN_FAULTS: Json = {kind: {"per_hour": 0} for kind in RandomFaults.model_fields if kind != "aimed"}
"""Rates for a bug that breaks a time limit, which the audit checks only in runs with at most one fault."""
_LOST_BROKER: Json = {"kind": "broker_crash", "at_s": 30, "for_s": 900}
_BUSY_MS = 60_000
"""Time after a change for which an owner counts as busy.

A simulated owner has few points, and so longer pauses than a real owner.
"""
_MOVES_DURING_REQUESTS: dict[str, Json] = {
    "virtual": {"boot_s": 0.05, "fsync_ms": {"uniform": [300, 1_500]}, "latency_ms": 2},
    "random_faults": {"move": {"per_hour": 100, "for_s": {"uniform": [0.5, 2]}, "paused_share": 1}},
}
"""Settings with which slow requests are in flight when a node moves, and the new process is up before the requests
end.
"""


@planted_bug("nodes.core.dispatcher:Dispatcher._forward", "P6", budget_seeds=20, scenario=("crash",))
async def dead_owner_taken_over(
    original: Callable[..., Coroutine[Any, Any, Response]],
    dispatcher: Dispatcher,
    request: Request,
    owner: str,
    forwarded_by: str | None,
) -> Response:
    """While a point's owner is believed to be dead, another node serves the point from the local view.

    Reported as ``foreign-row`` and ``foreign-event``.
    """
    from nodes.domain.cluster import NodeState
    from nodes.domain.commands import CreatePoint
    from nodes.domain.point import Location, PointSpec, Terms
    from nodes.requests.request import Request

    view = dispatcher._view
    node_actor = dispatcher._node_actor
    known = view.points.get(request.point_id)
    if known is None or view.nodes[owner].state is not NodeState.DEAD:
        return await original(dispatcher, request, owner, forwarded_by)
    if node_actor.point(request.point_id) is None:
        data = known.data
        place = known.data.location
        spec = PointSpec(
            name=data.name,
            location=Location(place.lat, place.lon, place.address),
            max_power_w=data.max_power_w,
            connector=None,
            price_per_kwh_minor=data.price_per_kwh_minor,
            currency=data.currency,
            terms=Terms(**data.terms),
        )
        await node_actor.handle(Request(request.point_id, CreatePoint(spec)))
    return await node_actor.handle(request)


class _NodeActorWithoutBarrier:
    """A node actor whose state can be read before being durable."""

    def __init__(self, node: NodeActor) -> None:
        self._node = node

    def __getattr__(self, name: str) -> Any:
        return getattr(self._node, name)

    async def flushed(self) -> None:
        return


@planted_bug(
    "nodes.cluster.gossip.publisher:GossipPublisher.__init__",
    "P6",
    budget_seeds=100,
    scenario=("crash_at_commit_share", "disk_slow"),
    settings=CRASHES_AT_SLOW_COMMITS,
)
def gossip_before_fsync(
    original: Callable[..., None], publisher: GossipPublisher, node: NodeActor, *others: Any
) -> None:
    """Gossip publishes a change at once, without waiting for the disk.

    After a crash, other nodes believe in a version of a point that the owner never had. Reported as
    ``view-of-nothing``.
    """
    original(publisher, _NodeActorWithoutBarrier(node), *others)
    append = node.journal.append

    def append_and_publish(point_id: str, *details: Any) -> int:
        segment = append(point_id, *details)
        publisher.on_time(point_id)
        return segment

    vars(node.journal)["append"] = append_and_publish


@planted_bug(
    "nodes.cluster.gossip.replication:ReplicationEndpoint.__init__",
    "P8",
    budget_seeds=300,
    scenario=("crash_at_commit_share", "gossip_loss"),
    settings=CRASHES_AT_SLOW_COMMITS | {"random_faults": _LOSSY_GOSSIP},
)
def asked_before_fsync(
    original: Callable[..., None], endpoint: ReplicationEndpoint, node: NodeActor, *others: Any
) -> None:
    """A node answers replication requests from memory without waiting for the disk.

    After a crash the node is behind the versions that other nodes have seen, mistakes its database for an old copy, and
    stops serving. Reported as ``never-answered``.
    """
    original(endpoint, _NodeActorWithoutBarrier(node), *others)


@planted_bug(
    "nodes.cluster.gossip.view:View._apply_point",
    "P7",
    budget_seeds=300,
    scenario=("gossip_repeat", "reorder"),
)
def older_view_believed(
    original: Callable[..., str], view: View, data: Availability, version: PointVersion, epoch: int, node: NodeView
) -> str:
    """A repeated or late message with an older version of a point replaces a newer version.

    Reported as ``view-went-back``.
    """
    known = view.points.get(data.id)
    if known is not None and version < known.version and view.put(data.id, version, data):
        return "news"
    return original(view, data, version, epoch, node)


@planted_bug(
    "nodes.cluster.gossip.view:View.compare",
    "P7",
    budget_seeds=100,
    scenario=("gossip_loss",),
    settings={"virtual": {"crash_at_commit_share": 0}, "random_faults": _LOSSY_GOSSIP},
)
def gap_not_noticed(original: Callable[..., None], view: View, node: NodeView) -> None:
    """A digest that differs from the view triggers no anti-entropy.

    An update lost by gossip stays lost until the point changes again. Reported as ``view-late``.
    """
    original(view, node)
    node.is_missing = node.digest is None


def _ignore_empty_hash(
    original: Callable[..., None], view: View, node_id: str, position: JournalPosition, points_hash: str, now_ms: int
) -> None:
    """Ignore a ping whose points hash is empty."""
    if points_hash:
        original(view, node_id, position, points_hash, now_ms)


@planted_bug(
    "nodes.cluster.membership.points_summary:PointsSummary.read",
    "P7",
    budget_seeds=30,
    scenario=("gossip_loss",),
    also={"nodes.cluster.gossip.view:View.note_digest": _ignore_empty_hash},
    settings={
        "virtual": {"crash_at_commit_share": 0, "operator_acts_per_hour": 600, "view_reads_per_hour": 600},
        "random_faults": _NO_DRAWN_FAULTS,
    },
    faults=({"kind": "gossip_loss", "at_s": 30, "for_s": 900, "share": 1},),
)
def busy_owner_hides_its_hash(
    original: Callable[..., tuple[int, int, str]], summary: PointsSummary
) -> tuple[int, int, str]:
    """An owner leaves the points hash out of pings while the points keep changing.

    A node that misses the owner's gossip therefore never starts a repair. Reported as ``view-old`` and ``view-frozen``.
    """
    points, ver, points_hash = original(summary)
    node_actor = summary._node_actor
    last_change_ms = max((point.updated_ms for point in node_actor.points()), default=0)
    is_busy = node_actor._clock.now_ms() - last_change_ms < _BUSY_MS
    return points, ver, "" if is_busy else points_hash


@planted_bug(
    "nodes.cluster.gossip.anti_entropy:AntiEntropy._pull",
    "P7",
    budget_seeds=10,
    scenario=("broker_crash",),
    settings={"virtual": {"crash_at_commit_share": 0}, "random_faults": _NO_DRAWN_FAULTS},
    faults=(_LOST_BROKER,),
)
async def repair_fetches_nothing(_original: Any, _anti_entropy: Any, node: NodeView, area: Any) -> None:
    """Anti-entropy asks no owner, so views stand still while the broker is down. Reported as ``view-frozen``."""
    del node, area


@planted_bug(
    "nodes.cluster.gossip.view:View.put",
    "P7",
    budget_seeds=10,
    settings={"virtual": {"crash_at_commit_share": 0}, "random_faults": _NO_DRAWN_FAULTS},
)
def charging_point_dropped(
    original: Callable[..., bool],
    view: View,
    point_id: str,
    version: PointVersion,
    data: Availability,
    *,
    is_repair: bool = False,
) -> bool:
    """A view drops a point for as long as a car charges there. Reported as ``view-missing``."""
    is_stored = original(view, point_id, version, data, is_repair=is_repair)
    if data.status == "CHARGING" and point_id in view.points:
        view.forget(point_id)
    return is_stored


@planted_bug(
    "nodes.cluster.gossip.view_reconciliation:reconcile_points", "P7", budget_seeds=100, scenario=("gossip_forge",)
)
def forged_version_stays(
    original: Callable[..., None], view: View, points: Sequence[ReplicatedPoint], asked: Question
) -> None:
    """Anti-entropy rejects versions older than the version from gossip, so a forged version is never replaced.

    Reported as ``view-late``.
    """
    newer = [point for point in points if point.id not in view.points or view.points[point.id].version <= point.witness]
    original(view, newer, asked)


@planted_bug("nodes.store.database:Database._raise_epoch", "P7", budget_seeds=20, scenario=("crash",))
def epoch_not_raised(original: Callable[..., None], database: Database, connection: Connection) -> None:
    """A restart does not begin a new epoch, so versions from before and after the restart cannot be told apart.

    Reported as ``epoch-reused``.
    """
    from sqlmodel import select

    from nodes.store.models import NodeRow

    if not connection.scalar(select(NodeRow.epoch)):
        original(database, connection)


@planted_bug("nodes.cluster.membership.members:Members.hear", "P7", budget_seeds=60, scenario=("pause", "partition"))
def suspicion_never_refuted(
    original: Callable[..., None], members: Members, claim: Claim, teller: str, now: Now
) -> None:
    """A node does not refute a suspicion of its current incarnation, and so stays suspected.

    Reported as ``members-differ``.
    """
    if claim.node != members.claim.node or claim.incarnation > members.claim.incarnation:
        original(members, claim, teller, now)


@planted_bug(
    "nodes.cluster.membership.prober:Prober.ping_soon",
    "P7",
    budget_seeds=200,
    scenario=("partition",),
    settings={
        "virtual": {"crash_at_commit_share": 0},
        "random_faults": {
            "partition": {"per_hour": 20, "for_s": 120},
            "crash": {"per_hour": 0},
            "move": {"per_hour": 0},
        },
    },
)
def dead_never_asked_again(original: Callable[..., None], prober: Prober, node_id: str) -> None:
    """Dead nodes are not probed any more.

    After a partition in which each side declared the other dead, the two sides never probe each other again. Reported
    as ``members-differ``.
    """
    from nodes.domain.cluster import NodeState

    if prober._members.state(node_id) is not NodeState.DEAD:
        original(prober, node_id)


@planted_bug("nodes.cluster.membership.members:Members.declare_dead", "P7", budget_seeds=60, scenario=("crash",))
def suspicion_never_ends(_original: Any, _members: Members, now: Now) -> None:
    """A suspected node is never declared dead. Reported as ``never-dead``."""
    del now


@planted_bug("nodes.cluster.gossip.view:View.may_be_outdated", "P7", budget_seeds=60, scenario=("crash",))
def dead_owner_not_stale(original: Callable[..., bool], view: View, node_id: str) -> bool:
    """The points of a node that was declared dead aren't marked as stale. Reported as ``dead-vouched-for``."""
    from nodes.domain.cluster import NodeState

    is_dead = node_id in view.nodes and view.nodes[node_id].state is NodeState.DEAD
    return original(view, node_id) and not is_dead


class _PeersWithoutEpoch:
    """A ``Peers`` port that strips the responding process's epoch from every response."""

    def __init__(self, peers: Peers) -> None:
        self._peers = peers

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        return replace(await self._peers.ask(node_id, url, request, timeout_ms), epoch=None)

    async def close(self) -> None:
        await self._peers.close()


@planted_bug(
    "nodes.cluster.peers.fencing:FencedPeers.__init__",
    "P2",
    budget_seeds=100,
    scenario=("move",),
    settings=_MOVES_DURING_REQUESTS,
)
def superseded_answer_believed(
    original: Callable[..., None], fenced: FencedPeers, peers: Peers, fence: Callable[[], Fence]
) -> None:
    """A node accepts the response of a moved peer's old process, even after contact with the new process.

    Changes acknowledged by the old process are lost. Reported as ``reservation-lost`` and ``event-lost``.
    """
    original(fenced, _PeersWithoutEpoch(peers), fence)


@planted_bug(
    "nodes.cluster.membership.membership:Membership.check_sender",
    "P2",
    budget_seeds=100,
    scenario=("move",),
    also={change.address: change.replacement for change in superseded_answer_believed.changes},
    settings=_MOVES_DURING_REQUESTS,
)
def past_answers(original: Callable[..., None], membership: Membership, node_id: str, request: Request) -> None:
    """Requests and answers between nodes aren't fenced by epoch.

    After a move, the old process accepts requests meant for the new process, and the acknowledged changes are lost.
    Reported as ``reservation-lost``.
    """
    original(membership, node_id, replace(request, met_epoch=None))


@planted_bug(
    "nodes.cluster.gossip.rollback_detection:RollbackDetector.__init__", "P2", budget_seeds=200, scenario=("restore",)
)
def old_backup_served(
    original: Callable[..., None],
    detector: RollbackDetector,
    node_id: str,
    clock: Clock,
    peers: Peers,
    view: View,
    limits: Limits,
    own: Callable[[], JournalPosition],
    on_forked: Callable[[str], None],
    foreign_nodes: ForeignNodes | None = None,
    *,
    supervisor: Supervisor,
) -> None:
    """A starting node checks only its epoch against the position that other nodes have seen.

    Each start raises the epoch, so an old backup passes the check, and changes acknowledged since the backup are lost.
    Reported as ``event-lost``.
    """
    original(
        detector,
        node_id,
        clock,
        peers,
        view,
        limits,
        lambda: (own()[0], 2**62),
        on_forked,
        foreign_nodes,
        supervisor=supervisor,
    )


@planted_bug("nodes.cluster.peers.circuit_breaker:Breaker.wait_s", "P8", budget_seeds=20)
def breaker_never_tries(original: Callable[..., float], breaker: Breaker, now_s: float) -> float:
    """A circuit breaker that has opened never lets a request through again, so the peer's points stay unreachable.

    Reported as ``never-answered``.
    """
    return breaker.pause_s if breaker.opened else original(breaker, now_s)


@planted_bug(
    "nodes.features.drivers.directory.index:MarkIndex.add",
    "P2",
    budget_seeds=10,
    scenario=("small_network_nodes",),
    settings={"virtual": {"limits": {"small_network_nodes": 2}}, "client": {"tab_share": 0.3}},
)
def home_ignores_registrations(
    original: Callable[..., None], index: MarkIndex, owner: str, marks: Sequence[int]
) -> None:
    """A directory node stores an owner's marks only until the handover is complete.

    Later marks are confirmed but not kept, so lists lose bookings. Reported as ``not-listed``.
    """
    if owner in index._always_asked:
        original(index, owner, marks)
