"""Agreements, books and their exchange, at a node whose disk and partners are played by the test."""

from collections import Counter
from dataclasses import replace

import pytest

from nodes.cluster.gossip.view import NodeView
from nodes.domain.cluster import NodeState
from nodes.domain.partners.agreement import Terms
from nodes.domain.partners.bills import PartnerBill
from nodes.errors import Forbidden, NodeBusy, PeerTimeout
from nodes.features.partners import agreements, disputes
from nodes.features.partners.messages import MonthTotals, Totals
from nodes.features.partners.publications import Publications
from nodes.requests.actions import AskPartner
from nodes.responses.response import Response
from tests.nodes.features.partners.companies import NOT_VOUCHED
from tests.nodes.features.partners.examples import BOOKED, MONTH, OWNER, POINT, THIRD, bill_of, credit_of, sync_of
from tests.nodes.features.partners.rig import ANAS, BOTH_WAYS, DOWN, MISSING, Rig, entry_of, response_of
from tests.nodes.manual_clock import run_ready_tasks


@pytest.fixture
async def rig():
    made = Rig()
    yield made
    await made.partners.exchange.stop()


def reply_with(*bills, **changes):
    reply = sync_of(terms=BOTH_WAYS, entries=list(map(entry_of, bills)), **changes)
    return Response(200, reply.model_dump_json().encode())


def in_turn(*responses):
    """Return a partner that gives these responses, and then has nothing new."""
    left = iter(responses)
    return lambda *_: next(left, None) or reply_with()


async def test_at_the_limit_of_partners_only_a_further_one_is_refused(rig, monkeypatch):
    monkeypatch.setattr(agreements, "PARTNERS_MAX", 3)
    rig.agreements.change("last", theirs=BOTH_WAYS)
    with pytest.raises(NodeBusy):
        rig.agreements.change("further", theirs=BOTH_WAYS)
    assert not rig.agreements.change(OWNER, own=Terms()).sends_drivers


async def test_a_month_in_the_future_is_taken_back_only_if_both_clocks_say_so(rig):
    rig.agreements.change(OWNER, sent_month="2002-03")
    rig.agreements.hear_month(OWNER, "2002-03")
    [note] = (note.text for note in rig.agreements.notes(OWNER))
    assert note.startswith("bills for owner count in 2002-03")
    rig.agreements.hear_month(OWNER, MONTH)
    assert rig.agreements.notes(OWNER) == []


@pytest.mark.parametrize(
    ("own", "trouble", "notes"),
    [
        (None, None, ["one-sided", "one-sided"]),
        (Terms(accept_drivers=True), None, ["home2 doesn't send its drivers"]),
        (Terms(send_drivers=True), None, ["home2 doesn't accept the drivers"]),
        (Terms(), None, []),
        (BOTH_WAYS, DOWN, ["doesn't respond"]),
    ],
)
async def test_the_operator_is_told_why_an_agreement_doesnt_work(rig, own, trouble, notes):
    rig.agreements.change(OWNER, own=own)
    rig.agreements.problems[OWNER] = trouble
    assert all(part in note.text for part, note in zip(notes, rig.agreements.notes(OWNER), strict=True))


async def test_only_a_node_sends_a_partners_message(rig):
    with pytest.raises(Forbidden, match="only another node"):
        await rig.partners.respond(AskPartner("Totals", {"sent_key": "", "received_key": "", "months": {}}), None)


async def test_a_bill_under_another_partners_contract_is_refused(rig):
    rig.disk.register(replace(BOOKED, point_id=None, is_for_card=True))
    bill = bill_of(id="third.b1", point_id="third.p", place=replace(bill_of().place, station_id="CP1"))
    await rig.take(bill, THIRD)
    [copy] = await rig.stored(PartnerBill)
    assert (copy.is_refused, copy.dispute) == (True, "the driver's company has no such contract")


@pytest.mark.parametrize(("bill", "dispute"), [(bill_of(), NOT_VOUCHED), (bill_of(incl_minor=0), None)])
async def test_without_an_authorization_only_a_free_bill_passes(rig, bill, dispute):
    await rig.take(bill)
    assert [copy.dispute for copy in await rig.stored(PartnerBill)] == [dispute]


async def test_a_bill_that_comes_twice_counts_once(rig):
    rig.disk.register(BOOKED)
    assert [await rig.take(bill_of()), await rig.take(bill_of())] == [True, False]
    assert [copy.dispute for copy in await rig.stored(PartnerBill)] == [None]


async def test_no_bill_is_stored_while_too_many_are_disputed(rig, monkeypatch):
    monkeypatch.setattr(disputes, "DISPUTED_BYTES_MAX", 1)
    await rig.take(bill_of(1))
    with pytest.raises(PeerTimeout, match="too many of its bills are disputed"):
        await rig.take(bill_of(2))
    assert len(await rig.stored(PartnerBill)) == 1


async def test_only_a_bill_in_force_can_be_disputed(rig):
    rig.disk.register(BOOKED)
    await rig.take(bill_of(1))
    assert (await rig.partners.books.dispute("owner.b1", "why")).dispute == "why"
    await rig.take(credit_of(bill_of(1), 2))
    assert [(copy.is_refused, copy.dispute) for copy in await rig.stored(PartnerBill)] == [(False, None)] * 2
    for bill_id in ("owner.b1", "owner.b2", "owner.b3"):
        assert await rig.partners.books.dispute(bill_id, "why") is None
    assert await rig.partners.statements.find("owner.b3") is None


@pytest.mark.parametrize("sender", [OWNER, THIRD])
async def test_no_partner_ends_a_dispute_of_this_node(rig, sender):
    await rig.take(bill_of())
    [copy] = await rig.stored(PartnerBill)
    await rig.partners.books.note_disputes(sender, {copy.id: None}, is_payable=False)
    assert [copy.dispute for copy in await rig.stored(PartnerBill)] == [NOT_VOUCHED]


@pytest.mark.parametrize(
    "foreign", [{"id": "third.b2"}, {"point_id": "third.p"}, {"id": "third.b2", "point_id": "third.p"}]
)
async def test_a_reply_with_a_third_nodes_bill_is_dropped_whole(rig, foreign):
    rig.disk.register(BOOKED)
    rig.replies["Sync"] = in_turn(reply_with(bill_of(1), bill_of(2, **foreign)))
    await rig.partners.exchange.catch_up(OWNER)
    assert await rig.stored(PartnerBill) == []
    assert "doesn't match the request" in rig.agreements.notes(OWNER)[0].text


async def test_an_exchange_goes_on_for_as_long_as_new_bills_come(rig):
    rig.replies["Sync"] = in_turn(*(reply_with(bill_of(number, incl_minor=0)) for number in range(1, 53)))
    await rig.partners.exchange.catch_up(OWNER)
    assert (rig.agreements.get(OWNER).received, rig.agreements.notes(OWNER)) == (52, [])


async def test_a_node_that_has_only_made_an_offer_is_sent_nothing(rig):
    rig.agreements.change(OWNER, own=None)
    await rig.partners.exchange.catch_up(OWNER)
    assert rig.sent == []


@pytest.mark.parametrize(
    ("reply", "state", "messages"),
    [(reply_with(), NodeState.ALIVE, 1), (DOWN, NodeState.ALIVE, 2), (DOWN, NodeState.DEAD, 1), (DOWN, None, 1)],
)
async def test_only_a_failed_exchange_with_a_living_partner_is_repeated(rig, reply, state, messages):
    rig.agreements.change(THIRD, own=None)
    rig.view.nodes = {OWNER: NodeView(OWNER, state)} if state else {}
    rig.replies["Sync"] = in_turn(reply)
    rig.partners.exchange.start()
    await run_ready_tasks()
    await rig.clock.machine.advance(60)
    assert Counter(rig.sent)["Sync", OWNER] == messages
    assert rig.partners.exchange.is_idle
    assert not rig.partners.exchange._supervisor.failures


def totals_of(incl_minor):
    months = {MONTH: MonthTotals(receivable={"BRL": incl_minor}, payable={})}
    return Totals(sent_key="", received_key="", months=months)


async def test_totals_include_the_latest_bill_and_a_difference_is_noted(rig):
    await rig.take(bill_of())
    comparisons = rig.partners.comparisons
    assert (await comparisons.respond(OWNER, totals_of(500))).months[MONTH].payable == {"BRL": 500}
    assert comparisons.notes(OWNER, MONTH) == []
    await comparisons.respond(OWNER, totals_of(600))
    assert [note.text for note in comparisons.notes(OWNER, MONTH)] == [
        "owner's bills of 2001-09 add up to 5.00 BRL here, but to 6.00 BRL at owner"
    ]


async def test_totals_are_not_compared_if_a_bill_arrives_while_they_are_read(rig):
    keys = iter(["one", "two"])
    rig.disk.on_read = lambda _name: rig.agreements.change(OWNER, received_key=next(keys))
    comparisons = rig.partners.comparisons
    await comparisons.compare(OWNER, None)
    assert (await comparisons.respond(OWNER, totals_of(500))).months == {}
    assert (rig.sent, comparisons.notes(OWNER, MONTH)) == ([], [])


@pytest.mark.parametrize("status", [429, 500])
async def test_a_busy_owner_is_not_taken_to_hide_its_point(rig, status):
    rig.replies["ReadPoint"] = response_of({}, status)
    with pytest.raises(PeerTimeout):
        await Publications(rig.view, rig.send).point(POINT)


async def test_a_tariff_that_is_not_shown_has_no_digest(rig):
    rig.replies["CallApi"] = MISSING
    assert await Publications(rig.view, rig.send).tariff_digest(ANAS, "owner.day.v1") is None
