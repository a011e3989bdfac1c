"""What a usage costs. The expected amounts are worked out from the rules, not by the calculator."""

import pytest

from nodes.domain.amounts import cost_minor
from nodes.domain.tariffs.pricing import (
    Usage,
    idle_fee_from_ms,
    next_price_change_ms,
    price_now_minor,
    price_usage,
    reservation_usage,
    simple_tariff,
    simple_usage,
)
from tests.nodes.domain.tariffs.pricing.tariffs import MINUTE, ZONE, at, element, tariff_of, totals

NOON = at("2026-03-02T12:00")
NIGHT = {"energy": 0.40, "times": [{"from": "22:00", "until": "06:00", "energy": 0.20}]}


def gross(tariff, usage) -> int:
    return price_usage(tariff, usage, ZONE).incl_minor


def charge(
    start: str = "2026-03-02T12:00", minutes: int = 60, idle: int = 0, wh: int = 10_000, reserved: int = 0
) -> Usage:
    return simple_usage(at(start), minutes * MINUTE, idle * MINUTE, wh, reserved * MINUTE)


@pytest.mark.parametrize("energy_wh", [0, 1, 499, 500, 2_500, 33_333])
@pytest.mark.parametrize("currency", ["BRL", "JPY", "KWD"])
def test_the_simplest_tariff_costs_what_a_price_per_kwh_does(energy_wh, currency):
    assert gross(simple_tariff(189, currency), charge(wh=energy_wh)) == cost_minor(energy_wh, 189)


@pytest.mark.parametrize(
    ("start", "minutes", "cents"),
    [
        ("2026-03-02T21:00", 120, 40 + 20),
        ("2026-03-28T21:00", 600, 40 + 7 * 20 + 2 * 40),  # this night is an hour shorter
        ("2026-10-24T21:00", 660, 40 + 9 * 20 + 40),  # and this one longer
    ],
)
def test_times_of_day_are_local(start, minutes, cents):
    assert gross(tariff_of(**NIGHT), charge(start, minutes, wh=minutes * 1000 // 60)) == cents


@pytest.mark.parametrize(
    ("day", "priced_minutes"), [("2026-03-29", 30), ("2026-10-25", 30 + 30 + 30), ("2026-10-26", 60)]
)
def test_a_bound_within_the_hour_that_clocks_skip_or_repeat(day, priced_minutes):
    tariff = tariff_of(times=[{"from": "02:30", "until": "03:30", "per_min": 0.01}])
    assert gross(tariff, charge(f"{day}T00:00", 360)) == priced_minutes


def test_dates_change_at_local_midnight_and_the_end_date_is_excluded():
    tariff = tariff_of(elements=[element("ENERGY", 0.1, end_date="2026-03-01"), element("ENERGY", 1)])
    assert gross(tariff, charge("2026-02-28T23:30", wh=2000)) == 10 + 100


def test_a_weekday_with_hours_past_midnight_means_both_ends_of_that_day():
    tariff = tariff_of(elements=[element("TIME", 1, start_time="22:00", end_time="06:00", day_of_week=["FRIDAY"])])
    assert gross(tariff, charge("2026-03-05T20:00", 36 * 60)) == 800


def test_local_times_are_never_taken_as_utc():
    with pytest.raises(ValueError, match="needs a time zone"):
        price_usage(tariff_of(**NIGHT), charge(), None)


def test_a_tier_of_energy_ends_at_its_very_watt_hour_even_at_high_power():
    tariff = tariff_of(elements=[element("ENERGY", 0, max_kwh=10.01), element("ENERGY", 10)])
    assert gross(tariff, charge(minutes=10, wh=50_000)) == 39_990


def test_power_between_readings_chooses_the_price():
    tariff = tariff_of(elements=[element("ENERGY", 0.2, max_power=11), element("ENERGY", 0.5)])
    curve = [(NOON + 60 * MINUTE, 10_999), (NOON + 120 * MINUTE, 21_999)]
    assert gross(tariff, Usage(NOON, NOON + 120 * MINUTE, curve)) == 220 + 550


def test_no_period_has_powers_on_both_sides_of_a_bound():
    tariff = tariff_of(elements=[element("ENERGY", 0.2, max_power=11, day_of_week=["SUNDAY"]), element("ENERGY", 0.5)])
    curve = [(NOON + hours * 60 * MINUTE, wh) for hours, wh in ((1, 5000), (2, 12_000), (3, 34_000))]
    periods = price_usage(tariff, Usage(NOON, NOON + 180 * MINUTE, curve), ZONE).periods
    assert [each.power_w for each in periods] == [(5000, 7000), (22_000, 22_000)]


@pytest.mark.parametrize(
    ("currents", "cents"), [((), 200), (((NOON, 48), (NOON + 500, 16), (NOON + 30 * MINUTE, 32.0)), 150)]
)
def test_a_restriction_of_the_current_holds_only_where_it_is_known(currents, cents):
    tariff = tariff_of(elements=[element("TIME", 1, max_current=32), element("TIME", 2)])
    assert gross(tariff, charge()._replace(currents=currents)) == cents


def test_energy_between_two_readings_flows_only_while_the_vehicle_charges():
    start = at("2026-03-02T21:00")
    end = start + 240 * MINUTE
    assert gross(tariff_of(**NIGHT), Usage(start, end, [(end, 10_000)], idle=[(start + 60 * MINUTE, end)])) == 400


def test_a_reading_above_the_last_is_lowered():
    start = at("2026-03-02T21:00")
    curve = [(start + 60 * MINUTE, 90_000), (start + 120 * MINUTE, 10_000)]
    assert gross(tariff_of(**NIGHT), Usage(start, start + 120 * MINUTE, curve)) == 400


def test_only_energy_renews_the_grace_and_a_pause_costs_no_time():
    tariff = tariff_of(per_min=0.01, idle={"after_min": 10, "per_min": 1})
    idle = [(NOON + start * MINUTE, NOON + end * MINUTE) for start, end in ((10, 18), (18, 25), (40, 52))]
    usage = Usage(NOON, NOON + 52 * MINUTE, idle=idle, paused=[(NOON + 30 * MINUTE, NOON + 40 * MINUTE)])
    assert gross(tariff, usage) == 15 + 500 + 1_200
    assert gross(tariff, usage._replace(curve=[(usage.end_ms, 3_000)])) == 15 + 500 + 200


def test_the_idle_fee_begins_after_the_grace_or_with_its_hours():
    usage = charge("2026-03-02T05:00", 60, idle=1)
    assert idle_fee_from_ms(tariff_of(idle={"after_min": 10, "per_min": 1}), usage, ZONE) == at("2026-03-02T06:10")
    by_day = tariff_of(idle={"after_min": 10, "per_min": 1, "from": "08:00", "until": "20:00"})
    assert idle_fee_from_ms(by_day, usage, ZONE) == at("2026-03-02T08:00")
    assert idle_fee_from_ms(by_day, charge(), ZONE) is None


@pytest.mark.parametrize(("minutes", "idle", "cents"), [(21, 0, 30), (20, 0, 20), (21, 4, 21 + 2 * 15)])
def test_a_step_rounds_up_idle_time_or_else_charging_time(minutes, idle, cents):
    tariff = tariff_of(elements=[element("TIME", 0.6, 600), element("PARKING_TIME", 1.2, 900)])
    assert gross(tariff, charge(minutes=minutes, idle=idle)) == cents


def test_the_last_step_rounds_the_total_at_the_last_price():
    tariff = tariff_of(elements=[element("ENERGY", 1, 7000, max_kwh=3.3), element("ENERGY", 2, 1000)])
    assert gross(tariff, charge(wh=4100)) == 330 + 340


def test_fees_are_paid_once_and_a_no_show_pays_neither_start_fee_nor_minimum():
    reservation = {"fee": 2, "per_min": 0.01, "no_show_fee": 5}
    tariff = tariff_of(**NIGHT, start_fee=1, reservation=reservation, min_price=6)
    assert gross(tariff, charge("2026-03-02T21:30", reserved=15)) == 215 + 100 + 300
    assert gross(tariff, reservation_usage(NOON, NOON + 15 * MINUTE, is_expired=True)) == 515
    assert gross(tariff, reservation_usage(NOON, NOON + 15 * MINUTE, is_expired=False)) == 215


@pytest.mark.parametrize(
    ("members", "wh", "expected"),
    [
        ({}, 10_000, (1000, 1250)),
        ({"tax_included": "YES"}, 10_000, (800, 1000)),
        ({"tax_included": "N/A"}, 10_000, (1000, 1000)),
        ({"max_price": {"excl_vat": 4}}, 10_000, (400, 500)),
        ({"max_price": {"excl_vat": 11, "incl_vat": 12}}, 10_000, (1000, 1200)),
        ({"max_price": 5, "tax_included": "YES"}, 10_000, (400, 500)),
        ({"min_price": {"before_taxes": 4}}, 0, (400, 500)),
        ({"min_price": {"before_taxes": 4, "taxes": [{"name": "VAT", "amount": 2}]}}, 0, (400, 600)),
        ({}, 5, (1, 1)),
    ],
)
def test_taxes_and_limits(members, wh, expected):
    assert (
        totals(price_usage(tariff_of(elements=[element("ENERGY", 1, vat=25)], **members), charge(wh=wh), ZONE))
        == expected
    )


def test_a_negative_half_is_rounded_away_from_zero():
    assert gross(tariff_of(energy=-0.01), charge(wh=500)) == -1


def test_named_taxes_apply_to_their_kinds():
    taxes = {"ICMS": {"percent": 18, "for": "energy"}, "ISS": 5}
    priced = price_usage(tariff_of(energy=1, start_fee=2, taxes=taxes, tax_included="no"), charge(), ZONE)
    assert [(tax.name, tax.base_minor, tax.amount_minor) for tax in priced.taxes] == [
        ("ICMS", 1000, 180),
        ("ISS", 1200, 60),
    ]


def test_the_price_that_holds_now_and_its_next_change():
    tariff = tariff_of(**NIGHT, vat=10, tax_included=False)
    evening = at("2026-03-02T22:00")
    morning = at("2026-03-03T06:00")
    assert [price_now_minor(tariff, each, ZONE) for each in (evening - 1, evening)] == [44, 22]
    assert [next_price_change_ms(tariff, each, ZONE) for each in (NOON, evening)] == [evening, morning]
    assert next_price_change_ms(tariff_of(energy=1), NOON, None) is None


@pytest.mark.parametrize(("idle", "cents"), [(0, 300), (10, 180), (35, 180 + 75)])
def test_charging_time_is_not_rounded_up_if_parking_follows_even_within_its_grace(idle, cents):
    tariff = tariff_of(elements=[element("TIME", 6, 900), element("PARKING_TIME", 3, 900)], idle={"after_min": 30})
    assert gross(tariff, charge(minutes=18, idle=idle)) == cents


def test_charging_time_is_not_rounded_up_if_the_parking_price_begins_during_the_grace():
    elements = [element("TIME", 6, 900), element("PARKING_TIME", 3, start_time="12:30")]
    tariff = tariff_of(elements=elements, idle={"after_min": 30})
    assert gross(tariff, charge(minutes=20, idle=5)) == 300
    assert gross(tariff, charge(minutes=20, idle=15)) == 200


def test_energy_between_two_readings_is_priced_when_the_car_was_charging():
    usage = charge("2026-03-02T21:00", minutes=120)
    paused_by_day = usage._replace(paused=[(usage.start_ms, usage.start_ms + 60 * MINUTE)])
    assert [gross(tariff_of(**NIGHT), each) for each in (usage, paused_by_day)] == [300, 200]


def test_the_energy_of_the_last_fraction_of_a_second_is_billed():
    usage = simple_usage(NOON, 10_400, 0, 1_000, 0)
    assert gross(tariff_of(**NIGHT), usage) == 40


def test_a_rate_of_zero_is_listed_as_a_tax_and_no_rate_is_not():
    [tax] = price_usage(tariff_of(energy=0.40, vat=0, tax_included=False), charge(), ZONE).taxes
    assert tax.percent == "0"
    assert price_usage(tariff_of(energy=0.40), charge(), ZONE).taxes == ()


def test_the_tax_in_a_minimum_price_is_listed_although_no_component_has_a_rate():
    tariff = tariff_of(elements=[element("ENERGY", 0.1)], min_price={"excl_vat": 4, "incl_vat": 5})
    assert [tax.amount_minor for tax in price_usage(tariff, charge(), ZONE).taxes] == [100]


def test_an_idle_fee_begins_when_parking_stops_being_free():
    free = element("PARKING_TIME", 0, start_time="08:00", end_time="18:00")
    tariff = tariff_of(elements=[free, element("PARKING_TIME", 6)])
    assert idle_fee_from_ms(tariff, charge(idle=10), ZONE) == at("2026-03-02T18:00")


def test_energy_is_spread_over_the_charging_time_around_a_pause():
    usage = charge("2026-03-02T21:00", minutes=120, wh=9_000)
    paused = usage._replace(paused=[(usage.start_ms + 10 * MINUTE, usage.start_ms + 40 * MINUTE)])
    assert gross(tariff_of(**NIGHT), paused) == 3 * 40 + 6 * 20
