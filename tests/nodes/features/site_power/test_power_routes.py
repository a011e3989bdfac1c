"""A site's power and a session's limit, over HTTP."""

from unittest.mock import Mock

import pytest

from nodes.api.schemas.responses import FollowAnswer
from nodes.features.site_power.schemas import SitePowerAnswer
from tests.nodes.running import Client


async def _start(client: Client, slug: str) -> str:
    await client.create(slug)
    reply = await client.post(f"/v1/points/server1.{slug}/start", {"driver_id": "ana", "duration_s": 3_600})
    return f"/v1/sessions/{reply.body['id']}"


async def test_a_session_follows_its_limit_and_the_site_shows_it(client: Client) -> None:
    session = await _start(client, "a")
    assert (await client.post(f"{session}/power", {})).body == {"power": None}
    await client.send("PUT", "/v1/sites/depot", {"limit_a": 16, "points": [{"point_id": "a", "phases": ["L2"]}]})
    power = None
    for _ in range(3):  # a session that was there before its site is trusted once it has acknowledged a limit
        reply = await client.post(f"{session}/power", {"applied": power and power.version})
        power = FollowAnswer.model_validate(reply.body).power
    state = SitePowerAnswer.model_validate((await client.get("/v1/sites/depot/power")).body)
    assert [(row.phase, row.counted_w) for row in state.circuits] == [
        (None, 3_680),
        ("L1", 0),
        ("L2", 3_680),
        ("L3", 0),
    ]
    assert [(point.state, point.granted_w) for point in state.points] == [("CHARGING", 3_680)]
    assert (await client.get("/v1/sites/yard/power")).problem == "unknown-site"
    assert (await client.post(f"{session}/power", {"driver_id": "bia"})).problem == "unknown-session"
    assert (await client.post(f"{session}/power", {"applied": "2"})).status == 422


async def test_a_cached_session_does_not_hide_a_new_limit(client: Client) -> None:
    session = await _start(client, "a")
    etag = {"If-None-Match": (await client.get(session)).headers["ETag"]}
    assert (await client.send("GET", session, headers=etag)).status == 304
    await client.send("PUT", "/v1/sites/depot", {"limit_a": 16, "points": ["a"]})
    assert (await client.send("GET", session, headers=etag)).body["power"]["reason"] == "starting"


async def test_the_room_of_a_site_is_computed_once_per_change_and_not_per_question(client: Client, monkeypatch) -> None:
    session = await _start(client, "a")
    await client.send("PUT", "/v1/sites/depot", {"limit_a": 16, "points": ["a"]})
    controller = client.node.power.controllers["server1.depot"]
    power = None
    for _ in range(4):
        power = (await client.post(f"{session}/power", {"applied": power and power["version"]})).body["power"]
    counts = Mock(wraps=controller.counts)
    monkeypatch.setattr(controller, "counts", counts)
    for _ in range(10):
        assert (await client.post(f"{session}/power", {"applied": power["version"]})).body["power"] == power
    assert counts.call_count <= 1  # a periodic decision may fall in between

    await client.send("PUT", "/v1/sites/depot", {"limit_a": 8, "points": ["a"]})
    await controller.settled()
    circuits = (await client.get("/v1/sites/depot/power")).body["circuits"]
    left_w = controller.left_w(client.node.clock.now_ms())
    assert left_w == pytest.approx([row["limit_w"] - row["counted_w"] for row in circuits], abs=1)
