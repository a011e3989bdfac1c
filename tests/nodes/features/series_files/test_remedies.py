"""Files that are refused get readings with further keys, but only where the keys give the right values."""

import json
from datetime import timedelta

import pytest
from openpyxl import Workbook

from nodes.features.series_files.layouts import LOAD, SOLAR
from nodes.features.series_files.reader import read_series
from nodes.features.series_files.recognition import UncertainFileError
from nodes.features.series_files.time_formats import fitting_formats
from nodes.util.documents import DocumentError
from tests.nodes.features.series_files.exports import (
    BERLIN,
    START,
    export,
    quarters,
    spans_of,
    total_and_peak_hour,
    values_of,
)

pytestmark = pytest.mark.slow

JUNE_15_S = (START + timedelta(days=14)).timestamp()


@pytest.mark.parametrize(
    ("header", "spelling", "hours_later"),
    [
        ("t", "%Y%m%d%H%M", 0),
        ("t", "%d. %m. %Y %R", 0),
        ("t", "%R %m/%d/%Y", 0),
        ("t", "%Y年%m月%d日 %R", 0),
        ("t", "%a %b %d %T %Y", 0),
        ("t", "%B %d, %Y at %I:%M %p", 0),
        ("t", "%Y%m%d%H%M UTC", 2),
        ("t", "%Y%m%d%H%MZ", 2),
        ("t", "%Y%m%d%H%M EST", 7),
        ("t", "%Y%m%d%H%M HRS", 0),
        ("t", "%d%b%Y:%T -0100", 3),
        ("Dato;Kl", "%d/%m/%Y;%H.%M", 0),
        ("Rok;Miesiac;Dzien;G", "%Y;%m;%d;%H", 0),
    ],
)
def test_the_format_of_unknown_times_is_derived(choose, header, spelling, hours_later):
    series = choose(export(f"{header};kW", f"{{at:{spelling}}};{{n}}"))[0]
    assert total_and_peak_hour(series) == (55, 13 + hours_later)
    assert series.entries[0].from_s == JUNE_15_S + 3_600 * hours_later


def test_a_column_of_minutes_belongs_to_the_derived_time(choose):
    (series,) = choose(quarters("D;G;M;kW", "{t:%F;%H;%M};{v}", [1, 2] * 96))
    assert values_of(series) == [1_000, 2_000] * 96


def test_a_formatted_day_may_end_at_24(choose):
    rows = (f"202606{day}{hour:02};{1 + (hour == 24)}" for day in (15, 16) for hour in range(1, 25))
    (series,) = choose("\n".join(["t;kWh", *rows]))
    assert total_and_peak_hour(series) == (50, 23)


@pytest.mark.parametrize(
    "text",
    [
        export("time,kWh", "{at},{n},5"),  # a decimal comma
        export("t;kWh", "{at:%Y年%m月%d日 %R}-{at:%H}:59;{n}"),  # a range, not an offset
        export("t;kWh", "{at:%Y%m%d%H%M}+01;{n}"),  # an offset, not seconds
        export("t;kWh", "{at:7000%m%d%H%M%S}000000;{n}"),  # a serial number
    ],
)
def test_no_reading_is_offered_that_would_misread_the_cells(read, text):
    with pytest.raises(DocumentError) as refusal:
        read(text)
    assert not isinstance(refusal.value, UncertainFileError)


@pytest.mark.parametrize("keys", [{"time_format": "%Y"}, {"time_column": "kW"}])
def test_a_users_keys_are_not_replaced(read, keys):
    with pytest.raises(DocumentError) as refusal:
        read(export("t;kW", "{at:%Y%m%d%H%M};{n}"), **keys)
    assert not isinstance(refusal.value, UncertainFileError)


def test_a_short_year_may_come_first(paste, read):
    year_first = paste(export("time;kWh", "{at:%y-%m-%d %R};{n}"), LOAD, "begin with the year")
    assert year_first.entries[0].from_s == JUNE_15_S
    assert spans_of(read(export("time;kWh", "{at:%d-%m-%y %R};{n}"))) == spans_of(year_first)


@pytest.mark.parametrize(("header", "row"), [("time;kWh", "{at};{n};A"), ("time,kWh", "{at},{n}.0,A")])
def test_a_header_that_is_too_short_is_left_out(choose, header, row):
    assert total_and_peak_hour(choose(export(header, row))[0]) == (55, 13)


def test_each_sheet_is_offered_with_its_total(tmp_path):
    book = Workbook()
    for name, row in (("Hall", "{at};{n}"), ("Yard", "{at};{n}0")):
        sheet = book.create_sheet(name)
        for line in export("time;kWh", row).splitlines():
            sheet.append(line.split(";"))
    book.save(path := tmp_path / "site.xlsx")
    with pytest.raises(UncertainFileError, match=r"Hall}\n  # gives 55\.000 kWh.*\n.*Yard}\n  # gives 550\.000 kWh"):
        read_series(str(path), BERLIN, LOAD)


def test_each_list_in_json_is_offered_whatever_its_shape(choose):
    pairs = [line.split(";") for line in export("", "{at};{n}").splitlines()[1:]]
    by_time = {time: f"{value}0" for time, value in pairs}
    offered = choose(json.dumps({"unit": "kWh", "hall": pairs, "yard": by_time, "place": [[52.5, 13.4]]}))
    assert list(map(total_and_peak_hour, offered)) == [(55, 13), (550, 13)]


def test_the_registers_of_listed_inverters_are_added_after_their_differences(read):
    east = quarters("time;inverter;kWh", "{a};East;{v}", [100, 101, 103, 106])
    west = quarters("", "{a};West;{v}\n{a};Spare;7", ["", 900, 910, 930])
    series = read(east + west, SOLAR, rows={"inverter": ["East", "West", "East"]}, running_total=True)
    assert values_of(series) == [4_000, 48_000, 92_000]
    assert "the rows of 2 labels are added" in str(series.notes)


def test_added_rows_keep_a_common_gap(read):
    text = quarters("time;meter;kW", "{a};A;{v}\n{a};B;{v}", [1, "", 2, 3])
    assert values_of(read(text, rows={"meter": ["A", "B"]})) == [2_000, 4_000, 6_000]
    with pytest.raises(DocumentError, match="no row has 'C'"):
        read(text, rows={"meter": ["A", "C"]})


def test_chosen_rows_get_the_date_of_a_row_that_is_left_out(read):
    text = quarters("date;time;meter;kW", ";{t:%R};A;9\n;{t:%R};B;{v}").replace("\n;", "\n01.06.2026;", 1)
    assert read(text, rows={"meter": "B"}).entries[0].from_s == START.timestamp()


@pytest.mark.parametrize(
    "texts",
    [
        pytest.param([f"2026-06-{day} 12" for day in range(13, 20)], id="days"),
        pytest.param([f"2026-06-15 {meter}" for meter in range(1, 5)], id="numbers of meters"),
        pytest.param([f"2026-06-15 12:{minute}0-12:{minute}9" for minute in range(6)], id="ranges"),
    ],
)
def test_no_format_fits_other_texts_than_a_meters_times(texts):
    assert fitting_formats(texts) == []


def test_a_long_year_is_preferred():
    assert fitting_formats([f"20120612{hour:02}00" for hour in range(24)]) == ["%Y%m%d%H%M"]


def test_a_formatted_time_in_three_columns_has_summer_time(read):
    text = export("D;G;M;kW", "{at:%Y%m%d;%H;%M};{n}")
    assert read(text, time_column=[1, 2, 3], time_format="%Y%m%d %H %M").entries[0].from_s == JUNE_15_S


def test_a_given_order_of_dates_is_not_questioned(read):
    assert read(export("time;kW", "{at:%y-%m-%d %R};{n}"), date_order="dmy").file.time_format is None


def test_a_short_year_without_separators_is_only_offered(choose):
    assert choose(export("time;kW", "{at:%y%m%d_%H%M};{n}"))[0].entries[0].from_s == JUNE_15_S


def test_a_heading_in_a_workbook_adds_no_column(tmp_path):
    book = Workbook()
    for line in export("time;kWh\nHall", "{at};{n}").splitlines():
        book.active.append(line.split(";"))
    book.save(path := tmp_path / "site.xlsx")
    assert read_series(str(path), BERLIN, LOAD).table.place(3) == "row 3"
