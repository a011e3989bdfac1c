"""Invented files with the oddities of utilities' and inverters' exports."""

from datetime import datetime, timedelta

import pytest

from nodes.features.series_files.layouts import LOAD, PRICE, SOLAR
from nodes.features.series_files.reader import Reader
from nodes.features.series_files.recognition import UncertainFileError
from nodes.features.series_files.units import stated_unit
from nodes.util.documents import DocumentError
from tests.nodes.features.series_files.exports import BERLIN, export, total_and_peak_hour


@pytest.mark.parametrize(
    ("text", "hour"),
    [
        (export("Date,Time,kWh", "{at:%d/%m/%Y},{at:%I %p},{n}").replace("AM", "a.m.").replace("PM", "p.m."), 13),
        (export("date,revision date,start time,kWh", "{at:%F},{at:%F} 23:18:33,{at:%T}.000,{n}"), 13),
        (export("bis;bis;kW", "{at:%F};{at:%R};{n}", first_hour=1), 12),
        (export("Start Time,Energy [Ws]", "{at} DST,{n}x").replace("1x", "3600000").replace("5x", "18000000"), 13),
    ],
    ids=["hours without minutes", "a time of revision", "one name for date and time", "DST and watt-seconds"],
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


def test_measurements_are_offered_before_codes(choose):
    rows = [f"2026-06-15 {n // 4:02}:{n % 4 * 15:02},{n % 3 + 1},{n * 7 % 96},kWh" for n in range(96)]
    assert choose("\n".join(["time,Block,Netz,unit", *rows]))[0].file.column == "Netz"


def test_a_meters_export_is_not_added_to_its_import(read):
    assert total_and_peak_hour(read(export("time,A- (kWh),A+ (kWh)", "{at},{n}0,{n}"))) == (55, 13)


def test_a_meters_rates_in_rows_are_read_together(choose):
    text = export("time,meter,kWh", "{at},Meter 7 rate {n},{n}\n{at},Meter 8 rate {n},0")
    assert total_and_peak_hour(choose(text)[0]) == (55, 13)


def test_a_plants_flows_are_added_below_a_row_with_the_zone_and_the_units(paste):
    text = export("timestamp,PV to grid,PV to battery\nEurope/Berlin (+02:00),kWh,kWh", "{at},{n},{n}").replace(
        ",1,1", ",0,0"
    )
    assert total_and_peak_hour(paste(text, SOLAR, "have to be added")) == (20, 13)


@pytest.mark.slow
def test_a_days_total_in_each_row_is_not_offered_first(choose):
    times = [datetime.fromisoformat("2026-06-01") + timedelta(hours=hour) for hour in range(24 * 62)]
    rows = [f"{at},{at:%j},{number % 70},kWh" for number, at in enumerate(times)]
    assert choose("\n".join(["time,Daily,Hourly,unit", *rows]))[0].file.column == "Hourly"


def test_days_may_be_numbers_below_a_header_of_times(read):
    header = ",".join(f"{hour}:00" for hour in range(24))
    assert total_and_peak_hour(read(f"Date,{header}\n20260615{',1' * 23},2", unit="kWh")) == (25, 23)


@pytest.mark.parametrize(("duplicates", "total"), [("first", 55), ("last", 59)])
def test_a_time_with_two_values_is_refused_until_one_is_chosen(read, duplicates, total):
    text = export("time,kWh", "{at},{n}") + "\n2026-06-15 13:00,9\n2026-06-15 13:00,"
    with pytest.raises(DocumentError, match="duplicates: first or last"):
        read(text)
    assert total_and_peak_hour(read(text, duplicates=duplicates)) == (total, 13)


def test_duplicates_keeps_both_hours_at_the_end_of_summer_time(read):
    rows = [f"2026-10-25 0{hour}:00,1" for hour in (0, 1, 2, 2, 3, 4)]
    assert len(read("\n".join(["time,kWh", *rows]), duplicates="first").entries) == 6


def test_a_word_among_the_numbers_names_the_key_for_missing_values(read):
    with pytest.raises(DocumentError, match="list it in missing"):
        read(export("time,kWh", "{at},{n}").replace(",5", ",offline"), missing=["x"])


def test_no_column_is_advised_if_neither_a_name_nor_a_unit_tells(read, paste):
    with pytest.raises(UncertainFileError, match="Choose the reading"):
        read(export("time,north,south", "{at},{n},1{n}"))
    assert paste(export("time,import north,import south", "{at},{n},0"), LOAD, "several").file.column == "import north"


def test_a_single_column_is_advised_as_solar_power_although_it_never_stops(paste):
    assert "doesn't stop at night" in str(paste(export("time,energy", "{at},{n}"), SOLAR, "names no unit").notes)


@pytest.mark.parametrize(("name", "is_price"), [("air (°C)", True), ("WS", False)])
def test_the_weather_has_no_unit_of_a_series(name, is_price):
    assert stated_unit([name], is_price=is_price).unit is None


def test_a_whole_time_is_preferred_to_a_date_with_a_time_of_day(read):
    assert read(export("date,time,stamp,kWh", "{at:%F},{at:%R},{at}+02:00,{n}")).file.time_column == "stamp"


def test_a_constant_column_is_not_advised_for_its_name(paste):
    assert paste(export("time,usage limit (kW),hall (kW)", "{at},9,{n}"), LOAD, "several").file.column == "hall (kW)"


def test_a_number_that_looks_like_a_serial_date_may_be_a_value(read):
    assert total_and_peak_hour(read(export("time,hall", "{at},4{n}000"), unit="W")) == (47 * 41 + 8, 13)


def test_a_table_without_a_header_may_have_unix_times(read):
    rows = [f"{1_781_474_400 + 3_600 * hour},2" for hour in range(5)]
    assert total_and_peak_hour(read("\n".join(rows), unit="kW")) == (10, 0)


def test_a_large_running_total_is_advised_as_watt_hours(paste):
    rows = [f"2026-06-15 {hour:02}:00,{900_000 + 1_000 * hour**2}" for hour in range(24)]
    assert paste("\n".join(["time,value", *rows]), LOAD, "names no unit").unit.text == "Wh"


def test_an_inverters_output_is_read_and_not_its_input(read):
    assert total_and_peak_hour(read(export("time,DC power (kW),AC power (kW)", "{at},{n}.5,{n}"), SOLAR)) == (55, 13)


def test_quarters_that_begin_at_a_quarter_past_midnight_are_stamped_at_their_ends(read):
    rows = [f"2026-06-15 {clock},1" for clock in ("00:15", "00:30", "00:45")]
    assert read("\n".join(["timestamp,usage (kW)", *rows])).file.time_is == "end"


def test_the_rows_below_another_header_are_not_mixed_in(read):
    def block(name, day, power_kw):
        return [f"{name} time,{name} (kW)", *(f"2026-06-{day} 0{hour}:00,{power_kw}" for hour in range(3))]

    lines = [*block("Delivered", 15, 2), *block("Received", 15, 9)]
    assert total_and_peak_hour(read("\n".join(lines))) == (6, 0)
    with pytest.raises(DocumentError, match="expected a"):
        read("\n".join([*block("Delivered", 15, 2), *block("Received", 16, 9)]))
    series = read(
        "\n".join([*lines, *block("Delivered", 16, 2), "2026-06-16 03:00,NaN", "2026-06-16 04:00,2"]), header_line=1
    )
    assert total_and_peak_hour(series) == (14, 0)
    assert "4 rows below other headers" in str(series.notes)


def test_a_register_may_pause_for_a_fraction_less_than_two_hours(read):
    rows = [
        f"2026-06-15T{clock}Z,{kwh}" for kwh, clock in enumerate(("00:00:00", "00:10:00", "00:20:00", "02:19:59.5"))
    ]
    assert len(read("\n".join(["time,kWh", *rows]), running_total=True).entries) == 4


def test_a_unit_that_gives_a_tiny_peak_is_not_advised(choose, paste):
    assert (55, 13) in map(total_and_peak_hour, choose(export("time,value", "{at},0.00{n}")))
    assert paste(export("time,kW", "{at},-0.00{n}"), LOAD, "Check the total").file.signed


def test_a_column_that_covers_little_of_the_file_is_not_advised(choose):
    text = export("time,shared usage (kW),grid (kW)", "{at},{n},{n}").replace(",1,1", ",,1", 30)
    assert total_and_peak_hour(choose(text)[1]) == (55, 13)


@pytest.mark.parametrize("name", ["phase (A) usage (kW)", "hall usage"])
def test_only_a_name_with_nothing_but_another_unit_rules_a_column_out(paste, name):
    text = export(f"time,{name},limit (kW)", "{at},{n},9")
    assert paste(text, LOAD, "several columns").file.column == name


def test_a_start_at_a_quarter_past_midnight_stays_a_start_beside_its_end(read):
    rows = [f"2026-06-15 00:{minute},2026-06-15 00:{minute + 15},1" for minute in (15, 30)]
    assert read("\n".join(["from,to,usage (kW)", *rows])).file.time_is == "start"


def test_no_column_is_advised_as_solar_power_if_it_never_stops(read):
    with pytest.raises(UncertainFileError, match="Choose the reading"):
        read(export("time,PV roof (kW),hall (kW)", "{at},{n},{n}"), SOLAR)


def test_a_meters_number_is_no_candidate_and_a_zone_in_the_header_counts(read):
    text = export("meter,Date/Time (Europe/London),amount,unit", "12345678901,{at},{n},kWh")
    assert total_and_peak_hour(read(text)) == (55, 14)


def test_a_shown_load_that_stops_every_night_is_likened_to_solar_power(read):
    text = export("time,kWh", "{at},{n}")
    shown = Reader(BERLIN, LOAD, has_site=False)
    assert "solar" not in str(shown.summary(read(text)))
    assert "may belong under solar" in str(shown.summary(read(text.replace(",1", ",0"))))


def test_a_row_of_units_below_a_repeated_header_hides_no_values(read):
    lines = [
        line
        for day in (15, 16)
        for line in ("time,power", "yyyy-mm-dd,kW", f"2026-06-{day} 00:00,1", f"2026-06-{day} 01:00,1")
    ]
    with pytest.raises(DocumentError, match=r":6:\d"):
        read("\n".join(lines))


@pytest.mark.parametrize(("quantity", "has_site", "lines"), [(SOLAR, False, 48), (LOAD, True, 48), (LOAD, False, 20)])
def test_only_a_whole_day_of_a_shown_load_is_likened_to_solar_power(read, quantity, has_site, lines):
    text = "\n".join(export("time,kWh", "{at},{n}").replace(",1", ",0").splitlines()[:lines])
    assert not Reader(BERLIN, quantity, has_site=has_site).summary(read(text)).is_like_solar


def test_energy_from_the_middle_of_a_day_may_be_stamped_at_its_ends_but_a_price_is_not(read):
    assert read(export("Messzeitpunkt,kWh", "{at},{n}", first_hour=5)).file.time_is == "end"
    assert "time_is" in str(read(export("time,kWh", "{at},{n}", first_hour=5)).notes)
    assert "time_is" not in str(read(export("time,price", "{at},0.{n}", first_hour=1), PRICE).notes)


def test_a_meter_that_stamps_ends_may_change_its_interval(read):
    minutes = [*range(30, 301, 30), *range(360, 541, 60)]
    rows = [f"2026-06-15 {minute // 60:02}:{minute % 60:02},1" for minute in minutes]
    assert list(read("\n".join(["timestamp,usage (kW)", *rows])).gaps()) == []


def test_a_sixth_channel_is_added_and_an_idle_channel_is_not_advised(paste, choose):
    columns = export("time,Import E1 (kWh),Import E6 (kWh)", "{at},{n},{n}")
    assert total_and_peak_hour(paste(columns, LOAD, "have to be added")) == (110, 13)
    rows = export("time,channel,kWh", "{at},controlledLoad,0\n{at},general,{n}")
    assert total_and_peak_hour(choose(rows)[1]) == (55, 13)


def test_readings_hours_apart_do_not_lengthen_the_interval_of_a_meter(read):
    minutes = [*range(30, 301, 30), *range(420, 781, 120)]
    rows = [f"2026-06-15 {minute // 60:02}:{minute % 60:02},1" for minute in minutes]
    gaps = read("\n".join(["timestamp,usage (kW)", *rows])).gaps()
    assert [after.from_s - before.until_s for before, after in gaps] == [90 * 60] * 4
