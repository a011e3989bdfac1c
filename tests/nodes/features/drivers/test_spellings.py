"""Nodes compare drivers' names exactly. Only an invitation normalises a new name, and a block covers both spellings."""

from typing import Any
from urllib.parse import quote

import pytest

from nodes.domain.stations.station import Card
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
    await net.nodes["server2"].actor.flushed()


async def invited(net: Companies, name: str) -> Any:
    reply = await net.operator().send("POST", "/v1/invitations", {"driver_id": name, "is_new": True})
    return reply.body.get("driver_id", reply.status)


async def test_bodies_queries_and_tokens_keep_a_spelling_while_another_node_is_down(tmp_path):
    async with companies(tmp_path) as net:
        await net.stop("server1")
        await net.operator(at="server2").send("PUT", "/v1/cards/A1", {"driver_id": OTHER})
        assert await cards(net, f"?driver_id={IN_URL}") == [("A1", OTHER)]
        assert await cards(net, f"?driver_id={quote(NORMAL)}") == []
        assert (await net.caller(net.token(Role.DRIVER, OTHER), "server2").get("/v1/session")).body["sub"] == OTHER


async def test_an_invitation_normalises_a_name_unless_a_node_has_or_may_have_the_spelling(tmp_path):
    async with companies(tmp_path) as net:
        assert [await invited(net, name) for name in (OTHER, "  ")] == [NORMAL, 422]
        await store_as_an_earlier_version(net)
        assert await invited(net, OTHER) == OTHER
        await net.stop("server2")
        assert await invited(net, "rui ") == "rui "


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
        await until(lambda: "OLD" not in net.nodes["server2"].stations.registry.cards)
        assert await cards(net) == [("NEW", NORMAL)]
        progress = (await operator.get(f"/v1/erasures?driver_id={IN_URL}")).body
        assert "not-asked" not in [node["state"] for node in progress["nodes"]]


async def test_a_block_holds_for_a_spelling_that_a_missing_node_may_have(tmp_path):
    async with companies(tmp_path) as net:
        await net.stop("server2")
        await net.block(OTHER)
        assert await drivers(net) == {OTHER: True, NORMAL: True}
