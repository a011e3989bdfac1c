"""What a sweep of a site's power answers, and warns of."""

import pytest

import recarga
from sim.experiments.page import read_sweep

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


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*name no time zone")
def test_it_names_the_cheapest_setting_that_is_enough_and_each_warning_once(tmp_path):
    (tmp_path / "yard.yaml").write_text(YARD)
    hours = "".join(f"2026-06-01 {hour:02}:00,10\n" for hour in range(24))
    (tmp_path / "hall.csv").write_text(f"time,power_kw\n{hours}")
    limits = {"network.sites.0.power.limit_w": [15_000, 25_000, 50_000]}
    options = {"replications": 1, "mode": "model", "workers": 1, "progress": False}
    report = read_sweep(recarga.sweep(tmp_path / "yard.yaml", limits, out=tmp_path / "out", **options).folder)
    assert "Of the settings that keep the limits, the site saves most with a connection of 25 kW" in report.answer
    assert "less than with a connection of 50 kW" in report.answer
    about_the_file = [text for text in report.warnings if "hall.csv" in text or "power.load" in text]
    assert len(about_the_file) == 2
    assert "In 6 of 3" not in " ".join(about_the_file)
