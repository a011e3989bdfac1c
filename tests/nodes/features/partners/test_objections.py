"""A bill is compared with what its home knew beforehand: times, power, price and tariff."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from nodes.domain.billing.bill import BillPeriod, Corrections
from nodes.domain.partners.bills import entry_of, in_force
from nodes.domain.partners.objections import Knowledge, impossible_time
from nodes.errors import PeerTimeout
from nodes.features.partners import queries
from nodes.features.partners.publications import Publications, digest_of
from nodes.responses.problems import error_response
from tests.nodes.features.partners.companies import (
    NOT_VOUCHED,
    A,
    B,
    agree,
    charge,
    driver,
    issue,
    last_bill,
    new_point,
    ok,
    operator,
    reasons,
    statement,
)

pytestmark = pytest.mark.slow

HOUR_MS = 3_600_000
TARIFF = {"currency": "BRL", "energy": 0.5, "idle": {"after_min": 0, "per_min": 0.1}}


@pytest.fixture
async def under_tariff(net):
    """B's first bill, for 10 kWh at 0.50."""
    await agree(net)
    await ok(operator(net, B).send("PUT", "/v1/tariffs/day", TARIFF))
    await charge(net, driver(net, "ana"), await new_point(net, tariff="day"))
    return await last_bill(net)


async def test_energy_is_bounded_by_the_published_power_and_the_homes_own_clock(net):
    await agree(net)
    await charge(net, driver(net, "ana"), await new_point(net, max_power_w=11_000))
    bill = await last_bill(net)
    place = replace(bill.place, max_power_w=350_000)
    issue(net, bill, bill, place=place, started_ms=bill.ended_ms - 48 * HOUR_MS, energy_wh=20_000, incl_minor=3_780)
    first, _, corrected = await reasons(net)
    assert first is None
    assert corrected.startswith("its point delivers at most 1")


async def test_assigned_energy_may_have_taken_a_night(net, bill):
    [authorization] = await net.nodes[A].partners.books.read(all_authorizations, bill)
    net.nodes[A].actor.journal.register(replace(authorization, from_ms=authorization.from_ms - 24 * HOUR_MS))
    assigned = {"started_ms": bill.ended_ms, "energy_wh": 60_000, "incl_minor": 11_340}
    second = issue(net, bill, bill, corrections=Corrections(assigned_wh=60_000), **assigned)
    issue(net, second, second, corrections=None)
    assert [reason is None for reason in (await reasons(net))[2::2]] == [True, False]


def all_authorizations(connection, bill):
    return queries.list_authorizations(connection, bill.driver_id, bill.point_id, 0)


async def test_a_booking_covers_no_charge_that_begins_long_after_its_end(net, bill):
    held = await ok(driver(net, "ana").reserve("server2.a"), 201)
    for hours in (2, 0):
        issue(net, bill, reservation_id=held["id"], started_ms=held["end_ms"] + hours * HOUR_MS)
    assert await reasons(net) == [None, NOT_VOUCHED, None]


async def test_a_lost_confirmation_leaves_the_published_price_and_no_second_authorization(net, bill, monkeypatch):
    point_id = await new_point(net)
    vouching = net.nodes[A].partners.vouching
    send = vouching._send

    async def lose(request, node_id):
        await send(request, node_id)
        raise PeerTimeout(node_id, "lost")

    async def book(key, hours):
        start_ms = bill.issued_ms + hours * HOUR_MS
        body = {"point_id": point_id, "start_ms": start_ms, "end_ms": start_ms + HOUR_MS}
        return (await driver(net, "ana").send("POST", "/v1/reservations", body, Idempotency_Key=key)).status

    with monkeypatch.context() as lossy:
        lossy.setattr(vouching, "_send", lose)
        assert (await book("repeated", 1), await book("given-up", 3)) == (504, 504)
    assert await book("repeated", 1) == 201
    for _ in range(3):
        issue(net, bill, point_id=point_id, price_per_kwh_minor=190, incl_minor=1_900)
    dearer = [f"it was {how} at 1.89 BRL per kWh" for how in ("published", "booked")]
    assert await reasons(net) == [None, *dearer, NOT_VOUCHED]


async def test_a_tariff_must_be_the_one_that_was_published_at_the_booking(net, under_tariff, monkeypatch):
    await ok(operator(net, B).send("PUT", "/v1/tariffs/day", TARIFF | {"start_fee": 100}))
    dearer = await net.nodes[B].tariffs.find(f"{B}.day.v2")

    async def find(_):
        return dearer

    async def digest(*_):
        return digest_of(dearer)

    assert await reasons(net) == [None]
    monkeypatch.setattr(net.nodes[B].partners.books, "_find_tariff", find)
    monkeypatch.setattr(Publications, "tariff_digest", digest)  # the owner has rewritten what it publishes, too
    second = issue(net, under_tariff, under_tariff, incl_minor=10_500)
    assert (await reasons(net))[2] == f"its tariff differs from the published {B}.day.v1"
    issue(net, second, second, tariff_id=f"{B}.day.v2")
    assert (await reasons(net))[4] == f"it was booked at the tariff {B}.day.v1, in BRL"


async def test_without_a_confirmation_a_tariff_must_be_shown_to_the_driver(net, under_tariff):
    await ok(operator(net, B).send("PUT", "/v1/tariffs/hidden", TARIFF))
    [authorization] = await net.nodes[A].partners.books.read(all_authorizations, under_tariff)
    net.nodes[A].actor.journal.register(replace(authorization, is_price_published=True, tariff_digest=None))
    await ok(operator(net, B).send("PUT", "/v1/tariffs/day", TARIFF | {"start_fee": 1}))
    second = issue(net, under_tariff, under_tariff, tariff_id=f"{B}.day.v2")
    assert (await reasons(net))[2] is None
    third = issue(net, second, second, tariff_id=f"{B}.hidden.v1")
    assert (await reasons(net))[4] == f"the tariff {B}.hidden.v1 isn't published to this driver"
    issue(net, third, third, tariff_id=None)
    assert (await reasons(net))[6] == f"it was published at the tariff {B}.day.v1, in BRL"


@pytest.mark.parametrize(
    ("span_h", "durations_h", "reason"),
    [
        (1, (1, 1), "its periods are longer than its charge"),
        (1, (2, -1), "one of its periods is negative"),
        (20, (20,), "it has 1,200 minutes, but at most "),
        (26, (), "it is dated more than a day before"),
    ],
)
async def test_a_bill_with_false_times_is_disputed(net, under_tariff, span_h, durations_h, reason):
    started_ms = under_tariff.ended_ms - span_h * HOUR_MS
    periods = tuple(BillPeriod(started_ms // 1000, 3_600 * hours, "idle", 0) for hours in durations_h)
    issue(net, under_tariff, under_tariff, started_ms=started_ms, periods=periods)
    assert (await reasons(net))[2].startswith(reason)


async def test_a_point_that_was_not_read_at_the_booking_is_read_with_the_bill(net, bill, monkeypatch):
    async def fail(_, point_id):
        raise PeerTimeout(B, point_id)

    point_id = await new_point(net, max_power_w=3_700)
    with monkeypatch.context() as failing:
        failing.setattr(Publications, "point", fail)
        held = await ok(driver(net, "ana").reserve(point_id), 201)
    issue(net, bill, point_id=point_id, reservation_id=held["id"])
    assert (await reasons(net))[1].startswith("its point delivers at most ")


async def test_a_bill_waits_while_its_owner_fails_to_show_the_tariff(net, under_tariff, monkeypatch):
    async def fail(*_):
        return error_response(PeerTimeout(B, "down"))

    publications = net.nodes[A].partners.books._publications
    publications._digests.clear()
    with monkeypatch.context() as failing:
        failing.setattr(publications, "_send", fail)
        issue(net, under_tariff, under_tariff, incl_minor=499)
        assert "doesn't show the point or the tariff" in (await statement(net, A, B))["notes"][0]
    assert await reasons(net) == [None] * 3


def test_a_credit_from_before_schema_14_cancels_one_bill():
    bill = SimpleNamespace(
        id="b.b1",
        issued_ms=1,
        driver_id="c",
        point_id="b.p",
        session_id="s",
        credits=None,
        currency="BRL",
        incl_minor=5,
    )
    first = entry_of(bill, "b", 1, "2026-01", is_payable=True)
    credit = replace(first, id="b.b2 2", bill_id="b.b2", credits="b.b1", incl_minor=-5)
    twin = replace(first, id="b.b1 3")
    assert in_force([first, credit, twin]) == [twin]


@pytest.mark.parametrize(("priced_s", "is_disputed"), [(3_601, False), (3_720, True)])
async def test_the_rounding_of_periods_is_not_taken_for_time_that_has_not_passed(
    net, under_tariff, priced_s, is_disputed
):
    [authorization] = await net.nodes[A].partners.books.read(all_authorizations, under_tariff)
    periods = (BillPeriod(under_tariff.started_ms // 1000, priced_s, "idle", 0),)
    bill = replace(under_tariff, periods=periods, ended_ms=under_tariff.started_ms + 1000 * priced_s)
    known = Knowledge(now_ms=authorization.from_ms + 10, authorization=authorization, point=None, tariff_digest=None)
    assert (impossible_time(bill, known) is not None) == is_disputed
