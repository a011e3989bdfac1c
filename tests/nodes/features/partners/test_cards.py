"""A card at a partner's station is checked with its home."""

import secrets
from dataclasses import replace

import pytest

from nodes.cluster.peers.http_peers import HttpPeers
from nodes.errors import Forbidden, TooManyRequests
from nodes.features.partners import cards
from nodes.features.partners.card_search import Blinding
from nodes.features.partners.messages import CardsFound, VouchCard
from tests.nodes.features.partners.companies import (
    NOT_VOUCHED,
    A,
    B,
    C,
    agree,
    alerts,
    brl,
    driver,
    issue,
    last_bill,
    ok,
    operator,
    put,
    reasons,
    statement,
    station,
)
from tests.support.waiting import until

pytestmark = pytest.mark.slow

CARD = "04A1B2C3"


async def register(net, home=A, name="ana", **more):
    await ok(operator(net, home).send("PUT", f"/v1/cards/{CARD}", {"driver_id": name, **more}))


async def billed(net, count):
    await until(lambda: net.nodes[B].billing.issuer.issued.total() == count)


async def test_the_first_search_finds_a_card_of_the_indexs_last_step(three, monkeypatch):
    monkeypatch.setattr(cards, "_INDEXED_AT_ONCE", 1)
    for other in ("01", "02", "03"):
        await ok(operator(three, A).send("PUT", f"/v1/cards/{other}", {"driver_id": "bia"}))
    await register(three)
    await agree(three, A, B)
    async with station(three) as at:
        assert (await at.show(CARD))["status"] == "Accepted"


async def test_a_card_charges_at_a_partner_until_its_home_blocks_it(three, monkeypatch):
    told = []
    ask = HttpPeers.ask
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
    partner = await ok(operator(three, B).get(f"/v1/partners/{A}"))
    assert partner["notes"] == [f"{A} and {C} both claim the card ending in B2C3; it is refused"]
    parameters = {"partners": [A, C], "card_ending": "B2C3"}
    assert partner["coded_notes"] == [{"code": "card_claimed_twice", "parameters": parameters}]
    assert sorted(await alerts(three, B)) == [("card_claimed_twice", A), ("card_claimed_twice", C)]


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
    owner = Blinding(secrets.token_bytes)
    home = Blinding(secrets.token_bytes)
    question = owner.question(CARD, B)
    assert owner.is_found(home.respond(question, ["OTHER", CARD]))
    assert not owner.is_found(home.respond(question, ["OTHER"]))
    assert not owner.is_found(CardsFound(blinded=question.blinded, cards=[question.blinded]))
    with pytest.raises(ValueError, match="shared key"):
        owner.is_found(CardsFound(blinded="0" * 64, cards=["0" * 64]))
    assert question.blinded != Blinding(secrets.token_bytes).question(CARD, B).blinded


@pytest.fixture
async def charged(net):
    """A station of B, and the bill of a charge whose card was shown twice before its start."""
    await register(net)
    await agree(net)
    async with station(net) as at:
        await at.show(CARD)
        await at.show(CARD)
        await at.charge(CARD)
        await billed(net, 1)
        yield at, await last_bill(net)


async def test_all_checks_of_one_charge_cover_one_bill(net, charged):
    at, bill = charged
    issue(net, bill)
    assert await reasons(net) == [None, NOT_VOUCHED]
    await at.show(CARD)
    issue(net, bill, started_ms=bill.started_ms + 2_400_000)
    issue(net, bill, place=replace(bill.place, station_id=None))
    issue(net, bill)
    issue(net, bill)
    assert (await reasons(net))[2:] == [NOT_VOUCHED, NOT_VOUCHED, None, NOT_VOUCHED]


@pytest.mark.parametrize("end", ["deleted", "blocked", "given away", "agreement", "erased", "restart"])
async def test_a_check_covers_no_charge_that_begins_after_its_card_or_agreement_has_ended(net, charged, end):
    at, bill = charged
    await at.show(CARD)
    if end == "restart":
        await net.stop(A)
        await net.start(A)
    if end in ("deleted", "restart"):
        assert (await operator(net, A).send("DELETE", f"/v1/cards/{CARD}")).status < 300
    elif end == "blocked":
        await register(net, status="BLOCKED")
    elif end == "given away":
        await register(net, name="bia")
    elif end == "agreement":
        await put(net, A, B, send=False)
    else:
        assert (await operator(net, A).send("POST", "/v1/erasures", {"driver_id": "ana"})).status < 300
        await until(lambda: not net.nodes[A].partners.contracts.of("ana"))
    issue(net, bill, started_ms=net.nodes[A].clock.now_ms() + 1)
    issue(net, bill)  # it began before
    assert await reasons(net) == [None, NOT_VOUCHED, None]


@pytest.mark.parametrize(("offline_s", "second", "owed"), [(0, "Invalid", 1), (600, "Accepted", 2)])
async def test_one_check_lets_one_charge_begin_while_the_home_is_down_unless_more_are_agreed(
    net, offline_s, second, owed
):
    await register(net)
    await agree(net, offline_cards_s=offline_s)
    await statement(net, A, B)
    async with station(net) as at:
        await at.show(CARD)
        await net.stop(A)
        assert (await at.charge(CARD), await at.charge(CARD)) == ("Accepted", second)
    await billed(net, 2)
    await net.start(A)
    await until(lambda: net.nodes[A].partners.agreements.problems.get(B, True) is None)
    assert await reasons(net) == [None] * owed


async def test_a_charge_by_card_is_held_to_the_published_price(net, charged):
    _, bill = charged
    await ok(operator(net, B).send("PATCH", f"/v1/points/{bill.point_id}", {"price_per_kwh_minor": 1_890}))
    issue(net, bill, bill, price_per_kwh_minor=1_890, incl_minor=9_450)
    assert (await reasons(net))[2] == "it was published at 1.89 BRL per kWh"


async def test_a_partner_can_have_a_card_checked_only_so_often_and_only_for_its_own_points(net, monkeypatch):
    monkeypatch.setattr(cards, "_CHECKS_OF_CARD", cards.RateLimit(per_s=1e-6, burst=1))
    await register(net)
    await agree(net)
    home = net.nodes[A].partners.home_cards
    with pytest.raises(Forbidden):
        await home.vouch(B, VouchCard(id_tag=CARD, point_id="server3.a"))
    assert (await home.vouch(B, VouchCard(id_tag=CARD))).status == "ACCEPTED"
    with pytest.raises(TooManyRequests):
        await home.vouch(B, VouchCard(id_tag=CARD))


async def test_two_owners_put_a_card_into_different_groups(three, monkeypatch):
    home = three.nodes[A].partners.home_cards
    asked = {}
    find = home.find
    monkeypatch.setattr(home, "find", lambda owner, question: find(owner, asked.setdefault(owner, question)))
    await register(three)
    for owner in (B, C):
        await agree(three, A, owner)
        async with station(three, owner) as at:
            assert (await at.show(CARD))["status"] == "Accepted"
    assert asked[B].bucket != asked[C].bucket
