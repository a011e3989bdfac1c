"""A view is fresh, or says that it is stale, also if its owner's gossip doesn't arrive. A restarted node denies no peer."""

from dataclasses import replace

import pytest

from nodes.cluster.membership import membership
from nodes.config import Limits
from sim.worlds.process import free_port
from tests.nodes.cluster.gossip.broker_gate import PUBLISH, gated_broker
from tests.nodes.cluster.gossip.publishers import is_quiet
from tests.nodes.running import ok, running_node
from tests.support.waiting import until

QUICK = Limits(probe_interval_ms=100, anti_entropy_ms=100, broker_retry_ms=(10, 40))
ALWAYS_BUSY = replace(QUICK, point_gossip_ms=3_600_000)
"""After two changes of a point, the publisher has something left to send for an hour."""
POINT = {"id": "quay", "name": "Quay", "max_power_w": 22_000, "price_per_kwh_minor": 40, "currency": "BRL"}


def shown(client):
    return client.node.point_index.foreign("hill.quay") or {}


@pytest.mark.slow
async def test_a_busy_owner_on_another_broker_is_followed_by_pings_and_shown_as_stale(tmp_path):
    async with (
        gated_broker() as first,
        gated_broker() as second,
        running_node(tmp_path, "hill", limits=ALWAYS_BUSY, broker=first.url) as hill,
        running_node(tmp_path, "vale", limits=QUICK, broker=second.url, peers={"hill": hill.node.url}) as vale,
    ):
        await until(lambda: hill.node.view.is_connected and vale.node.view.is_connected)
        await ok(hill, "POST", "/v1/points", POINT)
        for name in ("Pier", "Dock"):
            await ok(hill, "PATCH", "/v1/points/hill.quay", {"name": name})
            await until(lambda name=name: shown(vale).get("name") == name)
        assert not is_quiet(hill.node.publisher)
        assert shown(vale)["stale"]


@pytest.mark.slow
async def test_a_view_is_fresh_again_when_an_idle_owners_gossip_gets_through(tmp_path):
    def misdirect(kind, body):
        return body.replace(b"/hill", b"/lost", 1) if kind == PUBLISH else body

    async with (
        gated_broker() as gate,
        running_node(tmp_path, "hill", limits=QUICK, broker=gate.url) as hill,
        running_node(tmp_path, "vale", limits=QUICK, broker=gate.url) as vale,
    ):
        await ok(hill, "POST", "/v1/points", POINT)
        await until(lambda: shown(vale).get("stale") is False)
        await until(lambda: is_quiet(hill.node.publisher) and hill.node.view.is_connected)
        await until(lambda: not vale.node.view.needs_sync(vale.node.view.nodes["hill"]))
        gate.rule = misdirect
        await ok(hill, "PATCH", "/v1/points/hill.quay", {"name": "Pier"})
        await until(lambda: shown(vale)["name"] == "Pier")
        assert shown(vale)["stale"]
        gate.rule = lambda _type, body: body
        await until(lambda: not shown(vale)["stale"])


async def test_a_restarted_node_has_clients_retry_until_it_can_have_met_its_peers(tmp_path, monkeypatch):
    async with running_node(tmp_path, "vale") as vale:
        assert (await vale.reserve(point_id="hill.quay")).status == 404
    async with running_node(tmp_path, "vale") as vale:
        reply = await vale.reserve(point_id="hill.quay")
        assert (reply.status, reply.body["type"]) == (503, "urn:recarga:problem:owner-unreachable")
        monkeypatch.setattr(membership, "_MEETING_S", 0)
        assert (await vale.reserve(point_id="hill.quay")).status == 404
    async with running_node(tmp_path, "vale", broker=f"mqtt://127.0.0.1:{free_port()}") as without_broker:
        assert (await without_broker.reserve(point_id="hill.quay")).status == 503


async def test_retries_of_a_trip_under_one_key_are_listed_once(tmp_path):
    async with running_node(tmp_path, "vale") as vale:
        start_ms = vale.node.clock.now_ms() + 3_600_000
        stop = {"point_id": "hill.quay", "start_ms": start_ms, "end_ms": start_ms + 900_000}
        trip = {"driver_id": "ana", "coordinator": "vale", "stops": [stop]}
        replies = [
            await vale.post("/v1/trips", trip, headers={"Idempotency-Key": key}) for key in ("one", "one", "one", "two")
        ]
        listed = await ok(vale, "GET", "/v1/trips?driver_id=ana")
    assert [found["id"] for found in listed["items"]] == [reply.body["trip_id"] for reply in (replies[3], replies[2])]
