"""``if_version`` on reservations, trips and waiting entries, and the relocation to any point of the node."""

import time
from uuid import uuid4

import pytest

from nodes.cluster.peers.http_encoding import http_request
from nodes.domain.commands import Cancel
from nodes.requests.principal import Role
from nodes.requests.request import Request
from tests.nodes.features.drivers.companies import companies
from tests.nodes.features.partners.companies import agree, driver, ok
from tests.nodes.running import POINT, running_node
from tests.support.waiting import until

BAY = "server2.a"
START_MS = (int(time.time()) + 86_400) * 1000
WINDOW = {"start_ms": START_MS, "end_ms": START_MS + 3_600_000}
LONGER = {"end_ms": START_MS + 4_000_000}


@pytest.fixture
async def net(tmp_path):
    async with companies(tmp_path) as running:
        yield running


def of_network(net, name):
    return net.caller(net.token(Role.DRIVER, name))


async def post(caller, body, path="/v1/reservations"):
    return await caller.send("POST", path, body, Idempotency_Key=uuid4().hex)


async def test_a_version_reveals_nothing_to_another_driver_and_belongs_to_the_key(net):
    ana = of_network(net, "ana")
    held = await ok(post(ana, {"point_id": BAY, **WINDOW}), 201)
    path = f"/v1/reservations/{held['id']}?if_version="
    for method, body in (("PATCH", LONGER), ("DELETE", None)):
        assert (await of_network(net, "bia").send(method, f"{path}99", body)).problem == "unknown-reservation"
    assert (await ana.send("DELETE", f"{path}99", Idempotency_Key="k")).problem == "record-changed"
    reused = await ana.send("DELETE", f"{path}{held['version']}", Idempotency_Key="k")
    assert reused.problem == "idempotency-key-reused"


async def test_a_partner_checks_the_version(net):
    await agree(net)
    guest = driver(net, "ana")
    held = await ok(post(guest, {"point_id": BAY, **WINDOW}), 201)
    path = f"/v1/reservations/{held['id']}?if_version="
    assert (await guest.send("DELETE", f"{path}{held['version'] + 1}")).problem == "record-changed"
    await ok(guest.send("DELETE", f"{path}{held['version']}"))


async def test_a_trip_keeps_its_version_while_the_owners_acknowledge(net):
    ana = of_network(net, "ana")
    trip = await ok(post(ana, {"stops": [{"point_id": BAY, **WINDOW}]}, "/v1/trips"), 201)
    await until(lambda: not len(net.nodes["server2"].trips.coordinator))
    path = f"/v1/trips/{trip['id']}?if_version="
    assert (await ana.send("DELETE", f"{path}{trip['version'] - 1}")).problem == "record-changed"
    cancelled = await ok(ana.send("DELETE", f"{path}{trip['version']}"))
    assert (cancelled["status"], cancelled["version"]) == ("CANCELED", trip["version"] + 1)
    assert await ok(ana.send("DELETE", f"{path}{trip['version']}")) == cancelled


async def test_an_entry_is_left_only_in_the_version_named(net):
    await ok(post(of_network(net, "bia"), {"point_id": BAY, **WINDOW}), 201)
    ana = of_network(net, "ana")
    entry = await ok(post(ana, {"point_id": BAY, "wait": True, **WINDOW}), 202)
    path = f"/v1/waiting/{entry['id']}?if_version="
    assert (await ana.send("DELETE", f"{path}{entry['version'] + 1}")).problem == "record-changed"
    left = await ok(ana.send("DELETE", f"{path}{entry['version']}"))
    assert (left["status"], left["version"]) == ("CANCELED", entry["version"] + 1)
    assert await ok(ana.send("DELETE", f"{path}{entry['version']}")) == left


async def test_a_relocation_outside_a_site_has_the_new_price_and_revives_nothing(tmp_path):
    target = {"point_id": "server1.dear"}
    async with running_node(tmp_path) as client:
        await client.create()
        await client.create("dear", price_per_kwh_minor=300)
        cancelled = (await client.reserve(200)).body
        await client.send("DELETE", f"/v1/reservations/{cancelled['id']}")
        assert (await client.post(f"/v1/reservations/{cancelled['id']}/relocate", target)).problem == "reservation-over"
        held = (await client.reserve()).body
        old = await client.post(f"/v1/reservations/{held['id']}/relocate?if_version={held['version']}", target)
        assert old.body["reason"] == "relocated"
    async with running_node(tmp_path) as client:
        (new,) = (await client.get("/v1/reservations?driver_id=ana&active=true")).body["items"]
    assert (new["point_id"], new["replaces"], new["price_per_kwh_minor"]) == ("server1.dear", held["id"], 300)


async def test_a_relocation_into_a_site_keeps_to_that_sites_limits(net):
    operator = net.operator(at="server2")
    for slug in ("b", "c"):
        await ok(operator.send("POST", "/v1/points", {"id": slug, **POINT}), 201)
    await ok(operator.send("PUT", "/v1/sites/yard", {"points": ["b", "c"], "max_parallel_reservations": 1}))
    ana = of_network(net, "ana")
    await ok(post(ana, {"point_id": "server2.b", **WINDOW}), 201)
    outside = await ok(post(ana, {"point_id": BAY, **WINDOW}), 201)
    refused = await post(operator, {"point_id": "server2.c"}, f"/v1/reservations/{outside['id']}/relocate")
    assert refused.problem == "cannot-relocate"


def test_a_forwarded_request_has_the_conditions_that_its_sender_gave():
    cancel = Cancel(f"{BAY}.r1-2", "ana")
    alone = http_request(Request(BAY, cancel, if_version=2), 1_000)
    assert alone.path.endswith("?driver_id=ana&if_version=2")
    assert "If-Match" not in alone.headers
    both = Request(BAY, cancel, if_match=(1, 2), if_version=2)
    assert http_request(both, 1_000).headers["If-Match"] == '"1-2"'
    assert both.fingerprint == Request(BAY, cancel, if_match=(1, 2)).fingerprint
