"""A restarted node remembers who exists, and names the nodes that its responses lack."""

import sqlite3
from contextlib import closing

import pytest

from nodes.config import Limits
from nodes.domain.cells import NOWHERE
from nodes.features.cells import holding
from tests.nodes.brokers import new_broker
from tests.nodes.cluster.gossip.views import sees
from tests.nodes.running import running_node
from tests.support.waiting import until

pytestmark = pytest.mark.slow

QUICK = Limits(anti_entropy_ms=50)


async def missing(client, path):
    return [entry["node"] for entry in (await client.get(path)).body.get("missing", ())]


async def test_lists_and_searches_name_a_node_that_was_met_before_the_restart_until_it_is_removed(tmp_path):
    async with running_node(tmp_path, "hill", limits=QUICK) as hill:
        await hill.create("a")
        async with running_node(tmp_path, "vale", limits=QUICK, peers={"hill": hill.node.url}) as vale:
            await until(lambda: sees(vale, "hill.a"))
            assert await missing(vale, "/v1/points") == []

    async with running_node(tmp_path, "vale") as vale:
        assert vale.node.view.nodes["hill"].url is None
        for path in ("/v1/reservations?driver_id=ana", "/v1/points", "/v1/points?near=0,0&radius_m=5000"):
            assert await missing(vale, path) == ["hill"]
        assert await missing(vale, "/v1/points?node=vale") == []
        assert (await vale.reserve(point_id="hill.a")).problem == "owner-unreachable"
        assert (await vale.send("DELETE", "/v1/nodes/hill")).status == 200
        assert await missing(vale, "/v1/points") == []

    async with running_node(tmp_path, "vale") as vale:
        assert vale.node.view.nodes == {}


async def test_a_configured_peer_is_missing_until_its_points_have_arrived_even_if_it_has_none(tmp_path):
    async with running_node(tmp_path, "hill", limits=QUICK) as hill:
        url = hill.node.url
    async with running_node(tmp_path, "vale", limits=QUICK, peers={"hill": url}) as vale:
        assert await missing(vale, "/v1/points") == ["hill"]
        port = int(url.rpartition(":")[2])
        async with running_node(tmp_path, "hill", limits=QUICK, port=port, peers={"vale": vale.node.url}):

            async def is_complete():
                return not await missing(vale, "/v1/points")

            await until(is_complete)


async def test_nodes_that_have_left_for_good_do_not_keep_a_large_network_from_loading(tmp_path, monkeypatch):
    monkeypatch.setattr(holding, "_GATHER_S", 0.05)
    large = Limits(small_network_nodes=2, anti_entropy_ms=50, feed_ms=20)
    gone = [f"gone{number}" for number in range(5)]
    async with running_node(tmp_path, "vale"):
        pass
    with closing(sqlite3.connect(tmp_path / "vale.db")) as database, database:
        database.executemany("INSERT INTO known_node VALUES (?, 0)", [[node_id] for node_id in (*gone, "hill")])
    broker = new_broker("embedded", tmp_path)
    await broker.start()
    try:
        async with running_node(tmp_path, "hill", limits=large, broker=broker.url) as hill:
            await hill.create("a", location={"lat": 1, "lon": 1})
            async with running_node(tmp_path, "vale", limits=large, broker=broker.url) as vale:

                async def finds_the_point():
                    found = (await vale.get("/v1/points?near=1,1&radius_m=100")).body
                    return [item["id"] for item in found["items"]] == ["hill.a"]

                await until(finds_the_point)
                await until(lambda: vale.node.is_area_loaded() and vale.node.view.nodes["hill"].synced)
                assert vale.node.view.area is not NOWHERE
                assert await missing(vale, "/v1/points") == gone
    finally:
        await broker.stop()


async def test_a_restarted_node_takes_no_cells_before_it_has_heard_of_the_stored_nodes(tmp_path, monkeypatch):
    monkeypatch.setattr(holding, "_GATHER_S", 300)
    async with running_node(tmp_path, "vale"):
        pass
    with closing(sqlite3.connect(tmp_path / "vale.db")) as database, database:
        database.executemany("INSERT INTO known_node VALUES (?, 0)", [["hill"], ["dale"]])
    async with running_node(tmp_path, "vale", limits=Limits(small_network_nodes=2)) as vale:
        assert vale.node.cells.holding.placement is None
        assert await missing(vale, "/v1/points") == ["dale", "hill"]
