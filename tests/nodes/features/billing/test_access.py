"""Who sees which bills. Ana has one at each of two nodes."""

from dataclasses import replace

import orjson
import pytest
import pytest_asyncio

from nodes.cluster.peers.http_peers import HttpPeers
from tests.nodes.attacks.network import network

pytestmark = pytest.mark.asyncio(loop_scope="module")


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def net(tmp_path_factory):
    async with network(tmp_path_factory.mktemp("bills"), "server1", "server2") as running:
        for node_id in running.nodes:
            operator = running.caller("operator", "root", at=node_id)
            await operator.send("PUT", "/v1/tariffs/flat", {"currency": "BRL", "energy": 2})
            await operator.send("PATCH", f"/v1/points/{node_id}.a", {"tariff": "flat"})
            started = await operator.send(
                "POST", f"/v1/points/{node_id}.a/start", {"driver_id": "ana"}, Idempotency_Key="k"
            )
            await operator.send("POST", f"/v1/sessions/{started.body['id']}/stop", {"energy_wh": 0})
        yield running


async def test_a_bill_does_not_exist_for_other_drivers(net):
    for node_id in net.nodes:
        assert (await net.caller(sub="ana").get(f"/v1/bills/{node_id}.b1")).status == 200
        assert (await net.caller(sub="bia").get(f"/v1/bills/{node_id}.b1")).status == 404
        assert (await net.caller(sub="ana").get(f"/v1/bills/{node_id}.b2")).status == 404


async def test_an_operator_lists_only_the_bills_of_their_nodes(net):
    operator = net.caller("operator", "other", nodes=["server2"])
    assert (await operator.get("/v1/bills?node=server1")).status == 403
    assert [bill["id"] for bill in (await operator.get("/v1/bills?all_nodes=true")).body["items"]] == ["server2.b1"]


@pytest.mark.parametrize("query", ["driver_contains=an", "id_tag=ANA1"])
async def test_a_search_for_a_driver_or_a_card_asks_all_nodes(net, query):
    assert (await net.caller("operator", "root").get(f"/v1/bills?{query}")).body["nodes"] == ["server1", "server2"]


async def test_a_page_that_each_node_could_fill_has_a_next_one(net):
    assert (await net.caller(sub="ana").get("/v1/bills?limit=1")).body["next_cursor"] is not None


@pytest.mark.parametrize("wrong", [{"id": "server1.b7"}, {"driver_id": "bia"}, {"number": "1"}])
async def test_a_node_that_lists_other_bills_than_were_asked_for_counts_as_missing(net, monkeypatch, wrong):
    ask = HttpPeers.ask

    async def ask_faulty_node(*arguments):
        response = await ask(*arguments)
        if b"server2.b1" not in response.body:
            return response
        page = orjson.loads(response.body)
        page["items"][0] |= wrong
        return replace(response, body=orjson.dumps(page))

    monkeypatch.setattr(HttpPeers, "ask", ask_faulty_node)
    page = (await net.caller(sub="ana").get("/v1/bills")).body
    assert [bill["id"] for bill in page["items"]] == ["server1.b1"]
    assert [missing["node"] for missing in page["missing"]] == ["server2"]
