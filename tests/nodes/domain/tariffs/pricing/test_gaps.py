"""When a tariff has no price for energy; the day's last minute; the idle fee's cap; taxes on the gross price."""

from random import Random

import pytest

from nodes.domain.tariffs.pricing import gap, price_usage, read_tariff, simple_usage, write_tariff
from nodes.domain.tariffs.pricing.tariff import Moment
from tests.nodes.domain.tariffs.pricing.tariffs import MINUTE, ZONE, at, element, tariff_of, totals

NOW = at("2026-03-02T12:00")
WEEK = ["MONDAY", "TUESDAY", "WEDNESDAY", "THURSDAY", "FRIDAY"]


def of(*restrictions: dict, dimension: str = "ENERGY"):
    return tariff_of(elements=[element(dimension, 0.5, **each) for each in restrictions])


@pytest.mark.parametrize(
    ("restrictions", "rating_w", "words"),
    [
        ([{"max_power": 150}], None, "from 150 kW"),
        ([{"min_power": 0, "max_power": 150}], 150_000, "from 150 kW"),
        ([{"max_power": 150}], 50_000, None),
        ([{"max_power": 22}, {"min_power": 22.1}], 50_000, "from 22 kW"),
        ([{"max_current": 32}], 22_000, "from 32 A"),
        ([{"min_kwh": 1}], None, "from 0 kWh"),
        ([{"max_duration": 3600}], None, "from 3600 s after plugging in"),
        ([{"end_date": "2025-01-01"}], None, "from 2026-03-02"),
        ([{"end_date": "2026-07-01"}], None, "from 2026-07-01"),
        ([{"start_date": "2025-01-01"}], None, None),
        ([{"day_of_week": WEEK}], None, "on Saturdays"),
        (
            [{"start_time": "22:00", "end_time": "06:00"}, {"start_time": "06:00", "end_time": "21:59"}],
            None,
            "from 21:59",
        ),
        ([{"start_time": "22:00", "end_time": "06:00"}, {"start_time": "06:00", "end_time": "22:00"}], None, None),
        ([{"day_of_week": WEEK}, {"max_kwh": 20}], None, "on Saturdays and from 20 kWh"),
        ([{"start_time": "00:00", "end_time": "23:59"}], None, None),
        ([{"max_power": 150}, {}], None, None),
    ],
)
def test_the_first_gap_is_named(restrictions, rating_w, words):
    advice = "Give it a price, or 0 if that is meant"
    assert gap(of(*restrictions), NOW, rating_w) == (words and f"energy has no price, and is free, {words}. {advice}")


def test_time_counts_only_without_a_price_for_energy_and_a_price_of_0_is_one():
    assert gap(of({"max_duration": 60}, dimension="TIME"), NOW).startswith("time has no price")
    assert gap(tariff_of(elements=[element("ENERGY", 1), element("TIME", 1, min_duration=60)]), NOW) is None
    assert gap(tariff_of(elements=[element("ENERGY", 0, max_kwh=1), element("ENERGY", 1, min_kwh=1)]), NOW) is None
    assert gap(tariff_of(start_fee=1), NOW) is None


def test_there_is_a_warning_exactly_if_some_moment_has_no_price():
    choices = [{"max_kwh": 1}, {"min_kwh": 1}, {"max_power": 1}, {"min_power": 1}, {"day_of_week": WEEK}]
    choices += [{"start_time": "12:00", "end_time": "06:00"}, {"start_time": "06:00", "end_time": "12:00"}]
    moments = [
        Moment(NOW // 1000 + 21_600 * n, wh, 0, (w, w)) for n in range(28) for wh in (0, 1000) for w in (0, 1000)
    ]
    for random in map(Random, range(100)):
        tariff = of(*(random.choice(choices[:2] + choices[4:]) | random.choice([{}, *choices[2:4]]) for _ in range(5)))
        assert (gap(tariff, NOW) is None) == all(tariff.match("ENERGY", each) for each in moments)


@pytest.mark.parametrize(
    ("others", "total"),
    [([], 200), ([element("ENERGY", 1)], 250), ([element("ENERGY", 1, day_of_week=["SUNDAY"])], 200)],
)
def test_2359_is_midnight_unless_another_element_prices_that_minute(others, total):
    day = element("ENERGY", 0.5, start_time="00:00", end_time="23:59", day_of_week=WEEK)
    usage = simple_usage(at("2026-03-02T23:58"), 4 * MINUTE, 0, 4_000)
    assert price_usage(tariff_of(elements=[day, *others]), usage, ZONE).incl_minor == total


@pytest.mark.parametrize(
    ("included", "minutes", "due"), [("yes", 300, (1680, 2100)), ("no", 300, (2100, 2625)), ("no", 10, (200, 250))]
)
def test_the_idle_fee_has_a_cap_of_its_own(included, minutes, due):
    tariff = tariff_of(energy=1, idle={"per_min": 0.1, "max": 20}, vat=25, tax_included=included)
    usage = simple_usage(NOW, MINUTE, minutes * MINUTE, 1_000)
    for each in (tariff, *(read_tariff(write_tariff(tariff, version)).tariff for version in ("2.2.1", "2.3.0"))):
        assert totals(price_usage(each, usage, ZONE)) == due


@pytest.mark.parametrize(
    ("more", "price", "included", "due", "taxes"),
    [
        ({}, 100, "yes", (8200, 10_000), [(10_000, 1800)]),
        ({}, 82, "no", (8200, 10_000), [(10_000, 1800)]),
        ({"X": 10}, 82, "no", (8200, 11_000), [(11_000, 1980), (8200, 820)]),
        ({"X": 10}, 110, "yes", (8200, 11_000), [(11_000, 1980), (8200, 820)]),
    ],
)
def test_a_tax_may_be_a_share_of_the_gross_price(more, price, included, due, taxes):
    tariff = tariff_of(energy=price, taxes={"ICMS": {"percent": 18, "basis": "gross"}} | more, tax_included=included)
    priced = price_usage(tariff, simple_usage(NOW, MINUTE, 0, 1_000), ZONE)
    assert (totals(priced), [(each.base_minor, each.amount_minor) for each in priced.taxes]) == (due, taxes)
    assert read_tariff(write_tariff(tariff)).tariff == tariff


def test_taxes_on_the_gross_price_leave_a_net_price():
    taxes = {name: {"percent": 50, "basis": "gross"} for name in "AB"}
    assert "less than 100 %" in str(read_tariff({"energy": 1, "taxes": taxes, "tax_included": True}, "EUR").problems)
