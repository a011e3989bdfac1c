"""A partner that lies can't stop a node, stall it, or make it owe in silence."""

import asyncio
import json
from dataclasses import replace
from random import Random

import orjson
import pytest

from nodes.cluster.foreign_nodes import ForeignNodes
from nodes.cluster.gossip.replication_responses import ConfirmedPosition
from nodes.domain.billing.bill import BillCause
from nodes.domain.billing.rules import credit_of
from nodes.domain.commands import PlugIn
from nodes.errors import StaleEpoch
from nodes.features.partners import disputes, queries
from nodes.features.partners import exchange as exchange_module
from nodes.features.partners import totals as totals_module
from nodes.features.partners.messages import Entry, Sync
from nodes.responses.response import Response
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
    issue,
    last_bill,
    new_point,
    ok,
    operator,
    reasons,
    settled,
    statement,
    statement_bills,
)
from tests.support.waiting import until

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("limits", "is_foreign"),
    [
        ([None], False),
        ([{A}, {B}], True),
        ([{A}], True),
        ([{A, B}, {"other"}], False),
        ([None, {A}], False),
        ([None, {B}], True),
        ([None, {B}, {A, B}], False),
    ],
)
def test_keys_tell_which_nodes_are_another_companys(limits, is_foreign):
    assert ForeignNodes(A, lambda: limits, lambda _: False).includes(B) is is_foreign


@pytest.mark.parametrize("is_partner", [True, False])
async def test_only_a_node_of_the_company_fences_another(net, monkeypatch, is_partner):
    if is_partner:
        await agree(net)
        await ok(operator(net, A).send("DELETE", f"/v1/partners/{B}"))

    def refuse(*_):
        raise StaleEpoch(A, 1, 7, vouched=True)

    monkeypatch.setattr(net.nodes[B].membership, "check_sender", refuse)
    await net.operator(at=A).get("/v1/points/server2.a/calendar")
    assert (net.nodes[A].fencing.refusal is None) is is_partner
    if is_partner:
        await ok(driver(net, "ana").reserve("server1.a"), 201)
        assert await alerts(net) == [("rival_claim", B)]


@pytest.mark.parametrize("is_partner", [True, False])
async def test_only_a_node_of_the_company_forks_another(net, monkeypatch, is_partner):
    if is_partner:
        await agree(net)
    longer = Response(200, ConfirmedPosition(of=A, epoch=1, ver=10**6, vouched=True).model_dump_json().encode())
    monkeypatch.setattr(net.nodes[B].replication, "attested", lambda _: longer)
    await net.nodes[A].rollback_detector.check()
    assert (net.nodes[A].forked is None) is is_partner
    if is_partner:
        assert await alerts(net) == [("rival_claim", B)]


async def test_both_operators_have_an_alert_while_a_bill_is_disputed(net, bill):
    path = f"/v1/statements/disputes/{bill.id}"
    await ok(operator(net, A).send("PUT", path, {"reason": "Too dear"}))
    await net.stop(A)
    await net.start(A)
    assert (await alerts(net, A), await alerts(net, B)) == ([("bill_disputed", B)], [("bill_disputed", A)])
    await ok(operator(net, A).send("DELETE", path))
    assert (await alerts(net, A), await alerts(net, B)) == ([], [])


@pytest.mark.parametrize(
    "changes",
    [
        {"price_per_kwh_minor": 1_890, "incl_minor": 18_900},
        {"currency": "EUR"},
        {"price_per_kwh_minor": 190, "incl_minor": 1_900, "reservation_id": None},
    ],
)
async def test_a_bill_at_another_price_than_the_confirmed_one_is_disputed(net, bill, changes):
    net.nodes[B].billing.issuer.issue(replace(bill, **changes), BillCause.CORRECTION, bill)
    assert await reasons(net) == [None, None, "it was booked at 1.89 BRL per kWh"]


async def test_a_bill_for_more_energy_than_the_point_delivers_is_disputed(net, bill):
    await correct(net, bill.id, energy_wh=9_000_000)
    assert (await reasons(net))[2].startswith("its point delivers at most ")


async def test_a_credit_cancels_one_bill_of_those_with_its_id(net, bill):
    """An empty twin of a bill is credited, to use the bill's authorization again."""
    twin = replace(bill, issued_ms=bill.issued_ms + 1, session_id=None, reservation_id=None, incl_minor=0)
    credit = replace(credit_of(twin), id=f"{B}.b2", number=2, issued_ms=bill.issued_ms + 2)
    second = replace(bill, id=f"{B}.b3", number=3, session_id=f"{bill.session_id}0")
    for number, each in enumerate((twin, credit, second), 2):
        await net.nodes[A].partners.books.take(B, Entry(sequence=number, month="2000-01", bill=each), None)
    assert (await statement(net, A, B))["payable"] == brl(1_890, 3)


async def test_a_refused_trip_vouches_for_none_of_its_stops(net, bill):
    free = await new_point(net)
    start_ms = net.nodes[A].clock.now_ms() + 36_000_000
    first, second = ({"start_ms": at_ms, "end_ms": at_ms + 1_800_000} for at_ms in (start_ms, start_ms + 7_200_000))
    taken = {"point_id": "server2.a", "driver_id": "otto", **second}
    await ok(operator(net, B).send("POST", "/v1/reservations", taken, Idempotency_Key="taken"), 201)
    stops = [{"point_id": free, **first}, {"point_id": "server2.a", **second}]
    await ok(driver(net, "ana").send("POST", "/v1/trips", {"stops": stops}, Idempotency_Key="trip"), 409)
    net.nodes[B].billing.issuer.issue(
        replace(bill, point_id=free, session_id=None, reservation_id=None), BillCause.SESSION
    )
    assert (await books(net))[1] == brl(1_890, 1)


async def test_no_more_bills_are_taken_while_too_many_are_disputed(net, bill, monkeypatch):
    monkeypatch.setattr(disputes, "DISPUTED_BYTES_MAX", 1)
    invented = replace(bill, session_id=None, reservation_id=None)
    issued = [net.nodes[B].billing.issuer.issue(replace(invented), BillCause.SESSION)[1] for _ in range(3)]
    assert "too many of its bills are disputed" in (await statement(net, A, B))["notes"][0]
    assert len(await reasons(net)) == 2
    await ok(operator(net, A).send("DELETE", f"/v1/statements/disputes/{issued[0].id}"))
    assert len(await reasons(net)) == 3


async def test_a_repeated_entry_ends_the_exchange(net, bill, monkeypatch):
    exchange = net.nodes[B].partners.exchange
    respond = net.nodes[B].partners.exchange.respond

    async def from_the_first(sender, message):
        reply = await respond(sender, message.model_copy(update={"received": 0}))
        return reply.model_copy(update={"sent_key": "a bill that never comes"})

    monkeypatch.setattr(exchange, "respond", from_the_first)
    monkeypatch.setattr("nodes.features.partners.exchange._IDLE_ROUNDS_MAX", 3)
    found = await statement(net, A, B)
    assert (found["payable"], "it repeats bills" in found["notes"][0]) == (brl(bill.incl_minor, 1), True)


async def test_a_further_bill_takes_two_messages_and_its_totals_are_compared_after_a_pause(net, monkeypatch):
    await agree(net)
    await settled(net)
    monkeypatch.setattr("nodes.features.partners.exchange._COMPARE_S", 3_600)
    for node in net.nodes.values():  # a pause that has begun keeps its length
        await node.partners.exchange._comparing.stop()
        node.partners.exchange._comparing = node.actor.supervisor.child()
    sent = []
    send = exchange_module.send

    async def noting(ask, partner, message, *more):
        sent.append(type(message).__name__)
        return await send(ask, partner, message, *more)

    monkeypatch.setattr(exchange_module, "send", noting)
    monkeypatch.setattr(totals_module, "send", noting)
    await charge(net, driver(net, "ana"), "server2.a", 1_000)
    await until(lambda: sent.count("Totals") == 2)
    sent.clear()
    await charge(net, driver(net, "ana"), "server2.a", 1_000)
    assert sent == ["Sync", "Sync"]
    assert (await statement(net, A, B))["payable"][0]["bills"] == 2
    assert sent[2:] == ["Sync", "Totals"]


async def test_totals_are_kept_up_with_new_bills_instead_of_read_again(net, monkeypatch):
    await agree(net)
    await charge(net, driver(net, "ana"), "server2.a", 1_000)
    home = net.nodes[A].partners
    month = (await statement(net, A, B))["month"]
    await home.comparisons.compare(B, None)
    await charge(net, driver(net, "ana"), "server2.a", 2_000)
    with monkeypatch.context() as without_reading:
        without_reading.delattr(totals_module.queries, "sum_amounts")
        theirs = await net.nodes[B].partners.comparisons._totals(A, [month], is_routine=True)
        kept = await home.comparisons.respond(B, theirs)
    assert home.comparisons.notes(B, month) == []
    assert kept.months[month].payable == {"BRL": (await statement(net, A, B))["payable"][0]["incl_minor"]}


async def test_an_erasure_takes_the_name_out_of_a_dispute_on_both_sides(net, bill):
    await ok(operator(net, A).send("PUT", f"/v1/statements/disputes/{bill.id}", {"reason": "ana was at home"}))
    await correct(net, bill.id, refund_minor=1)
    await books(net)
    assert (await operator(net, A).send("POST", "/v1/erasures", {"driver_id": "ana"})).status < 300
    async with asyncio.timeout(30):
        while "ana" in (await reasons(net))[2]:
            await asyncio.sleep(0.02)
    await books(net)
    assert "ana " not in json.dumps(await statement_bills(net, B, A, "receivable"))


async def test_a_drivers_totals_and_a_short_page_know_of_a_correction(net, bill):
    new = (await correct(net, bill.id, refund_minor=90))["bill"]
    assert (await statement_bills(net, A, B, "payable", "&limit=1"))["items"][0]["replaced_by"] == new["id"]
    [total] = (await ok(operator(net, A).get("/v1/totals?by=driver&driver_id=ana")))["items"]
    assert (total["charges"], total["incl_minor"]) == (1, 1_800)


async def test_a_month_that_a_wrong_clock_has_begun_is_an_alert_until_the_partner_is_heard(net):
    await agree(net)
    await net.stop(B)
    net.nodes[A].partners.agreements.change(B, sent_month="2999-01")
    assert await alerts(net) == [("month_ahead", B)]
    assert "count in 2999-01" in (await statement(net, A, B))["notes"][-1]
    await net.start(B)
    await until(lambda: net.nodes[A].partners.agreements.month_ahead(B) is None)


async def test_free_bills_wait_for_the_next_day_when_they_have_filled_their_room(net, bill, monkeypatch):
    monkeypatch.setattr(disputes, "UNASKED_BYTES_MAX", 1)
    monkeypatch.setattr(disputes, "_DAY_MS", 10**15)  # no midnight
    for _ in range(2):
        issue(net, bill, incl_minor=0)
    assert "no more are taken today" in (await statement(net, A, B))["notes"][0]
    assert await reasons(net) == [None, None]
    monkeypatch.setattr(disputes, "_DAY_MS", 1)
    assert await reasons(net) == [None, None, None]


async def test_a_dispute_passes_to_a_bill_that_hides_which_one_it_replaces(net, bill):
    await ok(operator(net, A).send("PUT", f"/v1/statements/disputes/{bill.id}", {"reason": "Too dear"}))
    credit = replace(credit_of(bill), id=f"{B}.b2", number=2, issued_ms=bill.issued_ms + 1)
    again = replace(bill, id=f"{B}.b3", number=3, session_id=f"{bill.session_id}0")
    for number, each in enumerate((credit, again), 2):
        await net.nodes[A].partners.books.take(B, Entry(sequence=number, month="2000-01", bill=each), None)
    assert await reasons(net) == [None, None, "Too dear"]


async def test_totals_that_differ_are_an_alert_and_a_note_on_both_sides(net, bill):
    month = (await statement(net, A, B))["month"]
    assert (await alerts(net, A), await alerts(net, B)) == ([], [])
    await charge(net, driver(net, "ana"), "server2.a", 1_000)
    await books(net)
    [entry] = await net.nodes[B].partners.books.read(queries.find_entries, [f"{bill.id} {bill.issued_ms}"])
    net.nodes[B].actor.journal.register(replace(entry, incl_minor=890))
    of_home = f"server2's bills of {month} add up to 20.79 BRL here, but to 10.79 BRL at server2"
    of_owner = f"this node's bills of {month} add up to 10.79 BRL here, but to 20.79 BRL at server1"
    assert (await statement(net, A, B))["notes"] == [of_home]
    sums = {"partner": B, "month": month, "currency": "BRL", "own_sum": "20.79", "their_sum": "10.79"}
    assert (await statement(net, A, B))["coded_notes"] == [{"code": "payable_differs", "parameters": sums}]
    assert (await alerts(net, A), await alerts(net, B)) == ([("totals_differ", B)], [("totals_differ", A)])
    assert (await statement(net, B, A))["notes"] == [of_owner]
    assert (await statement(net, B, A, "2001-01"))["notes"] == []
    net.nodes[B].actor.journal.register(entry)
    assert (await statement(net, B, A))["notes"] == []
    assert (await alerts(net, A), await alerts(net, B)) == ([], [])


ODD = [
    None, True, -1, 0, 2**63, 10**15, -(10**15), 1e308, 0.5, "", "\0", "x" * 3_000, "1e90000000", "1/0", "NaN", "../..",
    "Mars/Olympus", "=1+1", [], [[]], ["1"], ["1", "1e90000000"], ["1/0", "1"], {}, {"a": 1},
]  # fmt: skip
TARIFF = {"currency": "BRL", "elements": [{"price_components": [{"type": "ENERGY", "price": 0.4, "step_size": 1}]}]}


def places_in(data):
    for key, value in data.items() if isinstance(data, dict) else enumerate(data):
        yield data, key
        if isinstance(value, dict | list):
            yield from places_in(value)


@pytest.mark.slow
@pytest.mark.nightly_except("1")
@pytest.mark.parametrize("seed", range(1, 6))
async def test_no_reply_causes_an_internal_error(net, bill, seed):
    """Odd values at random places of a reply. What passes is stored, shown and exported."""
    rng = Random(seed)
    node = net.nodes[A]
    taken = 0
    await until(lambda: node.partners.exchange.is_idle)
    state = net.nodes[B].partners.exchange._message(A).model_dump(mode="json")
    for number in range(2, 400):
        made = orjson.loads(orjson.dumps(replace(bill, id=f"{B}.b{number}", number=number)))
        made |= {"point_id": f"{B}.p{number}", "tariff_id": rng.choice([None, "t"])}
        made["periods"][0]["power_w"] = ["1", "22000/3"]
        made["taxes"] = [{"name": "VAT", "percent": "19", "base_minor": 1, "amount_minor": 1}]
        entry = {"sequence": number, "month": state["sent_month"], "bill": made}
        reply = json.loads(json.dumps(state | {"entries": [entry], "tariffs": {"t": TARIFF}}))
        inside, key = rng.choice(list(places_in(reply)))
        inside[key] = rng.choice(ODD)
        try:
            sync = Sync.model_validate_json(json.dumps(reply))
        except ValueError:
            continue
        for each in sync.entries:
            taken += await node.partners.books.take(B, each, sync.tariffs.get(each.bill.tariff_id or ""))
            await node.partners.books.dispute(each.bill.id, None)
    assert taken > 50
    month = (await statement(net, A, B))["month"]
    for form in ("json", "csv", "ocpi"):
        await ok(operator(net, A).get(f"/v1/statements/bills?partner={B}&month={month}&side=payable&format={form}"))
    for path in ("/v1/charges", "/v1/bills?limit=1000", "/v1/bills?format=ocpi", "/v1/bills?format=csv"):
        assert (await driver(net, "ana").get(path)).status < 500, path


async def test_of_two_bills_with_one_id_the_operator_says_which_is_disputed(net, bill):
    twin = replace(bill, issued_ms=bill.issued_ms + 1, session_id=None, reservation_id=None, incl_minor=0)
    await statement(net, A, B)
    await net.nodes[A].partners.books.take(B, Entry(sequence=1, month="2000-01", bill=twin), None)
    path = f"/v1/statements/disputes/{bill.id}"
    unclear = await ok(operator(net, A).send("PUT", path, {"reason": "Lost"}), 422)
    assert f"{bill.issued_ms} (18.90 BRL) or {twin.issued_ms} (0.00 BRL)" in unclear["detail"]
    await ok(operator(net, A).send("PUT", f"{path}?issued_ms={bill.issued_ms}", {"reason": "Lost"}))
    assert await reasons(net) == ["Lost", None]


@pytest.mark.parametrize("is_partner", [True, False])
async def test_a_partner_that_was_restored_is_still_used_but_a_node_of_the_company_is_not(net, is_partner):
    if is_partner:
        await agree(net)
    known = net.nodes[A].view.nodes[B]
    known.attested = 1, 10**6
    known.is_missing = True
    await net.nodes[A].anti_entropy._sync(B)
    assert (known.forked is None) is is_partner
    if is_partner:
        await ok(driver(net, "ana").reserve("server2.a"), 201)


async def test_both_companies_learn_that_a_bill_has_lost_its_authorization(net):
    await agree(net)
    point_id = await new_point(net)
    await charge(net, driver(net, "ana"), point_id)
    bill = await last_bill(net)
    home = net.nodes[A].partners
    attempt = await home.authorizations.for_booking(home.contracts.of("ana")[B], point_id, PlugIn("ana"), "lost")
    issue(net, bill)
    both = brl(2 * bill.incl_minor, 2)
    assert await books(net) == (both, both, [])

    await home.books.replace_authorizations([attempt])
    await settled(net)
    one = brl(bill.incl_minor, 1)
    assert await books(net) == (both, one, one)
