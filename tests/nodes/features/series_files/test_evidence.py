"""The order of evidence: the user's key, what a file states, a known layout, and the shape of the data."""

from datetime import timedelta

import pytest

from nodes.features.series_files.layouts import LOAD, SOLAR
from nodes.features.series_files.reader import Reader
from nodes.features.series_files.recognition import UncertainFileError
from tests.nodes.features.series_files.exports import BERLIN, START, quarters, values_of

DAY = [2] * 96


@pytest.mark.parametrize(
    ("header", "row", "keys", "side"),
    [
        ("Zeit;kWh", "{b};{v}", {}, "end"),
        ("Interval start;kWh", "{b};{v}", {}, "start"),
        ("Periodenbeginn;kWh", "{b};{v}", {}, "start"),
        ("validfrom;kWh", "{b};{v}", {}, "start"),
        ("Zeit;kWh", "{b} - {b};{v}", {}, "start"),
        ("Messzeitpunkt;kWh", "{a};{v}", {}, "end"),
        ("Version|Tool SE|1\nZeit;kWh", "{a};{v}", {}, "end"),
        ("Version|Tool SE|1\nvon;kWh", "{a};{v}", {}, "start"),
        ("Interval start;kWh", "{a};{v}", {"time_is": "end"}, "end"),
    ],
)
def test_stronger_evidence_says_whether_times_are_starts(read, header, row, keys, side):
    assert read(quarters(header, row, DAY), **keys).file.time_is == side


@pytest.mark.parametrize("time_name", ["time", "Zeit"])
@pytest.mark.parametrize("values", [DAY, DAY[1:]])
def test_the_name_of_the_values_shifts_no_time(read, time_name, values):
    series = [read(quarters(f"{time_name};{name}", "{b};{v}", values)) for name in ("power_kw", "load_kw")]
    assert series[0].entries == series[1].entries


def test_shifts_of_several_hours_are_no_export_of_a_meter(read):
    series = read("time,load_kw\n2026-06-15 08:00,100\n2026-06-15 16:00,20\n2026-06-16 00:00,5")
    assert series.file.time_is == "start"


def test_a_stated_order_of_dates_beats_days_that_would_follow_each_other(read):
    rows = [f"0{day}/06/2026 0{hour}:00,1" for day in (1, 2) for hour in range(4)]
    orders = [read("\n".join([f"{name},kW", *rows])).file.date_order for name in ("time", "time (mm/dd/yyyy)")]
    assert orders == ["dmy", "mdy"]


@pytest.mark.parametrize(
    ("unit", "values", "watts"),
    [
        ("kW", ("960", "1.440"), [960_000, 1_440_000]),
        ("kWh", ("85", "1.440", "85"), [340_000, 5_760_000, 340_000]),
        ("kW", ("2.125", "1.440"), [2_125, 1_440]),
        ("kW", ("1", "1.440"), [1_000, 1_440]),
        ("kW", ("960", "1,440"), [960_000, 1_440]),
    ],
)
def test_thousands_are_read_in_every_unit_and_always_named(read, unit, values, watts):
    series = read(quarters(f"Zeit;Leistung ({unit})", "{a};{v}", values))
    assert values_of(series) == watts
    assert any("is read as" in note for note in series.notes)


@pytest.mark.slow
def test_the_other_readings_of_a_large_file_come_from_a_sample_and_the_likeliest_from_all_rows(read, monkeypatch):
    monkeypatch.setattr("nodes.features.series_files.reader._SAMPLED_ROWS_MIN", 10_000)
    rows = (f"{START + n * timedelta(minutes=15)},2" for n in range(10_000))
    with pytest.raises(UncertainFileError) as refusal:
        read("\n".join(rows))
    assert "# gives 20,000.000 kWh" in str(refusal.value)
    assert "unit: kW}\n  # gives about 5,000.000 kWh, with a peak of 2.000 kW at 00:00, judged by a sample" in str(
        refusal.value
    )


@pytest.mark.parametrize(
    ("quantity", "empty_quarters", "total_wh"), [(LOAD, 20, 44_000), (SOLAR, 20, 4_000), (SOLAR, 4, 12_000)]
)
def test_the_total_has_the_energy_that_a_gap_gets(read, quantity, empty_quarters, total_wh):
    series = read(quarters("time;kWh", "{a};{v}", [2, *[""] * empty_quarters, 2]), quantity)
    assert Reader(BERLIN, quantity).summary(series).total == total_wh
