"""One series gives the same values, however its times are spelled."""

import re
from datetime import datetime, timedelta

import pytest

from nodes.features.series_files.columns import Candidates
from nodes.features.series_files.layouts import PRICE
from nodes.features.series_files.spellings import with_dates
from nodes.util.documents import DocumentError
from nodes.util.documents.tables import Row, parse_table
from tests.nodes.features.series_files.exports import BERLIN, export, spans_of, total_and_peak_hour


@pytest.mark.parametrize(
    ("header", "row", "minutes"),
    [
        ("Fecha;Hora", "{start:%F};{start.hour}-{number}", 60),
        ("Date;Heure", "{start:%F;%Hh%M}", 30),
        ("Date;Settlement Period", "{start:%F};{number}", 30),
        ("Date;Interval", "{start:%F};{number}", 15),
        ("Date;HE", "{start:%F} 00:00:00;{number}", 60),
        ("Date;Time;Interval", "{start:%F;%R};24", 60),
        ("Year;Month;Day;Hour", "{start:%Y;%m;%d};{number}", 60),
        ("Year;Month;Day;Hour;Minute", "{start:%Y;%m;%d;%H};{start.minute}", 30),
        ("Date;Hour;Minute", "{start:%F;%H};{start.minute}", 30),
        ("Date;Time;Minute", "{start:%F;%R;%M}", 30),
        ("Date;Time", "{start:%a %d/%m/%Y;%R} to {end:%R}", 30),
        ("Date;Time", "{start:%F};1899-12-30 {start:%T}", 30),
        ("Time", "{start:%F %R}-{end:%R}", 30),
        ("Time", "{start:%FT%T}/{end:%FT%T}", 30),
        ("Time", '="{start:%d.%m.%Y %R} Uhr"', 30),
        ("Date de fin;Horodate", "2026-06-17 12:00;{start:%F %R}", 30),
    ],
)
def test_a_spelling_changes_no_value(read, header, row, minutes):
    step = timedelta(minutes=minutes)
    lines = [f"{header};kW"]
    expected = []
    for day in (15, 16):
        for number in range(1, 1_440 // minutes + 1):
            end = datetime(2026, 6, day, tzinfo=BERLIN) + number * step
            lines.append(f"{row.format(start=end - step, end=end, number=number)};{number % 7}")
            expected.append(((end - step).timestamp(), end.timestamp(), 1_000 * (number % 7)))
    assert spans_of(read("\n".join(lines))) == expected
    prices = read("\n".join([f"{header};price (EUR/kWh)", *lines[1:]]), PRICE)
    assert [(from_s, until_s, 1_000 * price) for from_s, until_s, price in spans_of(prices)] == expected


def test_keeping_one_of_the_duplicates_is_not_advised_if_most_rows_would_go(read):
    text = "day;slot;price (EUR/kWh)\n" + "".join(f"2026-06-15;slot {hour};0.{hour + 10}\n" for hour in range(24))
    with pytest.raises(DocumentError, match="most rows repeat a time") as refusal:
        read(text, PRICE)
    assert "duplicates" not in str(refusal.value)


def test_an_offset_is_no_end(read):
    assert total_and_peak_hour(read(export("time,kW", "{at:%F %R}-03:00,{n}"))) == (55, 18)


def test_a_format_describes_the_times_as_the_file_has_them(read):
    text = export("time,kW", "{at:%F %R} Uhr,{n}")
    assert total_and_peak_hour(read(text, time_format="%Y-%m-%d %H:%M Uhr")) == (55, 13)


def test_the_longest_day_has_fifty_half_hours(read):
    entries = read("\n".join(["Date,Period,kWh", *(f"2026-10-25,{number},1" for number in range(1, 51))])).entries
    assert entries[-1].until_s == datetime(2026, 10, 26, tzinfo=BERLIN).timestamp()
    assert {entry.value for entry in entries} == {2_000}


@pytest.mark.parametrize("rates", [("1", "2", "3"), ("0-8", "8-16", "16-24")])
def test_a_tariffs_periods_are_no_hours(read, rates):
    rows = (f"2026-06-{day},{rate},{day}" for day in range(15, 20) for rate in rates)
    with pytest.raises(DocumentError, match="too coarse"):
        read("\n".join(["Date,Period,kWh", *rows]))


def test_a_date_holds_for_the_rows_below(read):
    text = export("date,time,kW", "{at:%d %B %Y},{at:%R},{n}")
    assert total_and_peak_hour(read(re.sub(r".*2026(?!,00)", "", text))) == (55, 13)


@pytest.mark.parametrize(
    "lines",
    [("2026-06-15,7", "01:00,2"), ("00:00,", "01:00,2"), ("2026-06-15,", "2026-06-15 01:00,2"), ("2026-06-15,",)],
)
def test_only_an_empty_date_above_a_time_of_day_is_a_heading(lines):
    rows = [Row(number, line.split(",")) for number, line in enumerate(lines)]
    assert with_dates(rows) == rows


@pytest.mark.parametrize(("name", "numbers"), [("status", range(24)), ("period", (8, 16, 24)), ("hours", range(70))])
def test_other_numbers_count_no_hours(name, numbers):
    table = parse_table("\n".join([f"{name},kW", *(f"{number},1" for number in numbers)]).encode(), "meter.csv")
    assert not Candidates(table, list(table.rows())).counts_hours(0)


def test_a_single_missing_date_is_not_taken_from_the_row_above(read):
    text = export("date,time,kW", "{at:%F},{at:%R},{n}")
    with pytest.raises(DocumentError, match="expected a time"):
        read(text.replace("2026-06-16,00:00", ",00:00"))


def test_a_meters_number_is_no_date_behind_a_weekday(choose):
    offered = choose(export("time,meter,kW", "{at},Meter 12345678,{n}\n{at},Meter 12345679,{n}0"))
    assert list(map(total_and_peak_hour, offered)) == [(55, 13), (605, 13), (550, 13)]


def test_watts_in_a_row_of_units_may_have_thousands(read):
    assert total_and_peak_hour(read(export("time,hall\n,W", '{at},"{n},000"'))) == (55, 13)
