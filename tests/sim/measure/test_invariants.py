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


@pytest.mark.parametrize(("first", "days"), [(1, 7), (3, 4), (3, 5), (1, 6), (6, 9), (1, 12)])
@pytest.mark.parametrize("saturday_kwh", [0, 60])
def test_any_run_with_each_kind_of_day_gives_the_same_year(tmp_path, first, days, saturday_kwh):
    """Vans rest at weekends or have a busy Saturday. The building never rests, and weekends are cheaper."""
    files = {
        "duties.csv": f"vehicle,days,out,back,kwh\n1,Mo-Fr,07:00,12:00,20\n1,Sa,07:00,12:00,{saturday_kwh}\n",
        "building.csv": "time,power_kw\nMo 00:00,20\nSa 00:00,30\n",
        "rates.csv": "time,price\nMo 00:00,0.3\nSa 00:00,0.1\n",
    }
    site = {
        "chargers": {"count": 4, "max_power_w": 10_000, "price_per_kwh_minor": 50},
        "own_vehicles": {"duties": "duties.csv"},
        "power": {"limit_w": 200_000, "load": "building.csv", "prices": "rates.csv"},
        "economics": {"investment": {"fixed": 10_000}},
    }
    report = play(tmp_path, site, files, start=f"2027-02-0{first} 00:00", days=days)
    weeks = 365 / 7
    of_vans = weeks * (100 * 30 + saturday_kwh * 10)
    of_building = weeks * 24 * (5 * 20 * 30 + 2 * 30 * 10)
    assert report.power[0].bill_per_year_minor == pytest.approx(of_building + of_vans, rel=1e-4)
    assert report.economics[0].energy_cost_per_year_minor == pytest.approx(of_vans, rel=1e-3)
    assert report.economics[0].revenue_per_year_minor == pytest.approx(weeks * (100 + saturday_kwh) * 50, rel=1e-3)


@pytest.mark.parametrize(("first", "days"), [(1, 1), (6, 1), (1, 7), (6, 9)])
def test_a_battery_that_serves_a_building_saves_the_same_on_a_busy_saturday(tmp_path, first, days):
    files = {"building.csv": "time,power_kw\n00:00,50\n", "rates.csv": "time,price\n00:00,0.10\n04:00,0.35\n"}
    battery = {"capacity_wh": 200_000, "max_power_w": 50_000}
    power = {"limit_w": 200_000, "load": "building.csv", "prices": "rates.csv", "battery": battery}
    site = {"vehicles_per_day": {"Mo-Fr": 1, "Sa": 6}, "power": power}
    cars = [{"name": "car", "stay_s": 600}]
    (found,) = play(tmp_path, site, files, start=f"2027-02-0{first} 00:00", days=days, classes=cars).power
    assert found.balance.battery.saving_per_year_minor == pytest.approx(365 * (180 * 35 - 200 * 10), rel=0.001)
