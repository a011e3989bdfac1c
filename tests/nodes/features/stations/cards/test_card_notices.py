"""A change that takes something from a card reaches the nodes that the client didn't write to."""

from typing import Any

import pytest

from nodes.features.drivers import blocks
from nodes.features.stations.cards.card_notices import card_subject
from tests.nodes.features.drivers.companies import NODES, Companies, companies
from tests.support.waiting import until

pytestmark = pytest.mark.slow

TAG = "04C0FFEE"
PATH = f"/v1/cards/{TAG}"
BLOCKED = {"status": "BLOCKED"}


async def put(net: Companies, at: str = "server1", query: str = "", **members: Any) -> None:
    reply = await net.operator(at=at).send("PUT", PATH + query, {"driver_id": "ines"} | members)
    assert reply.status == 200, reply.body


async def register(net: Companies) -> None:
    for node_id in NODES:
        await put(net, node_id)


async def copy_at(net: Companies, at: str) -> Any:
    return next(iter((await net.operator(at=at).get("/v1/cards")).body["items"]), None)


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ([BLOCKED], BLOCKED),
        ([BLOCKED, {"concurrent": True}], {"status": "ACCEPTED", "concurrent": True}),
        ([{"expires_ms": 5}], {"status": "EXPIRED", "expires_ms": 5}),
        ([{"driver_id": "rui"}], {"status": "BLOCKED", "driver_id": "ines"}),
    ],
)
async def test_a_node_that_was_down_follows_before_it_serves(tmp_path, changes, expected):
    async with companies(tmp_path) as net:
        await register(net)
        assert not net.nodes["server1"].drivers.notices
        await net.stop("server2")
        for change in changes:
            await put(net, **change)
        await net.stop("server1")  # the notice is stored
        await net.start("server1")
        await net.start("server2")
        assert (await copy_at(net, "server2")).items() >= expected.items()
        (notice,) = net.nodes["server1"].drivers.notices.values()
        assert notice == net.nodes["server2"].drivers.latest(notice.subject)
        assert not any(name in repr(notice.card) + notice.subject for name in (TAG, "ines", "rui"))


async def test_a_node_that_was_down_deletes_the_card_and_withdraws_it_from_its_stations(tmp_path):
    async with companies(tmp_path) as net:
        await register(net)
        assert (await net.operator(at="server2").send("PUT", "/v1/stations/CP1", {"password": "p" * 16})).status == 200
        await net.stop("server2")
        assert (await net.operator().send("DELETE", PATH)).status == 200
        await net.start("server2")
        assert await copy_at(net, "server2") is None
        assert net.nodes["server2"].stations.withdrawals.stations_behind(TAG) == 1


async def test_a_notice_that_overtakes_the_client_fails_none_of_its_requests(tmp_path):
    async with companies(tmp_path) as net:
        await register(net)
        for change in (BLOCKED, {}, {"driver_id": "rui", "parent": "FLEET"}):
            query = f"?if_version={(await copy_at(net, 'server2'))['version']}"
            for node_id in NODES:
                await put(net, node_id, query, **change)
            assert await copy_at(net, "server1") == await copy_at(net, "server2")
        assert (await net.operator().send("PUT", PATH + query, {"driver_id": "eva"})).body["status"] >= 409
        statuses = [(await net.operator(at=node_id).send("DELETE", PATH)).status for node_id in NODES * 2]
        assert statuses == [200, 200, 404, 404]


@pytest.mark.parametrize(("change", "status"), [({"expires_ms": 5}, "ACCEPTED"), (BLOCKED, "BLOCKED")])
async def test_only_a_block_undoes_a_later_write_that_has_not_seen_it(tmp_path, change, status):
    async with companies(tmp_path) as net:
        await register(net)
        await net.stop("server2")
        await put(net, **change)
        await net.stop("server1")
        await net.start("server2")
        await put(net, "server2")
        await net.start("server1")
        await until(lambda: net.nodes["server2"].drivers.latest(card_subject(TAG)) is not None)
        assert (await copy_at(net, "server2"))["status"] == status
        await put(net, "server2")
        assert [(await copy_at(net, node_id))["status"] for node_id in NODES] == ["ACCEPTED", "ACCEPTED"]


async def test_an_import_at_another_node_does_not_unblock_a_card(tmp_path):
    async with companies(tmp_path) as net:
        await put(net, **BLOCKED)
        await put(net, "server2", "?if_new=true")
        assert (await copy_at(net, "server1"))["status"] == "BLOCKED"


async def test_a_notice_goes_only_to_the_operators_nodes(tmp_path):
    async with companies(tmp_path) as net:
        await register(net)
        await net.stop("server2")
        assert (await net.operator("server1").send("DELETE", PATH)).status == 200
        await net.start("server2")
        assert not net.nodes["server2"].drivers.notices
        assert (await copy_at(net, "server2"))["status"] == "ACCEPTED"


async def test_the_limit_on_notices_stops_no_block(tmp_path, monkeypatch):
    monkeypatch.setattr(blocks, "_NOTICES_MAX", 1)
    async with companies(tmp_path) as net:
        await register(net)
        await net.operator().send("PUT", "/v1/cards/OTHER", {"driver_id": "rui"} | BLOCKED)
        assert await net.block("eva") == []
        await put(net, **BLOCKED)
        assert (await copy_at(net, "server2"))["status"] == "BLOCKED"


@pytest.mark.parametrize(("change", "status"), [(BLOCKED, "BLOCKED"), ({"expires_ms": 5}, "EXPIRED")])
async def test_a_card_that_is_only_added_gets_what_another_node_has_taken_from_it(tmp_path, change, status):
    async with companies(tmp_path) as net:
        await put(net)
        await put(net, **change)
        await put(net, "server2", "?if_new=true")
        assert (await copy_at(net, "server2"))["status"] == status
        await put(net)
        assert (await copy_at(net, "server2"))["status"] == "ACCEPTED"


@pytest.mark.parametrize(("driver_id", "status"), [("ines", "BLOCKED"), ("rui", "ACCEPTED")])
async def test_a_late_block_reaches_a_card_that_was_added_meanwhile_for_the_same_holder(tmp_path, driver_id, status):
    async with companies(tmp_path) as net:
        await net.stop("server2")
        await put(net, **BLOCKED)
        await net.stop("server1")
        await net.start("server2")
        await put(net, "server2", "?if_new=true", driver_id=driver_id)
        await net.stop("server2")
        await net.start("server2")
        await net.start("server1")
        await until(lambda: net.nodes["server2"].drivers.latest(card_subject(TAG)) is not None)
        assert (await copy_at(net, "server2"))["status"] == status


async def test_a_deleted_card_can_be_added_again(tmp_path):
    async with companies(tmp_path) as net:
        await put(net, **BLOCKED)
        assert (await net.operator().send("DELETE", PATH)).status == 200
        for node_id in NODES:
            await put(net, node_id, "?if_new=true", driver_id="rui")
        assert [(await copy_at(net, node_id))["status"] for node_id in NODES] == ["ACCEPTED", "ACCEPTED"]


async def test_a_deliberate_write_at_a_node_without_a_copy_unblocks_a_card(tmp_path):
    async with companies(tmp_path) as net:
        await put(net, **BLOCKED)
        await put(net, "server2")
        assert [(await copy_at(net, node_id))["status"] for node_id in NODES] == ["ACCEPTED", "ACCEPTED"]


async def test_a_card_that_is_added_as_blocked_stays_blocked(tmp_path):
    async with companies(tmp_path) as net:
        await put(net, **BLOCKED)
        await put(net)
        await put(net, "server2", "?if_new=true", **BLOCKED)
        assert (await copy_at(net, "server2"))["status"] == "BLOCKED"


async def test_the_blocked_card_of_an_erased_driver_works_for_the_next_driver(tmp_path):
    async with companies(tmp_path) as net:
        await put(net, **BLOCKED)
        await net.operator().send("POST", "/v1/erasures", {"driver_id": "ines"})
        await until(lambda: TAG not in net.nodes["server1"].stations.registry.cards)
        await put(net, query="?if_new=true", driver_id="rui")
        assert (await copy_at(net, "server1"))["status"] == "ACCEPTED"
