"""Sites, the line and weekly requests over HTTP: through another node, with keys, and for other companies' drivers."""

import time
from datetime import UTC, datetime, timedelta
from uuid import uuid4

import pytest

from nodes.domain.partners.contract import contract_id
from nodes.requests.principal import Role
from tests.nodes.features.drivers.companies import companies
from tests.nodes.features.partners.companies import agree, driver, ok
from tests.nodes.running import POINT
from tests.support.waiting import until

pytestmark = pytest.mark.slow

YARD = "server2.yard"
BAY = "server2.a"
START_MS = (int(time.time()) + 86_400) * 1000
WISH = {"site_id": YARD, "start_ms": START_MS, "end_ms": START_MS + 3_600_000}
NEXT_WEEK = (datetime.now(UTC) + timedelta(7)).date()
WEEK = {
    "site_id": YARD,
    "days": ["mon", "tue"],
    "start": "08:00",
    "end": "17:00",
    "first_day": str(NEXT_WEEK),
    "last_day": str(NEXT_WEEK + timedelta(6)),
}


@pytest.fixture
async def net(tmp_path):
    """The second node has a site of one point, without a limit."""
    async with companies(tmp_path) as running:
        await ok(running.operator().send("PUT", f"/v1/sites/{YARD}", {"points": ["a"], "time_zone": "Europe/Lisbon"}))
        yield running


def of_network(net, name):
    return net.caller(net.token(Role.DRIVER, name))


async def post(caller, body, path="/v1/reservations"):
    return await caller.send("POST", path, body, Idempotency_Key=uuid4().hex)


async def test_drivers_wait_through_another_node_and_see_only_their_own_entries(net):
    ana, bia, caio = (of_network(net, name) for name in ("ana", "bia", "caio"))
    held = await ok(post(ana, WISH), 201)
    waiting = await post(bia, WISH | {"wait": True})
    path = waiting.headers["Location"]
    assert (waiting.status, path) == (202, f"/v1/waiting/{waiting.body['id']}")
    assert (await ok(bia.get("/v1/waiting")))["items"] == [waiting.body]
    assert (await ok(net.operator().get(f"/v1/waiting?site_id={YARD}")))["items"] == [waiting.body]
    assert (await ok(net.operator().get(f"/v1/waiting?site_id={YARD}&until_ms={START_MS}")))["items"] == []

    assert (await ok(caio.get("/v1/waiting")))["items"] == []
    assert [(await caio.send(method, path)).problem for method in ("GET", "DELETE")] == ["unknown-entry"] * 2
    day = f"/v1/sites/{YARD}/reservations?from_ms={START_MS}&until_ms={START_MS + 1}"
    for forbidden in (f"/v1/waiting?site_id={YARD}", "/v1/waiting?driver_id=bia", day):
        assert (await caio.get(forbidden)).status == 403

    await ok(ana.send("DELETE", f"/v1/reservations/{held['id']}"))
    assert (await bia.send("DELETE", path)).problem == "entry-booked"
    booked = [reservation["id"] for reservation in (await ok(net.operator().get(day)))["items"]]
    assert booked == [(await ok(bia.get(path)))["reservation_id"]]
    assert [item["status"] for item in (await ok(post(caio, WEEK, "/v1/reservations/weekly")))["items"]] == [201, 201]


async def test_another_company_gets_only_named_points_and_reads_no_line(net):
    await agree(net)
    guest = driver(net, "ana")
    named = {"point_id": BAY, "duration_s": 600}
    assert (await post(guest, WISH)).problem == "no-agreement"
    assert (await post(guest, named | {"wait": True})).problem == "no-agreement"
    assert (await post(guest, WEEK, "/v1/reservations/weekly")).problem == "no-agreement"
    contract = WISH | {"driver_id": contract_id(bytes(12), "server1")}
    assert (await post(net.operator(at="server2"), contract)).problem == "no-agreement"
    await ok(post(guest, named), 201)

    entry = await ok(post(of_network(net, "ana"), named | {"wait": True}), 202)
    rival = net.operator("server1")
    for path in (f"/v1/waiting?site_id={YARD}", f"/v1/waiting/{entry['id']}"):
        assert (await rival.get(path)).status == 403
    assert (await guest.get(f"/v1/waiting/{entry['id']}")).status in (403, 404)


async def test_bad_requests_name_what_is_wrong(net):
    operator = net.operator(at="server2")
    weekly = "/v1/reservations/weekly"
    for path, body, word in (
        ("/v1/reservations", WISH | {"point_id": BAY}, "site_id"),
        ("/v1/reservations", WISH | {"wait_until_ms": START_MS}, "only with wait"),
        ("/v1/reservations", {"point_id": BAY, "duration_s": 600, "connector": "CHADEMO"}, "only with site_id"),
        (weekly, WEEK | {"last_day": str(NEXT_WEEK + timedelta(100))}, "100 days"),
        (weekly, WEEK | {"last_day": str(NEXT_WEEK - timedelta(1))}, "100 days"),
        (weekly, WEEK | {"first_day": "2096-10-03", "last_day": "2096-10-04"}, "one of these weekdays"),
        (weekly, WEEK | {"start": "8 am"}, "start"),
    ):
        assert word in str(await ok(post(operator, body | {"driver_id": "ana"}, path), 422))
    assert "no point server2.b" in str(await ok(put_group(operator, points=["b"]), 422))
    forgotten = {"points": ["a"], "meter": {"firm_limit_w": 11_000}}
    assert "limit_w" in str(await ok(operator.send("PUT", f"/v1/sites/{YARD}", forgotten), 422))
    assert "no limit" in str(await ok(operator.get(f"/v1/sites/{YARD}/power"), 422))


async def put_group(operator, **more):
    return await operator.send("PUT", "/v1/groups/board", {"drivers": ["gilda"], **more})


async def test_a_groups_points_stay_until_they_are_removed(net):
    operator = net.operator(at="server2")
    await ok(put_group(operator, points=["a"]))
    assert (await ok(put_group(operator)))["points"] == [BAY]
    assert (await post(of_network(net, "gus"), WISH)).problem == "point-restricted"
    assert (await operator.send("DELETE", "/v1/groups/board")).problem == "group-in-use"
    await ok(put_group(operator, points=[]))
    await ok(operator.send("DELETE", "/v1/groups/board"))


async def test_taking_a_sites_limit_away_is_warned_of(net):
    operator = net.operator(at="server2")
    await ok(operator.send("POST", "/v1/points", {"id": "b", **POINT}), 201)
    assert "warnings" not in await ok(operator.send("PUT", "/v1/sites/garage", {"points": ["b"], "limit_a": 32}))
    assert "no limit" in (await ok(operator.send("PUT", "/v1/sites/garage", {"points": ["b"]})))["warnings"][0]


async def test_an_operator_relocates_and_cancels_through_another_node(net):
    operator = net.operator()
    spare = {"id": "spare", "name": "Spare", "max_power_w": 11_000, "price_per_kwh_minor": 30}
    await ok(post(net.operator(at="server2"), spare, "/v1/points"), 201)
    await ok(operator.send("PUT", f"/v1/sites/{YARD}", {"points": ["a", "spare"], "max_parallel_reservations": 1}))
    ana = of_network(net, "ana")
    held = await ok(post(ana, WISH), 201)
    await ok(post(ana, {"point_id": "server2.spare"}, f"/v1/reservations/{held['id']}/relocate"), 403)
    await ok(post(operator, {"point_id": "server2.spare"}, f"/v1/reservations/{held['id']}/relocate"))

    async def replacements():
        listed = await ok(ana.send("GET", "/v1/reservations"))
        return [item for item in listed["items"] if item["id"] != held["id"]]

    await until(replacements)  # a list leaves out a node that is slow to answer
    (moved,) = await replacements()
    assert (moved["point_id"], moved["replaces"]) == ("server2.spare", held["id"])
    await ok(ana.send("DELETE", f"/v1/reservations/{moved['id']}?by=operator"), 403)
    assert (await ok(operator.send("DELETE", f"/v1/reservations/{moved['id']}")))["reason"] == "operator"


async def test_only_an_operator_can_mark_a_cancellation_as_a_move(net):
    ana, bia = (of_network(net, name) for name in ("ana", "bia"))
    held = await ok(post(ana, WISH), 201)
    entry = await ok(post(bia, WISH | {"wait": True}), 202)
    for path in (f"/v1/waiting/{entry['id']}", f"/v1/reservations/{held['id']}"):
        assert (await ok(net.operator().send("DELETE", f"{path}?by=operator&moved=true")))["reason"] == "moved"
    held = await ok(post(ana, WISH), 201)
    assert (await ok(ana.send("DELETE", f"/v1/reservations/{held['id']}?moved=true")))["reason"] == "driver"
