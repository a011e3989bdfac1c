"""The drivers that one node knows, and those of the whole network."""

import asyncio
from collections import Counter, defaultdict
from dataclasses import replace
from typing import Any
from urllib.parse import urlencode

import orjson
from pydantic import ValidationError

from nodes.api.schemas._drivers import DriverList
from nodes.domain._drivers import DriverQuery, Invitation
from nodes.drivers._invitations import Invitations
from nodes.errors import PeerTimeout, PeerUnreachable
from nodes.node import Node
from nodes.requests.principal import Caller
from nodes.requests.request import CallApi, NodeState, Request
from nodes.responses.answer import Answer
from nodes.responses.problems import error_answer
from nodes.util._names import folded

Json = dict[str, Any]


def device_json(node_id: str, invitation: Invitation) -> Json:
    """Return a ``DeviceAnswer``."""
    return {
        "id": f"{node_id}.{invitation.id}",
        "name": invitation.device,
        "invited_ms": invitation.created_ms,
        "invited_by": invitation.created_by,
        "signed_in_ms": invitation.used_ms,
        "expires_ms": invitation.use_by_ms if invitation.used_ms is None else invitation.expires_ms,
    }


async def own_drivers(node: Node, invitations: Invitations, query: DriverQuery) -> Json:
    """Return a ``DriverList`` of this node."""
    cards = Counter(card.driver_id for card in node.stations.registry.cards.values())
    devices = defaultdict(list)
    for invitation in invitations.of_drivers():
        devices[invitation.holder].append(invitation)
    others = {*cards, *devices, *(each.driver_id for each in node.drivers.notices.values() if each.driver_id)}
    others.update(*(group.drivers or () for group in node.tariffs.catalog.groups.values()))
    with node.actor.count_request():
        names = await node.store.list_drivers(replace(query, limit=query.limit + 1), others)
    items = [
        {
            "id": name,
            "blocked": node.drivers.is_blocked(name),
            "cards": cards[name],
            "devices": [device_json(node.id, each) for each in devices.get(name, ())],
        }
        for name in names[: query.limit]
    ]
    return {"items": items, "next_cursor": names[query.limit - 1] if len(names) > query.limit else None, "missing": []}


async def all_drivers(node: Node, invitations: Invitations, query: DriverQuery, caller: Caller | None) -> Json:
    """Return a ``DriverList`` of the nodes that the caller's token is for."""
    wanted = None if caller is None else caller.principal.nodes
    known = [node.id, *(each.node_id for each in node.view.nodes.values() if each.state is not NodeState.REMOVED)]
    node_ids = sorted(each for each in known if wanted is None or each in wanted)

    async def page_of(node_id: str) -> Json | Answer:
        if node_id == node.id:
            return await own_drivers(node, invitations, query)
        return await _ask(node, node_id, query, caller)

    merged: dict[str, Json] = {}
    missing, has_more = [], False
    for node_id, page in zip(node_ids, await asyncio.gather(*map(page_of, node_ids)), strict=True):
        if isinstance(page, Answer):
            problem = orjson.loads(page.body)
            missing.append({"node": node_id, "type": problem["type"], "detail": str(problem.get("detail", ""))})
            continue
        has_more |= page["next_cursor"] is not None
        for item in page["items"]:
            if (first := merged.setdefault(item["id"], item)) is not item:
                first["blocked"] |= item["blocked"]
                first["cards"] = max(first["cards"], item["cards"])  # a card is usually saved at every node
                first["devices"] += item["devices"]
    items = sorted(merged.values(), key=lambda item: (folded(item["id"]), item["id"]))[: query.limit]
    following = items[-1]["id"] if items and (has_more or len(merged) > query.limit) else None
    return {"items": items, "next_cursor": following, "missing": missing}


async def _ask(node: Node, node_id: str, query: DriverQuery, caller: Caller | None) -> Json | Answer:
    """Return another node's page, or the problem instead."""
    peer = node.view.nodes.get(node_id)
    if peer is not None and peer.state in (NodeState.DEAD, NodeState.LEFT):
        return error_answer(PeerUnreachable(node_id, f"it is {peer.state} ({peer.reason})"))
    values = {"node": node_id, "limit": query.limit, "q": query.part, "like": query.like, "cursor": query.after}
    call = CallApi("GET", "/v1/drivers?" + urlencode({name: value for name, value in values.items() if value}))
    answer = await node.dispatcher.ask(Request(node_id, call, timeout_ms=node.config.limits.list_ms, caller=caller))
    if answer.status != 200:
        return answer
    try:
        return DriverList.model_validate_json(answer.body).model_dump()
    except ValidationError:
        return error_answer(PeerTimeout(node_id, "its response doesn't match the request"))
