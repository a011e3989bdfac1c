"""Both companies' books agree, and a home pays only for what it has vouched for."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from nodes.domain.billing.bill import BillCause
from nodes.domain.billing.rules import credit_of
from nodes.errors import PointBusy
from nodes.features.partners import exchange
from nodes.features.partners.messages import Entry
from tests.nodes.features.partners.companies import (
    A,
    B,
    agree,
    alerts,
    books,
    brl,
    charge,
    correct,
    driver,
    new_point,
    ok,
    operator,
    report,
    statement,
    statement_bills,
)
from tests.support.waiting import until

pytestmark = pytest.mark.slow

DAY_MS = 86_400_000


async def test_corrections_reach_a_home_that_was_down(net, bill, monkeypatch):
    monkeypatch.setattr(exchange, "PAGE", 2)
    await net.stop(A)
    second = (await correct(net, bill.id, energy_wh=8_000))["bill"]
    await correct(net, second["id"], refund_minor=12)
    assert (await statement(net, B, A))["notes"]
    await net.start(A)
    await until(lambda: net.nodes[A].partners.agreements.get(B).received == 5)
    assert await books(net) == (brl(1_500, 5), brl(1_500, 5), [])
    ana = driver(net, "ana")
    assert [each["cost_minor"] for each in (await ok(ana.get("/v1/charges")))["items"]] == [1_500]
    assert (await ok(ana.get(f"/v1/bills/{bill.id}")))["replaced_by"] == second["id"]
    assert (await ok(ana.get(f"/v1/bills/{second['id']}")))["issued_by"] == B


async def test_a_bill_that_is_moved_to_another_driver_is_credited(net, bill):
    await correct(net, bill.id, driver_id="bob")
    assert await books(net) == (brl(0, 2), brl(0, 2), [])
    assert b"bob" not in b"".join(each.read_bytes() for each in net.folder.glob(f"{A}.db*"))


def set_months_ahead(monkeypatch, node, months):
    """Not the clock of its tokens: they would be from the future."""
    then_ms = node.clock.now_ms() + months * 32 * DAY_MS
    monkeypatch.setattr(
        node.partners.agreements, "_clock", SimpleNamespace(now_ms=lambda: then_ms, counted_ms=lambda: then_ms)
    )


@pytest.mark.parametrize("has_bill", [False, True])
@pytest.mark.usefixtures("one_running_month")
async def test_a_month_that_a_wrong_clock_has_begun_goes_back_when_both_sides_agree(net, bill, monkeypatch, has_bill):
    month = (await statement(net, A, B))["month"]
    with monkeypatch.context() as wrong:
        set_months_ahead(wrong, net.nodes[B], 6)
        future = (await statement(net, B, A))["month"]
        assert not (await statement(net, A, B))["is_payable_closed"]
        if has_bill:
            await charge(net, driver(net, "ana"), "server2.a", 1_000)
    assert (await statement(net, B, A))["month"] == month
    await correct(net, bill.id, refund_minor=90)
    assert await books(net, month) == (brl(1_800, 3), brl(1_989, 4) if has_bill else brl(1_800, 3), [])
    assert await books(net, future) == (brl(189, 1) if has_bill else [], [], [])
    assert await alerts(net, B) == [("totals_differ", A)] * has_bill


async def test_a_closed_month_never_changes(net, bill, monkeypatch):
    month = (await statement(net, A, B))["month"]
    assert not (await statement(net, A, B))["is_payable_closed"]
    set_months_ahead(monkeypatch, net.nodes[A], 2)
    with monkeypatch.context() as later:
        set_months_ahead(later, net.nodes[B], 2)
        following = (await statement(net, B, A))["month"]
    await correct(net, bill.id, refund_minor=90)  # the clock is back in the closed month
    assert await books(net, month) == (brl(1_890, 1), brl(1_890, 1), [])
    assert await books(net, following) == (brl(-90, 2), brl(-90, 2), [])
    assert (await statement(net, A, B, month))["is_payable_closed"]
    assert (await statement(net, B, A, month))["is_receivable_closed"]


async def test_a_dispute_is_on_both_sides_until_it_is_withdrawn_or_all_is_refunded(net, bill):
    home = operator(net, A)
    path = f"/v1/statements/disputes/{bill.id}"
    assert (await operator(net, B).send("PUT", path, {"reason": "own"})).status == 422
    await ok(home.send("PUT", path, {"reason": "Too dear"}))
    assert await books(net) == (brl(1_890, 1),) * 3
    (shown,) = (await statement_bills(net, B, A, "receivable"))["items"]
    assert (shown["dispute"], shown["driver_id"]) == ("Too dear", bill.driver_id)
    await ok(home.send("DELETE", path))
    assert (await books(net))[2] == []
    await ok(home.send("PUT", path, {"reason": "Still too dear"}))
    await correct(net, bill.id, refund_minor=90)
    assert await books(net) == (brl(1_800, 3), brl(1_800, 3), brl(1_800, 1))
    assert (await home.send("PUT", path, {"reason": "again"})).problem == "bill-replaced"
    new = (await statement_bills(net, B, A, "receivable"))["items"][2]
    assert new["dispute"] == "Still too dear"
    await correct(net, new["id"], refund_all=True)
    assert await books(net) == (brl(0, 5), brl(0, 5), [])


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({}, "server2.b1 is for the same charge"),
        ({"session_id": "server2.a.s9-9"}, "the driver's company hasn't vouched for it"),
        ({"session_id": None, "point_id": "server2.b"}, "the driver's company hasn't vouched for it"),
        ({"driver_id": f"C{'B' * 19}@{A}"}, "the driver's company has no such contract"),
    ],
)
async def test_a_bill_that_the_home_has_not_vouched_for_is_not_owed(net, bill, changes, reason):
    _, invented = net.nodes[B].billing.issuer.issue(replace(bill, **changes), BillCause.SESSION)
    assert await books(net) == (brl(3_780, 2), brl(1_890, 1), brl(1_890, 1))
    assert (await statement_bills(net, B, A, "receivable"))["items"][1]["dispute"] == reason
    assert len((await ok(driver(net, "ana").get("/v1/bills")))["items"]) == 1
    assert len(await statement_bills(net, A, B, "payable", "&format=ocpi")) == 1
    await ok(operator(net, A).send("DELETE", f"/v1/statements/disputes/{invented.id}"))
    assert await books(net) == (brl(3_780, 2), brl(3_780, 2), [])


async def test_a_cancelled_or_refused_reservation_vouches_for_nothing(net, bill):
    ana = driver(net, "ana")
    held = await ok(ana.reserve("server2.a"), 201)
    assert (await ana.reserve("server2.a")).status == 409
    await ok(ana.send("DELETE", f"/v1/reservations/{held['id']}"))
    net.nodes[B].billing.issuer.issue(replace(bill, session_id=None, reservation_id=held["id"]), BillCause.SESSION)
    assert (await books(net))[1] == brl(1_890, 1)


async def test_a_booking_is_owed_although_its_owner_has_said_that_it_is_busy(net, monkeypatch):
    """A proxy has sent the request twice, and passes on the response to the second."""
    await agree(net)
    actor = net.nodes[B].actor
    handle = net.nodes[B].actor.handle

    async def twice(request):
        await handle(request)
        raise PointBusy("the mailbox is full")

    with monkeypatch.context() as proxied:
        proxied.setattr(actor, "handle", twice)
        assert (await driver(net, "ana").send("POST", "/v1/points/server2.a/start", {})).problem == "point-busy"
    await report(net, {"id": actor.point("server2.a").session.id, "point_id": "server2.a"}, "stop", 1_000)
    assert await books(net) == (brl(189, 1), brl(189, 1), [])


async def test_a_credit_for_less_does_not_make_room_for_another_bill(net, bill):
    issuer = net.nodes[B].billing.issuer
    issuer.issue(replace(credit_of(bill), incl_minor=-1), BillCause.CORRECTION)
    issuer.issue(replace(bill), BillCause.CORRECTION)
    assert (await books(net))[1] == brl(1_890, 1)


async def test_a_bill_above_its_tariff_is_disputed(net, bill):
    net.nodes[B].billing.issuer.issue(replace(bill, incl_minor=2_000), BillCause.CORRECTION, bill)
    assert await books(net) == (brl(2_000, 3), brl(2_000, 3), brl(2_000, 1))
    assert (await statement_bills(net, A, B, "payable"))["items"][2]["dispute"] == "its tariff gives 18.90 BRL"


@pytest.mark.parametrize(
    "changes",
    [
        {"session_id": "a\0"},
        {"incl_minor": 2**63},
        {"issued_ms": -1},
        {"currency": "\0"},
        {"driver_id": "ana"},
        {"number": 7},
    ],
)
async def test_a_bill_that_cannot_be_stored_is_no_entry(bill, changes):
    assert Entry(sequence=1, month="2026-12", bill=bill)
    with pytest.raises(ValueError, match="expected a bill for a contract"):
        Entry(sequence=1, month="2026-12", bill=replace(bill, **changes))


@pytest.mark.usefixtures("bill")
async def test_a_home_that_has_lost_its_place_counts_nothing_twice(net):
    await charge(net, driver(net, "ana"), await new_point(net))
    net.nodes[A].partners.agreements.change(B, received=9, received_key="of a history that the owner has lost")
    assert await books(net) == (brl(3_780, 2), brl(3_780, 2), [])
    assert net.nodes[A].partners.agreements.get(B).received == 2


@pytest.mark.usefixtures("bill")
async def test_a_cdr_names_the_points_company_and_its_token_the_drivers(net):
    async def parties(query):
        (cdr,) = await statement_bills(net, A, B, "payable", f"&format=ocpi{query}")
        return [f"{owner['country_code']}-{owner['party_id']}" for owner in (cdr, cdr["cdr_token"])]

    assert await parties("&party=BR-CPO&driver_party=PT-MSP") == ["BR-CPO", "PT-MSP"]
    _, unnamed = await parties("&party=BR-CPO")
    assert unnamed.startswith("ZZ-")
    assert await parties("") == ["ZZ-REC", unnamed] != [unnamed, unnamed]


async def test_a_statement_is_a_page_a_spreadsheet_and_cdrs(net, bill):
    await charge(net, driver(net, "=ana"), await new_point(net))
    first = await statement_bills(net, A, B, "payable", "&limit=1")
    second = await statement_bills(net, A, B, "payable", f"&limit=1&cursor={first['next_cursor']}")
    assert [each["driver_id"] for each in first["items"] + second["items"]] == ["ana", "=ana"]
    assert second["next_cursor"] is None
    rows = (await statement_bills(net, A, B, "payable", "&format=csv&limit=1")).splitlines()
    assert len(rows) == 3 and ",'=ana," in rows[2]
    cdrs = await statement_bills(net, A, B, "payable", "&format=ocpi")
    assert cdrs == await statement_bills(net, B, A, "receivable", "&format=ocpi")
    assert cdrs[0]["cdr_token"]["contract_id"] == bill.driver_id
    month = (await statement(net, A, B))["month"]
    elsewhere = net.operator(at=B).get(
        f"/v1/statements/bills?partner={B}&month={month}&side=payable&format=ocpi&node={A}"
    )
    assert await ok(elsewhere) == cdrs
