"""A driver's name is normalised where it enters a node, and the names that earlier versions have stored keep working."""

from dataclasses import replace
from typing import Any
from urllib.parse import quote

import pytest

from nodes.domain.cluster import NodeState
from nodes.domain.drivers import DriverNotice
from nodes.domain.stations.station import Card
from nodes.features.drivers.blocks import driver_subject
from nodes.requests.principal import Role
from tests.nodes.features.drivers.companies import NODES, Companies, companies
from tests.support.waiting import until

pytestmark = pytest.mark.slow

NORMAL = "José"
OTHER = " Jose\N{COMBINING ACUTE ACCENT} "
IN_URL = quote(OTHER)


async def drivers(net: Companies) -> dict[str, bool]:
    """Return whether each driver is blocked."""
    return {driver["id"]: driver["blocked"] for driver in (await net.operator().get("/v1/drivers")).body["items"]}


async def cards(net: Companies, query: str = "") -> list[Any]:
    page = await net.operator(at="server2").get(f"/v1/cards{query}")
    return [(card["id_tag"], card["driver_id"]) for card in page.body["items"]]


async def store_as_an_earlier_version(net: Companies) -> None:
    """Give server2 a card under each spelling."""
    for tag, name in (("OLD", OTHER), ("NEW", NORMAL)):
        net.nodes["server2"].stations.registry.note_card(Card(id_tag=tag, driver_id=name, created_ms=1))
    await net.stop("server2")
    await net.start("server2")
    await until(lambda: all(OTHER in node.drivers.spellings for node in net.nodes.values()))
    await until(lambda: all(peer.state == "ALIVE" for node in net.nodes.values() for peer in node.view.nodes.values()))


async def test_bodies_paths_queries_and_tokens_name_one_driver(tmp_path):
    async with companies(tmp_path) as net:
        operator = net.operator(at="server2")
        token = net.token(Role.DRIVER, OTHER)
        assert (await operator.send("PUT", "/v1/cards/A1", {"driver_id": OTHER})).body["driver_id"] == NORMAL
        assert (await operator.send("PATCH", f"/v1/contacts/{IN_URL}", {"staff_number": "7"})).status == 200
        assert await cards(net, f"?driver_id={IN_URL}") == [("A1", NORMAL)]
        assert (await net.caller(token).get("/v1/session")).body["sub"] == NORMAL
        assert (await operator.send("PUT", "/v1/cards/A2", {"driver_id": "  "})).status == 422
        await net.block(OTHER)
        assert await drivers(net) == {NORMAL: True}
        assert await net.statuses(token) == [403, 403]


@pytest.mark.parametrize("at", NODES)
async def test_a_stored_spelling_is_found_blocked_and_erased_through_any_node(tmp_path, at):
    async with companies(tmp_path) as net:
        await store_as_an_earlier_version(net)
        operator = net.operator(at=at)
        token = net.token(Role.DRIVER, OTHER)
        assert await cards(net, f"?driver_id={IN_URL}") == [("OLD", OTHER)]
        assert (await net.caller(token, at).get("/v1/session")).body["sub"] == OTHER
        exported = (await operator.get(f"/v1/driver-data?driver_id={IN_URL}")).body
        assert [card["id"] for card in exported["nodes"]["server2"]["card"]] == ["OLD"]

        await net.block(OTHER, operator)
        assert await drivers(net) == {OTHER: True, NORMAL: True}
        assert await net.statuses(token) == [403, 403]

        assert (await operator.send("POST", "/v1/erasures", {"driver_id": OTHER})).status == 200
        await until(lambda: all(OTHER not in node.drivers.spellings for node in net.nodes.values()))
        assert await cards(net) == [("NEW", NORMAL)]
        progress = (await operator.get(f"/v1/erasures?driver_id={IN_URL}")).body
        assert "not-asked" not in [node["state"] for node in progress["nodes"]]


async def test_a_restarted_node_learns_a_spelling_again(tmp_path):
    async with companies(tmp_path) as net:
        await store_as_an_earlier_version(net)
        await net.stop("server1")
        await net.start("server1")
        await until(lambda: OTHER in net.nodes["server1"].drivers.spellings)
        page = await net.operator().get(f"/v1/cards?node=server2&driver_id={IN_URL}")
        assert [card["id_tag"] for card in page.body["items"]] == ["OLD"]


async def test_a_block_holds_for_a_spelling_that_a_missing_node_may_have(tmp_path):
    async with companies(tmp_path) as net:
        await net.stop("server2")
        await net.block(OTHER)
        assert await drivers(net) == {OTHER: True, NORMAL: True}


async def test_nobody_is_erased_in_place_of_a_spelling_that_a_missing_node_may_have(tmp_path):
    async with companies(tmp_path) as net:
        await net.stop("server2")
        refused = await net.operator().send("POST", "/v1/erasures", {"driver_id": OTHER})
        assert (refused.status, refused.body["node"]) == (503, "server2")
        assert not net.nodes["server1"].drivers.notices


async def test_a_block_of_an_earlier_version_holds_for_its_spelling(tmp_path):
    async with companies(tmp_path) as net:
        blocks = net.nodes["server1"].drivers
        assert OTHER not in blocks.spellings
        blocks.note(
            [DriverNotice(id="1", subject=driver_subject(OTHER), is_blocked=True, at_ms=1, nodes=(), text="{}")]
        )
        assert OTHER in blocks.spellings


async def test_only_the_running_nodes_of_the_company_are_told_once(tmp_path, monkeypatch):
    async with companies(tmp_path) as net:
        await store_as_an_earlier_version(net)
        node = net.nodes["server2"]
        must_tell = node.drivers.spellings._must_tell
        peer = node.view.nodes["server1"]
        await until(lambda: not must_tell(peer))
        restarted = replace(peer, epoch=peer.epoch + 1)
        assert must_tell(restarted)
        assert not must_tell(replace(restarted, state=NodeState.DEAD))
        monkeypatch.setattr(node.membership, "is_foreign", lambda _node_id: True)
        assert not must_tell(restarted)
