"""``/v1/stations`` and ``/v1/cards`` of another node, asked for with ``?node=``."""

from base64 import b64encode
from pathlib import Path
from urllib.parse import quote

import pytest
from yarl import URL

from tests.nodes.features.stations.stations import PASSWORD, connected, site
from tests.nodes.running import running_node

pytestmark = pytest.mark.slow


async def test_any_node_passes_on_requests_about_the_stations_of_another_one(tmp_path: Path) -> None:
    async with site(tmp_path) as owner, running_node(tmp_path, "server2", peers={"server1": owner.node.url}) as near:
        await owner.accept("CP|1")
        async with connected(owner.url, "CP|1") as station:
            await station.boot()
            (listed,) = (await near.get("/v1/stations?node=server1")).body["items"]
            assert (listed["id"], listed["node"], listed["connected"]) == ("CP|1", "server1", True)
            changed = await near.send("PUT", "/v1/stations/CP%7C1?node=server1", {"registration": "REJECTED"})
            assert changed.body["registration"] == "REJECTED"
            call = {"action": "Reset", "payload": {"type": "Soft"}}
            done = await near.post("/v1/stations/CP%7C1/commands?node=server1", call)
            assert (done.status, done.body["status"]) == (200, "ANSWERED")
            assert await station.heard("Reset") == {"type": "Soft"}
            bad = await near.post("/v1/stations/CP%7C1/commands?node=server1", {"action": "Reset", "payload": {}})
            assert (bad.status, bad.problem) == (422, "invalid-request")
        assert (await near.get("/v1/stations")).body["items"] == []
        assert (await near.get("/v1/stations/CP%7C1")).status == 404
        assert (await near.get("/v1/stations?node=server9")).problem == "unknown-node"


async def test_cards_of_another_node_are_read_and_changed(tmp_path: Path) -> None:
    async with site(tmp_path) as owner, running_node(tmp_path, "server2", peers={"server1": owner.node.url}) as near:
        for tag in ("AA&1", "BB%2", "CC"):
            path = URL(f"{near.url}/v1/cards/{quote(tag)}?node=server1", encoded=True)
            async with near.session.put(path, json={"driver_id": "ana"}) as reply:
                assert reply.status == 200
        first = (await near.get("/v1/cards?node=server1&limit=2")).body
        rest = (await near.get("/v1/cards", params={"node": "server1", "cursor": first["next_cursor"]})).body
        assert [card["id_tag"] for card in first["items"] + rest["items"]] == ["AA&1", "BB%2", "CC"]
        assert (await near.get("/v1/cards")).body["items"] == []


@pytest.mark.parametrize(
    ("name", "user", "tag"),
    [
        ("RDAM 123", "RDAM 123", "04 A1 B2"),
        ("00:1B:44 #2?", "00:1B:44 #2?", "Q/8+/w=="),
        ("São João", "S%C3%A3o%20Jo%C3%A3o", "VID:00#1?"),
        ("50%25", "50%25", "A%20B"),
    ],
)
async def test_ids_as_devices_send_them_pass_another_node_and_authentication(
    tmp_path: Path, name: str, user: str, tag: str
) -> None:
    async with site(tmp_path) as owner, running_node(tmp_path, "server2", peers={"server1": owner.node.url}) as near:
        for kind, identifier, body in (
            ("stations", name, {"password": PASSWORD}),
            ("cards", tag, {"driver_id": "ana"}),
        ):
            url = URL(f"{near.url}/v1/{kind}/{quote(identifier, safe='')}?node=server1", encoded=True)
            async with near.session.put(url, json=body) as reply:
                assert reply.status == 200, await reply.text()
        login = {"Authorization": "Basic " + b64encode(f"{user}:{PASSWORD}".encode()).decode()}
        async with connected(owner.url, quote(name, safe=""), additional_headers=login) as station:
            assert (await station.boot()).status == "Accepted"
            assert (await station.may_charge(f"{tag.lower()}  \0"))["status"] == "Accepted"
        assert [each["id"] for each in (await near.get("/v1/stations?node=server1")).body["items"]] == [name]
