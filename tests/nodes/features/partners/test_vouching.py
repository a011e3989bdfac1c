"""Whom a home vouches for, and whom an owner lets book or charge. The disk and the other nodes are played by the test."""

import os
from dataclasses import replace

import pytest

from nodes.cluster.sender_guard import SenderGuard
from nodes.domain.commands import Cancel, PlugIn, PrepareStop, Reserve, ReserveAny
from nodes.domain.partners.agreement import Terms
from nodes.domain.partners.contract import Authorization, Contract, contract_id
from nodes.domain.stations.station import Card, CardStatus
from nodes.errors import Forbidden, NoAgreement
from nodes.features.partners.card_search import Blinding
from nodes.features.partners.messages import FindCard, VouchCard
from nodes.requests.actions import CallApi, PlanTrip, ReadPoint, ReadReservation, ReadTrip, StopWish
from nodes.requests.principal import Caller, Principal, Role
from nodes.requests.request import Request
from nodes.responses.problems import ABANDONED, MISDIRECTED, NO_AGREEMENT, is_problem, problem
from tests.nodes.features.partners.examples import (
    BOOKED,
    CONTRACT,
    HOME,
    HOUR_MS,
    NOW_MS,
    OWNER,
    POINT,
    THIRD,
    foreign_nodes_of,
)
from tests.nodes.features.partners.rig import BOTH_WAYS, DOWN, MISSING, Rig, response_of

SIBLING = "home1"
"""The first node of the home's company."""
GUEST = contract_id(b"twelve bytes", OWNER)
"""A driver of the owner, at the home's points."""
RESERVE = Reserve("ana", NOW_MS, NOW_MS + HOUR_MS)
READ = ReadReservation(BOOKED.id, "ana")
STOP = PrepareStop(f"{HOME}.trip.t1-1", 0, "ana", NOW_MS, NOW_MS + HOUR_MS)
CONFIRMED = response_of({"id": BOOKED.id}, 201)
CARD = Card(id_tag="CARD", driver_id="ana", created_ms=0)


def caller(*nodes, role=Role.DRIVER, name="ana"):
    return Caller(Principal(role, name, nodes=frozenset(nodes) or None), "token")


ANA = caller(HOME)
ANA_OF_BOTH = caller(SIBLING, HOME)


@pytest.fixture
def rig():
    return Rig()


def trip_to(point_id, driver_id="ana"):
    return PlanTrip(driver_id, (StopWish(NOW_MS, NOW_MS + HOUR_MS, (point_id,)),))


async def forward(rig, action, who=ANA, *, key=None, is_relayed=False):
    request = Request(POINT, action, key, caller=who)
    return await rig.partners.vouching.forward(request, OWNER, action.driver_id, is_relayed=is_relayed)


@pytest.mark.parametrize(
    ("who", "usable", "with_bookings"),
    [
        (ANA, {HOME, OWNER, THIRD}, [OWNER]),
        (None, None, []),
        (caller(), None, []),
        (caller(HOME, role=Role.READER), {HOME}, []),
        (caller(SIBLING), {SIBLING}, []),
        (caller(HOME, name=GUEST), {HOME}, []),
    ],
)
def test_only_the_companys_own_people_reach_its_partners(rig, who, usable, with_bookings):
    assert rig.partners.vouching.usable_nodes(who) == usable
    assert rig.partners.vouching.nodes_with_bookings(who, "ana") == with_bookings


@pytest.mark.parametrize(
    ("who", "point_id", "coordinator"),
    [
        (ANA_OF_BOTH, POINT, SIBLING),
        (ANA_OF_BOTH, f"{HOME}.p", HOME),
        (None, POINT, HOME),
        (caller(SIBLING, HOME, name=GUEST), POINT, HOME),
    ],
)
def test_the_companys_first_node_coordinates_a_trip_to_a_partner(rig, who, point_id, coordinator):
    plan = trip_to(point_id)
    assert rig.partners.vouching.with_coordinator(Request(HOME, plan, caller=who), plan).point_id == coordinator


@pytest.mark.parametrize(
    ("who", "nodes"), [(ANA, {HOME, OWNER, THIRD}), (ANA_OF_BOTH, {SIBLING, HOME}), (caller(), None)]
)
def test_only_the_companys_first_node_plans_stops_at_partners(rig, who, nodes):
    assert rig.partners.vouching.nodes_of_trip(who, trip_to(POINT)) == nodes


@pytest.mark.parametrize(
    ("who", "action", "owner", "sender", "driver_id"),
    [
        (ANA, RESERVE, OWNER, None, "ana"),
        (ANA_OF_BOTH, RESERVE, OWNER, SIBLING, "ana"),
        (ANA, CallApi("GET", "/v1/bills"), OWNER, None, "ana"),
        (None, RESERVE, OWNER, None, None),
        (ANA, RESERVE, "stranger", None, None),
        (caller(HOME, OWNER), RESERVE, OWNER, None, None),
        (caller(HOME, name=GUEST), RESERVE, THIRD, None, None),
        (ANA, RESERVE, OWNER, THIRD, None),
        (ANA, ReadTrip("owner.trip.t1-1", "ana"), OWNER, None, None),
        (ANA, CallApi("POST", "/v1/bills"), OWNER, None, None),
        (ANA, CallApi("GET", "/v1/cards"), OWNER, None, None),
        (ANA, CallApi("GET", "/v1/bills?id_tag=CARD"), OWNER, None, None),
    ],
)
def test_a_home_vouches_only_for_its_drivers_own_business_at_a_partner(rig, who, action, owner, sender, driver_id):
    assert rig.partners.vouching.driver_of(Request(POINT, action, caller=who), owner, sender) == driver_id


def test_a_node_without_terms_takes_no_request_that_another_has_relayed(rig):
    rig.agreements.change(OWNER, own=None)
    request = Request(POINT, RESERVE, caller=ANA_OF_BOTH)
    assert rig.partners.vouching.driver_of(request, OWNER, SIBLING) is None
    assert rig.partners.vouching.driver_of(request, OWNER, None) == "ana"


@pytest.mark.parametrize(
    ("action", "of_sibling", "is_relayed", "asked"),
    [
        (RESERVE, CONFIRMED, False, [SIBLING]),
        (RESERVE, CONFIRMED, True, [OWNER]),
        (STOP, CONFIRMED, False, [OWNER]),
        (RESERVE, problem(MISDIRECTED, "no terms"), False, [SIBLING, OWNER]),
        (RESERVE, DOWN, False, [SIBLING]),  # it may have booked
        (READ, DOWN, False, [SIBLING, OWNER]),
        (READ, MISSING, False, [SIBLING, OWNER]),
        (READ, response_of({"items": []}), False, [SIBLING, OWNER]),
    ],
)
async def test_the_companys_next_node_is_tried_only_if_it_may_know_better(rig, action, of_sibling, is_relayed, asked):
    rig.replies[type(action).__name__] = lambda _, node_id: of_sibling if node_id == SIBLING else CONFIRMED
    await forward(rig, action, ANA_OF_BOTH, is_relayed=is_relayed)
    assert [node_id for _, node_id in rig.sent] == asked


@pytest.mark.parametrize(
    ("of_sibling", "has_contract", "status"),
    [(problem(ABANDONED, "none"), True, 200), (DOWN, False, DOWN.status), (MISSING, False, ABANDONED.status)],
)
async def test_a_request_is_abandoned_only_under_all_contracts_of_the_company(rig, of_sibling, has_contract, status):
    rig.replies["Cancel"] = lambda _, node_id: of_sibling if node_id == SIBLING else response_of({"id": BOOKED.id})
    name = "ana" if has_contract else "bia"
    request = Request(POINT, Cancel(BOOKED.id, name), "k", caller=caller(SIBLING, HOME, name=name), is_given_up=True)
    assert (await rig.partners.vouching.forward(request, OWNER, name, is_relayed=False)).status == status


async def test_a_late_request_that_was_abandoned_is_not_tried_under_another_contract(rig):
    abandoned = problem(ABANDONED, "given up")
    rig.replies["Cancel"] = lambda _, node_id: abandoned if node_id == SIBLING else response_of({"id": BOOKED.id})
    request = Request(POINT, Cancel(BOOKED.id, "ana"), "k", caller=caller(SIBLING, HOME, name="ana"))
    assert (await rig.partners.vouching.forward(request, OWNER, "ana", is_relayed=False)).status == ABANDONED.status


async def test_a_booking_is_vouched_for_on_disk_before_the_partner_hears_of_it(rig):
    rig.replies["Reserve"] = lambda *_: CONFIRMED if rig.disk.all(Authorization) else DOWN
    assert (await forward(rig, RESERVE)).status == 201


async def test_a_read_makes_neither_a_contract_nor_an_authorization(rig):
    rig.replies["ReadReservation"] = response_of({"id": BOOKED.id})
    assert (await forward(rig, replace(READ, driver_id="bia"))).status == 200
    assert (await rig.stored(Contract), await rig.stored(Authorization)) == ([], [])


async def test_a_home_sends_no_request_for_any_point_to_a_partner(rig):
    rig.replies["ReserveAny"] = CONFIRMED
    with pytest.raises(NoAgreement, match="one named point"):
        await forward(rig, ReserveAny("ana", "owner.yard"))


async def test_under_an_agreement_plugging_in_starts_no_further_reservation(rig):
    rig.replies["PlugIn"] = rig.replies["StartReservation"] = CONFIRMED
    rig.replies["ReadBookings"] = response_of({"items": [{"start_ms": NOW_MS, "id": BOOKED.id}]})
    assert (await forward(rig, PlugIn("ana"))).status == 201
    assert rig.sent == [("PlugIn", OWNER)]


async def test_a_partners_401_doesnt_sign_the_driver_out(rig):
    rig.replies["ReadReservation"] = response_of({}, 401)
    assert (await forward(rig, READ)).status == 504


async def test_a_blocked_driver_books_nothing_at_a_partner(rig):
    rig.blocked.add("ana")
    rig.replies["Reserve"] = CONFIRMED
    assert ((await forward(rig, RESERVE)).status, rig.sent) == (403, [])


@pytest.mark.parametrize(
    ("driver_id", "key", "status"),
    [("ana", "first", 201), ("ana", "second", 403), ("ana", None, 403), ("bia", "first", 403)],
)
async def test_after_an_agreements_end_only_a_repeated_booking_is_sent(rig, driver_id, key, status):
    rig.replies["Reserve"] = CONFIRMED
    await forward(rig, RESERVE, key="first")
    await rig.disk.flushed()
    rig.agreements.change(OWNER, own=Terms())
    assert (await forward(rig, replace(RESERVE, driver_id=driver_id), key=key)).status == status


@pytest.mark.parametrize("driver_id", ["ana", "bia"])
async def test_after_an_agreements_end_nothing_starts_without_a_reservation(rig, driver_id):
    rig.agreements.change(OWNER, own=Terms())
    rig.replies["ReadBookings"] = response_of({"items": [{"start_ms": NOW_MS, "id": "../no-reservation"}]})
    rig.replies["StartReservation"] = CONFIRMED
    assert is_problem(await forward(rig, PlugIn(driver_id)), NO_AGREEMENT)


@pytest.mark.parametrize(
    ("from_ms", "stated", "until_ms"),
    [
        (NOW_MS, {"released_ms": 1, "start_ms": 1}, []),
        (NOW_MS, {"released_ms": 2, "start_ms": 1}, [NOW_MS]),
        (NOW_MS, {}, [NOW_MS]),
        (NOW_MS, {"released_ms": 1, "start_ms": "soon"}, [NOW_MS]),
        (NOW_MS + 2 * HOUR_MS, {"released_ms": 2, "start_ms": 1}, []),
        (None, {}, []),
    ],
)
async def test_only_a_late_cancellation_leaves_an_authorization_for_its_fee(rig, from_ms, stated, until_ms):
    if from_ms is not None:
        await rig.disk.flushed(rig.disk.register(replace(BOOKED, from_ms=from_ms, until_ms=from_ms + HOUR_MS)))
    await rig.partners.vouching.on_response(Request(POINT, Cancel(BOOKED.id)), response_of(stated))
    assert [authorization.until_ms for authorization in await rig.stored(Authorization)] == until_ms


def home_of_booking(action, sender, key=None):
    """At node ``a``, whose company also has ``b``."""
    return SenderGuard(foreign_nodes_of("ab"), None).home_of_booking(Request("a.p", action, key), sender)


@pytest.mark.parametrize(
    ("action", "sender", "key", "home"),
    [
        (replace(RESERVE, driver_id=CONTRACT), HOME, "key", HOME),
        (replace(STOP, driver_id=CONTRACT), HOME, f"{STOP.trip_id}/0", HOME),
        (RESERVE, HOME, None, None),
        (STOP, "b", None, None),
        (STOP, None, None, None),
        (trip_to("a.p"), "b", None, None),
        (ReserveAny("ana", "a.yard"), "b", None, None),
        (ReadPoint(), HOME, None, None),
    ],
)
def test_an_owner_knows_under_whose_contract_a_request_books(action, sender, key, home):
    assert home_of_booking(action, sender, key) == home


@pytest.mark.parametrize(
    ("action", "sender", "key", "reason"),
    [
        (replace(RESERVE, driver_id=CONTRACT), THIRD, None, "only that node books under it"),
        (trip_to("a.p", CONTRACT), HOME, None, "coordinates its drivers' trips itself"),
        (STOP, HOME, None, "books only under its own contracts"),
        (STOP, "b", f"{STOP.trip_id}/0", "the idempotency key is one of home2"),
    ],
)
def test_a_node_uses_no_contract_name_or_key_of_another(action, sender, key, reason):
    with pytest.raises(Forbidden, match=reason):
        home_of_booking(action, sender, key)


def test_an_owner_chooses_no_point_for_a_partners_driver():
    with pytest.raises(NoAgreement, match="one named point"):
        home_of_booking(ReserveAny(CONTRACT, "a.yard"), HOME)


async def test_after_an_agreements_end_an_owner_only_repeats_its_responses(rig):
    rig.agreements.change(OWNER, own=Terms())
    await rig.partners.check_agreement(OWNER, "answered")
    with pytest.raises(NoAgreement):
        await rig.partners.check_agreement(OWNER, "new")
    rig.disk.on_read = pytest.fail  # a request without a key is refused even while the database can't be read
    with pytest.raises(NoAgreement):
        await rig.partners.check_agreement(OWNER, None)


async def vouch(rig, card=CARD, point_id=None):
    rig.cards[card.id_tag] = card
    return await rig.partners.home_cards.vouch(OWNER, VouchCard(id_tag="CARD", point_id=point_id))


@pytest.mark.parametrize("point_id", [None, POINT])
async def test_a_cards_check_is_on_disk_before_it_is_answered(rig, point_id):
    assert (await vouch(rig, point_id=point_id)).contract_id == CONTRACT
    assert [check.point_id for check in rig.disk.all(Authorization)] == [point_id]


@pytest.mark.parametrize(
    ("card", "status"),
    [(replace(CARD, id_tag="OTHER"), CardStatus.INVALID), (replace(CARD, expires_ms=NOW_MS), CardStatus.EXPIRED)],
)
async def test_a_home_vouches_for_no_unknown_or_expired_card(rig, card, status):
    vouched = await vouch(rig, card)
    assert (vouched.status, vouched.contract_id, await rig.stored(Authorization)) == (status, None, [])


async def test_a_partner_checks_cards_only_for_its_own_points_and_under_an_agreement(rig):
    with pytest.raises(Forbidden, match="the point is another node's"):
        await vouch(rig, point_id="third.p")
    rig.agreements.change(OWNER, own=Terms(accept_drivers=True))
    with pytest.raises(NoAgreement):
        await vouch(rig)


@pytest.mark.parametrize(
    ("card", "is_open"), [(CARD, True), (None, False), (replace(CARD, status=CardStatus.BLOCKED), False)]
)
async def test_a_cards_check_ends_when_the_card_is_deleted_or_blocked(rig, card, is_open):
    await vouch(rig)
    rig.partners.home_cards.on_changed(CARD, card)
    [check] = await rig.stored(Authorization)
    assert check.covers(NOW_MS + 1) == is_open


ACCEPTED = response_of({"status": "ACCEPTED", "contract_id": GUEST})


def claimed_by(*homes):
    """Return partners that answer a search, of which these have the card."""

    def find(request, node_id):
        question = FindCard.model_validate(request.action.message)
        return response_of(Blinding(os.urandom).respond(question, ["CARD"] if node_id in homes else []).model_dump())

    return find


async def show_card(rig, found, vouched):
    """Return the card's status at a station, and who pays for it if it is accepted."""
    rig.replies |= {"FindCard": found, "VouchCard": vouched}
    await rig.partners.partner_cards.check("CARD", False, None)
    card = rig.partners.partner_cards.card("CARD")
    return card and (card.driver_id if card.status is CardStatus.ACCEPTED else card.status)


@pytest.mark.parametrize(
    ("homes", "vouched", "result"),
    [
        ([OWNER], ACCEPTED, GUEST),
        ([OWNER], response_of({"status": "BLOCKED"}), CardStatus.BLOCKED),
        ([OWNER], DOWN, None),
        ([], ACCEPTED, None),
        ([OWNER, THIRD], ACCEPTED, None),
        ([THIRD], ACCEPTED, None),  # under a contract of another company
    ],
)
async def test_a_guests_card_charges_only_if_its_one_home_vouches_for_it(rig, homes, vouched, result):
    assert await show_card(rig, claimed_by(*homes), vouched) == result


async def test_a_known_card_outlasts_its_homes_outage_as_agreed_but_not_its_deletion(rig):
    terms = replace(BOTH_WAYS, offline_cards_s=60)
    rig.agreements.change(OWNER, own=terms, theirs=terms)
    assert await show_card(rig, claimed_by(OWNER), ACCEPTED) == GUEST
    assert await show_card(rig, DOWN, DOWN) == GUEST
    assert await show_card(rig, claimed_by(), DOWN) is None


async def test_a_booking_is_neither_stored_nor_sent_while_the_database_is_locked(rig):
    rig.disk.is_locked = True
    response = await forward(rig, RESERVE)
    assert (response.status, response.json()["outcome"]) == (503, "none")
    assert (rig.sent, await rig.stored(Authorization)) == ([], [])
