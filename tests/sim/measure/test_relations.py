"""Relations between a site's figures: those that are equal, and those that only rise or fall with an input."""

from itertools import pairwise

import pytest

from sim.report.html import render
from sim.report.model import Note
from sim.report.site_power import balance, power
from tests.sim.measure.planning import play

pytestmark = pytest.mark.slow

STAYS = [("2026-06-01 10:00", "2026-06-01 14:00", 20)] * 3 + [("2026-06-01 18:00", "2026-06-01 23:00", 30)]
POWER = {
    "limit_w": 50_000,
    "solar": "roof.csv",
    "load": "house.csv",
    "prices": 0.30,
    "feed_in_per_kwh": 0.10,
    "demand_charge_per_kw": 10,
}


def site_with(tmp_path, *, roof_kw=30, house_kw=5, fee=0.05, **changes):
    files = {
        "roof.csv": f"time,power_kw\n00:00,0\n10:00,{roof_kw}\n14:00,0\n",
        "house.csv": f"time,power_kw\n00:00,{house_kw}\n",
    }
    report = play(tmp_path, {"power": POWER | changes, "economics": {"energy_price_per_kwh": fee}}, files, stays=STAYS)
    assert report.balance_problems == []
    return report


@pytest.mark.parametrize("roof_kw", [1, 30, 300])
def test_every_place_of_a_report_has_the_same_cost(tmp_path, roof_kw):
    report = site_with(tmp_path, roof_kw=roof_kw)
    (site,) = report.power
    (year,) = report.economics
    bill = site.balance.bill
    building = site.balance.building_bill
    assert site.bill_minor == round(bill.total_minor)
    assert site.energy_cost_minor + site.demand_charge_minor == pytest.approx(bill.total_minor - building.total_minor)
    assert site.solar_used_wh + site.fed_in_wh == site.balance.solar_wh
    assert site.grid_energy_wh + site.solar_used_wh == site.balance.building_wh + site.energy_wh
    assert year.energy_cost_per_year_minor == pytest.approx(365 * site.energy_cost_minor, rel=0.001)
    assert site.optimum.cost_minor is None or site.optimum.cost_minor <= site.energy_cost_minor


def test_a_fee_costs_the_same_as_a_higher_price(tmp_path):
    (with_fee,) = site_with(tmp_path, prices=0.08, fee=0.17).power
    (with_price,) = site_with(tmp_path, prices=0.25, fee=0).power
    for name in ("energy_cost_minor", "bill_minor", "saving_per_year_minor", "optimum"):
        assert getattr(with_fee, name) == getattr(with_price, name)


@pytest.mark.parametrize(
    ("key", "values", "rising", "falling"),
    [
        ("prices", (0.1, 0.3, 0.9), "bill_minor energy_cost_minor", ""),
        ("fee", (0, 0.1, 0.2), "bill_minor energy_cost_minor", ""),
        ("demand_charge_per_kw", (1, 10, 100), "bill_minor demand_charge_minor", ""),
        ("feed_in_per_kwh", (0, 0.1, 0.2), "energy_cost_minor", "bill_minor"),
        ("roof_kw", (10, 60, 300), "solar_used_wh fed_in_wh curtailed_wh", "bill_minor grid_energy_wh"),
        ("house_kw", (1, 10, 20), "bill_minor grid_energy_wh solar_used_wh grid_peak_w", "fed_in_wh"),
        ("limit_w", (8_000, 12_000, 50_000), "energy_wh satisfied grid_peak_w", ""),
    ],
)
def test_figures_follow_an_input_in_one_direction(tmp_path, key, values, rising, falling):
    sites = [site_with(tmp_path, **{key: value}).power[0] for value in values]
    for names, sign in ((rising, 1), (falling, -1)):
        for name in names.split():
            figures = [sign * getattr(site, name) for site in sites]
            assert all(low <= high for low, high in pairwise(figures)), (name, figures)
            assert figures[0] < figures[-1], name


def test_no_more_is_paid_for_than_the_connection_carries(tmp_path):
    report = site_with(tmp_path, roof_kw=300)
    (site,) = report.power
    # Of 4 h at 300 kW, the house takes 20 kWh and the cars 60.
    assert (site.fed_in_wh, site.curtailed_wh) == (1_120_000, 920_000)
    assert site.balance.bill.feed_in_minor == 200 * 10
    assert any("up to 295 kW of solar power to feed in" in text for text in report.warnings)
    assert not any("to feed in" in text for text in site_with(tmp_path, roof_kw=55).warnings)
    assert ["Solar energy curtailed above 50 kW", "920.0 kWh"] in balance.figure_rows(site)


def test_a_saving_from_a_short_run_says_what_it_takes_for_the_year(tmp_path):
    report = site_with(tmp_path)
    saving = power.figures(report, report.power[0])[-1]
    assert saving.more.endswith("if the whole year had this run's load and sun")
    assert "time.duration_s=31536000" in render(report)


@pytest.mark.parametrize(("text", "is_last"), [("its times name no time zone", True), ("it has 2 gaps of 3 h", False)])
def test_only_a_note_about_a_correct_import_comes_last(text, is_last):
    assert Note(key="power.load", text=text).is_about_import is is_last
