"""Whose bills enter the books, who may read them, and what an outside party is spared."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from nodes.domain.partners.bills import PartnerBill
from nodes.domain.partners.contract import contract_id
from nodes.features.billing.lists import BillQuery
from nodes.features.partners.driver_items import PartnerItems
from nodes.features.partners.routes.statements import _of_driver
from nodes.features.partners.schemas import StatementParameters
from tests.nodes.features.partners.companies import A, B, driver, ok, operator, put, settled
from tests.nodes.features.partners.examples import HOME, MONTH, NOW_MS, OWNER, bill_of
from tests.nodes.features.partners.rig import DOWN, Rig


def make_outside(agreements, name):
    agreements.partners[name] = replace(agreements.partners[name], is_outside=True, theirs=None)


async def test_an_outside_party_has_no_terms_of_a_node_and_no_one_sided_agreement():
    agreements = Rig().agreements
    make_outside(agreements, OWNER)
    assert not agreements.has_terms(OWNER)
    assert agreements.notes(OWNER) == []


async def test_a_bill_under_a_contract_without_an_agreement_enters_no_books():
    rig = Rig()
    rig.partners.books.enter(bill_of(driver_id=contract_id(bytes(12), "stranger")))
    assert rig.agreements.get("stranger").sent == 0


async def test_only_an_outside_partys_refusal_of_that_bill_can_be_ended():
    rig = Rig()
    books = rig.partners.books
    books.enter(bill_of(driver_id=contract_id(bytes(12), OWNER)))
    (entry,) = await rig.stored(PartnerBill)
    await books.note_disputes(OWNER, {entry.id: "too much"}, is_payable=False)
    assert await books.end_refusal(bill_of().id) is None
    make_outside(rig.agreements, OWNER)
    assert await books.end_refusal(bill_of(2).id) is None
    assert (await books.end_refusal(bill_of().id)).dispute is None


async def test_a_dispute_counts_as_told_when_the_partner_has_its_present_text():
    rig = Rig()
    await rig.take(bill_of())
    (copy,) = await rig.stored(PartnerBill)
    await rig.partners.books.note_disputes(OWNER, {copy.id: copy.dispute}, is_payable=True)
    assert [row.is_told for row in (copy, *await rig.stored(PartnerBill))] == [False, True]


@pytest.mark.parametrize(
    ("token_for", "driver_id", "owner", "covers"),
    [
        (HOME, "ana", OWNER, True),
        (None, "ana", OWNER, False),
        (OWNER, "ana", OWNER, False),
        (HOME, None, OWNER, False),
        (HOME, "ana", "stranger", False),
    ],
)
async def test_the_home_serves_only_its_own_drivers_items_at_partners(token_for, driver_id, owner, covers):
    caller = token_for and SimpleNamespace(principal=SimpleNamespace(is_for=token_for.__eq__))
    items = PartnerItems(HOME, Rig().partners, None, 0)
    assert items.covers(owner, BillQuery(driver_id=driver_id), caller) == covers


async def test_a_driver_gets_no_receipt_of_a_refused_bill():
    async def find(_bill_id):
        return {"driver_id": "ana", "is_refused": True}, None

    items = PartnerItems(HOME, SimpleNamespace(statements=SimpleNamespace(find=find)), None, 0)
    assert await items.receipt("owner.b1", "ana") is None


async def test_a_driver_whose_only_node_is_down_gets_its_error_instead_of_a_statement():
    async def page(*_):
        return DOWN

    node = SimpleNamespace(check_history=lambda: None, fan_out=SimpleNamespace(nodes_of=lambda _: [OWNER]))
    assert await _of_driver(node, SimpleNamespace(page=page), "ana", None, StatementParameters(month=MONTH)) == DOWN


@pytest.mark.slow
@pytest.mark.usefixtures("bill")
async def test_statements_keep_to_their_period_their_reader_and_known_partners(net):
    await settled(net)
    ana = driver(net, "ana")
    for period, bills in ((f"from_ms={NOW_MS}", 1), (f"until_ms={NOW_MS}", 0), (f"from_ms={4 * NOW_MS}", 0)):
        assert len((await ok(ana.get(f"/v1/bills?{period}")))["items"]) == bills
    await ok(ana.get(f"/v1/statements?partner={B}"), 403)
    manager = operator(net, A)
    await ok(manager.get("/v1/statements"), 422)
    await ok(manager.get("/v1/partners/stranger"), 404)
    await ok(manager.get("/v1/statements/bills?partner=stranger&month=2001-09&side=payable&format=csv"), 404)

    agreements = net.nodes[A].partners.agreements
    agreements.partners["gone"] = replace(agreements.partners[B], id="gone")
    await put(net, A, "gone", accept=False, send=False)
    make_outside(agreements, "gone")
    await ok(manager.send("PUT", "/v1/partners/gone", {"accept_drivers": True, "send_drivers": True}), 422)

    net.nodes[A].rollback_detector.forked = "an outdated copy"
    await ok(ana.get("/v1/statements"), 503)
