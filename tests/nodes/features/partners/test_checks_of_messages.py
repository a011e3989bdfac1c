"""The rules for a partner's bills, messages and replies, each at the edge of what it lets pass."""

from dataclasses import replace
from types import SimpleNamespace

import orjson
import pytest

from nodes.cluster.foreign_nodes import ForeignNodes
from nodes.domain.billing.bill import BillPeriod
from nodes.domain.commands import PrepareStop
from nodes.domain.partners import bills, objections
from nodes.domain.partners.agreement import OFFLINE_CARDS_S_MAX, Partner, Terms, missing_consent
from nodes.domain.partners.contract import CLOCK_ERROR_MS
from nodes.domain.partners.objections import Knowledge
from nodes.domain.trips.trip import TripStatus
from nodes.errors import PeerTimeout
from nodes.features.partners import disputes, publications, queries
from nodes.features.partners.messages import Entry, VouchCard
from nodes.features.partners.publications import tariff_from
from nodes.features.partners.schemas import StatementParameters
from nodes.features.trips.replies import checked_preparation
from nodes.responses.response import Response
from tests.nodes.features.partners.companies import NOT_VOUCHED
from tests.nodes.features.partners.examples import (
    BOOKED,
    CONTRACT,
    HOME,
    HOUR_MS,
    MONTH,
    NOW_MS,
    OWNER,
    PLACE,
    POINT,
    PUBLISHED,
    START_MS,
    THIRD,
    bill_of,
    credit_of,
    foreign_nodes_of,
    sync_of,
)

AT_STATION = replace(PLACE, station_id="CP1")
TARIFF = {"currency": "BRL", "energy": 0.5}


def copy_of(bill, **changes):
    return replace(bills.entry_of(bill, OWNER, bill.number, MONTH, is_payable=True), **changes)


def knowing(authorization=BOOKED, point=PUBLISHED, tariff_digest=None):
    return Knowledge(now_ms=NOW_MS, authorization=authorization, point=point, tariff_digest=tariff_digest)


def period(hours=1, state="charging", energy_wh=10_000, **more):
    return BillPeriod(START_MS // 1000, 3_600 * hours, state, energy_wh, **more)


def test_two_partners_are_one_company_only_if_each_names_the_other():
    both = Terms(nodes=("one", "two"))
    one = Partner(id="one", theirs=both)
    silent = Partner(id="two", theirs=Terms())
    assert one.is_of_company(Partner(id="two", theirs=both))
    assert not one.is_of_company(silent)
    assert not silent.is_of_company(one)
    assert not one.is_of_company(Partner(id="two"))
    assert silent.is_of_company(silent)


@pytest.mark.parametrize("of_home", [None, Terms(accept_drivers=True)])
def test_a_refusal_names_the_home_that_doesnt_send_its_drivers(of_home):
    assert missing_consent("a", of_home, "b", Terms(accept_drivers=True)) == "a doesn't send its drivers to b"


@pytest.mark.parametrize(
    ("changes", "late_ms", "is_covered"),
    [
        ({}, CLOCK_ERROR_MS, True),
        ({}, CLOCK_ERROR_MS + 1, False),
        ({"is_for_card": True}, 0, True),
        ({"is_for_card": True}, 1, False),
        ({"from_ms": None}, 9 * HOUR_MS, True),  # a booking from before schema 15
        ({"from_ms": None, "point_id": None}, 9 * HOUR_MS, False),  # a card's check from then
    ],
)
def test_an_authorization_covers_a_charge_that_begins_in_time(changes, late_ms, is_covered):
    assert replace(BOOKED, **changes).covers(BOOKED.until_ms + late_ms) == is_covered


def test_a_point_that_is_not_shown_leaves_an_authorization_its_price():
    assert BOOKED.at(None) == BOOKED


@pytest.mark.parametrize("kind", [{"is_for_card": True}, {"is_for_card": True, "point_id": None}, {"point_id": None}])
def test_a_cards_authorization_pays_only_for_a_charge_at_a_station(kind):
    check = replace(BOOKED, id="check", **kind)
    by_card = bill_of(place=AT_STATION)
    by_app = bill_of()
    assert bills.judged(copy_of(by_card), by_card, [], [check]).spent == "check"
    refused = bills.judged(copy_of(by_app), by_app, [], [check])
    assert (refused.is_refused, refused.dispute) == (True, NOT_VOUCHED)


@pytest.mark.parametrize(
    ("earlier", "bill", "authorizations", "reason"),
    [
        (bill_of(1), bill_of(2), [BOOKED], None),
        (bill_of(1), bill_of(2, session_id=f"{POINT}.s1-1"), [BOOKED], "owner.b1 is for the same charge"),
        (bill_of(1, session_id=None), bill_of(2, session_id=None), [BOOKED], None),
        (bill_of(1), bill_of(2, incl_minor=-1), [BOOKED], "only a credit may be negative"),
        (bill_of(1), bill_of(2, incl_minor=0), [], None),
        (bill_of(1), bill_of(2, started_ms=NOW_MS + 2 * HOUR_MS), [BOOKED], NOT_VOUCHED),
    ],
)
def test_a_bill_is_refused_if_it_is_doubled_negative_or_late(earlier, bill, authorizations, reason):
    copy = bills.judged(copy_of(bill), bill, [copy_of(earlier)], authorizations)
    assert (copy.is_refused, copy.dispute) == (reason is not None, reason)


def test_neither_a_credit_nor_its_bill_is_in_force():
    first = copy_of(bill_of(1))
    second = copy_of(bill_of(2))
    assert bills.in_force([second, *bills.with_credit(copy_of(credit_of(bill_of(1), 3)), first)]) == [second]


def test_a_credit_that_cancels_nothing_is_refused():
    [stored] = bills.with_credit(copy_of(credit_of(bill_of(1), 2)), None)
    assert (stored.is_refused, stored.dispute) == (True, "it doesn't cancel owner.b1")


@pytest.mark.parametrize(
    ("first", "later", "spent", "dispute"),
    [
        (bill_of(1), bill_of(3, replaces="owner.b1"), "another", "too dear"),
        (bill_of(1), bill_of(3, session_id=f"{POINT}.s1-1"), "another", "too dear"),
        (bill_of(1), bill_of(3), "booking", "too dear"),
        (bill_of(1), bill_of(3), "another", None),
        (bill_of(1, session_id=None), bill_of(3, session_id=None), "another", None),
    ],
)
def test_a_dispute_passes_on_only_to_a_bill_for_the_same_charge(first, later, spent, dispute):
    earlier = bills.with_credit(copy_of(credit_of(first, 2)), copy_of(first, spent="booking", dispute="too dear"))
    assert bills.inherited_dispute(copy_of(later, spent=spent), later, earlier) == dispute


@pytest.mark.parametrize(
    ("status", "points", "is_usable"),
    [
        (None, [], True),
        (TripStatus.PENDING, [], True),
        (TripStatus.CONFIRMED, [POINT], True),
        (TripStatus.CONFIRMED, ["owner.other"], False),
        (TripStatus.ABORTED, [], False),
    ],
)
def test_a_stops_authorization_counts_until_its_trip_is_decided_otherwise(monkeypatch, status, points, is_usable):
    stop = replace(BOOKED, trip_id=f"{HOME}.trip.t1-1")
    trip = status and SimpleNamespace(status=status, stops=[SimpleNamespace(point_id=point) for point in points])
    monkeypatch.setattr(queries, "list_authorizations", lambda *_: [stop])
    monkeypatch.setattr(queries, "find_trip", lambda *_: trip)
    assert queries.list_usable(None, CONTRACT, POINT, 0) == ([stop] if is_usable else [])


@pytest.mark.parametrize(
    ("changes", "known", "reason"),
    [
        ({}, knowing(), None),
        ({"price_per_kwh_minor": 51}, knowing(), "it was booked at 0.50 BRL per kWh"),
        ({"currency": "EUR"}, knowing(), "it was booked at 0.50 BRL per kWh"),
        ({}, knowing(replace(BOOKED, tariff_id="day")), "it was booked at the tariff day, in BRL"),
        ({"price_per_kwh_minor": 51}, knowing(BOOKED.at(PUBLISHED)), "it was published at 0.50 BRL per kWh"),
        ({"price_per_kwh_minor": 51}, knowing(None), "it was published at 0.50 BRL per kWh"),
        ({}, knowing(replace(BOOKED, currency=None)), None),
        ({}, knowing(None, None), "its point isn't published, and no price was confirmed"),
    ],
)
def test_a_bill_must_have_the_confirmed_or_else_the_published_price(changes, known, reason):
    assert objections.other_price(bill_of(**changes), known) == reason


@pytest.mark.parametrize(
    ("tariff_id", "sent", "published", "reason"),
    [
        ("day", "x", "x", None),
        ("day", "x", "y", "its tariff differs from the published day"),
        ("day", "x", None, "the tariff day isn't published to this driver"),
        ("day", None, "x", None),  # ``overcharge`` says that it is missing
        (None, "x", None, None),
    ],
)
def test_the_tariff_beside_a_bill_must_be_the_published_one(tariff_id, sent, published, reason):
    assert objections.other_tariff(bill_of(tariff_id=tariff_id), sent, knowing(tariff_digest=published)) == reason


LONG_IDLE = {"tariff_id": "day", "started_ms": NOW_MS - 20 * HOUR_MS, "periods": (period(20, "idle"),)}


@pytest.mark.parametrize(
    ("changes", "authorization", "reason"),
    [
        ({"tariff_id": "day", "periods": (period(),)}, BOOKED, None),
        ({}, replace(BOOKED, from_ms=NOW_MS + 2 * HOUR_MS), "it has arrived before its booking's start"),
        ({"tariff_id": "day", "periods": (period(-1),)}, BOOKED, "one of its periods is negative"),
        ({"tariff_id": "day", "periods": (period(2),)}, BOOKED, "its periods are longer than its charge"),
        ({"periods": (period(2),)}, BOOKED, None),  # without a tariff, time is free
        (LONG_IDLE, BOOKED, "it has 1,200 minutes, but at most 60 have passed"),
        (LONG_IDLE, replace(BOOKED, from_ms=None), None),
        (LONG_IDLE, None, None),
        (
            {"started_ms": NOW_MS - 26 * HOUR_MS},
            BOOKED,
            "it is dated more than a day before its booking, or its card's check",
        ),
    ],
)
def test_a_bill_prices_no_more_time_than_has_passed(changes, authorization, reason):
    assert objections.impossible_time(bill_of(**changes), knowing(authorization)) == reason


UNFIT = "its tariff and periods don't fit its currency and energy"


@pytest.mark.parametrize(
    ("changes", "tariff", "reason"),
    [
        ({"incl_minor": 501}, None, None),
        ({"incl_minor": 502}, None, "its tariff gives 5.00 BRL"),
        ({"tariff_id": "day"}, None, "its tariff is missing, or can't be read"),
        ({"tariff_id": "day", "periods": (period(),)}, TARIFF, None),
        ({"tariff_id": "day", "periods": (period(),), "currency": "EUR"}, TARIFF, UNFIT),
        ({"tariff_id": "day", "periods": (period(energy_wh=10_001),)}, TARIFF, UNFIT),
    ],
)
def test_a_bill_is_no_higher_than_its_own_tariff_gives(changes, tariff, reason):
    assert objections.overcharge(bill_of(**changes), tariff_from(tariff)) == reason


def test_a_tariff_beyond_the_size_limit_is_not_read(monkeypatch):
    monkeypatch.setattr(publications, "TARIFF_BYTES_MAX", len(orjson.dumps(TARIFF)))
    assert tariff_from(TARIFF) is not None
    assert tariff_from(TARIFF | {"energy": 0.55}) is None


@pytest.mark.parametrize(
    "changes",
    [
        {"periods": (period(),) * 25_000},
        {"reason": "x" * 2_001},
        {"reason": "a\0b"},
        {"incl_minor": 10**15 + 1},
        {"periods": (period(power_w=("1", "1e9")),)},
        {"periods": (period(power_w=("1",)),)},
        {"started_ms": -1_000},
        {"driver_id": "ana"},
        {"number": 2},
        {"credits": "owner.b7"},
    ],
)
def test_an_entry_with_a_bill_beyond_its_bounds_is_not_parsed(changes):
    assert Entry(sequence=1, month=MONTH, bill=bill_of(reason="x" * 2_000)).bill.incl_minor == 500
    with pytest.raises(ValueError, match="expected a bill for a contract"):
        Entry(sequence=1, month=MONTH, bill=replace(bill_of(), **changes))


@pytest.mark.parametrize(
    "terms",
    [
        Terms(nodes=("a",) * 1_001),
        Terms(nodes=("No node",)),
        Terms(offline_cards_s=-1),
        Terms(offline_cards_s=OFFLINE_CARDS_S_MAX + 1),
        Terms(company="x" * 201),
    ],
)
def test_terms_beyond_their_limits_are_not_parsed(terms):
    with pytest.raises(ValueError, match="expected terms within their limits"):
        sync_of(terms=terms)


def test_a_cards_check_names_a_valid_point_or_none():
    assert [VouchCard(id_tag="CARD", point_id=point_id).point_id for point_id in (None, POINT)] == [None, POINT]
    with pytest.raises(ValueError, match="expected the id of a point"):
        VouchCard(id_tag="CARD", point_id=OWNER)


def test_a_statement_is_for_a_month_that_exists():
    with pytest.raises(ValueError, match="expected year and month"):
        StatementParameters(month="2026-13")


def test_a_partners_bills_wait_for_the_next_day_after_too_many_unasked_ones(monkeypatch):
    monkeypatch.setattr(disputes, "UNASKED_BYTES_MAX", 2)
    counted = disputes.Disputes([])
    counted.check_room(OWNER, NOW_MS)
    counted.count_unasked(copy_of(bill_of(), document="{}"))
    with pytest.raises(PeerTimeout, match="no more are taken today"):
        counted.check_room(OWNER, NOW_MS)
    counted.check_room(THIRD, NOW_MS)
    counted.check_room(OWNER, NOW_MS + 24 * HOUR_MS)


@pytest.mark.parametrize(
    ("foreign_nodes", "is_foreign", "shares_drivers"),
    [
        (ForeignNodes("a", None, lambda _: True), False, True),
        (foreign_nodes_of("ab"), False, True),
        (foreign_nodes_of("a"), True, False),
        (foreign_nodes_of(None), False, True),
        (foreign_nodes_of(None, partners="b"), True, True),
    ],
)
def test_keys_and_terms_tell_whether_a_peer_is_another_companys(foreign_nodes, is_foreign, shares_drivers):
    assert (foreign_nodes.includes("b"), foreign_nodes.shares_drivers("b")) == (is_foreign, shares_drivers)


def test_a_foreign_node_speaks_only_for_its_own_company_and_introduces_only_named_strangers():
    foreign_nodes = foreign_nodes_of("ab", "bxy", "z")
    assert [node_id for node_id in "byzq" if foreign_nodes.speaks_for("x", node_id)] == ["y"]
    assert [node_id for node_id in "byzq" if foreign_nodes.may_introduce(node_id)] == ["y", "z"]


@pytest.mark.parametrize(
    ("changes", "status"),
    [
        ({}, 201),
        ({"currency": None}, 504),
        ({"point_id": "owner.other"}, 504),
        ({"id": f"{POINT}.s1-1"}, 504),
        ({"id": "owner.other.r1-1"}, 504),
        ({"end_ms": NOW_MS + 1}, 504),
    ],
)
def test_a_prepared_stop_other_than_the_asked_one_counts_as_a_lost_response(changes, status):
    stop = {
        "id": f"{POINT}.r1-1",
        "point_id": POINT,
        "start_ms": START_MS,
        "end_ms": NOW_MS,
        "price_per_kwh_minor": 50,
        "currency": "BRL",
        "created_ms": 0,
        "witness": [1, 1],
    }
    asked = PrepareStop(f"{HOME}.trip.t1-1", 0, CONTRACT, START_MS, NOW_MS)
    assert checked_preparation(Response(201, orjson.dumps(stop | changes)), POINT, asked).status == status
