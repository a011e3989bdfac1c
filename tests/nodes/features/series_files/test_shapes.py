"""Every table of times and numbers can be described with keys, and the advice of a refusal keeps the whole load."""

import json
import re
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
import yaml

from nodes.features.series_files.layouts import LOAD, PRICE
from nodes.features.series_files.reader import read_series
from nodes.features.series_files.recognition import UncertainFileError
from nodes.features.series_files.series_file import SeriesFile
from nodes.util.documents import DocumentError

FIRST = datetime(2026, 6, 1)  # noqa: DTZ001 - by the site's clocks
LISBON = ZoneInfo("Europe/Lisbon")


def table(header, cells, minutes=15, rows=96, pattern="%Y-%m-%d %H:%M,"):
    """Return a day of rows. ``cells`` gets the number of the row."""
    lines = (f"{FIRST + timedelta(minutes=minutes * row):{pattern}}{cells(row)}\n" for row in range(rows))
    return header + "\n" * bool(header) + "".join(lines)


@pytest.fixture
def read_as(tmp_path):
    def read(text, zone=UTC, quantity=LOAD, **keys):
        (tmp_path / "meter").write_text(text)
        return read_series(SeriesFile(**keys | {"file": str(tmp_path / "meter")}), zone, quantity)

    return read


@pytest.fixture
def as_advised(read_as):
    def read(text, **options):
        with pytest.raises(UncertainFileError) as refusal:
            read_as(text, **options)
        (keys,) = yaml.safe_load(re.search(r"(?m)^(load|prices): .*", str(refusal.value))[0]).values()
        return read_as(text, **options, **keys)

    return read


def kwh(series):
    return pytest.approx(sum(entry.value * (entry.until_s - entry.from_s) for entry in series.entries) / 3_600_000)


@pytest.mark.parametrize(
    ("header", "cells"),
    [
        ("time,Import T1 kWh,Import T2 kWh,Export T1 kWh", lambda row: "3,0,1" if row % 2 else "0,3,1"),
        ("time,levering_normaal,levering_laag", lambda row: "3," if row % 2 else ",3"),
        ("time,Power L1 (kW),Power L2 (kW),Power L3 (kW)", lambda _: "5,4,3"),
        ("time,Power L1 (kW),Power L2 (kW),Power L3 (kW),Power total (kW)", lambda _: "5,4,3,12"),
        ("time,1.8.1 (kWh),1.8.2 (kWh),2.8.1 (kWh)", lambda row: f"{1 + row % 2},{2 - row % 2},0"),
    ],
)
def test_the_advice_keeps_all_rates_and_phases_once(as_advised, header, cells):
    assert kwh(as_advised(table(header, cells))) == 288


def test_a_refusal_lists_each_candidate_with_its_total(read_as):
    with pytest.raises(UncertainFileError, match=r'column: "Import T2 kWh".*\n#   gives 192\.000 kWh'):
        read_as(table("time,Import T1 kWh,Import T2 kWh", lambda _: "1,2"))


def test_splitting_a_column_in_two_changes_nothing(read_as):
    whole = read_as(table("time,kWh", lambda row: row % 7 + row % 3))
    halves = table("time,a,b", lambda row: f"{row % 7},{row % 3}")
    split = read_as(halves, column="a", plus=["b"], unit="kWh", running_total=False)
    assert split.entries == whole.entries


def test_the_export_register_is_subtracted_from_the_import_register(read_as):
    text = table("time,in,out", lambda row: f"{1000 + 2 * min(row, 4)},{500 + 3 * max(0, row - 4)}", rows=9)
    series = read_as(text, column="in", minus=["out"], unit="kWh", running_total=True)
    assert [entry.value for entry in series.entries] == [8_000] * 4 + [-12_000] * 4


def test_a_subtracted_column_does_not_fill_a_gap_in_the_main_column(read_as):
    text = table("time,in,out", lambda row: ",1" if row == 10 else "5,1")
    series = read_as(text, column="in", minus=["out"], unit="kW")
    assert [entry.value for entry in series.entries] == [4_000] * 95


def test_a_load_below_zero_is_read_only_if_the_user_says_so(as_advised):
    series = as_advised(table("time,Grid power (kW)", lambda row: 6 if row < 48 else -2))
    assert (series.file.signed, kwh(series)) == (True, 48)


@pytest.mark.parametrize(
    ("text", "keys"),
    [
        (table("time,kW", lambda row: "NaN" if row == 95 else 12 + 12 * (row == 0)), {}),
        (table("time,kW", lambda row: "err" if row == 95 else 12 + 12 * (row == 0)), {"missing": ["err"]}),
        (table("time,kW", lambda _: 12) + "Exported by the portal,3\n", {}),
        (table("time,kW", lambda _: 12) + "2026-06-05 09:41,1152\n", {"footer_rows": 1}),
        (table("", lambda _: "3,0", pattern="%d.%m.%Y;%H:%M;"), {"unit": "kWh"}),
        ("Meter,Hall\n" + table("", lambda _: 3), {"unit": "kWh", "header_line": 0}),
        (table("time,Value,Status,Value,Status", lambda _: "9,ok,3,ok"), {"unit": "kWh", "column": 4}),
        (table("time;kW", lambda _: 12, pattern="%d. Juni %Y %H:%M;"), {}),
        (table("time;kW", lambda _: 12, pattern="%d de junho de %Y %H:%M;"), {}),
        (table("time;kW", lambda _: 12, pattern="%d-Jun-%y %H:%M;"), {}),
        ("Day," + ",".join(f"{hour:02}:00" for hour in range(24)) + "\n2026-06-01" + ",12" * 24, {"unit": "kWh"}),
        ("200,E1,KWH,30\n300,20260601" + ",6" * 48 + ",A\n900\n", {"unit": "kWh"}),
        (
            "Day," + ",".join(f"h{hour}" for hour in range(24)) + "\n2026-06-01" + ",12" * 24,
            {"unit": "kW", "day_columns": [2, 25]},
        ),
    ],
    ids=range(13),
)
def test_a_table_of_any_shape_is_read(read_as, text, keys):
    assert kwh(read_as(text, **keys)) == 288


def test_the_rows_of_json_are_found_by_their_path(read_as):
    rows = [{"date": f"2026-06-01 {hour:02}:00:00 CEST+0200", "value": 12_000} for hour in range(24)]
    assert kwh(read_as(json.dumps({"energy": {"unit": "Wh", "values": rows}}))) == 288
    both = json.dumps({"unit": "Wh", "bought": rows, "sold": rows[:3]})
    with pytest.raises(DocumentError, match=r"set records .* 'bought', 'sold'"):
        read_as(both)
    assert kwh(read_as(both, records="sold")) == 36


def test_green_button_readings_have_the_unit_of_their_type(read_as):
    reading = "<IntervalReading><timePeriod><duration>3600</duration><start>{}</start></timePeriod><value>12</value></IntervalReading>"
    readings = "".join(reading.format(1_780_272_000 + 3_600 * hour) for hour in range(24))
    reading_type = "<ReadingType><powerOfTenMultiplier>3</powerOfTenMultiplier><uom>72</uom></ReadingType>"
    entries = f"<entry>{reading_type}</entry><entry><IntervalBlock>{readings}</IntervalBlock></entry>"
    assert kwh(read_as(f'<feed xmlns="http://www.w3.org/2005/Atom">{entries}</feed>')) == 288


def test_the_hour_that_autumn_repeats_may_be_sorted_by_the_clock(read_as):
    first = datetime(2026, 10, 24, 23, tzinfo=UTC)
    ends = [(first + timedelta(minutes=15 * number)).astimezone(LISBON) for number in range(1, 101)]
    rows = sorted(f"{end:%Y-%m-%d %H:%M},{100 + number}" for number, end in enumerate(ends))
    series = read_as("\n".join(["end,kW", *rows]), LISBON)
    assert [entry.value for entry in series.entries] == [1000 * (100 + number) for number in range(100)]


def test_a_coarse_register_has_no_invented_peak_and_keeps_its_energy(read_as):
    text = table("time,kWh", lambda row: 52_000 + row // 30, minutes=1, rows=1_441)
    series = read_as(text, running_total=True)
    assert [entry.value for entry in series.entries] == pytest.approx([2_000] * 96, rel=1e-4)


def test_a_real_peak_stays_in_a_coarse_register(read_as):
    text = table("time,kWh", lambda row: 52_000 + row // 2 + 20 * (row > 50))
    assert max(entry.value for entry in read_as(text, running_total=True).entries) >= 76_000


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (table("date,a,b", lambda _: "5,6", minutes=1_440, rows=9, pattern="%Y-%m-%d,"), "too coarse"),
        (table("time,Gas used", lambda _: 1), "doesn't seem to be about electricity"),
        (table("time,Usage,Unit", lambda _: "1,m3"), "gas or water"),
    ],
    ids=range(3),
)
def test_what_is_no_load_gets_no_line_to_paste(read_as, text, words):
    with pytest.raises(DocumentError, match=words) as refusal:
        read_as(text)
    assert "paste" not in str(refusal.value)


def test_prices_in_cents_and_beside_gas_are_not_misread(as_advised):
    assert as_advised(table("time,price", lambda _: 7.92), quantity=PRICE).entries[0].value == pytest.approx(0.0792)
    text = table("time,ElectricityEpexPrice,GasTtfPrice", lambda row: f"{row % 2 / 10},0.3{row}")
    assert as_advised(text, quantity=PRICE).file.column == "ElectricityEpexPrice"


def watts_of(series):
    return [entry.value for entry in series.entries]


def test_one_of_several_tables_for_the_same_times_is_chosen_by_its_header(read_as, as_advised):
    fed_in = table("time,energy_kwh", lambda row: row % 2, minutes=60, rows=24)
    bought = table("time,energy_kwh", lambda row: 3 * (row % 2), minutes=60, rows=24)
    text = f"{fed_in}\n{bought}\n{fed_in}"

    assert watts_of(as_advised(text)) == [0, 3_000] * 12
    assert watts_of(read_as(text, header_line=1)) == [0, 1_000] * 12
    assert watts_of(read_as(text, header_line=53)) == [0, 1_000] * 12


def test_hourly_energy_among_rows_for_quarters_of_an_hour_keeps_its_power(read_as):
    series = read_as(table("time,energy_kwh", lambda row: "-" if row % 4 else 2))

    assert watts_of(series) == [2_000] * 24


def test_a_signed_load_keeps_what_is_fed_in(as_advised):
    series = as_advised(table("time,load_kw", lambda row: -2 if row % 2 else 5))

    assert watts_of(series) == [5_000, -2_000] * 48


def test_large_fractions_without_a_unit_are_offered_as_watts_and_megawatts_get_a_warning(read_as, choose):
    text = table("", lambda row: 325.76 if row % 2 else 5133.2, minutes=5)

    assert max(watts_of(choose(text)[0])) == 5133.2
    assert any("check the unit" in note for note in read_as(text, unit="kWh").notes)
