"""Changes of a scenario that must leave a planner's answer the same, or change it in a known way."""

from datetime import date, timedelta

import pytest

from tests.sim.measure.planning import play

pytestmark = pytest.mark.slow

BATTERY = {"capacity_wh": 200_000, "max_power_w": 100_000, "efficiency": 0.81, "price_per_kwh": 400}
CHEAPEST = {"scheduler": "cheapest", "period_s": 900}
RATES = "time,price\n06:00,{}\n22:00,{}\n"


def nights(days):
    """Return the stays of two vans that take 30 kWh in every night, from 1 February on."""
    evenings = [date(2027, 2, 1) + timedelta(days=day) for day in range(days)]
    return [(f"{day} 17:00", f"{day + timedelta(days=1)} 07:00", 30) for day in evenings for _ in range(2)]


def depot(folder, power, *, days=7, price_factor=1, building="00:00,20\n08:00,100\n11:00,20"):
    files = {
        "building.csv": f"time,power_kw\n{building}\n",
        "rates.csv": RATES.format(0.40 * price_factor, 0.10 * price_factor),
    }
    terms = {"limit_w": 200_000, "load": "building.csv", "prices": "rates.csv", "knows_departures": True}
    terms["demand_charge_per_kw"] = 8 * price_factor
    report = play(folder, {"power": terms | power}, files, start="2027-02-01 00:00", days=days, stays=nights(days))
    assert report.balance_problems == []
    (site,) = report.power
    return site


@pytest.mark.parametrize("days", [28, pytest.param(56, marks=pytest.mark.nightly)])
def test_a_week_gives_the_batterys_yearly_figures_of_a_longer_run(tmp_path, days):
    week = depot(tmp_path, {"battery": BATTERY})
    longer = depot(tmp_path, {"battery": BATTERY}, days=days)
    saving_minor = week.balance.battery.saving_per_year_minor
    assert saving_minor == pytest.approx(longer.balance.battery.saving_per_year_minor, rel=0.02)
    assert week.bill_per_year_minor == pytest.approx(longer.bill_per_year_minor, rel=0.01)
    assert week.balance.battery.payback_years == pytest.approx(200 * 400_00 / saving_minor, abs=0.01)


@pytest.mark.parametrize("days", [28, pytest.param(56, marks=pytest.mark.nightly)])
def test_a_week_gives_the_yearly_figures_of_a_longer_run_with_cheapest(tmp_path, days):
    week = depot(tmp_path, CHEAPEST, building="00:00,20")
    longer = depot(tmp_path, CHEAPEST, building="00:00,20", days=days)
    assert week.saving_per_year_minor == pytest.approx(longer.saving_per_year_minor, rel=0.03)


@pytest.mark.parametrize("building_kw", [0, 100])
def test_under_a_flat_price_a_later_end_of_the_last_charge_costs_nothing(tmp_path, building_kw):
    flat = {"prices": 0.2, "demand_charge_per_kw": None}
    building = f"00:00,{building_kw}"
    at_once = depot(tmp_path, flat, days=1, building=building)
    slowly = depot(tmp_path, flat | {"limit_w": 1_000 * building_kw + 5_000}, days=1, building=building)
    assert at_once.bill_minor == slowly.bill_minor == 20 * (24 * building_kw + 60)
    assert at_once.bill_per_year_minor == slowly.bill_per_year_minor == 365 * at_once.bill_minor


def test_doubling_all_prices_doubles_all_costs(tmp_path):
    single = depot(tmp_path, {"battery": BATTERY}, days=2)
    double = depot(tmp_path, {"battery": BATTERY}, days=2, price_factor=2)
    for figure in ("energy_cost_minor", "demand_charge_minor", "bill_minor", "bill_per_year_minor"):
        assert getattr(double, figure) == pytest.approx(2 * getattr(single, figure), rel=0.001)


def test_a_battery_changes_none_of_the_chargers_costs(tmp_path):
    with_battery = depot(tmp_path, {"battery": BATTERY}, days=2)
    assert with_battery.energy_cost_minor == depot(tmp_path, {}, days=2).energy_cost_minor == 2 * 60 * 40
    assert with_battery.balance.battery.saving_per_year_minor > 0
