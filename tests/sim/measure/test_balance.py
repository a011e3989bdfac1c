"""A site's balance at the meter: building, solar power, battery, and what they cost."""

from dataclasses import replace
from random import Random

import pytest

from sim.measure.site_power.balance import meter
from sim.measure.site_power.economics import annuity, years_to_pay_back
from sim.report.html import render
from sim.report.site_power import power
from tests.sim.measure.planning import play

pytestmark = pytest.mark.slow

NOON = ("2026-06-01 10:00", "2026-06-01 14:00")
EVENING = ("2026-06-01 18:00", "2026-06-01 23:00")
FILES = {
    "roof.csv": "time,power_kw\n00:00,0\n10:00,30\n14:00,0\n",
    "house.csv": "time,power_kw\n00:00,5\n",
}
SHARED = {
    "limit_w": 50_000,
    "solar": "roof.csv",
    "load": "house.csv",
    "prices": 0.30,
    "feed_in_per_kwh": 0.10,
    "demand_charge_per_kw": 10,
}
BATTERY = {"capacity_wh": 18_000, "max_power_w": 20_000, "efficiency": 0.81}


def test_every_figure_comes_from_building_plus_chargers_less_solar(tmp_path):
    report = play(tmp_path, {"power": SHARED}, FILES, stays=[(*NOON, 20)] * 3 + [(*EVENING, 10)])
    (site,) = report.power
    # From 10 to 12 the site takes 35 kW under 30 of sun, then feeds in 25 kW until 14. At 18 it takes 15 kW for an hour.
    assert (site.grid_peak_w, site.grid_energy_wh, site.fed_in_wh, site.solar_used_wh) == (
        15_000,
        120_000,
        50_000,
        70_000,
    )
    assert site.balance.building_bill.total_minor == 100 * 30 - 100 * 10 + 5 * 1_000
    assert site.energy_cost_minor == 20 * 30 + 50 * 10, "what is bought, and the feed-in that is lost"
    assert site.demand_charge_minor == 10 * 1_000
    assert (report.verdict, report.balance_problems) == ("PASS", [])
    day = site.balance.worst_day
    assert (day.grid_w[40], day.grid_w[50], day.solar_w[40], day.building_w[0]) == (5_000, -25_000, 30_000, 5_000)
    assert "The worst day at Yard" in render(report)


def test_each_calendar_month_pays_for_its_own_peak(tmp_path):
    stays = [(f"2026-{month:02}-10 10:00", f"2026-{month:02}-10 14:00", 20) for month in (1, 2, 2, 2, 3)]
    site = {"power": {"demand_charge_per_kw": 10}, "economics": {}}
    report = play(tmp_path, site, stays=stays, start="2026-01-01 00:00", days=89.9)
    assert report.power[0].balance.bill.peaks_w == {"2026-01": 10_000, "2026-02": 30_000, "2026-03": 10_000}
    assert (report.power[0].demand_charge_minor, report.economics[0].demand_charge_per_year_minor) == (50_000, 200_000)
    site["power"]["demand_charge_period"] = "year"
    report = play(tmp_path, site, stays=stays, start="2026-01-01 00:00", days=89.9)
    assert (report.power[0].demand_charge_minor, report.economics[0].demand_charge_per_year_minor) == (30_000, 30_000)


def test_a_building_that_overloads_the_fuse_fails_unless_a_battery_helps(tmp_path):
    files = {"house.csv": "time,power_kw\n00:00,5\n18:00,30\n19:00,5\n"}
    site = {"limit_w": 20_000, "load": "house.csv"}
    report = play(tmp_path, {"power": site}, files, stays=[(*NOON, 10)])
    assert (report.verdict, report.power[0].overload_w) == ("FAIL", 10_000)
    assert power.first_sentences(report)[0].startswith("Yard overloaded its connection of 20 kW by up to 10 kW")
    assert play(tmp_path, {"power": site | {"battery": BATTERY}}, files, stays=[(*NOON, 10)]).verdict == "PASS"
    assert play(tmp_path, {"power": site}, files, stays=[(*NOON, 10)], slo=["overload_w <= 10000"]).verdict == "PASS"


def test_a_battery_moves_solar_power_into_the_evening(tmp_path):
    site = {"limit_w": 50_000, "solar": "roof.csv", "prices": 0.30, "feed_in_per_kwh": 0.10, "battery": BATTERY}
    (found,) = play(tmp_path, {"power": site}, FILES, stays=[(*EVENING, 30)]).power
    # It takes 20 kWh to store 18, and gives 16.2.
    assert (found.fed_in_wh, found.battery_losses_wh, found.grid_energy_wh) == (100_000, 3_800, 13_800)
    assert found.balance.battery.optimum_minor == round(found.balance.bill.total_minor), (
        "nothing is better at one price"
    )


def test_a_battery_lets_vehicles_take_more_than_the_connection(tmp_path):
    stays = [("2026-06-01 10:00", "2026-06-01 11:00", 10)] * 3
    alone, helped = (
        play(
            tmp_path,
            {"power": {"limit_w": 10_000, "min_power_w": 0, "battery": BATTERY | {"capacity_wh": wh}}},
            stays=stays,
        ).power[0]
        for wh in (0, 18_000)
    )
    assert (alone.energy_wh, helped.energy_wh) == (10_000, pytest.approx(26_200, abs=5))
    assert (helped.grid_peak_w, helped.overload_w, helped.excess_w) == (10_000, 0, 0)


def test_a_battery_shaves_the_peak_as_far_as_its_energy_reaches(tmp_path):
    site = {"limit_w": 50_000, "demand_charge_per_kw": 10, "battery": BATTERY}
    (found,) = play(tmp_path, {"power": site}, stays=[("2026-06-01 10:00", "2026-06-01 14:00", 20)] * 4).power
    assert found.grid_peak_w == pytest.approx(40_000 - 16_200 / 2, abs=50)
    assert found.balance.battery.optimum_minor == pytest.approx(31_900, abs=5)


@pytest.mark.parametrize("seed", range(6))
def test_with_any_battery_the_balance_adds_up_and_the_connection_holds(tmp_path, seed):
    rng = Random(seed)
    store = {
        "capacity_wh": rng.choice([5_000, 60_000]),
        "max_power_w": rng.choice([8_000, 90_000]),
        "efficiency": rng.uniform(0.6, 1),
    }
    limit = rng.choice([{"limit_w": 30_000}, {"limit_a": 40}, {"limit_w": 60_000, "schedule": {"17:00-19:00": 9_000}}])
    site = {
        "chargers": {"count": 3, "max_power_w": 100_000, "connector": "CCS2"},
        "vehicles_per_day": 25,
        "power": {key: value for key, value in SHARED.items() if key != "limit_w"}
        | limit
        | {"battery": store, "period_s": rng.choice([60, 900])},
    }
    report = play(tmp_path, site, FILES, days=2, classes=[{"name": "car"}], seed=seed)
    (found,) = report.power
    assert (report.balance_problems, found.overload_w) == ([], 0)
    assert found.balance.battery.optimum_minor <= round(found.balance.bill.total_minor)
    assert found.balance.battery.why_no_plan == ""
    assert found.battery_losses_wh > 0


def test_the_audit_finds_solar_power_that_is_billed_as_bought(tmp_path, monkeypatch):
    right = meter.Meter.bill

    def wrong(self, grid_w, most_w=float("inf")):
        bill = right(self, grid_w, most_w)
        return replace(bill, bought_wh=bill.bought_wh + 20_000, fed_in_wh=bill.fed_in_wh + 20_000)

    monkeypatch.setattr(meter.Meter, "bill", wrong)
    report = play(tmp_path, {"power": SHARED}, FILES, stays=[(*NOON, 20)])
    assert report.verdict == "INVALID"
    assert "the energy bought is given as 120,000 Wh, but is 100,000 Wh" in report.explanation


def test_the_audit_finds_feed_in_that_is_wrongly_said_to_exceed_the_connection(tmp_path, monkeypatch):
    right = meter.Meter.bill
    monkeypatch.setattr(meter.Meter, "bill", lambda *given: replace(right(*given), curtailed_wh=20_000))
    report = play(tmp_path, {"power": SHARED}, FILES, stays=[(*NOON, 20)])
    assert "the energy above the connection is given as 20,000 Wh, but is 0 Wh" in report.explanation


def test_cheapest_waits_for_the_sun_and_the_saving_is_of_a_year(tmp_path):
    site = {key: SHARED[key] for key in ("limit_w", "solar", "load", "prices", "feed_in_per_kwh")}
    site |= {"scheduler": "cheapest", "knows_departures": True, "period_s": 900}
    stays = [("2026-06-01 06:00", "2026-06-01 17:00", 20)] * 4
    (found,) = play(tmp_path, {"power": site}, FILES, stays=stays).power
    assert (found.satisfied, found.energy_cost_minor, found.optimum.cost_minor) == (4, 800, 800)
    assert found.saving_per_year_minor == 365 * 80 * (30 - 10)
    (dear_sun,) = play(tmp_path, {"power": site | {"feed_in_per_kwh": 0.40}}, FILES, stays=stays).power
    assert dear_sun.fed_in_wh == 100_000, "the sun earns more than the grid costs"


def test_a_smaller_connection_costs_drivers_minutes(tmp_path):
    (found,) = play(tmp_path, {"power": {"limit_w": 10_000, "min_power_w": 0}}, stays=[(*NOON, 10)] * 2).power
    assert found.delay_mean_s == pytest.approx(3_600, abs=120)


def test_payback_counts_interest_and_the_next_battery(tmp_path):
    assert years_to_pay_back(100_000, 20_000, 6_000) == pytest.approx(6.12, abs=0.005)
    assert years_to_pay_back(100_000, 6_000, 6_000) == float("inf")
    assert annuity(100_000, 10, 6_000) == pytest.approx(13_586.80, abs=0.01)
    store = BATTERY | {"price_per_kwh": 500, "life_years": 10}
    site = {
        "power": {"limit_w": 50_000, "battery": store},
        "economics": {"interest_rate": 0.06, "energy_price_per_kwh": 0.2},
    }
    (year,) = play(tmp_path, site, stays=[(*NOON, 20)]).economics
    assert (year.investment_minor, year.interest_per_year_minor) == (900_000, 54_000)
    assert year.battery_renewal_per_year_minor == round(900_000 * 0.06 / (1.06**10 - 1))
    assert year.energy_cost_per_year_minor < 365 * 24 * 20, "the year doesn't fill the battery from empty every day"


def test_times_are_local_after_clocks_have_changed(tmp_path):
    report = play(tmp_path, {}, stays=[("2026-03-30 09:00", "2026-03-30 12:00", 20)], start="2026-03-27 00:00", days=5)
    assert report.run.clock(report.power[0].peak_at_ms) == "30 Mar 09:00"
    assert [each.hour for each in report.service_by_hour] == [9]
    assert type(report).model_validate(report.to_json()).run.clock(report.power[0].peak_at_ms) == "30 Mar 09:00"


def test_an_own_scheduler_may_unpack_its_situation_at_a_site_with_solar_power(tmp_path):
    own = (
        "def half(situation):\n"
        "    now_s, period_s, cars, limits_w, ahead, prices, past, free_points = situation\n"
        "    return {car.id: 5_000 for car in cars}\n"
    )
    site = {"power": SHARED | {"scheduler": "own.py:half"}}
    assert play(tmp_path, site, FILES | {"own.py": own}, stays=[(*NOON, 10)]).power[0].peak_w == 5_000


def test_vehicles_get_only_the_batterys_power_that_the_building_leaves(tmp_path):
    """The building takes 10 kW more than the connection has, so 10 of the battery's 20 kW are left."""
    files = {"house.csv": "time,power_kw\n00:00,5\n18:00,30\n19:00,5\n"}
    site = {"limit_w": 20_000, "load": "house.csv", "battery": BATTERY | {"capacity_wh": 60_000}}
    (found,) = play(tmp_path, {"power": site}, files, stays=[("2026-06-01 18:00", "2026-06-01 19:00", 10)] * 2).power
    assert (found.peak_w, found.overload_w) == (10_000, 0)
