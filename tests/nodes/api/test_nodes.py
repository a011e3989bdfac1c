"""Membership over HTTP, without a broker: joining, leaving, removal, and processes that were superseded."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from nodes.cluster.membership.members import Now
from nodes.config import Limits
from nodes.domain.cluster import NodeState
from nodes.errors import PeerUnreachable
from nodes.requests.actions import ReadSnapshot
from nodes.requests.claims import PING_PAYLOAD, Claim, PingPayload
from nodes.requests.request import Request
from tests.nodes.running import Client, overlook_serving_process
from tests.support import refusing
from tests.support.running_nodes import RunningNodes
from tests.support.waiting import until

LIMITS = Limits(probe_interval_ms=100, probe_timeout_ms=1_000, suspicion_mult=3, suspicion_max_mult=1)


@pytest.fixture
async def network(tmp_path: Path) -> AsyncIterator[RunningNodes]:
    async with AsyncExitStack() as stack:
        yield RunningNodes(tmp_path, stack, LIMITS)


async def listed(client: Client) -> dict[str, Any]:
    return {item["id"]: item for item in (await client.get("/v1/nodes")).body["items"]}


async def sees(client: Client, **states: str | None) -> bool:
    found = await listed(client)
    return all(found.get(node_id, {}).get("state") == state for node_id, state in states.items())


def tidings(node_id: str, url: str, *, epoch: int = 1, met: int = 0) -> dict[str, Any]:
    """Return the ping payload of a node."""
    claim = Claim(node_id, NodeState.ALIVE, epoch, 0, url)
    payload: dict[str, Any] = PING_PAYLOAD.dump_python(PingPayload(claim, 0, 0, "", "", met), mode="json")
    return payload


@pytest.mark.slow
async def test_a_node_joins_through_one_peer(network: RunningNodes) -> None:
    """It learns of the others from that one, and they of it."""
    one = await network.node("server1")
    two = await network.node("server2", one)
    three = await network.node("server3", two)
    for client in (one, two, three):
        await until(lambda client=client: sees(client, server1="ALIVE", server2="ALIVE", server3="ALIVE"))
    item = (await listed(three))["server1"]
    assert (item["epoch"], item["url"], item["self"]) == (1, one.url, False)
    assert item["since_ms"] > 0
    await one.create("a")
    assert (await three.reserve(point_id="server1.a")).status == 201


@pytest.mark.slow
async def test_a_node_that_has_left_can_be_removed_and_comes_back(network: RunningNodes) -> None:
    """Its points are ``UNKNOWN`` until then."""
    one = await network.node("server1")
    two = await network.node("server2", one)
    async with network.brief_node("server3", one) as three:
        await until(lambda: sees(two, server3="ALIVE"))
        refused = await two.send("DELETE", "/v1/nodes/server3")
        assert (refused.status, refused.problem) == (409, "node-alive")
        assert three.node.membership.members.claim.state is NodeState.ALIVE
    await until(lambda: sees(one, server3="LEFT"))
    await until(lambda: sees(two, server3="LEFT"))
    left = (await listed(one))["server3"]
    assert (left["reason"], left["reason_code"]) == ("it has shut down", "FAREWELL")
    assert left["reason_values"] == {"by": None, "probes": None, "indirect": None, "refusal": None}
    assert (await listed(one))["server1"]["reason_code"] == "SELF"
    for _ in range(Limits().breaker_failures):
        with pytest.raises(PeerUnreachable):
            await two.node.peers.ask("server3", refusing.URL, Request("server3", ReadSnapshot("", 10)), 5_000)
    assert 'recarga_peer_breaker{peer="server3"' in (await two.get("/metrics")).body
    removed = await two.send("DELETE", "/v1/nodes/server3")
    assert (removed.status, removed.body["state"], removed.body["cleared"]) == (200, "REMOVED", False)
    await until(lambda: sees(two, server3=None))
    await until(lambda: sees(one, server3=None))
    assert 'recarga_peer_breaker{peer="server3"' not in (await two.get("/metrics")).body
    await network.node("server3", two)
    await until(lambda: sees(one, server3="ALIVE"))


@pytest.mark.parametrize(
    ("node_id", "status", "slug"), [("server1", 409, "node-alive"), ("server9", 404, "unknown-node")]
)
async def test_the_node_itself_and_unknown_ones_cannot_be_removed(
    network: RunningNodes, node_id: str, status: int, slug: str
) -> None:
    one = await network.node("server1")
    refused = await one.send("DELETE", f"/v1/nodes/{node_id}")
    assert (refused.status, refused.problem) == (status, slug)


@pytest.mark.long
async def test_a_node_that_stops_responding_is_suspected_then_dead_then_alive_again(network: RunningNodes) -> None:
    """With the reason, also in the event stream."""
    one = await network.node("server1")
    async with network.brief_node("server2", one) as two:
        port = int(two.url.rpartition(":")[2])
        await until(lambda: sees(one, server2="ALIVE"))
        two.node.membership.prober.stop_sending()
        two.node.dispatcher.handle = _never  # type: ignore[method-assign]
        await until(lambda: sees(one, server2="SUSPECT"))
        assert "no answer to" in (await listed(one))["server2"]["reason"]
        await until(lambda: sees(one, server2="DEAD"))
    await network.node("server2", one, port=port)
    await until(lambda: sees(one, server2="ALIVE"))
    assert (await listed(one))["server2"]["epoch"] == 2


async def _never(*_: object, **__: object) -> Any:
    await asyncio.Event().wait()


@pytest.mark.slow
async def test_the_old_process_of_a_moved_node_stops_serving_when_two_peers_say_so(
    network: RunningNodes, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Two processes with one id would sell its points twice."""
    overlook_serving_process(monkeypatch)
    one = await network.node("server1")
    old = await network.node("server2", one)
    three = await network.node("server3", one)
    await old.create("a")
    await until(lambda: sees(one, server2="ALIVE"))
    await until(lambda: sees(three, server2="ALIVE"))
    for _ in range(4):
        async with network.brief_node("server2", folder="moved"):
            pass
    await network.node("server2", one, folder="moved")

    async def refuses() -> bool:
        return (await old.get("/readyz")).status == 503

    await until(refuses)
    assert (await old.get("/readyz")).body["status"] == "refusing"
    for refused in (await old.reserve(point_id="server2.a"), await old.get("/v1/points")):
        assert (refused.status, refused.problem) == (503, "superseded")
        assert int(refused.headers["Retry-After"]) > 0
    assert (await old.get("/healthz")).status == 200
    assert any(record.levelname == "CRITICAL" and "epoch 5" in record.getMessage() for record in caplog.records)


async def test_one_unconfigured_peer_cannot_stop_a_node(network: RunningNodes) -> None:
    """It may lie. Only the request that it refused fails."""
    one = await network.node("server1")
    await one.create()
    await network.node("server2", one)
    await until(lambda: sees(one, server2="ALIVE"))
    membership = one.node.membership
    stranger = one.node.view.nodes["server2"]
    assert stranger.url is not None
    for vouched in (False, True):  # nor does it help to say so: this node's operator has not vouched for the stranger
        membership.supersede("server2", stranger.url, 9, vouched)
    membership.supersede("server9", refusing.URL, 9, True)
    assert (await one.get("/readyz")).status == 200
    stranger.is_configured = True
    membership.supersede("server2", refusing.URL, 9, True)
    assert (await one.get("/readyz")).status == 200, "its operator vouched for another address"


async def test_an_old_process_refuses_requests_for_the_new_one(network: RunningNodes) -> None:
    """The caller has met the new process. What the old one acknowledged would be lost."""
    one = await network.node("server1")
    two = await network.node("server2", one)
    await one.create()
    await until(lambda: sees(one, server2="ALIVE"))
    meant = {"Recarga-Forwarded-By": "server2", "Recarga-Epoch": str(two.node.actor.epoch)}
    path = "/v1/points/server1.centro-01?fresh=true"
    refused = await one.get(path, headers=meant | {"Recarga-Met-Epoch": "2"})
    assert (refused.status, refused.problem) == (503, "superseded")
    for met in ("1", "0"):
        assert (await one.get(path, headers=meant | {"Recarga-Met-Epoch": met})).status == 200
    assert (await one.get("/readyz")).status == 200, "one request says nothing: its sender is asked"


async def test_only_nodes_get_the_epoch_in_responses(network: RunningNodes) -> None:
    """Refusals have it, too: by it, a node recognizes responses of a superseded process."""
    one = await network.node("server1")
    await one.create()
    for path in ("/v1/points/server1.centro-01?fresh=true", "/v1/points/server1.none?fresh=true"):
        assert "Recarga-Epoch" not in (await one.get(path)).headers
        response = await one.get(path, headers={"Recarga-Forwarded-By": "server2"})
        assert response.headers["Recarga-Epoch"] == str(one.node.actor.epoch)


async def test_a_request_from_a_past_epoch_is_refused(network: RunningNodes) -> None:
    """It was delayed while its sender restarted, or comes from the old process of a moved node."""
    one = await network.node("server1")
    await one.create()
    members = one.node.membership.members
    members.meet(Claim("server2", NodeState.ALIVE, 5, 0, one.url), Now(0.0, 0), answered=True)
    past = {"Recarga-Forwarded-By": "server2", "Recarga-Epoch": "4"}
    refused = await one.get("/v1/points/server1.centro-01?fresh=true", headers=past)
    assert (refused.status, refused.problem, refused.body["epoch"]) == (409, "stale-epoch", 5)
    assert (await one.post("/v1/ping", {"tidings": tidings("server2", one.url, epoch=4)})).problem == "stale-epoch"
    for epoch in ("5", "6"):
        present = past | {"Recarga-Epoch": epoch}
        assert (await one.get("/v1/points/server1.centro-01?fresh=true", headers=present)).status == 200


async def test_a_claim_in_another_nodes_name_is_checked_at_that_node(network: RunningNodes) -> None:
    """Otherwise anybody who can send requests could take a node down."""
    one = await network.node("server1")
    two = await network.node("server2", one)
    await until(lambda: sees(one, server2="ALIVE"))
    for payload in (
        tidings("server2", two.url, epoch=9, met=9),
        tidings("server9", refusing.URL, epoch=9, met=9),
    ):
        assert (await one.post("/v1/ping", {"tidings": payload})).status == 200
    members = one.node.membership.members
    await asyncio.wait([*one.node.membership.prober._verifying.tasks.values(), asyncio.create_task(asyncio.sleep(0))])
    assert members.met("server2") == 1
    assert list(await listed(one)) == ["server1", "server2"]
    assert [(await client.get("/readyz")).status for client in (one, two)] == [200, 200]


async def test_a_higher_epoch_from_hearsay_does_not_stop_a_node(network: RunningNodes) -> None:
    """Only a peer that has met the later process counts."""
    one = await network.node("server1")
    two = await network.node("server2", one)
    await until(lambda: sees(one, server2="ALIVE"))
    forged = replace(Claim("server2", NodeState.DEAD, 9, 0), url=None)
    await network.node("server3", one)
    await until(lambda: sees(one, server3="ALIVE"))
    news = tidings("server3", refusing.URL) | {"news": [plain(forged)]}
    assert (await one.post("/v1/ping", {"tidings": news})).status == 200
    assert one.node.membership.members.met("server2") == 1
    assert (await two.get("/readyz")).status == 200


def plain(claim: Claim) -> dict[str, Any]:
    return {"node": claim.node, "state": claim.state, "epoch": claim.epoch, "incarnation": claim.incarnation}


@pytest.mark.parametrize(
    "change",
    [
        {"sender": {}},
        {"sender": {"node": "SERVER", "state": "ALIVE", "epoch": 1, "incarnation": 0}},
        {"sender": {"node": "server2", "state": "ALIVE", "epoch": -1, "incarnation": 0}},
        {"sender": {"node": "server2", "state": "ALIVE", "epoch": "1", "incarnation": 0}},
        {"sender": {"node": "server2", "state": "ALIVE", "epoch": 1, "incarnation": 0, "url": "file:///etc"}},
        {"news": [{"node": "server2", "state": "PERHAPS", "epoch": 1, "incarnation": 0}]},
        {"news": [{"node": "server2", "state": "ALIVE", "epoch": 1, "incarnation": 0}] * 65},
        {"met": 2**60},
        {"points_hash": "x" * 65},
    ],
    ids=str,
)
async def test_an_invalid_ping_is_refused(network: RunningNodes, change: dict[str, Any]) -> None:
    """And no part of it is used."""
    one = await network.node("server1")
    refused = await one.post("/v1/ping", {"tidings": tidings("server2", refusing.URL) | change})
    assert (refused.status, refused.problem) == (422, "invalid-request")
    assert list(await listed(one)) == ["server1"]
