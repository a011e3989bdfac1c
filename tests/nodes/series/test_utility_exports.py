"""Invented files with the oddities of utilities' and inverters' exports."""

from datetime import datetime, timedelta

import pytest

from nodes.series.layouts import LOAD, SOLAR
from nodes.series.recognition import UncertainFileError
from tests.nodes.series.exports import BERLIN


def export(header, row, first_hour=0):
    """Return 47 hourly rows. ``{n}`` is 5 in the rows of 13:00, and otherwise 1."""
    times = (datetime.fromisoformat("2026-06-15") + timedelta(hours=first_hour + hour) for hour in range(47))
    return "\n".join([header, *(row.format(at=at, n=5 if at.hour == 13 else 1) for at in times)])


def total_and_peak_hour(series):
    peak = max(series.entries, key=lambda entry: entry.value)
    return sum(entry.value for entry in series.entries) / 1000, datetime.fromtimestamp(peak.from_s, BERLIN).hour


@pytest.mark.parametrize(
    ("text", "hour"),
    [
        (export("Date,Time,kWh", "{at:%d/%m/%Y},{at:%I %p},{n}").replace("AM", "a.m.").replace("PM", "p.m."), 13),
        (export("date,revision date,start time,kWh", "{at:%F},{at:%F} 23:18:33,{at:%R},{n}"), 13),
        (export("bis;bis;kW", "{at:%F};{at:%R};{n}", first_hour=1), 12),
        (export("Horodate;Valeur (W)", "{at:%FT%T}+02:00;{n}000", first_hour=1), 12),
        (export("Start Time,Energy [Ws]", "{at} DST,{n}x").replace("1x", "3600000").replace("5x", "18000000"), 13),
    ],
    ids=["hours without minutes", "a time of revision", "one name for date and time", "Enedis", "DST and watt-seconds"],
)
def test_odd_columns_of_times_keep_the_peak_in_its_hour(read, text, hour):
    assert total_and_peak_hour(read(text)) == (55, hour)


def test_an_inverters_other_quantities_are_no_solar_power(read):
    text = export("Time,PV (V),PV reactive (kW),Inverter (kW)", "{at},{n}00,{n}0,{n}")
    assert total_and_peak_hour(read(text, SOLAR)) == (55, 13)


def test_power_that_begins_one_step_after_midnight_gets_a_warning(read):
    assert "time_is" in str(read(export("time,Wert (kW)", "{at},{n}", first_hour=1)).notes)
    assert "time_is" not in str(read(export("time,Wert (kW)", "{at},{n}", first_hour=5)).notes)


def test_neither_watts_nor_watt_hours_are_advised_without_a_hint(read, paste):
    with pytest.raises(UncertainFileError, match="Choose the reading") as refusal:
        read(export("time,value", "{at},{n}000"))
    assert "\nload:" not in str(refusal.value)
    assert all(f"unit: {unit}}}" in str(refusal.value) for unit in ("W", "Wh"))
    assert paste(export("time,energy", "{at},{n}000"), LOAD, "names no unit").unit.text == "Wh"


def test_a_table_of_days_has_the_unit_of_its_columns(read):
    header = ",".join(f"kW_{number}" for number in range(1, 49))
    series = read(f"meter,date,{header}\n1234567890,2026-06-15{',2' * 48}", day_columns=[3, 50])
    assert series.unit.text == "kW"


def test_measurements_are_advised_before_codes(paste):
    rows = [f"2026-06-15 {n // 4:02}:{n % 4 * 15:02},{n % 3 + 1},{n * 7 % 96},kWh" for n in range(96)]
    assert paste("\n".join(["time,Block,Netz,unit", *rows]), LOAD, "several columns").file.column == "Netz"


def test_a_meters_export_is_not_added_to_its_import(read):
    assert total_and_peak_hour(read(export("time,A- (kWh),A+ (kWh)", "{at},{n}0,{n}"))) == (55, 13)
