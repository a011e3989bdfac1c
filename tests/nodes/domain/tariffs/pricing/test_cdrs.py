"""Other companies' CDRs."""

import pytest

from nodes.domain.tariffs.pricing import price_cdr
from tests.nodes.domain.tariffs.pricing.tariffs import cdr_of, element, tariff_of

EVENING = [element("ENERGY", 2, start_time="17:00"), element("ENERGY", 1)]
SLOW = [element("ENERGY", 1, max_power=11), element("ENERGY", 2)]


@pytest.mark.parametrize(
    ("elements", "periods", "cents", "warning"),
    [
        ([element("TIME", 6, 600)], [("10:00", {"TIME": 0.1667})], 100, None),
        ([element("ENERGY", 100)], [("10:00", {"ENERGY": 0.0101})], 110, None),
        (EVENING, [("16:00", {"ENERGY": 1}), ("17:00", {"ENERGY": 1})], 300, None),
        (EVENING, [("16:00", {"ENERGY": 2})], 200, "a price changes within this period"),
        (
            EVENING,
            [("10:00", {"ENERGY": 1}), ("17:00", {"ENERGY": 1}), ("16:00", {"ENERGY": 1})],
            400,
            "not in the order",
        ),
        (SLOW, [("10:00", {"ENERGY": 1, "MAX_POWER": 7})], 100, None),
        (SLOW, [("10:00", {"ENERGY": 1, "MAX_POWER": 3_600_000})], 200, None),
        (SLOW, [("10:00", {"ENERGY": 1, "MIN_POWER": 7, "MAX_POWER": 11})], 200, "a price changes within this period"),
        (SLOW, [("10:00", {"ENERGY": 7, "TIME": 1})], 700, "its mean power decides"),
        ([element("ENERGY", 1, max_current=32)], [("10:00", {"ENERGY": 7})], 0, "no MIN_CURRENT or MAX_CURRENT"),
        ([element("TIME", 1)], [("10:00", {"ENERGY": 7})], 0, "has energy but no TIME"),
        (
            [element("TIME", 4, reservation="RESERVATION"), element("TIME", 1)],
            [("10:00", {"TIME": 1, "RESERVATION_TIME": 2})],
            900,
            None,
        ),
        ([element("FLAT", 4, reservation="RESERVATION")], [("10:00", {"ENERGY": 1, "RESERVATION_TIME": 0})], 0, None),
        (
            [element("FLAT", 4, reservation="RESERVATION_EXPIRES")],
            [("10:00", {"RESERVATION_TIME": 1, "ENERGY": 0})],
            400,
            None,
        ),
    ],
)
def test_periods_are_priced_by_their_volumes_at_their_start(elements, periods, cents, warning):
    check = price_cdr(cdr_of(*periods), {"any": tariff_of(elements=elements)}, "UTC")
    assert check.priced.incl_minor == cents
    assert [warning in each.message for each in check.warnings] == ([True] if warning else [])


def test_grace_is_taken_from_parking_time_that_was_written_whole():
    cdr = cdr_of(("10:00", {"TIME": 1}), ("11:00", {"PARKING_TIME": 0.1}), ("11:06", {"PARKING_TIME": 0.4}))
    assert price_cdr(cdr, {"": tariff_of(idle={"after_min": 10, "per_min": 1})}, None).priced.incl_minor == 2000


@pytest.mark.parametrize(("between", "cents"), [({"TIME": 0}, 5000), ({"TIME": 0.5, "ENERGY": 2}, 4000)])
def test_only_charging_renews_the_grace_in_a_cdr(between, cents):
    cdr = cdr_of(("10:00", {"PARKING_TIME": 0.5}), ("10:30", between), ("11:00", {"PARKING_TIME": 0.5}))
    assert price_cdr(cdr, {"": tariff_of(idle={"after_min": 10, "per_min": 1})}, None).priced.incl_minor == cents


def test_each_period_has_the_tariff_that_it_names():
    embedded = [{"id": name, "currency": "EUR", "elements": [element("ENERGY", 1)]} for name in "AB"]
    periods = ("10:00", {"ENERGY": 1, "id": "a"}), ("11:00", {"ENERGY": 1, "id": "B"}), ("12:00", {"ENERGY": 1})
    assert price_cdr(cdr_of(*periods, tariffs=embedded), {}, None).priced.incl_minor == 200
    assert price_cdr(cdr_of(*periods, tariffs=embedded), {"B": tariff_of(energy=5)}, None).priced.incl_minor == 600
    [problem] = price_cdr(cdr_of(*periods), {"B": tariff_of(energy=5)}, None).problems
    assert problem.path == ("charging_periods", 0, "tariff_id")


@pytest.mark.parametrize(
    ("cdr", "problem"),
    [
        ({}, "charging_periods: is required"),
        (cdr_of(("10:00", {"TIME": -1})), "charging_periods[0].dimensions[0].volume: expected a number from 0"),
        (cdr_of(("10:00", {"TIME": 1}), currency="USD"), "currency: is USD, but the tariff has EUR"),
        (cdr_of(("10:00", {"TIME": 1})), "give the location's time zone"),
    ],
)
def test_refusals_name_their_place(cdr, problem):
    check = price_cdr(cdr, {"": tariff_of(elements=EVENING)}, None)
    assert check.priced is None
    assert problem in str(check.problems[0])
