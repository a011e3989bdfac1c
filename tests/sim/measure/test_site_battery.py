"""A stationary battery's plans, what the report says of them, and their audit."""

import sys
from dataclasses import replace

import pytest

from sim.measure.site_power.balance import battery, figures, storage
from sim.measure.site_power.power import sites_power
from sim.records.power_log import read_power_log
from sim.report.site_power.balance import figure_rows, sentences, table
from tests.sim.measure.planning import CAR, play, report_of, scenario

pytestmark = pytest.mark.slow

FILES = {
    "peak.csv": "time,power_kw\n00:00,20\n08:00,100\n11:00,20\n",
    "flat.csv": "time,power_kw\n00:00,50\n",
    "roof.csv": "time,power_kw\n00:00,0\n11:00,60\n14:00,0\n",
    "rates.csv": "time,price\n06:00,0.40\n22:00,0.10\n",
}
BATTERY = {"capacity_wh": 200_000, "max_power_w": 100_000, "efficiency": 0.81}
HALL = {"limit_w": 150_000, "load": "peak.csv", "prices": 0.2, "battery": BATTERY}
SHAVING = HALL | {"demand_charge_per_kw": 15}


def hall(folder, power, files=FILES, **options):
    """Return the report of a building with a battery, where one car takes 1 kWh."""
    day = options.get("start", "2026-06-01")[:10]
    return play(folder, {"power": power}, files, stays=[(f"{day} 20:00", f"{day} 21:00", 1)], **options)


def saved_minor(site):
    return site.balance.battery.bill_without.total_minor - site.balance.bill.total_minor


def share_of_optimum(site):
    use = site.balance.battery
    return saved_minor(site) / (use.bill_without.total_minor - use.optimum_minor)


def test_it_buys_at_night_for_the_day(tmp_path):
    report = hall(tmp_path, HALL | {"prices": "rates.csv"})
    (site,) = report.power
    assert saved_minor(site) == pytest.approx(180 * 40 - 200 / 0.9 * 10, abs=1)
    assert ["Battery's saving per year", "EUR 18,169"] in figure_rows(site)
    assert any("exact load, sun and prices of that day and the next" in note.text for note in report.notes)


def test_it_rests_where_there_is_nothing_to_gain(tmp_path):
    (site,) = hall(tmp_path, HALL, days=3).power
    assert (site.balance.battery.given_wh, saved_minor(site)) == (0, 0)


@pytest.mark.parametrize("hour", ["00", "09", "11"])
def test_the_starting_hour_does_not_decide_the_peak(tmp_path, hour):
    report = hall(tmp_path, SHAVING, start=f"2026-06-01 {hour}:00", days=3)
    (site,) = report.power
    assert site.balance.bill.peaks_w == {"2026-06": pytest.approx(100_000 - 180_000 / 3, abs=5)}
    assert site.balance.battery.stored_wh >= site.balance.battery.start_wh
    header, rows = table(site)
    peaks = dict(zip(header, next(row for row in rows if row[0] == "Peak of 15 minutes"), strict=True))
    assert (peaks["As simulated"], peaks["Without battery"]) == ("40 kW", "100 kW")
    assert report.balance_problems == []


def test_a_run_that_starts_in_the_buildings_peak_keeps_the_connection(tmp_path):
    assert hall(tmp_path, HALL | {"limit_w": 60_000}, start="2026-06-01 09:00").power[0].overload_w == 0


def test_a_long_day_spoils_only_its_own_month(tmp_path):
    rows = ["2026-06-28 00:00,30", "2026-06-29 04:00,110", "2026-06-29 20:00,30"]
    rows += [f"2026-07-0{day} {time}" for day in (1, 2, 3) for time in ("08:00,100", "11:00,30")]
    files = {"peak.csv": "\n".join(["time,power_kw", *rows, "2026-07-05 00:00,30\n"])}
    (site,) = hall(tmp_path, SHAVING, files, start="2026-06-29 00:00", days=4).power
    assert site.balance.bill.peaks_w["2026-06"] > 98_000
    assert site.balance.bill.peaks_w["2026-07"] < 41_000


def test_it_pays_for_a_higher_peak_that_only_many_cheap_nights_earn_back(tmp_path):
    power = SHAVING | {"load": "flat.csv", "prices": "rates.csv"}
    (site,) = hall(tmp_path, power, start="2026-06-15 13:00", days=16).power
    assert site.balance.bill.peaks_w["2026-06"] > 70_000
    assert share_of_optimum(site) > 0.98


@pytest.mark.parametrize(("limit_w", "is_said"), [(70_000, True), (250_000, False)])
def test_the_report_says_when_the_saving_assumes_a_larger_connection(tmp_path, limit_w, is_said):
    (site,) = hall(tmp_path, SHAVING | {"limit_w": limit_w}).power
    assert ("Run the scenario without the battery" in " ".join(sentences(site))) is is_said


def test_a_higher_bill_is_explained_without_a_year(tmp_path):
    (site,) = hall(tmp_path, HALL | {"limit_w": 60_000}).power
    use = replace(site.balance.battery, saving_per_year_minor=None)
    site = replace(site, balance=replace(site.balance, battery=use))
    assert "The battery raises the bill" in " ".join(sentences(site))


def test_the_report_says_when_the_connection_makes_it_dearer(tmp_path):
    report = hall(tmp_path, HALL | {"limit_w": 60_000})
    assert "The battery raises the bill, because the building or" in " ".join(sentences(report.power[0]))
    assert (report.verdict, report.power[0].balance.battery.reserve_share) == ("PASS", pytest.approx(2 / 3, abs=0.001))


@pytest.mark.parametrize(("leaves", "is_used"), [("23:00", False), ("12:00", True)])
def test_parked_vehicles_get_its_power_only_if_they_need_it(tmp_path, leaves, is_used):
    power = {"limit_w": 20_000, "prices": 0.2, "battery": BATTERY}
    stays = [("2026-06-01 10:00", f"2026-06-01 {leaves}", 15)] * 4
    (site,) = play(tmp_path, {"power": power}, stays=stays).power
    assert (site.satisfied, site.battery_losses_wh > 0) == (4, is_used)


def test_a_weak_battery_helps_parked_vehicles_early_enough(tmp_path):
    power = {"limit_w": 10_000, "min_power_w": 0, "battery": BATTERY | {"max_power_w": 3_000}}
    (site,) = play(tmp_path, {"power": power}, stays=[("2026-06-01 10:00", "2026-06-01 15:00", 15)] * 4).power
    assert site.satisfied == 4


def test_without_prices_there_is_no_saving_and_no_optimum(tmp_path):
    (site,) = hall(tmp_path, HALL | {"prices": None}).power
    assert (site.saving_per_year_minor, site.balance.battery.optimum_minor) == (None, None)


def test_a_site_that_buys_nothing_saves_the_whole_uncontrolled_bill(tmp_path):
    power = {"limit_w": 50_000, "solar": "roof.csv", "prices": 0.2, "battery": BATTERY}
    (site,) = hall(tmp_path, power).power
    assert (site.grid_energy_wh, site.saving_per_year_minor) == (0, 365 * 20)


def test_its_losses_are_a_negative_saving_where_uncontrolled_charging_is_free(tmp_path):
    files = {"rates.csv": "time,price\n00:00,0.2\n10:00,0\n12:00,0.2\n"}
    power = {"limit_w": 10_000, "prices": "rates.csv", "battery": BATTERY}
    (site,) = play(tmp_path, {"power": power}, files, stays=[("2026-06-01 10:00", "2026-06-01 12:00", 15)] * 2).power
    assert site.balance.uncontrolled_bill.total_minor == 0
    assert site.saving_per_year_minor < 0


def test_a_warm_up_as_long_as_the_run_leaves_no_saving(tmp_path):
    loaded = scenario(tmp_path, {"power": SHAVING}, FILES, stays=[("2026-06-01 20:00", "2026-06-01 21:00", 1)])
    report_of(tmp_path, loaded)
    records = read_power_log(tmp_path / "run-0" / "power.jsonl")
    assert sites_power(loaded.scenario, records, from_s=86_400)[0].saving_per_year_minor is None


def test_without_a_solver_it_shaves_peaks_and_stores_the_sun(tmp_path, monkeypatch):
    monkeypatch.setitem(sys.modules, "highspy", None)
    report = hall(tmp_path, SHAVING | {"solar": "roof.csv"}, start="2026-06-01 09:00", days=2)
    (site,) = report.power
    assert (site.grid_peak_w, site.fed_in_wh) == (pytest.approx(40_000, abs=200), 0)
    assert (site.balance.battery.control, report.balance_problems) == ("rule", [])
    assert any("a simple rule" in note.text and "HiGHS" in note.text for note in report.notes)


def test_a_rule_that_would_cost_more_is_not_followed(tmp_path, monkeypatch):
    monkeypatch.setitem(sys.modules, "highspy", None)
    (site,) = hall(tmp_path, HALL | {"solar": "roof.csv", "feed_in_per_kwh": 0.3}).power
    assert (site.balance.battery.control, saved_minor(site)) == ("limit", 0)
    assert "The battery did only what the connection's limit needs" in " ".join(sentences(site))


def test_the_audit_follows_a_battery_that_supplies_vehicles_which_slow_down(tmp_path):
    site = {
        "chargers": {"count": 2, "max_power_w": 100_000, "connector": "CCS2"},
        "vehicles_per_day": 8,
        "power": {"limit_w": 250_000, "prices": "rates.csv", "battery": BATTERY},
    }
    report = play(tmp_path, site, FILES, days=2, classes=[{"name": CAR["name"]}])
    assert report.balance_problems == []
    assert share_of_optimum(report.power[0]) > 0.9


def test_the_audit_finds_a_battery_that_raises_the_bill(tmp_path, monkeypatch):
    def cycling(control, held, wanted_w):
        return right(control, held, [20_000.0 if at < 8 else -20_000.0 for at in range(len(wanted_w))])

    right = battery._operation
    monkeypatch.setattr(battery, "_operation", cycling)
    monkeypatch.setattr(battery, "_by_plan", battery._by_rule)
    (problem,) = hall(tmp_path, HALL).balance_problems
    assert "the battery raises the bill from 144.20 to 145.72" in problem


def test_the_audit_finds_a_battery_that_exceeds_its_power(tmp_path, monkeypatch):
    def stronger(meter, described):
        return storage.Storage(meter, described.model_copy(update={"max_power_w": 100_000}))

    monkeypatch.setattr(battery, "Storage", stronger)
    problems = hall(tmp_path, SHAVING | {"battery": BATTERY | {"max_power_w": 50_000}}).balance_problems
    assert "at -60,000 W, which it can't" in problems[0]


def test_the_audit_finds_a_peak_that_the_run_does_not_show(tmp_path, monkeypatch):
    right = figures.Meter.bill
    monkeypatch.setattr(figures.Meter, "bill", lambda *given: replace(right(*given), peaks_w={"2026-06": 60_000}))
    with_it, without_it = hall(tmp_path, SHAVING).balance_problems
    assert "the peak with the battery is given as 60,000 W, but is" in with_it
    assert "the peak without the battery is given as 60,000 W, but is 100,000 W" in without_it


def test_the_audit_finds_a_battery_that_gives_what_it_never_got(tmp_path, monkeypatch):
    def only_giving(*given):
        powers_w, stored_wh = right(*given)
        return [min(0.0, power_w) for power_w in powers_w], stored_wh

    right = storage.Storage.follow
    monkeypatch.setattr(storage.Storage, "follow", only_giving)
    problems = " ".join(hall(tmp_path, SHAVING).balance_problems)
    assert "which it can't" in problems
    assert "of what it started with" in problems


def test_vehicles_leave_in_the_battery_what_the_building_will_need(tmp_path):
    files = {"house.csv": "time,power_kw\n00:00,5\n18:00,30\n19:00,5\n"}
    battery = {"capacity_wh": 18_000, "max_power_w": 20_000, "efficiency": 0.81}
    site = {"power": {"limit_w": 20_000, "load": "house.csv", "battery": battery}}
    report = play(tmp_path, site, files, stays=[("2026-06-01 15:00", "2026-06-01 18:00", 30)] * 3)
    (found,) = report.power
    assert (found.overload_w, report.balance_problems) == (0, [])
    # The connection leaves 45 kWh, and the battery gives 16.2, of which the building takes 10.
    assert 48_000 < found.energy_wh <= 51_200
