"""Runs that give no figures per year, and the runs that they name instead."""

import re
from dataclasses import replace

import pytest

from nodes.documents import DocumentError
from sim.measure.power import over_sites, site_logs
from sim.measure.year import seasonal_inputs, year_of
from sim.report.run_files import read_run_files
from tests.sim.measure.planning import play, scenario

HEADER = "vehicle,days,out,back,kwh\n"
FILES = {
    "working.csv": f"{HEADER}1,Mo-Fr,07:00,10:00,20\n",
    "saturday.csv": f"{HEADER}1,Mo-Sa,07:00,10:00,20\n2,Sa,07:00,10:00,10\n",
    "dated.csv": "vehicle,date,out,back,kwh\n" + "".join(f"1,2026-06-0{day},07:00,10:00,20\n" for day in range(1, 6)),
    "steady.csv": "time,power_kw\n00:00,20\n",
    "office.csv": "time,power_kw\nMo 00:00,20\nSa 00:00,5\n",
    "roof.csv": "time,power_kw\n00:00,0\n10:00,5\n14:00,0\n",
    "weekend.csv": "time,price\nMo 00:00,0.3\nSa 00:00,0.1\n",
    "seasons.csv": "time,until,price\n2026-05-25 00:00,2026-06-01 00:00,0.1\n2026-06-01 00:00,2026-06-08 00:00,0.3\n",
    "alike.csv": "time,until,price\n2026-05-25 00:00,2026-06-01 00:00,0.29\n2026-06-01 00:00,2026-06-08 00:00,0.3\n",
    "monday.csv": "time,until,price\n2026-06-01 00:00,2026-06-02 00:00,0.3\n",
}
BATTERY = {"capacity_wh": 20_000, "max_power_w": 10_000}


def yard(folder, duties, power, **options):
    site = {"own_vehicles": {"duties": duties}, "power": {"limit_w": 100_000, "prices": 0.3, "period_s": 900} | power}
    return play(folder, site, FILES, **options)


@pytest.mark.parametrize(
    ("duties", "power", "days", "reason"),
    [
        ("working.csv", {"load": "steady.csv"}, 0.75, "Monday at 18:00"),
        ("working.csv", {"load": "office.csv"}, 5, "Saturday at 00:00"),
        ("working.csv", {"battery": BATTERY}, 1, "Saturday at 00:00"),
        ("saturday.csv", {"prices": "weekend.csv"}, 1, "Saturday at 10:00"),
        ("saturday.csv", {"schedule": {"Sa": 0}}, 1, "Saturday at 10:00"),
        ("saturday.csv", {"demand_charge_per_kw": 10}, 1, "Saturday at 10:00"),
        ("saturday.csv", {"limit_w": 10_000}, 1, "Saturday at 10:00"),
        ("saturday.csv", {"solar": "roof.csv"}, 1, "Saturday at 10:00"),
        ("working.csv", {"prices": "seasons.csv"}, 7, "other seasons"),
        ("dated.csv", {}, 14, "the timetable covers only a part"),
    ],
)
def test_a_run_without_a_year_names_a_run_that_has_one(tmp_path, duties, power, days, reason):
    report = yard(tmp_path, duties, power, days=days)
    (site,) = report.power
    assert (site.bill_per_year_minor, site.saving_per_year_minor) == (None, None)
    assert reason in site.why_no_year
    assert site.why_no_year in report.warnings
    named = re.search(r"time.start: (.*) and time.duration_s: (\d+)", site.why_no_year)
    (longer,) = yard(tmp_path, duties, power, start=named[1], days=int(named[2]) / 86_400).power
    assert longer.bill_per_year_minor > 0
    assert over_sites("bill_per_year_minor", [replace(longer, site="Other"), site]) is None


@pytest.mark.parametrize(
    ("duties", "power", "kwh_per_week"),
    [
        ("working.csv", {"prices": "weekend.csv"}, 100),
        ("working.csv", {"prices": "alike.csv"}, 100),
        ("working.csv", {"prices": "monday.csv", "repeats": ["prices"]}, 100),
        ("saturday.csv", {}, 130),
        ("working.csv", {"load": "steady.csv", "battery": BATTERY}, 100 + 168 * 20),
    ],
)
def test_a_monday_stands_for_days_that_are_alike_or_empty(tmp_path, duties, power, kwh_per_week):
    (site,) = yard(tmp_path, duties, power).power
    assert site.bill_per_year_minor == pytest.approx(kwh_per_week * 30 * 365 / 7, abs=1)


def test_a_day_that_a_file_lacks_is_like_no_other(tmp_path):
    assert "Tuesday at 10:00" in yard(tmp_path, "working.csv", {"prices": "monday.csv"}).power[0].why_no_year


def test_a_recorded_day_warns_that_it_stands_for_all_weekdays(tmp_path):
    report = play(tmp_path, {"power": {"prices": 0.3}}, stays=[("2026-06-01 10:00", "2026-06-01 12:00", 10)])
    assert any("all seven weekdays" in warning for warning in report.warnings)


def test_one_day_out_of_a_longer_recording_gives_no_year(tmp_path):
    stays = [("2026-06-01 10:00", "2026-06-01 12:00", 10), ("2026-06-06 10:00", "2026-06-06 12:00", 1)]
    replay = {"path": "stays.csv", "site": "Yard", "time_zone": "Europe/Berlin", "to": "2026-06-02 00:00"}
    (site,) = play(tmp_path, {"power": {"prices": 0.3}}, stays=stays, fleet={"replay": replay}).power
    assert site.bill_per_year_minor is None
    assert "needs fleet.replay.to set to 2026-06-08T00:00:00+02:00" in site.why_no_year
    (site,) = play(tmp_path, {"power": {"prices": 0.3}}, stays=stays, fleet={"replay": replay}, days=7).power
    assert "needs fleet.replay.to" in site.why_no_year


@pytest.mark.parametrize(("days", "bill_minor"), [(7, round(20 * 30 * 365 / 7)), (14, None)])
def test_empty_days_after_a_recording_do_not_dilute_the_year(tmp_path, days, bill_minor):
    stays = [("2026-06-01 10:00", "2026-06-01 12:00", 10), ("2026-06-05 10:00", "2026-06-05 12:00", 10)]
    (site,) = play(tmp_path, {"power": {"prices": 0.3}}, stays=stays, days=days).power
    assert site.bill_per_year_minor == bill_minor


@pytest.mark.parametrize(("more", "has_year"), [({}, True), ({"battery": BATTERY}, False)])
def test_a_mean_week_gives_a_year_only_without_a_battery(tmp_path, more, has_year):
    rows = [f"2026-06-{day + 1:02} {hour:02}:00,{(20, 10, 30)[day // 7]}" for day in range(21) for hour in range(24)]
    site = {"vehicles_per_day": 1, "power": {"prices": 0.3, "limit_w": 90_000, "load": "weeks.csv"} | more}
    (found,) = play(tmp_path, site, {"weeks.csv": "\n".join(["time,kW", *rows])}, days=7).power
    assert (found.bill_per_year_minor is not None) is has_year


@pytest.mark.parametrize(("power_kw", "words"), [(20, "adds 960"), (0, "it has 1 gap")])
def test_a_long_gap_names_the_key_that_bridges_it(tmp_path, power_kw, words):
    rows = [f"2026-06-0{day} {hour:02}:00,{power_kw}" for day in (1, 4, 5) for hour in range(24)]

    def play_with(**keys):
        site = {"vehicles_per_day": 1, "power": {"limit_w": 90_000, "load": {"file": "gap.csv"} | keys}}
        return play(tmp_path, site, {"gap.csv": "\n".join(["time,kW", *rows])}, days=4)

    with pytest.raises(DocumentError, match="gap_s_max: 176400"):
        play_with()
    assert words in str(play_with(gap_s_max=176_400).warnings)


def test_the_busiest_day_has_the_peak_of_quieter_days(tmp_path):
    (site,) = yard(tmp_path, "saturday.csv", {"demand_charge_per_kw": 10}, start="2026-06-06 00:00").power
    assert site.bill_per_year_minor == pytest.approx(130 * 30 * 365 / 7 + 12 * 20 * 10_00, abs=1)


def test_a_battery_that_the_building_uses_up_needs_no_day_with_other_vehicles(tmp_path):
    report = yard(tmp_path, "saturday.csv", {"load": "steady.csv", "battery": BATTERY}, start="2026-06-06 00:00")
    assert report.power[0].bill_per_year_minor == pytest.approx((130 + 168 * 20) * 30 * 365 / 7, abs=1)


@pytest.mark.parametrize(("warm_up_h", "per_week"), [(0, [2.5, 2.5]), (24, [0, 5]), (40, [2.5, 2.5]), (48, [2.5, 2.5])])
def test_a_warm_up_is_left_out_unless_the_year_needs_its_hours(tmp_path, warm_up_h, per_week):
    yard(tmp_path, "working.csv", {}, days=2)
    files = read_run_files(tmp_path / "run-0")
    (log,) = site_logs(files.scenario, files.power)
    year = year_of(log, warm_up_h * 3_600)
    assert [year.weight_of(visit) * 7 / 365 for visit in log.visits] == pytest.approx(per_week)
    assert year.weight_of(log.visits[1] | {"plugged_s": None}) == 0
    assert year.counts(50 * 3_600) is bool(per_week[0])


@pytest.mark.parametrize(("days", "names"), [(7, ["prices"]), (365, [])])
def test_only_a_shorter_run_takes_its_files_for_all_seasons(tmp_path, days, names):
    site = {"vehicles_per_day": 1, "power": {"prices": "weekend.csv"}}
    described = scenario(tmp_path, site, FILES, days=days).scenario
    assert seasonal_inputs(described, described.network.sites[0].power) == names
    assert seasonal_inputs(described, None) == []


def test_a_site_without_a_limit_has_a_bill_per_year_and_no_saving(tmp_path):
    (site,) = yard(tmp_path, "working.csv", {"limit_w": None}).power
    assert (site.bill_per_year_minor, site.saving_per_year_minor) == (round(100 * 30 * 365 / 7), None)
