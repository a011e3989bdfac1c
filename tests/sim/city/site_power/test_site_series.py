"""Files of prices, load and solar power whose days are repeated over a run."""

from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from nodes.sites.optimum import value_at
from nodes.util.documents import DocumentError
from sim.fleet.fleet import Fleet
from sim.scenario.load import load_scenario
from tests.sim.measure.planning import scenario

BERLIN = ZoneInfo("Europe/Berlin")


def curve(folder, key, text, start, days, **power):
    """Return a function from a local time to the file's value in the run, and the warnings."""
    site = {"vehicles_per_day": 1, "power": {"limit_w": 900_000, key: "file.csv"} | power}
    city = Fleet(scenario(folder, site, {"file.csv": text}, start=start, days=days).scenario).city
    found = city.power_sites[0]
    steps = found.prices if key == "prices" else [(found.start_s + at_s, watts) for at_s, watts in found.curves[key]]
    return lambda time: value_at(steps, datetime.fromisoformat(time).replace(tzinfo=BERLIN).timestamp()), city.warnings


def hourly(header, first, hours, value):
    times = (datetime.fromisoformat(first) + timedelta(hours=n) for n in range(hours))
    return "\n".join([header, *(f"{at:%Y-%m-%d %H:%M},{value(at)}" for at in times)])


def test_a_day_and_night_rate_follows_the_clock_across_its_change(tmp_path):
    at, warnings = curve(tmp_path, "prices", "time,price\n06:00,0.3\n22:00,0.1\n", "2026-03-28 00:00", 3)
    assert [at(f"2026-03-{day} {time}") for day in (28, 30) for time in ("05:59", "06:00", "22:00")] == [
        0.1,
        0.3,
        0.1,
    ] * 2
    assert warnings == []


@pytest.mark.parametrize(
    "text",
    [
        "time,power_kw\nMo-Fr 08:00,30\nMo-Fr 18:00,5\n",
        "Tag;Uhrzeit;kW\nMo-Fr;08:00;30\nMo-Fr;18:00;5\nSonntag;00:00;5\n",
    ],
)
def test_a_typical_week_keeps_its_weekdays(tmp_path, text):
    at, _ = curve(tmp_path, "load", text, "2026-06-03 00:00", 14)
    assert [at(f"2026-06-{day:02} 12:00") for day in (5, 6, 7, 8)] == [30_000, 5_000, 5_000, 30_000]
    assert at("2026-06-08 07:00") == 5_000


def test_the_export_of_a_week_is_repeated_only_on_request(tmp_path):
    text = hourly("time,power_kw", "2025-01-08", 168, lambda at: 1 + at.weekday())
    with pytest.raises(DocumentError, match=r"set power\.repeats: \[load\]"):
        curve(tmp_path, "load", text, "2026-06-01 00:00", 14)
    at, _ = curve(tmp_path, "load", text, "2026-06-01 00:00", 14, repeats=["load"])
    assert [at(f"2026-06-{day:02} 12:00") for day in range(1, 15)] == [1_000 * day for day in range(1, 8)] * 2


@pytest.mark.slow
def test_a_year_of_sun_serves_any_year_by_date_and_a_year_of_load_by_weekday(tmp_path):
    text = hourly("time_utc,power_kw", "2023-01-01", 8_760, lambda at: at.timetuple().tm_yday * (at.hour == 11))
    sun, warnings = curve(tmp_path, "solar", text, "2026-01-01 00:00", 200)
    assert (sun("2026-01-10 12:30"), sun("2026-07-01 13:30"), sun("2026-07-01 12:30")) == (10_000, 182_000, 0)
    assert "the values of its time of year" in warnings[0]
    load, _ = curve(tmp_path, "load", text, "2026-01-01 00:00", 20)
    assert load("2026-01-12 12:30") == 9_000, "both are Mondays"


def test_missing_rows_of_a_meter_are_named(tmp_path):
    rows = hourly("time_utc,kWh", "2026-05-31", 72, lambda _: 2).splitlines()
    at, warnings = curve(tmp_path, "load", "\n".join(rows[:31] + rows[34:]), "2026-06-01 00:00", 1)
    assert at("2026-06-01 09:00") == 2_000
    assert "1 gap of 3 h in all, the first at 2026-06-01 08:00" in warnings[0]


def yard(folder, power):
    path = folder / "yard.yaml"
    head = "name: yard\ntime: {start: 2026-06-01 00:00, time_zone: UTC, duration_s: 86400}\nnetwork:\n  sites:\n"
    path.write_text(
        head
        + f"  - name: Yard\n    chargers: 1\n    vehicles_per_day: 1\n    power:\n      limit_w: 50000\n      {power}\n"
    )
    return path


def watts_of(path, key, *changes):
    site = Fleet(load_scenario(path, list(changes)).scenario).city.power_sites[0]
    return {watts for _, watts in site.curves[key]}


def test_the_lines_of_a_refusal_can_be_pasted_into_the_scenario(tmp_path):
    (tmp_path / "meter.csv").write_text(hourly("time,Verbrauch", "2026-05-31", 72, lambda _: 2))
    with pytest.raises(DocumentError, match="power or energy") as refusal:
        watts_of(yard(tmp_path, "load: meter.csv"), "load")
    pasted = "\n".join(str(refusal.value).splitlines()[2:])
    assert watts_of(yard(tmp_path, pasted), "load") == {2_000}


@pytest.mark.parametrize(("solar", "change"), [("roof.csv", "scale=3"), ("{file: roof.csv, file_kwp: 10}", "kwp=30")])
def test_the_size_of_a_roof_can_be_set(tmp_path, solar, change):
    (tmp_path / "roof.csv").write_text("time,power_kw\n00:00,0\n10:00,8\n14:00,0\n")
    assert watts_of(yard(tmp_path, f"solar: {solar}"), "solar", f"network.sites.0.power.solar.{change}") == {0, 24_000}


@pytest.mark.parametrize("key", ["load", "solar"])
def test_less_than_a_kilowatt_is_taken_if_the_unit_is_certain(tmp_path, key):
    at, _ = curve(tmp_path, key, "time,power_kw\n00:00,0\n10:00,0.76\n14:00,0\n", "2026-06-01 00:00", 1)
    assert at("2026-06-01 12:00") == 760


@pytest.mark.parametrize("has_night_rows", [True, False])
def test_solar_power_without_values_at_night_is_dark_at_night(tmp_path, has_night_rows):
    text = hourly("time,PV (kWh)", "2026-06-15", 72, lambda at: 10 if 6 <= at.hour <= 18 else "")
    rows = [row for row in text.splitlines() if has_night_rows or not row.endswith(",")]
    at, _ = curve(tmp_path, "solar", "\n".join(rows), "2026-06-15 00:00", 3)
    assert [at(f"2026-06-15 {time}") for time in ("03:00", "18:30", "19:30")] == [0, 10_000, 0]
