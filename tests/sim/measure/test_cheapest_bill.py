"""The scheduler cheapest with a demand charge, and where vehicles wait for a charger."""

import pytest

from tests.sim.measure.planning import CAR, play

pytestmark = pytest.mark.slow

CHEAPEST = {"limit_w": 50_000, "scheduler": "cheapest", "knows_departures": True, "period_s": 900}
RATES = {"rates.csv": "time,price\n00:00,0.10\n05:00,0.40\n"}


def night(day="2026-06-01", following="2026-06-02", kwh=20):
    """Return four vans that stay for twelve hours."""
    return [(f"{day} 18:00", f"{following} 06:00", kwh)] * 4


@pytest.mark.parametrize(("per_kw", "least_w"), [(100, 80_000 / 12), (10, 80_000 / 5)])
def test_the_demand_charge_is_weighed_against_cheap_hours(tmp_path, per_kw, least_w):
    """One more kW saves 1.50 in the night, and the run's two days bear a fifteenth of its monthly charge."""
    power = CHEAPEST | {"prices": "rates.csv", "demand_charge_per_kw": per_kw}
    (site,) = play(tmp_path, {"power": power}, RATES, stays=night(), days=2).power
    assert site.satisfied == 4
    assert least_w - 1 <= site.peak_15min_w < 1.1 * least_w


def test_energy_comes_before_any_demand_charge(tmp_path):
    power = CHEAPEST | {"prices": 0.2, "demand_charge_per_kw": 10_000}
    (site,) = play(tmp_path, {"power": power}, stays=[("2026-06-01 18:00", "2026-06-01 20:00", 20)] * 4).power
    assert (site.satisfied, site.peak_w) == (4, 40_000)


def test_a_peak_that_the_building_has_set_is_free_until_the_month_ends(tmp_path):
    hall = "time,power_kw\n2026-06-29 00:00,0\n2026-06-29 10:00,30\n2026-06-29 11:00,0\n2026-07-04 00:00,0\n"
    power = CHEAPEST | {"prices": "rates.csv", "load": "hall.csv", "demand_charge_per_kw": 100}
    stays = night("2026-06-29", "2026-06-30") + night("2026-07-01", "2026-07-02")
    report = play(tmp_path, {"power": power}, RATES | {"hall.csv": hall}, stays=stays, start="2026-06-29 00:00", days=4)
    (site,) = report.power
    assert site.balance.bill.peaks_w == {"2026-06": 30_000, "2026-07": pytest.approx(7_000, abs=400)}
    assert site.energy_cost_minor < 80 * 10 + 80 * 30, "June's vans charge only in the cheap hours"


def test_no_room_is_kept_for_more_vans_than_there_are_chargers(tmp_path):
    site = {
        "own_vehicles": {"count": 4, "returns": "16:00-19:00"},
        "power": CHEAPEST | {"limit_w": 25_000, "prices": 0.2, "demand_charge_per_kw": 15},
    }
    van = CAR | {"ready_by": "06:00", "daily_wh": 40_000}
    (found,) = play(tmp_path, site, days=3, classes=[van]).power
    assert found.satisfied == found.vehicles
    assert found.peak_15min_w < 16_000


def test_a_van_that_another_waits_for_is_not_delayed(tmp_path):
    files = RATES | {"duties.csv": "vehicle,out,back,kwh\nA,06:00,18:00,50\nB,06:00,18:05,50\n"}
    site = {
        "chargers": {"count": 1, "max_power_w": 10_000},
        "own_vehicles": {"duties": "duties.csv"},
        "power": CHEAPEST | {"prices": "rates.csv"},
    }
    (found,) = play(tmp_path, site, files, days=3, classes=[CAR | {"leaves_when_full": True}]).power
    assert (found.satisfied, found.optimum_share) == (found.vehicles, None)
    assert "waited for a charger" in found.optimum.note
