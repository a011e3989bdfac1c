"""Invented files in the formats that inverters and their portals serve."""

import json

import pytest

from nodes.features.series_files.layouts import LOAD, SOLAR
from nodes.features.series_files.meter_formats import FRONIUS_ENERGY
from nodes.util.documents import DocumentError
from tests.nodes.features.series_files.exports import QUARTERS, START, export, quarters, spans_of, total_and_peak_hour


def test_an_archive_counts_seconds_from_its_start(read):
    channel = {"Unit": "Wh", "Values": {"1800": 3_000, "2700": 2_000, "3600": 4_000, "900": 2_000}}
    devices = {"inverter/1": {"Start": START.isoformat(), "Data": {FRONIUS_ENERGY: channel}}, "meter": {"Data": {}}}
    text = json.dumps({"Body": {"Data": devices}})
    assert spans_of(read(text, SOLAR)) == QUARTERS
    with pytest.raises(DocumentError, match="needs Start and Data"):
        read(text.replace("Start", "Begin"), SOLAR)


def test_the_inverters_of_a_solar_log_are_added(paste, read):
    text = quarters("", 'm[mi++]="{b}:00|{v}000;7;7|{v}000;8"', [4, 6, 4, 8])
    assert spans_of(paste(text, SOLAR, "inverters")) == QUARTERS
    with pytest.raises(DocumentError, match="line 5 is incomplete"):
        read(text[:-3], SOLAR)


def readings(value, name="value"):
    return json.loads("[" + export("", f'{{{{"date": "{{at}}", "{name}": {value}}}}},').rstrip(",") + "]")


@pytest.mark.parametrize(("key", "name"), [("Body", "value"), ("data", FRONIUS_ENERGY)])
def test_other_json_is_no_archive(read, key, name):
    assert total_and_peak_hour(read(json.dumps({key: readings("{n}", name)}), unit="kW")) == (55, 13)


def test_a_list_of_meters_becomes_rows_with_labels(paste):
    meters = [
        {"type": "Production", "id": 7, "values": readings("{n}0")},
        {"type": "Consumption", "values": readings("{n}")},
    ]
    assert total_and_peak_hour(paste(json.dumps({"unit": "kW", "meters": meters}), LOAD, "type")) == (55, 13)


@pytest.mark.parametrize("details", [[{"at": "2026-06-20"}], [{"panel": 1}] * 24])
def test_a_readings_details_are_no_rows(read, details):
    rows = [row | {"details": details} for row in readings("{n}", "kW")]
    assert total_and_peak_hour(read(json.dumps(rows))) == (55, 13)


@pytest.mark.parametrize(("header", "date"), [("Date (MM/DD/YYYY);kWh", "06/01"), (";Roof\ndd/MM/yyyy;kWh", "01/06")])
def test_a_header_may_state_the_order_of_a_date(read, header, date):
    assert spans_of(read(quarters(header, date + "/2026 {t:%I:%M %p};{v}"))) == QUARTERS


def test_the_readings_of_several_days_are_joined(read):
    rows = readings("{n}", "kW")
    days = [{"date": "2026-06-15", "hours": rows[:24]}, {"date": "2026-06-16", "hours": rows[24:]}]
    assert total_and_peak_hour(read(json.dumps(days))) == (55, 13)


def test_sunny_explorer_stamps_the_end(read):
    assert total_and_peak_hour(read(export("Version CSV1|Tool SE|Precision 3\ntime;kW", "{at};{n}"))) == (55, 12)


@pytest.mark.parametrize(("other", "total", "is_joined"), [("gas", 28, False), ("later", 55, True)])
def test_lists_are_joined_with_a_warning_but_never_with_gas(read, other, total, is_joined):
    rows = readings("{n}", "kWh")
    series = read(json.dumps({"electricity": {"data": rows[:24]}, other: {"data": rows[24:]}}))
    assert total_and_peak_hour(series)[0] == total
    assert ("2 lists are joined" in str(series.notes)) is is_joined


def test_a_list_may_begin_with_an_empty_reading(read):
    rows = [{"date": "2026-06-14 23:00", "kW": None}, *readings("{n}", "kW")]
    assert total_and_peak_hour(read(json.dumps(rows))) == (55, 13)
