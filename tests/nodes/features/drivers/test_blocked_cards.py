"""Blocks and invitations at nodes without keys, and at nodes that share the network's key."""

from pathlib import Path

from tests.nodes.attacks.network import network
from tests.nodes.features.drivers.companies import OPEN, token_of
from tests.nodes.features.stations.stations import site_with_cards, strict


async def test_a_blocked_drivers_card_is_refused_until_the_block_ends(tmp_path: Path) -> None:
    async with site_with_cards(tmp_path) as place, strict(place) as station:
        (card,) = [each for each in (await place.ask("GET", "/v1/cards"))["items"] if each["id_tag"] == "TAG1"]
        url = (await place.ask("POST", "/v1/invitations", driver_id=card["driver_id"]))["url"]
        opened = await place.ask("POST", OPEN, code=url.partition("#/invite/")[2], accept=True)
        assert (opened["sub"], opened["authentication"]) == (card["driver_id"], False)
        for is_blocked, status in ((True, "Blocked"), (False, "Accepted")):
            await place.ask("POST", "/v1/blocks", driver_id=card["driver_id"], blocked=is_blocked)
            assert (await station.may_charge("TAG1"))["status"] == status


async def test_any_operators_token_invites_where_the_node_may_sign_for_operators(tmp_path: Path) -> None:
    async with network(tmp_path) as net:
        url = (await net.caller("operator", "root").send("POST", "/v1/invitations", {"driver_id": "ana"})).body["url"]
        token = token_of(await net.guest().send("POST", OPEN, {"code": url.partition("#/invite/")[2], "accept": True}))
        assert (await net.browser(token).get("/v1/session")).body["sub"] == "ana"
