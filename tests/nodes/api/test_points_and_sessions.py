"""Points, calendars and charging sessions."""

import asyncio
from dataclasses import replace
from typing import Any

import pytest

from nodes.cluster.peers.http_encoding import timing_from
from nodes.domain.point import Location, PointSpec
from nodes.features.points_files.points_file import digest_of
from tests.nodes.running import MINUTE, POINT, Client


async def test_a_point_is_created_found_and_changed(client: Client) -> None:
    made = await client.create(location={"lat": -8.0, "lon": -34.9, "address": "Rua 1"}, terms={"no_show_s": 60})
    assert made.status == 201
    assert made.headers["Location"] == "/v1/points/server1.centro-01"
    assert made.body["terms"]["no_show_s"] == 60
    changed = await client.send(
        "PATCH", "/v1/points/server1.centro-01", {"price_per_kwh_minor": 5, "terms": {"horizon_s": 9}}
    )
    assert (changed.body["price_per_kwh_minor"], changed.body["terms"]["horizon_s"]) == (5, 9)
    assert changed.body["terms"]["no_show_s"] == 60
    assert (await client.create()).problem == "point-exists"
    assert made.body["time_zone"] is None
    for zone in ("America", "localtime", "Recife", ""):
        assert (await client.send("PATCH", "/v1/points/server1.centro-01", {"time_zone": zone})).status == 422
    changed = await client.send("PATCH", "/v1/points/server1.centro-01", {"time_zone": "America/Recife"})
    assert changed.body["time_zone"] == "America/Recife"
    assert (await client.create("b", time_zone="Asia/Tokyo")).body["time_zone"] == "Asia/Tokyo"


async def test_a_points_file_that_gains_a_time_zone_keeps_what_the_api_changed(client: Client) -> None:
    """OCPI files always had one, so that a newer node finds it in every entry."""
    spec = PointSpec("A", Location(), 22_000, None, 100)
    for entry, price in ((spec, 5), (replace(spec, time_zone="America/Recife"), 6)):
        await client.node.import_points([("a", replace(entry, file_digest=digest_of("a", entry)))])
        found = (await client.get("/v1/points/server1.a")).body
        await client.send("PATCH", "/v1/points/server1.a", {"price_per_kwh_minor": price})
    assert (found["time_zone"], found["price_per_kwh_minor"]) == ("America/Recife", 5)


async def test_a_search_returns_server_timing_on_request(client: Client) -> None:
    await client.create()
    found = await client.get("/v1/points", headers={"Recarga-Timing": "?1"})
    timing = timing_from(found.headers["Server-Timing"])
    assert timing is not None
    assert (timing.queue_s, timing.forward_s) == (0, 0)
    assert timing.decide_s > 0
    assert "Server-Timing" not in (await client.get("/v1/points")).headers


async def test_lists_are_filtered_and_paged(client: Client) -> None:
    """All filters; no item is missing or repeated between pages."""
    for number in range(7):
        lat = -8.0 + number / 100
        await client.create(f"p{number}", location={"lat": lat, "lon": -34.9}, max_power_w=10_000 * (number + 1))
    await client.send("PATCH", "/v1/points/server1.p3", {"maintenance": True})
    await client.reserve(60, 30, point_id="server1.p5")
    now = client.node.clock.now_ms()

    async def ids(query: str) -> list[str]:
        reply = await client.get(f"/v1/points?{query}")
        assert reply.status == 200, reply.body
        return [item["id"].removeprefix("server1.") for item in reply.body["items"]]

    assert await ids("available=true") == ["p0", "p1", "p2", "p4", "p5", "p6"]
    assert await ids("maintenance=true") == ["p3"]
    assert await ids("min_power_w=50000") == ["p4", "p5", "p6"]
    assert await ids("connector=CHADEMO") == []
    assert await ids("node=server2") == []
    assert await ids("near=-7.94,-34.9&radius_m=1500") == ["p6", "p5"]
    assert await ids(f"free_from={now + 65 * MINUTE}&free_until={now + 70 * MINUTE}") == ["p0", "p1", "p2", "p4", "p6"]
    seen = []
    cursor = ""
    while cursor is not None:
        page = (await client.get(f"/v1/points?limit=3{f'&cursor={cursor}' if cursor else ''}")).body
        seen += [item["id"] for item in page["items"]]
        cursor = page["next_cursor"]
    assert seen == [f"server1.p{number}" for number in range(7)]
    near = "near=-7.94,-34.9&radius_m=100000&limit=4"
    page = (await client.get(f"/v1/points?{near}")).body
    rest = (await client.get(f"/v1/points?{near}&cursor={page['next_cursor']}")).body
    order = [item["id"][-2:] for item in page["items"] + rest["items"]]
    assert order == ["p6", "p5", "p4", "p3", "p2", "p1", "p0"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "query",
    [
        "near=91,0",
        "near=x",
        "near=1",
        "near=0,0&radius_m=-1",
        "near=0,0&radius_m=nan",
        "free_from=5",
        "free_until=5",
        "free_from=9&free_until=8",
        "free_from=yesterday&free_until=9",
        "limit=0",
        "limit=100000",
        "cursor=../../etc",
        "connector=plug",
        "available=perhaps",
        "min_power_w=-1",
        "node=UPPER",
    ],
)
async def test_an_invalid_query_gets_a_problem_with_the_field(client: Client, query: str) -> None:
    refused = await client.get(f"/v1/points?{query}")
    assert (refused.status, refused.problem) == (422, "invalid-request")
    assert refused.body["errors"][0]["field"][:4] in query


@pytest.mark.slow
@pytest.mark.parametrize(
    "change",
    [
        {"id": "UPPER"},
        {"id": "a/b"},
        {"id": "a" * 200},
        {"id": ""},
        {"name": ""},
        {"name": "x" * 201},
        {"max_power_w": 0},
        {"max_power_w": "22kW"},
        {"max_power_w": 22.5},
        {"price_per_kwh_minor": -1},
        {"currency": "reais"},
        {"connector": "TYPE9"},
        {"location": {"lat": 1}},
        {"location": {"lat": 91, "lon": 0}},
        {"terms": {"no_show_s": -1}},
        {"terms": {"min_window_s": 500, "max_window_s": 400}},
        {"terms": {"no_show": 1}},
        {"colour": "red"},
    ],
)
async def test_an_invalid_point_is_refused(client: Client, change: dict[str, Any]) -> None:
    refused = await client.post("/v1/points", {"id": "p", **POINT, **change})
    assert (refused.status, refused.problem) == (422, "invalid-request")
    assert (await client.get("/v1/points")).body["items"] == []


async def test_terms_that_contradict_the_present_ones_are_refused(client: Client) -> None:
    """Only the owner can check that."""
    await client.create(terms={"min_window_s": 600})
    refused = await client.send("PATCH", "/v1/points/server1.centro-01", {"terms": {"max_window_s": 500}})
    assert (refused.status, refused.problem) == (422, "point-invalid")


async def test_a_session_from_reservation_to_bill(client: Client) -> None:
    """Energy and cost are exact."""
    await client.create(max_power_w=5_000_000)
    made = await client.reserve(5, 30)
    started = await client.post(
        f"/v1/reservations/{made.body['id']}/start", {"driver_id": "ana", "max_energy_wh": 50_000}
    )
    assert started.status == 201
    session = started.body
    assert (await client.post(f"/v1/reservations/{made.body['id']}/start")).status == 200
    point = await client.get("/v1/points/server1.centro-01")
    assert (point.body["status"], point.body["session_id"]) == ("CHARGING", session["id"])
    too_much = await client.post(f"/v1/sessions/{session['id']}/meter", {"energy_wh": 60_001})
    assert (too_much.status, too_much.body["energy_wh"] + too_much.body["implausible_wh"]) == (200, 60_001)
    stopped = await client.post(f"/v1/sessions/{session['id']}/stop", {"energy_wh": 0})
    assert (stopped.body["status"], stopped.body["cost_minor"]) == ("COMPLETED", 0)
    again = await client.post(f"/v1/sessions/{session['id']}/stop")
    assert again.body == stopped.body | {"witness": again.body["witness"]}
    listed = await client.get("/v1/sessions?driver_id=ana")
    assert [item["id"] for item in listed.body["items"]] == [session["id"]]
    assert (await client.get(f"/v1/reservations/{made.body['id']}")).body["status"] == "FULFILLED"


async def test_a_session_without_a_reservation_ends_before_the_next_one(client: Client) -> None:
    await client.create()
    later = await client.reserve(60, 30, driver_id="rui")
    walk = await client.post("/v1/points/server1.centro-01/start", {"driver_id": "eva"})
    assert walk.status == 201
    held = await client.get(f"/v1/reservations/{walk.body['reservation_id']}")
    assert held.body["end_ms"] == later.body["start_ms"]
    assert (await client.post("/v1/points/server1.centro-01/start", {"driver_id": "leo"})).problem == "point-occupied"


async def test_a_session_without_a_reservation_blocks_the_point_for_the_given_duration(client: Client) -> None:
    await client.create()
    body = {"driver_id": "eva", "duration_s": 1_800}
    both = await client.post("/v1/points/server1.centro-01/start", body | {"end_ms": client.node.clock.now_ms() + 9**8})
    assert both.status == 422
    walk = await client.post("/v1/points/server1.centro-01/start", body)
    held = await client.get(f"/v1/reservations/{walk.body['reservation_id']}")
    assert held.body["end_ms"] - held.body["start_ms"] == 1_800_000


async def test_a_fault_ends_the_session_unbilled(client: Client) -> None:
    await client.create()
    walk = await client.post("/v1/points/server1.centro-01/start", {"driver_id": "eva"})
    broken = await client.send("PATCH", "/v1/points/server1.centro-01", {"fault": "no power"})
    assert (broken.body["status"], broken.body["fault"]) == ("OUTOFORDER", "no power")
    session = await client.get(f"/v1/sessions/{walk.body['id']}")
    assert (session.body["status"], session.body["cost_minor"]) == ("INVALID", 0)
    assert (await client.reserve()).problem == "point-unavailable"
    mended = await client.send("PATCH", "/v1/points/server1.centro-01", {"fault": ""})
    assert mended.body["status"] == "AVAILABLE"


@pytest.mark.slow
async def test_taking_a_point_out_of_service_shows_whom_it_affects(client: Client) -> None:
    """The operator sees them in the response, each driver in their bookings; a driver who couldn't charge is no no-show."""
    await client.create(terms={"no_show_s": 0, "min_window_s": 1})
    held = (await client.reserve(0.01, 30)).body
    later = (await client.reserve(60, 30, driver_id="rui")).body
    point = (await client.get("/v1/points/server1.centro-01")).body
    assert (held["point_status"], point.get("affected_reservations")) == (None, None)
    for change, status in (({"maintenance": True}, "INOPERATIVE"), ({"fault": "no power"}, "OUTOFORDER")):
        changed = (await client.send("PATCH", "/v1/points/server1.centro-01", change)).body
        assert {each["id"]: each["driver_id"] for each in changed["affected_reservations"]}[later["id"]] == "rui"
        (listed,) = (await client.get("/v1/reservations?driver_id=rui")).body["items"]
        read = (await client.get(f"/v1/reservations/{later['id']}")).body
        assert read["point_status"] == listed["point_status"] == status
    while (ended := (await client.get(f"/v1/reservations/{held['id']}")).body)["status"] == "RESERVED":
        await asyncio.sleep(0.05)
    assert (ended["status"], ended["reason"], ended["point_status"]) == ("CANCELED", "point-unavailable", None)


async def test_others_see_until_when_a_point_is_taken(client: Client) -> None:
    """Also that an unused reservation ends earlier, and that a charge without an end may last longer."""
    await client.create()
    path = "/v1/points/server1.centro-01"
    assert (await client.get(path)).body["taken"] is None
    held = (await client.post("/reservar", {"server_id": 1, "nome_posto": "Centro 1", "nome_cliente": "Ana"})).body
    taken = (await client.get(path)).body["taken"]
    assert taken["until_ms"] - taken["no_show_ms"] == 86_400_000 - 900_000, held
    for refused in (await client.post(f"{path}/start", {"driver_id": "eva"}), await client.reserve(1, 30)):
        assert refused.body["no_show_ms"] == taken["no_show_ms"], refused.body
    (reservation,) = (await client.get("/v1/reservations?driver_id=Ana")).body["items"]
    assert reservation["cancel_until_ms"] == reservation["no_show_ms"] == taken["no_show_ms"]
    assert (await client.send("DELETE", f"/v1/reservations/{reservation['id']}")).status == 200
    charge = (await client.post(f"{path}/start", {"driver_id": "eva"})).body
    taken = (await client.get(path)).body["taken"]
    until_ms = charge["started_ms"] + 7_200_000
    assert taken == {"until_ms": until_ms, "open_ended": True, "no_show_ms": None}
    refused = await client.reserve(1, 30)
    assert (refused.body["open_ended"], refused.body["next_free_start_ms"]) == (True, until_ms)


@pytest.mark.slow
async def test_a_calendar_is_cut_at_its_limit_and_says_until_when_it_is_complete(client: Client) -> None:
    await client.create()
    for hour in range(1, 6):
        await client.reserve(60 * hour, 30)
    whole = (await client.get("/v1/points/server1.centro-01/calendar")).body
    assert len(whole["busy"]) == 5
    part = (await client.get("/v1/points/server1.centro-01/calendar?limit=2")).body
    assert part["busy"] == whole["busy"][:2]
    assert part["known_until_ms"] == whole["busy"][1][1]
