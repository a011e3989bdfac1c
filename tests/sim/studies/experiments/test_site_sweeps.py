"""What a sweep of a site's power answers, and warns of."""

import re

import pytest

import recarga
from sim.studies.experiments.page import read_sweep

pytestmark = pytest.mark.slow

YARD = """
name: yard
time: {start: 2026-06-01 00:00, time_zone: Europe/Berlin, duration_s: 86400}
network:
  currency: EUR
  sites:
    - name: Yard
      chargers: {count: 2, max_power_w: 22000}
      own_vehicles: {count: 2, returns: Mo-Su 23:00}
      power: {limit_w: 50000, load: hall.csv, prices: 0.3, demand_charge_per_kw: 10}
fleet:
  classes:
    - {name: van, daily_wh: 40000, ready_by: "07:00", battery: {capacity_wh: 80000, max_power_w: 22000, taper_from: 1}}
slo: [energy_share >= 99 %]
"""


@pytest.mark.filterwarnings("ignore:.*name no time zone")
def test_it_names_the_cheapest_setting_that_is_enough_and_each_warning_once(tmp_path):
    (tmp_path / "yard.yaml").write_text(YARD)
    week = [*(f"05-{day}" for day in range(26, 32)), "06-01"]  # it shows that all weekdays are alike
    hours = "".join(f"2026-{day} {hour:02}:00,10\n" for day in week for hour in range(24))
    (tmp_path / "hall.csv").write_text(f"time,power_kw\n{hours}")
    limits = {"network.sites.0.power.limit_w": [15_000, 25_000, 50_000]}
    options = {"replications": 1, "mode": "model", "workers": 1, "progress": False}
    report = read_sweep(recarga.sweep(tmp_path / "yard.yaml", limits, out=tmp_path / "out", **options).folder)
    assert "Of the settings that keep the limits, the site saves most with a connection of 25 kW" in report.answer
    assert "less than with a connection of 50 kW" in report.answer
    about_the_file = [text for text in report.warnings if "hall.csv" in text or "power.load" in text]
    assert len(about_the_file) == 2
    assert "In 6 of 3" not in " ".join(about_the_file)


SHOP = """
name: shop
time: {start: 2026-06-01 00:00, time_zone: Europe/Berlin, duration_s: 86400}
network:
  currency: EUR
  sites:
    - name: Shop
      chargers: {count: 6, price_per_kwh_minor: 60}
      vehicles_per_day: {Mo-Fr: 8, Sa: 16}
      economics: {investment: {fixed: 10000}, energy_price_per_kwh: 0.2}
fleet: {classes: [{name: car, stay_s: 3600}]}
slo: [payback_years <= 8]
"""


def test_a_setting_has_no_year_if_only_its_quiet_replications_have_one(tmp_path):
    (tmp_path / "shop.yaml").write_text(SHOP)
    counts = {"network.sites.0.chargers.count": [6, 40]}
    options = {"replications": 8, "mode": "model", "workers": 1, "progress": False}
    report = read_sweep(recarga.sweep(tmp_path / "shop.yaml", counts, out=tmp_path / "out", **options).folder)
    for name in ("margin_per_year_minor", "bill_per_year_minor"):
        assert [name in cell.estimates for cell in report.cells] == [False, True]
    assert [cell.margins["payback_years <= 8"] is None for cell in report.cells] == [True, False]
    assert any(re.search(r"In [1-7] of 16 runs.*has no figures per year", warning) for warning in report.warnings)
