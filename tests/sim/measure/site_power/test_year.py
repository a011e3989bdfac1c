"""Runs that give no figures per year, and the runs that they name instead."""

import re
from dataclasses import replace
from datetime import datetime, timedelta
from random import Random

import pytest

from nodes.util.documents import DocumentError
from sim.measure.site_power.power import over_sites, site_logs
from sim.measure.site_power.year import seasonal_inputs, year_of
from sim.report.run_files import read_run_files
from tests.sim.measure.planning import CAR, play, scenario

pytestmark = pytest.mark.slow

HEADER = "vehicle,days,out,back,kwh\n"
FILES = {
    "working.csv": f"{HEADER}1,Mo-Fr,07:00,10:00,20\n",
    "daily.csv": f"{HEADER}1,Mo-Su,07:00,10:00,20\n",
    "evening.csv": f"{HEADER}1,Mo-Su,07:00,23:00,20\n",
    "sunday.csv": f"{HEADER}1,Mo-Sa,07:00,10:00,20\n1,Su,07:00,10:00,19\n",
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


VAN = CAR | {"wanted_wh": 20_000, "stay_s": 14_400}
DEMANDS = {
    "weekdays": {"own_vehicles": {"count": 1, "returns": "Mo-Fr 10:00"}},
    "daily": {"own_vehicles": {"count": 1, "returns": "10:00"}},
    "saturdays": {"vehicles_per_h": {"Mo-Fr 10:00-11:00": 1, "Sa 10:00-11:00": 1.5}},
}


def yard(folder, demand, power, site=None, **options):
    """Return the report of a site. ``demand`` is one of ``DEMANDS``, or a timetable of ``FILES``."""
    site = (site or {}) | DEMANDS.get(demand, {"own_vehicles": {"duties": demand}})
    site["power"] = {"limit_w": 100_000, "prices": 0.3, "period_s": 900} | power
    return play(folder, site, FILES, **{"classes": [VAN if demand in DEMANDS else CAR]} | options)


@pytest.mark.parametrize(
    ("demand", "power", "days", "reason"),
    [
        ("working.csv", {"load": "steady.csv"}, 0.75, "Monday at 18:00"),
        ("working.csv", {"load": "office.csv"}, 5, "Saturday at 00:00"),
        ("weekdays", {"battery": BATTERY}, 1, "Saturday at 00:00"),
        ("saturdays", {"prices": "weekend.csv"}, 1, "Saturday at 10:00"),
        ("saturdays", {"schedule": {"Sa": 0}}, 1, "Saturday at 10:00"),
        ("saturdays", {"demand_charge_per_kw": 10}, 1, "Saturday at 10:00"),
        ("saturdays", {"limit_w": 10_000}, 1, "Saturday at 10:00"),
        ("saturdays", {"solar": "roof.csv"}, 1, "Saturday at 10:00"),
        ("working.csv", {}, 4, "Friday at 10:00"),
        ("evening.csv", {"limit_w": 2_000, "min_power_w": 0}, 1, "Tuesday at 23:00"),
        ("sunday.csv", {}, 6, "Sunday at 10:00"),
        ("daily.csv", {"schedule": {"00:00-24:00": 50_000, "Su 03:00-03:10": 49_000}}, 5, "Saturday at 10:00"),
        ("evening.csv", {"prices": "weekend.csv"}, 4, "Friday at 23:00"),
        ("working.csv", {"prices": "seasons.csv"}, 7, "other seasons"),
        ("dated.csv", {}, 14, "the timetable covers only a part"),
    ],
)
def test_a_run_without_a_year_names_a_run_that_has_one(tmp_path, demand, power, days, reason):
    report = yard(tmp_path, demand, power, days=days)
    (site,) = report.power
    assert (site.bill_per_year_minor, site.saving_per_year_minor) == (None, None)
    assert reason in site.why_no_year
    assert site.why_no_year in report.warnings
    named = re.search(r"time.start: (.*) and time.duration_s: (\d+)", site.why_no_year)
    (longer,) = yard(tmp_path, demand, power, start=named[1], days=int(named[2]) / 86_400).power
    assert longer.bill_per_year_minor > 0
    assert over_sites("bill_per_year_minor", [replace(longer, site="Other"), site]) is None


@pytest.mark.parametrize(
    ("demand", "power", "kwh_per_week"),
    [
        ("weekdays", {"prices": "weekend.csv"}, 100),
        ("weekdays", {"prices": "alike.csv"}, 100),
        ("weekdays", {"prices": "monday.csv", "repeats": ["prices"]}, 100),
        ("weekdays", {"load": "steady.csv", "battery": BATTERY}, 100 + 168 * 20),
        ("daily.csv", {"schedule": {"00:00-06:00": 50_000}}, 140),
    ],
)
def test_a_monday_stands_for_days_that_are_alike_or_empty(tmp_path, demand, power, kwh_per_week):
    (site,) = yard(tmp_path, demand, power).power
    assert site.bill_per_year_minor == pytest.approx(kwh_per_week * 30 * 365 / 7, abs=1)


def test_a_day_that_a_file_lacks_is_like_no_other(tmp_path):
    assert "Tuesday at 10:00" in yard(tmp_path, "weekdays", {"prices": "monday.csv"}).power[0].why_no_year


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
    (site,) = yard(tmp_path, "saturdays", {"demand_charge_per_kw": 10}, start="2026-06-06 00:00").power
    assert site.vehicles == 2
    assert site.bill_per_year_minor == pytest.approx(6.5 / 1.5 * 40 * 30 * 365 / 7 + 12 * 20 * 10_00, abs=1)


def test_a_quiet_day_is_scaled_to_a_busier_day(tmp_path):
    (site,) = yard(tmp_path, "saturdays", {}).power
    assert site.vehicles == 1
    assert site.bill_per_year_minor == pytest.approx(6.5 * 20 * 30 * 365 / 7, abs=1)


def test_a_battery_that_the_building_uses_up_needs_no_day_with_other_vehicles(tmp_path):
    report = yard(tmp_path, "saturdays", {"load": "steady.csv", "battery": BATTERY}, start="2026-06-06 00:00")
    assert report.power[0].bill_per_year_minor == pytest.approx((6.5 / 1.5 * 40 + 168 * 20) * 30 * 365 / 7, abs=1)


@pytest.mark.parametrize(("warm_up_h", "per_week"), [(0, [2.5, 2.5]), (24, [0, 5]), (40, [2.5, 2.5]), (48, [2.5, 2.5])])
def test_a_warm_up_is_left_out_unless_the_year_needs_its_hours(tmp_path, warm_up_h, per_week):
    yard(tmp_path, "weekdays", {}, days=2)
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
    (site,) = yard(tmp_path, "weekdays", {"limit_w": None}).power
    assert (site.bill_per_year_minor, site.saving_per_year_minor) == (round(100 * 30 * 365 / 7), None)


WEEKEND = {"energy": 0.6, "times": [{"from": "00:00", "until": "24:00", "days": "sat-sun", "energy": 0.59}]}
NIGHT = {"energy": 0.6, "times": [{"from": "22:00", "until": "06:00", "energy": 0.2}]}


@pytest.mark.parametrize(
    ("tariff", "kind", "reason"),
    [
        (NIGHT, {}, None),
        (WEEKEND, {}, "Saturday at 10:00"),
        ({"energy": 0.6, "groups": {"staff": "weekend"}}, {"group": "staff"}, "Saturday at 10:00"),
        (NIGHT, {"ready_by": "06:00"}, None),
        (NIGHT, {"ready_by": {"daily": "06:00", "Th": "07:00"}}, "Wednesday at 10:00"),
    ],
)
def test_tariffs_and_departures_make_kinds_of_days(tmp_path, tariff, kind, reason):
    van = CAR | {"wanted_wh": 20_000} | (kind if "ready_by" in kind else VAN | kind)
    (site,) = yard(tmp_path, "daily", {}, {"tariff": tariff}, classes=[van], tariffs={"weekend": WEEKEND}).power
    assert reason in site.why_no_year if reason else not site.why_no_year


@pytest.mark.parametrize(
    ("site", "arrivals", "has_year"),
    [
        ({}, {"08:00-18:00": 1}, True),
        ({}, {"Mo-Fr": 1}, False),
        ({"vehicles_per_day": {"Mo-Fr": 2}}, {"08:00-18:00": 1}, False),
    ],
)
def test_vehicles_that_count_by_time_need_each_day_with_other_arrivals(tmp_path, site, arrivals, has_year):
    fleet = {"vehicles": 3, "arrivals": arrivals, "classes": [VAN]}
    (found,) = play(tmp_path, site | {"power": {"prices": 0.3}}, fleet=fleet).power
    assert (found.bill_per_year_minor is not None) is has_year


def works(folder, power, kw_at, *, days=7, file_days=61, step_min=15, files=None):
    """Return a site whose building takes ``kw_at`` of each time, in a file from 1 June on."""
    times = [datetime(2026, 6, 1) + timedelta(minutes=at) for at in range(0, file_days * 1_440, step_min)]  # noqa: DTZ001 - a file's local times
    rows = "".join(f"{at:%Y-%m-%d %H:%M},{kw_at(at)}\n" for at in times)
    site = DEMANDS["daily"] | {
        "power": {"limit_w": 300_000, "prices": 0.3, "period_s": 900, "load": "works.csv"} | power
    }
    files = {"works.csv": f"time,power_kw\n{rows}"} | (files or {})
    return play(folder, site, files, days=days, classes=[VAN]).power[0]


def spike(kw, at="07-15 07:00"):
    """Return a load of 50 kW that has another value in one row."""
    return lambda time: kw if f"{time:%m-%d %H:%M}" == at else 50


YEARLY = {"demand_charge_per_kw": 100, "demand_charge_period": "year"}
MONTHLY = {"demand_charge_per_kw": 10}


@pytest.mark.parametrize(
    ("power", "kw_at", "words"),
    [
        (YEARLY, spike(60), "a year a peak of 60 kW for the demand charge, and the run has 50 kW"),
        (YEARLY, spike(55), "a peak of 55 kW"),  # under a tenth of the bill, but half of what the chargers add
        (MONTHLY, spike(60), "a month a peak of 60 kW"),
        (MONTHLY, spike(60, "06-03 07:00"), "a month a peak of 50 kW for the demand charge, and the run has 60 kW"),
    ],
)
def test_a_peak_that_the_run_misses_gives_no_year(tmp_path, power, kw_at, words):
    why = works(tmp_path, power, kw_at).why_no_year
    assert words in why
    assert f"time.start: 2026-06-01 00:00 and time.duration_s: {61 * 86_400}" in why
    assert works(tmp_path, power, kw_at, days=61).bill_per_year_minor


@pytest.mark.parametrize(
    ("power", "kw_at", "options"),
    [
        ({}, spike(150), {}),
        (YEARLY, spike(150, "06-03 07:00"), {}),
        (YEARLY, spike(52), {}),
        (MONTHLY, lambda at: round(Random(str(at)).gauss(50, 2), 1), {}),
        (MONTHLY, spike(150, "06-03 07:00"), {"days": 56}),
        (YEARLY, spike(80, "06-10 07:00"), {"step_min": 1, "file_days": 14}),  # 52 kW in its quarter of an hour
    ],
)
def test_peaks_that_hardly_change_the_bill_keep_the_year(tmp_path, power, kw_at, options):
    assert works(tmp_path, power, kw_at, **options).bill_per_year_minor


@pytest.mark.parametrize(("at", "has_year"), [("07-15 12:00", True), ("07-15 07:00", False)])
def test_a_peak_counts_less_the_solar_power_at_its_time(tmp_path, at, has_year):
    roof = {"roof.csv": "time,power_kw\n00:00,0\n10:00,30\n14:00,0\n"}
    site = works(tmp_path, YEARLY | {"solar": "roof.csv"}, spike(80, at), files=roof)
    assert (site.bill_per_year_minor is not None) is has_year


def test_a_log_without_peaks_stays_and_tariffs_still_gives_a_year(tmp_path):
    yard(tmp_path, "daily.csv", {"load": "steady.csv"} | MONTHLY)
    files = read_run_files(tmp_path / "run-0")
    (log,) = site_logs(files.scenario, files.power)
    del log.site["tariff_weekdays"]
    del log.site["file_hours"]["load"]["peaks"]
    log.site["returns"] = [entry[:2] for entry in log.site["returns"]]
    assert not year_of(log).gap


def test_a_run_of_the_whole_files_has_their_peak(tmp_path):
    """The hourly means of solar power hide the cloud that sets the peak."""
    roof = {"roof.csv": "time,power_kw\n00:00,0\n10:00,40\n12:00,0\n12:15,40\n14:00,0\n"}
    site = works(tmp_path, YEARLY | {"solar": "roof.csv"}, spike(90, "06-03 12:00"), file_days=7, files=roof)
    assert site.bill_per_year_minor
