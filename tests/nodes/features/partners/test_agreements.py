"""Both sides must agree, either can end it, and every other case has a clear message."""

import pytest

from nodes.auth.key_file import signing_key
from nodes.auth.tokens import Grant, sign
from nodes.cluster.peers.http_encoding import BEHALF_HEADER, FORWARDED_HEADER
from nodes.requests.principal import Role
from tests.nodes.attacks.network import Caller
from tests.nodes.features.partners.companies import A, B, C, agree, brl, driver, ok, operator, put, report, statement
from tests.nodes.running import MINUTE
from tests.support.waiting import until

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("started", ["reservations/{id}", "points/{point_id}"])
async def test_drivers_book_only_while_both_sides_agree(net, started):
    ana = driver(net, "ana")
    assert (await ana.reserve("server2.a")).problem == "token-for-other-nodes"
    assert (await operator(net, A).get("/v1/statements?partner=server2")).problem == "unknown-partner"
    offered = await put(net, A, B)
    assert offered["notes"][0] == f"the agreement is one-sided: {B} doesn't accept the drivers of {A}"
    assert offered["coded_notes"] == [
        {"code": "drivers_not_accepted", "parameters": {"home": A, "owner": B}},
        {"code": "drivers_not_sent", "parameters": {"home": B, "owner": A}},
    ]
    refused = await ana.reserve("server2.a")
    assert (refused.problem, refused.body["detail"]) == ("no-agreement", f"{B} doesn't accept the drivers of {A}")
    assert (await ana.trip("server1.a", "server2.a", key="early")).problem == "no-agreement"
    (offer,) = (await ok(operator(net, B).get("/v1/partners")))["items"]
    assert (offer["own"], offer["theirs"]["send_drivers"], offer["accepts_drivers"]) == (None, True, False)
    assert await ok(ana.get("/v1/roaming")) == {"nodes": [A]}

    await put(net, B, A, send=False)
    assert await ok(ana.get("/v1/roaming")) == {"nodes": [A, B]}
    assert (await driver(net, "bob", B).reserve("server1.a")).problem == "no-agreement"
    held = await ok(ana.reserve("server2.a", 0), 201)

    await ok(operator(net, B).send("DELETE", f"/v1/partners/{A}"))
    assert (await ana.reserve("server2.a", 120)).problem == "no-agreement"
    session = await ok(ana.send("POST", f"/v1/{started.format_map(held)}/start", {}), 201)
    await report(net, session, "stop", 1_000)
    assert (await statement(net, A, B))["payable"] == brl(189, 1), "what was booked is honoured and billed"
    assert (await ana.send("POST", "/v1/points/server2.a/start", {})).problem == "no-agreement"


async def test_only_another_companys_known_node_can_be_a_partner(net):
    body = {"accept_drivers": True, "send_drivers": True}
    assert (await operator(net, A).send("PUT", "/v1/partners/server9", body)).problem == "unknown-partner"
    assert (await operator(net, A).send("PUT", "/v1/partners/server1", body)).status == 422
    assert (await operator(net, A).send("PUT", "/v1/partners/server2", body | {"group": "none"})).status == 422
    assert (await driver(net, "ana").send("PUT", "/v1/partners/server2", body)).status == 403
    assert await ok(operator(net, A).get("/v1/partners")) == {"items": []}


async def test_a_partner_that_is_down_gets_the_terms_when_it_is_back(net):
    await put(net, B, A)
    await net.stop(B)
    stated = await put(net, A, B)
    assert stated["is_reachable"] is False and stated["notes"][0].startswith(f"{B} doesn't respond")
    assert stated["coded_notes"][0]["code"] == "exchange_failed"
    assert (await driver(net, "ana").reserve("server2.a")).problem == "owner-unreachable"
    await net.start(B)
    await until(lambda: net.nodes[B].partners.agreements.get(A).accepts_drivers)


async def test_a_partners_drivers_pay_by_their_groups_tariff(net):
    owner = operator(net, B)
    ana = driver(net, "ana")
    await ok(owner.send("PUT", "/v1/groups/guests", {"drivers": []}))
    for name, tariff in (("cheap", {"energy": 1}), ("public", {"energy": 2, "groups": {"guests": "cheap"}})):
        assert (await owner.send("PUT", f"/v1/tariffs/{name}", {"currency": "BRL", **tariff})).status < 300
    await ok(owner.send("PATCH", "/v1/points/server2.a", {"tariff": "public"}))
    await put(net, A, B)
    for group, price_minor in (({"group": "guests"}, 100), ({}, 100), ({"group": ""}, 200)):
        await put(net, B, A, **group)
        assert (await ok(ana.get("/v1/points/server2.a/quote")))["price_per_kwh_minor"] == price_minor
    await put(net, B, A, group="guests")
    assert (await ok(ana.reserve("server2.a"), 201))["price_per_kwh_minor"] == 100
    assert (await ana.get("/v1/tariffs/server2.cheap.v1")).status == 200
    assert (await operator(net, A).get("/v1/tariffs/server2.cheap.v1")).status == 404


async def test_a_node_vouches_only_for_its_own_contracts(three):
    await agree(three, A, B)
    await agree(three, C, B)
    held = await ok(driver(three, "ana").reserve("server2.a"), 201)
    (contract,) = three.nodes[A].partners.contracts.by_id

    def as_node(node_id, **headers):
        token = sign(
            signing_key(three.access.keys_of(node_id), (Role.NODE, node_id)),
            Grant("recarga", Role.NODE, node_id, B),
            held["created_ms"],
            600,
        )
        return Caller(
            three.session, three.nodes[B], {"Authorization": f"Bearer {token}", FORWARDED_HEADER: node_id, **headers}
        )

    behalf = {BEHALF_HEADER: f"contract:{contract}"}
    assert (await as_node(A, **behalf).get(f"/v1/reservations/{held['id']}")).status == 200
    assert (await as_node(C, **behalf).get(f"/v1/reservations/{held['id']}")).problem == "untrusted-node"
    assert (await as_node(A, **behalf).reserve("server3.a")).problem == "misdirected", "nor is it passed on"
    assert (await as_node(A, **behalf).send("DELETE", "/v1/session")).status < 500
    start_ms = held["end_ms"] + 60 * MINUTE
    stop = {"point_id": "server2.a", "trip_id": "server3.trip.t1-1", "stop": 0, "driver_id": contract}
    stop |= {"start_ms": start_ms, "end_ms": start_ms + 30 * MINUTE}
    assert (await as_node(C).send("POST", "/v1/stops", stop, Idempotency_Key="k")).problem == "forbidden"
    assert (await operator(three, B).reserve("server2.a", 300, driver_id=contract)).problem == "forbidden"
    assert (await operator(three, B).send("POST", "/v1/erasures", {"driver_id": contract})).status == 422


async def test_the_owner_refuses_although_the_home_has_not_heard_of_the_end(net):
    await agree(net)
    net.nodes[B].partners.exchange.halt()
    net.nodes[B].partners.agreements.put(A, accept_drivers=False)
    assert (await driver(net, "ana").reserve("server2.a")).problem == "no-agreement"


@pytest.mark.parametrize(("ending", "other"), [(A, B), (B, A)])
async def test_a_request_that_is_repeated_after_the_end_gets_its_booking(net, ending, other):
    await agree(net)
    ana = driver(net, "ana")
    held = await ok(ana.reserve("server2.a", key="once"), 201)
    await ok(operator(net, ending).send("DELETE", f"/v1/partners/{other}"))
    window = {name: held[name] for name in ("point_id", "start_ms", "end_ms")}
    assert await ok(ana.send("POST", "/v1/reservations", window, Idempotency_Key="once"), 201) == held
    assert (await ana.reserve("server2.a", 120, key="another")).problem == "no-agreement"


async def test_the_owner_refuses_a_new_booking_from_a_home_that_has_ended_the_agreement(net, monkeypatch):
    """The home sends it on if an earlier attempt under the same key may have booked."""
    await agree(net)
    await ok(operator(net, A).send("DELETE", f"/v1/partners/{B}"))
    monkeypatch.setattr(net.nodes[A].partners.agreements, "check_sends", lambda _owner: None)
    assert (await driver(net, "ana").reserve("server2.a")).problem == "no-agreement"
