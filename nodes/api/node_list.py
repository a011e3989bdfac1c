"""The list of the nodes that a node knows, as JSON."""

from nodes.cluster.gossip.view import NodeView
from nodes.cluster.membership.reason import Reason, ReasonCode
from nodes.core.core import Core
from nodes.domain.cluster import NodeState
from nodes.domain.json_object import Json


def known_nodes(node: Core) -> list[Json]:
    """Return this node and then all other known nodes, sorted by id, as JSON. Removed nodes aren't listed."""
    others = [view for _, view in sorted(node.view.nodes.items()) if view.state is not NodeState.REMOVED]
    return [_self_json(node), *(_node_json(node, view) for view in others)]


def _self_json(node: Core) -> Json:
    node_actor = node.actor
    claim = node.membership.members.claim
    count = len(node.actor.points())
    return {
        "id": node.id,
        "self": True,
        "is_other_company": False,
        "state": claim.state if node.forked is None else NodeState.FORKED,
        "epoch": claim.epoch,
        "incarnation": claim.incarnation,
        "url": node.url,
        "points": count,
        "points_seen": count,
        "loaded": node.is_area_loaded(),
        "ver": node_actor.journal.durable_ver,
        "since_ms": node.started_ms,
        "heard_ms": node.clock.now_ms(),
        "stale": False,
        "lag": {"events": 0, "since_ms": None},
        "broker": None if node.bus is None else _broker_json(node),
        **_own_reason(node).json(),
    }


def _node_json(node: Core, view: NodeView) -> Json:
    state, reason = view.shown
    return {
        "id": view.node_id,
        "self": False,
        "is_other_company": node.foreign_nodes.is_other_company(view.node_id),
        "state": state,
        "epoch": view.epoch,
        "incarnation": view.incarnation,
        "url": view.url,
        "points": view.points,
        "points_seen": node.view.count_points(view.node_id),
        "loaded": None if node.is_area_loaded() is None else view.loaded == node.view.area,
        "ver": view.ver,
        "since_ms": view.since_ms,
        "heard_ms": view.heard_ms,
        "stale": node.stale_peers.is_stale(view.node_id),
        "lag": _lag(view),
        "broker": None,
        **reason.json(),
    }


def _broker_json(node: Core) -> Json:
    refusal = node.stale_peers.refusal
    return {
        "connected": node.view.is_connected,
        "refused": None if refusal is None else refusal.what,
        "detail": None if refusal is None else refusal.detail,
    }


def _own_reason(node: Core) -> Reason:
    return Reason(ReasonCode.SELF) if node.forked is None else Reason(ReasonCode.OLD_HISTORY, detail=node.forked)


def _lag(view: NodeView) -> Json:
    """Return by how many events the view of a node's points is behind the node's journal, and since when."""
    if not view.behind_ms:
        return {"events": 0, "since_ms": None}
    return {"events": max(1, view.ver - (view.synced or (0, 0))[1]), "since_ms": view.behind_ms}
