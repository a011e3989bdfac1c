"""A card at a partner's station is checked with its home."""

import secrets

import pytest

from nodes.cluster.peers.http_peers import HttpPeers
from nodes.partners import cards
from nodes.partners.card_search import Blinding
from nodes.partners.messages import CardsFound
from tests.nodes.drivers.companies import until
from tests.nodes.partners.rivals import A, B, C, agree, brl, driver, ok, operator, statement, station

CARD = "04A1B2C3"


async def register(net, home=A, name="ana", **more):
    await ok(operator(net, home).send("PUT", f"/v1/cards/{CARD}", {"driver_id": name, **more}))


async def billed(net, count):
    await until(lambda: net.nodes[B].billing.issuer.issued.total() == count)


async def test_a_card_charges_at_a_partner_until_its_home_blocks_it(three, monkeypatch):
    told, ask = [], HttpPeers.ask
    monkeypatch.setattr(HttpPeers, "ask", lambda *sent: told.append((sent[1], repr(sent[3]))) or ask(*sent))
    await register(three)
    async with station(three) as at:
        assert (await at.show(CARD))["status"] == "Invalid"
        await agree(three, A, B)
        await agree(three, C, B)
        assert (await at.show("DEADBEEF"))["status"] == "Invalid"
        assert (await at.show(CARD.lower())).keys() == {"status", "expiryDate", "parentIdTag"}
        assert await at.charge(CARD) == "Accepted"
        await three.block("ana", operator(three, A))
        assert (await at.show(CARD))["status"] == "Blocked"
        assert await at.charge(CARD) == "Blocked"
    await billed(three, 2)
    assert (await statement(three, A, B))["payable"] == (await statement(three, B, A))["receivable"] == brl(945, 1)
    assert {to for to, request in told if CARD in request or "DEADBEEF" in request} == {A}
    assert (await operator(three, B).send("DELETE", f"/v1/cards/{CARD}")).problem == "unknown-card"


async def test_a_card_uses_the_reservation_that_its_driver_made_by_app(net):
    await agree(net)
    await register(net)
    async with station(net) as at:
        held = await ok(driver(net, "ana").reserve(at.point_id, 0), 201)
        reserved = await at.called("ReserveNow")
        assert reserved["idTag"] != CARD and reserved["parentIdTag"] == (await at.show(CARD))["parentIdTag"]
        assert await at.charge(CARD) == "Accepted"
    (session,) = (await ok(driver(net, "ana").get("/v1/sessions")))["items"]
    assert session["reservation_id"] == held["id"]


async def test_a_card_that_two_companies_claim_is_refused(three):
    for home in (A, C):
        await agree(three, home, B)
        await register(three, home)
    async with station(three) as at:
        assert (await at.show(CARD))["status"] == "Invalid"
    notes = (await ok(operator(three, B).get(f"/v1/partners/{A}")))["notes"]
    assert notes == [f"{A} and {C} both claim the card ending in B2C3; it is refused"]


@pytest.mark.parametrize(
    ("of_home", "of_owner", "status"), [(0, 600, "Invalid"), (600, 0, "Invalid"), (600, 600, "Accepted")]
)
async def test_a_card_whose_home_is_down_is_accepted_only_if_both_sides_have_chosen_that(
    net, of_home, of_owner, status
):
    await register(net)
    await agree(net)
    net.nodes[A].partners.agreements.put(B, offline_cards_s=of_home)
    net.nodes[B].partners.agreements.put(A, offline_cards_s=of_owner)
    await statement(net, A, B)
    async with station(net) as at:
        assert (await at.show(CARD))["status"] == "Accepted"
    await net.stop(A)
    await net.stop(B)
    await net.start(B)
    async with station(net) as at:
        assert (await at.show(CARD))["status"] == status


@pytest.mark.parametrize(
    ("grace_ms", "status", "owed"), [(cards.CARD_GRACE_MS, "Accepted", brl(945, 1)), (0, "Invalid", [])]
)
async def test_a_charge_begins_although_the_home_has_failed_since_its_card_was_shown(
    net, monkeypatch, grace_ms, status, owed
):
    monkeypatch.setattr(cards, "CARD_GRACE_MS", grace_ms or 1)
    await register(net)
    await agree(net)
    async with station(net) as at:
        await at.show(CARD)
        await net.stop(A)
        assert await at.charge(CARD) == status
    await billed(net, 1)
    await net.start(A)
    await until(lambda: net.nodes[A].partners.agreements.problems.get(B, True) is None)
    assert (await statement(net, A, B))["payable"] == owed


def test_a_home_that_lacks_a_card_cannot_claim_it():
    owner, home = Blinding(secrets.token_bytes), Blinding(secrets.token_bytes)
    question = owner.question(CARD)
    assert owner.is_found(home.answer(question, ["OTHER", CARD]))
    assert not owner.is_found(home.answer(question, ["OTHER"]))
    assert not owner.is_found(CardsFound(blinded=question.blinded, cards=[question.blinded]))
    with pytest.raises(ValueError, match="shared key"):
        owner.is_found(CardsFound(blinded="0" * 64, cards=["0" * 64]))
    assert question.blinded != Blinding(secrets.token_bytes).question(CARD).blinded
