"""A driver uses today's routes at their own company, and the partner never learns who they are."""

import pytest

from nodes.requests.principal import Role
from tests.nodes.features.partners.companies import (
    A,
    B,
    C,
    agree,
    brl,
    charge,
    driver,
    new_point,
    ok,
    operator,
    report,
    settled,
    statement,
)
from tests.nodes.running import MINUTE
from tests.support.waiting import until

pytestmark = [pytest.mark.slow, pytest.mark.writer_process]

NAME = 'Márcia "Sá"'


def stored(net, node_id):
    return b"".join(each.read_bytes() for each in net.folder.glob(f"{node_id}.db*"))


async def test_a_driver_books_moves_charges_and_pays_without_the_partner_learning_a_name(net):
    await agree(net)
    who = driver(net, NAME)
    other = driver(net, "bob")
    held = await ok(who.reserve("server2.a", key="rcia-1"), 201)
    assert held["driver_id"] == NAME
    window = {name: held[name] for name in ("point_id", "start_ms", "end_ms")}
    assert await ok(who.send("POST", "/v1/reservations", window, Idempotency_Key="rcia-1"), 201) == held
    path = f"/v1/reservations/{held['id']}"
    assert (await other.get(path)).problem == "unknown-reservation"
    moved = await ok(who.send("PATCH", path, {"end_ms": held["end_ms"] + MINUTE}))
    assert (await ok(who.get("/v1/reservations")))["items"] == [moved]
    await ok(who.send("DELETE", path))

    session = await ok(who.send("POST", "/v1/points/server2.a/start", {}, Idempotency_Key="rcia-2"), 201)
    await report(net, session, "meter", 2_000)
    (running,) = (await ok(who.get("/v1/charges")))["items"]
    assert (running["status"], running["energy_wh"], running["driver_id"]) == ("running", 2_000, NAME)
    assert (await ok(who.get(f"/v1/sessions/{session['id']}/readings")))["session_id"] == session["id"]
    await ok(who.send("POST", f"/v1/sessions/{session['id']}/stop", {}))
    await report(net, session, "meter", 3_000)
    await until(lambda: net.nodes[A].partners.agreements.get(B).received)

    trip = await ok(who.trip("server2.a", "server1.a", key="rcia-3"), 201)
    assert (trip["coordinator"], {each["driver_id"] for each in trip["stops"]}) == (A, {NAME})
    assert (await ok(who.send("DELETE", f"/v1/trips/{trip['id']}")))["status"] == "CANCELED"
    assert (await ok(who.get(f"/v1/reservations/{trip['stops'][0]['id']}")))["status"] == "CANCELED"

    await net.stop(B)
    assert b"rcia" in stored(net, A) and b"rcia" not in stored(net, B)
    (bill,) = (await ok(who.get("/v1/bills")))["items"]
    receipt = await ok(who.get(f"/v1/bills/{bill['id']}"))
    assert (receipt["incl_minor"], receipt["driver_id"], receipt["tariff"]["line"] != "") == (567, NAME, True)
    assert (await other.get(f"/v1/bills/{bill['id']}")).status != 200
    charges = await ok(who.get("/v1/charges"))
    assert ([each["bill_id"] for each in charges["items"]], charges["missing"][0]["node"]) == ([bill["id"]], B)
    assert (await ok(who.get("/v1/statements")))["payable"] == brl(567, 1)
    assert len(await ok(who.get("/v1/bills?format=ocpi"))) == 1


async def test_one_list_has_the_charges_of_all_companies_in_order(three):
    await agree(three, A, B)
    await agree(three, A, C)
    ana = driver(three, "ana")
    owners = (A, B, C, B, A)
    made = [(await charge(three, ana, await new_point(three, owner)))["id"] for owner in owners]
    for path, member in (("charges", "id"), ("bills", "session_id"), ("sessions", "id")):
        found = []
        cursor = ""
        while cursor is not None:
            page = await ok(ana.get(f"/v1/{path}?limit=2" + (cursor and f"&cursor={cursor}")))
            found = found + [each[member] for each in page["items"]]
            cursor = page["next_cursor"]
        assert found == made[::-1], path
    assert (await ok(ana.get("/v1/charges")))["totals"][0]["cost_minor"] == 5 * 1_890
    assert [each["session_id"] for each in (await ok(ana.get(f"/v1/bills?session_id={made[2]}")))["items"]] == [made[2]]
    assert len({each.id for each in three.nodes[A].partners.contracts.of("ana").values()}) == 2
    assert (await ok(operator(three, A).get("/v1/bills")))["totals"][0]["bills"] == 2, "its revenue is its own"


async def test_a_block_at_home_stops_new_charges_everywhere(net):
    await agree(net)
    home = operator(net, A)
    held = await ok(home.reserve("server2.a", 0, driver_id="ana"), 201)
    await net.block("ana", home)
    assert (await driver(net, "ana").reserve("server2.a", 120)).problem == "driver-blocked"
    assert (await home.reserve("server2.a", 120, driver_id="ana")).problem == "driver-blocked"
    start = home.send("POST", f"/v1/reservations/{held['id']}/start", {"driver_id": "ana"})
    assert (await start).problem == "driver-blocked"


async def test_a_company_of_two_nodes_is_the_same_through_either(three):
    body = {"accept_drivers": True, "send_drivers": True}
    for node_id in (A, C):
        await ok(three.operator(A, C, at=node_id).send("PUT", f"/v1/partners/{B}", body))
        await ok(operator(three, B).send("PUT", f"/v1/partners/{node_id}", body))
    token = three.token(Role.DRIVER, "ana", A, C)
    first = three.caller(token, A)
    second = three.caller(token, C)
    held = await ok(second.reserve("server2.a", key="once"), 201)
    window = {name: held[name] for name in ("point_id", "start_ms", "end_ms")}
    assert await ok(first.send("POST", "/v1/reservations", window, Idempotency_Key="once"), 201) == held
    assert (await ok(second.trip("server3.a", "server2.a"), 201))["coordinator"] == A
    await charge(three, second, await new_point(three))
    for who in (first, second):
        assert len((await ok(who.get("/v1/reservations")))["items"]) == 4
        (bill,) = (await ok(who.get("/v1/bills")))["items"]
        assert (await ok(who.get(f"/v1/bills/{bill['id']}")))["via"] == A
        assert (await who.get("/v1/points/server2.a/quote")).status == 200
    assert (await statement(three, B, A))["receivable"] == brl(1_890, 1)


async def test_erasure_at_home_drops_the_link_and_keeps_the_debt(net):
    await agree(net)
    home = operator(net, A)
    await charge(net, driver(net, NAME), "server2.a")
    data = (await ok(driver(net, NAME).get("/v1/driver-data")))["nodes"][A]
    assert (data["contract"][0]["partner"], data["partner_bill"][0]["document"]["incl_minor"]) == (B, 1_890)
    await ok(home.send("POST", "/v1/erasures", {"driver_id": NAME}))
    blocks = net.nodes[A].drivers
    await until(lambda: net.nodes[A].history.eraser.progress(blocks.erasure_of(NAME))[0])
    await settled(net)
    assert b"rcia" not in stored(net, A)
    assert (await statement(net, A, B))["payable"] == brl(1_890, 1)


async def test_a_repetition_gets_no_second_contract_when_only_the_first_node_has_ended_the_agreement(three):
    body = {"accept_drivers": True, "send_drivers": True}
    ana = three.caller(three.token(Role.DRIVER, "ana", A, C), C)
    for node_id in (A, C):
        await ok(operator(three, B).send("PUT", f"/v1/partners/{node_id}", body))
    await ok(three.operator(A, C, at=C).send("PUT", f"/v1/partners/{B}", body))
    await ok(ana.reserve("server2.a", 240), 201)  # the first node has only an offer, so the second vouches
    await ok(three.operator(A, C, at=A).send("PUT", f"/v1/partners/{B}", body))
    held = await ok(ana.reserve("server2.a", key="once"), 201)
    await ok(three.operator(A, C, at=A).send("DELETE", f"/v1/partners/{B}"))
    window = {name: held[name] for name in ("point_id", "start_ms", "end_ms")}
    assert await ok(ana.send("POST", "/v1/reservations", window, Idempotency_Key="once"), 201) == held


async def test_a_start_that_is_repeated_after_the_agreements_end_is_no_new_start(net):
    await agree(net)
    ana = driver(net, "ana")
    path = f"/v1/points/{await new_point(net)}/start"
    started = await ok(ana.send("POST", path, {}, Idempotency_Key="once"), 201)
    await ok(operator(net, A).send("DELETE", f"/v1/partners/{B}"))
    assert await ok(ana.send("POST", path, {}, Idempotency_Key="once"), 201) == started


async def test_a_driver_is_not_sent_to_a_partners_node(net):
    """Their token isn't valid there."""
    await agree(net)
    held = await driver(net, "ana").reserve("server2.a")
    assert held.status == 201
    assert "recarga-owner" not in {name.lower() for name in held.headers}
