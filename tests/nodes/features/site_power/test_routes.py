"""``/v1/sites``: definitions, grid limits and meter values, at the site's node and through another."""

from pathlib import Path
from typing import Any

import pytest

from sim.audit.point_model import PointLog
from sim.audit.reading.databases import read_database
from tests.nodes.running import MINUTE, Client, Reply, running_node

pytestmark = pytest.mark.slow

DEPOT = {"limit_a": 63, "points": ["a", {"point_id": "server1.b", "phases": ["L2"]}]}


async def put(client: Client, site: str = "depot", **changes: Any) -> Reply:
    for slug in "ab":
        await client.create(slug)
    return await client.send("PUT", f"/v1/sites/{site}", DEPOT | changes)


def limit_w(client: Client) -> float:
    sites = client.node.sites
    return sites.limits("server1.depot").at(client.node.clock.now_ms() / 1000, sites.meter("server1.depot"))[0]


async def test_a_site_and_its_grid_limits_survive_a_restart_but_a_meter_value_does_not(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        meter = {"firm_limit_w": 6_000}
        load = [{"start": "7:00", "power_w": 2_000}]
        assert (await put(client, meter=meter, load=load, time_zone="America/Recife")).status == 200
        limit = {"limit_w": 20_000, "end_ms": client.node.clock.now_ms() + 60 * MINUTE}
        before = (await client.send("PUT", "/v1/sites/depot/limits/peak", limit)).body
        assert (await client.post("/v1/sites/depot/meter", {"power_w": 5_000})).body["limit_w"] == 15_000
    async with running_node(tmp_path) as client:
        assert (await client.get("/v1/sites")).body == {"items": [before]}
        assert limit_w(client) == 6_000
        assert (await client.send("PUT", "/v1/sites/depot", before | {"grid_limits": []})).body == before
        assert (await client.send("DELETE", "/v1/sites/server1.depot")).body == before
        assert client.node.sites.site_of("server1.a") is None
    async with running_node(tmp_path) as client:
        assert (await client.get("/v1/sites/depot")).problem == "unknown-site"


async def test_a_site_that_does_not_fit_the_node_is_refused_with_the_place(client: Client) -> None:
    before = (await put(client)).body
    for site, changes, field, words in (
        ("yard", {"points": ["b"]}, "points.0", "server1.b is in the site server1.depot already"),
        ("depot", {"points": ["a", "bb"]}, "points.1", "there is no point server1.bb; did you mean"),
        ("depot", {"points": ["server2.a"]}, "points.0", "belongs to another node"),
        ("depot", {"scheduler": "fiar"}, "scheduler", "did you mean 'fair'"),
        ("depot", {"scheduler": "mine.py:share"}, "scheduler", "--scheduler NAME="),
        ("depot", {"limit_w": 100}, "limit_w", "100 kW is 100000"),
        ("depot", {"limit_a": float("nan")}, "limit_a", "expected"),
        ("depot", {"id": "yard"}, "id", "expected 'server1.depot' or no id"),
    ):
        reply = await client.send("PUT", f"/v1/sites/{site}", DEPOT | changes)
        (error,) = reply.body["errors"]
        assert (reply.status, error["field"]) == (422, field) and words in error["message"], error
    assert (await client.get("/v1/sites")).body == {"items": [before]}


async def test_the_lowest_grid_limit_holds_until_it_is_lifted(client: Client) -> None:
    await put(client)
    now_ms = client.node.clock.now_ms()
    path = "/v1/sites/depot/limits/"
    end = {"end_ms": now_ms + 60 * MINUTE}
    await client.send("PUT", path + "a", {"limit_a": 16, **end})
    await client.send("PUT", path + "b", {"limit_w": 0, **end})
    assert limit_w(client) == 0
    assert (await client.send("DELETE", path + "c")).status == 404
    assert [each["name"] for each in (await client.send("DELETE", path + "b")).body["grid_limits"]] == ["a"]
    for wrong in ({"limit_w": 20, **end}, end, {"limit_w": 0}, {"limit_w": 0, "start_ms": 0, "end_ms": now_ms // 1000}):
        assert (await client.send("PUT", path + "a", wrong)).status == 422
    assert limit_w(client) == 3 * 16 * 230


async def test_an_old_meter_value_gives_no_power(client: Client) -> None:
    await put(client)
    path = "/v1/sites/depot/meter"
    now_ms = client.node.clock.now_ms()
    assert "has no meter" in (await client.post(path, {"power_w": 0})).body["detail"]
    await put(client, meter={"firm_limit_a": 6})
    assert (await client.post(path, {"power_w": 0, "at_ms": now_ms - 11 * MINUTE})).body["limit_w"] == 4_140
    fresh = (await client.post(path, {"currents_a": [13, 23, 33], "at_ms": now_ms + 600 * MINUTE})).body
    assert fresh["limit_w"] == 120 * 230 and fresh["stale_ms"] <= client.node.clock.now_ms() + 10 * MINUTE
    assert (await client.post(path, {"power_w": 0, "at_ms": now_ms - MINUTE})).body == fresh


async def test_a_surplus_in_the_wrong_unit_gives_no_power(client: Client) -> None:
    await put(client, meter={"firm_limit_a": 6})
    path = "/v1/sites/depot/meter"
    for body in ({"power_w": -15_000_000}, {"currents_a": [0, -6_000, 0]}):
        assert "check the unit" in (await client.post(path, body)).body["detail"]
    assert limit_w(client) == 4_140
    assert (await client.post(path, {"power_w": -100_000})).body["limit_w"] == 63 * 690 + 100_000


@pytest.fixture
async def other(client: Client, tmp_path: Path):
    async with running_node(tmp_path, "server2", peers={"server1": client.url}) as other:
        yield other


async def test_another_node_forwards_by_the_id(client: Client, other: Client) -> None:
    await put(client)
    changed = await other.send("PUT", "/v1/sites/server1.depot", DEPOT | {"limit_a": 32, "meter": {"firm_limit_a": 32}})
    assert changed.status == 200 and limit_w(client) == 3 * 32 * 230
    assert (await other.get("/v1/sites?node=server1")).body == {"items": [changed.body]}
    limit = {"limit_w": 9_000, "end": "2999-01-01T00:00:00+01:00"}
    assert (await other.send("PUT", "/v1/sites/server1.depot/limits/a", limit)).status == 200
    assert (await other.post("/v1/sites/server1.depot/meter", {"power_w": 2_000})).body["limit_w"] == 7_000
    assert "NODE.SITE" in (await other.get("/v1/sites/depot")).body["detail"]
    assert (await other.get("/v1/sites/server9.depot")).problem == "unknown-node"


async def test_needs_are_forwarded_inherited_and_changed(client: Client, other: Client) -> None:
    await client.create()
    departure_ms = client.node.clock.now_ms() + 120 * MINUTE
    point = {"point_id": "server1.centro-01"}
    reserved = (await other.reserve(1, **point, departure_ms=departure_ms, wanted_wh=30_000)).body
    assert (reserved["departure_ms"], reserved["wanted_wh"]) == (departure_ms, 30_000)
    session = (await other.post(f"/v1/reservations/{reserved['id']}/start", {"wanted_wh": 20_000})).body
    assert (session["departure_ms"], session["wanted_wh"]) == (departure_ms, 20_000)
    path = f"/v1/sessions/{session['id']}"
    changed = (await other.send("PUT", f"{path}/needs", {"departure": "2999-01-01T00:00:00Z"})).body
    assert changed["departure_ms"] == 32_472_144_000_000 and "wanted_wh" not in changed
    assert (await other.send("PUT", f"{path}/needs", {"driver_id": "bia"})).problem == "unknown-session"
    assert (await other.send("PUT", f"{path}/needs", {"departure_ms": 5})).problem == "departure-too-early"
    assert (await other.post(f"{path}/stop")).body["departure_ms"] == changed["departure_ms"]
    assert (await other.send("PUT", f"{path}/needs", {})).problem == "session-over"
    assert (await other.send("PUT", f"{path}/needs", {"driver_id": "bia"})).problem == "unknown-session"
    walk_in = {"driver_id": "bia", "departure_ms": departure_ms}
    assert (await other.post("/v1/points/server1.centro-01/start", walk_in)).body["departure_ms"] == departure_ms


async def test_needs_survive_a_restart_and_the_audit_replays_them(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        await client.create()
        session = (await client.post("/v1/points/server1.centro-01/start", {"driver_id": "ana"})).body
        assert not {"departure_ms", "wanted_wh"} & session.keys()
        await client.send("PUT", f"/v1/sessions/{session['id']}/needs", {"wanted_wh": 9_000})
    async with running_node(tmp_path) as client:
        assert (await client.get(f"/v1/sessions/{session['id']}")).body["wanted_wh"] == 9_000
    database = read_database(tmp_path / "server1.db")
    replayed = PointLog("server1.centro-01", list(database.journal))
    assert (replayed.anomalies, replayed.final.sessions) == ([], database.sessions)
