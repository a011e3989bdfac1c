"""What a partner can bill for a booking whose outcome the home learns late."""

import pytest

from nodes.domain.commands import Reserve
from nodes.domain.partners.bills import PartnerBill
from nodes.domain.partners.contract import Authorization, Contract
from nodes.errors import PeerTimeout, RecordChanged
from nodes.requests.principal import Caller, Principal, Role
from nodes.requests.request import Request
from nodes.responses.problems import ABANDONED, error_response, problem
from tests.nodes.features.partners.examples import (
    BOOKED,
    HOME,
    HOUR_MS,
    NOW_MS,
    OWNER,
    POINT,
    START_MS,
    bill_of,
    credit_of,
)
from tests.nodes.features.partners.rig import Rig, response_of

ANA = Caller(Principal(Role.DRIVER, "ana", nodes=frozenset([HOME])), "token")
LOST = error_response(PeerTimeout(OWNER, "no response"))
CONFIRMED = response_of({"id": BOOKED.id}, 201)
NEVER_BOOKED = problem(ABANDONED, "the request had no effect")


@pytest.fixture
def rig():
    return Rig()


async def book(rig, response, *, is_given_up=False):
    rig.replies["Reserve"] = response
    request = Request(POINT, Reserve("ana", START_MS, NOW_MS), "key", caller=ANA, is_given_up=is_given_up)
    await rig.partners.vouching.forward(request, OWNER, "ana", is_relayed=False)
    await rig.disk.flushed()


async def owed(rig):
    """Return the serial numbers of the bills that are owed without a dispute."""
    return [copy.sequence for copy in await rig.stored(PartnerBill) if copy.credits is None and copy.dispute is None]


@pytest.mark.parametrize("is_given_up", [False, True])
async def test_a_confirmed_booking_pays_for_one_bill_however_many_attempts_it_took(rig, is_given_up):
    for number in (1, 2):
        await book(rig, LOST)
        await rig.take(bill_of(number))
    assert await owed(rig) == [1, 2]
    await book(rig, CONFIRMED, is_given_up=is_given_up)
    await rig.take(bill_of(3))
    assert await owed(rig) == [1]
    assert [copy.is_refused for copy in await rig.stored(PartnerBill)] == [False, True, True]


async def test_a_correction_doesnt_inherit_a_deleted_authorization(rig):
    await book(rig, LOST)
    await rig.take(bill_of(1))
    await rig.take(credit_of(bill_of(1), 2))
    await book(rig, CONFIRMED)
    await rig.take(bill_of(3))
    await rig.take(bill_of(4, replaces=bill_of(1).id))
    assert 4 not in await owed(rig)


async def test_the_bill_of_an_abandoned_booking_is_refused(rig):
    await book(rig, LOST)
    await rig.take(bill_of())
    await book(rig, NEVER_BOOKED, is_given_up=True)
    assert (await owed(rig), await rig.stored(Authorization)) == ([], [])


@pytest.mark.parametrize(("from_ms", "numbers"), [(START_MS, [1]), (NOW_MS + 2 * HOUR_MS, [])])
async def test_a_bill_moves_to_another_booking_and_is_disputed_if_that_hasnt_begun(rig, from_ms, numbers):
    await book(rig, LOST)
    await rig.take(bill_of())
    other = Authorization(
        id=BOOKED.id, contract_id=BOOKED.contract_id, point_id=POINT, from_ms=from_ms, until_ms=from_ms + HOUR_MS
    )
    await rig.disk.flushed(rig.disk.register(other))
    await book(rig, NEVER_BOOKED, is_given_up=True)
    [copy] = await rig.stored(PartnerBill)
    assert (copy.authorization_id, await owed(rig)) == (BOOKED.id, numbers)


@pytest.mark.parametrize("response", [LOST, CONFIRMED], ids=["lost", "confirmed"])
async def test_a_booking_that_was_given_up_authorizes_nothing(rig, response):
    await book(rig, response, is_given_up=True)
    assert (rig.sent, await rig.stored(Authorization)) == ([("Reserve", OWNER)], [])


async def test_a_confirmation_sees_a_bill_that_is_not_on_disk_yet(rig):
    await book(rig, LOST)
    await rig.take(bill_of())
    await rig.partners.books.replace_authorizations(rig.disk.all(Authorization))
    assert await owed(rig) == []


async def test_a_new_contract_is_on_disk_before_a_booking_is_settled_under_it(rig):
    stored = []

    def respond(_request, _node_id):
        stored.extend(contract.driver_id for contract in rig.disk.all(Contract))
        return NEVER_BOOKED

    rig.replies["Reserve"] = respond
    bia = Caller(Principal(Role.DRIVER, "bia", nodes=frozenset([HOME])), "token")
    request = Request(POINT, Reserve("bia", START_MS, NOW_MS), "key", caller=bia, is_given_up=True)
    await rig.partners.vouching.forward(request, OWNER, "bia", is_relayed=False)
    assert stored == ["bia"]


@pytest.mark.parametrize(
    "response",
    [
        response_of(LOST.json() | {"id": BOOKED.id}, LOST.status),
        response_of({"id": f"{POINT}.made-up"}, 201),
        response_of({"id": BOOKED.id.replace(POINT, f"{OWNER}.elsewhere")}, 201),
    ],
    ids=["an error", "no reservation", "another point"],
)
async def test_only_a_success_with_a_reservation_at_the_point_confirms_a_booking(rig, response):
    await book(rig, response)
    [authorization] = await rig.stored(Authorization)
    assert authorization.id != response.json()["id"]


async def test_a_dispute_changes_only_the_version_that_the_operator_has_seen(rig):
    await book(rig, CONFIRMED)
    await rig.take(bill_of())
    await rig.partners.books.dispute(bill_of().id, "too dear", seen_version=0)
    with pytest.raises(RecordChanged):
        await rig.partners.books.dispute(bill_of().id, None, seen_version=0)
    assert await owed(rig) == []
