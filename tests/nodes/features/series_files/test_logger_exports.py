"""Invented files in the shapes of loggers', inverters' and portals' exports."""

import pytest
from openpyxl import Workbook

from nodes.features.series_files.layouts import LOAD, SOLAR
from nodes.features.series_files.reader import read_series
from nodes.features.series_files.series_file import SeriesFile
from nodes.util.documents import DocumentError
from tests.nodes.features.series_files.exports import (
    BERLIN,
    QUARTERS,
    export,
    quarters,
    spans_of,
    total_and_peak_hour,
    values_of,
)


@pytest.mark.parametrize(
    ("header", "row", "hour"),
    [
        ("Period;kWh", "{at:%A, %m/%d/%Y - %I:%M%p} - {at:%I}:59{at:%p};{n}", 13),
        ("Tund;kWh", "{at:%d.%m.%Y} E {at:%R};{n}", 13),
        ("Timestamp;kWh", "{at:%d-%b-%y %I:%M %p} ICT;{n}", 8),
        ("Time;Hall AC;Hall AC Unit", "{at};{n}000;W", 13),
        ("Time;kWh;Status", "{at};{n};W", 13),
        ("Date;Consommation", "{at};{n}.0 kWh", 13),
        ("time;plant;kWh", "{at};30 kW;{n}", 13),
        ("date;from;kWh", "{at:%F};{at.hour};{n}", 13),
        ("time;Steam Usage;Electric (kWh)", "{at};{n}7;{n}", 13),
        ("Time;kwHUsage", "{at};{n}", 13),
        (";Client;Export\n;Debut;Valeur (kW)", ";{at};{n}", 13),
        ('# Units: time in UTC, electricity in kW\n# {"a": "b", "c": "d"}\ntime,kW', "{at},{n}", 15),
    ],
)
def test_a_file_is_read_at_once(read, header, row, hour):
    assert total_and_peak_hour(read(export(header, row))) == (55, hour)


@pytest.mark.parametrize(
    ("header", "row"),
    [
        ("time;Pac;Udc;Pac;Udc", "{a};{v}000;7;{v}000;7"),
        ("time;Inverter 1 (kW);Inverter 2 (kW);Inverter 3 (kW)", "{a};{v};1.5;1.25"),
        ("time;POA;Inv1_AC (kW);Inv2_AC (kW)", "{a};{v}00;{v};{v}"),
        (";Counter;Analog;Counter;Analog\ndd.MM.yyyy HH:mm;kWh;kW;kWh;kW", "{a};7;{v};8;{v}"),
    ],
)
def test_the_sum_of_inverters_is_offered(read, header, row):
    with pytest.raises(DocumentError, match=r"plus: .*\n *# gives 5\.500 kWh"):
        read(quarters(header, row), SOLAR)


@pytest.mark.parametrize(
    ("header", "row", "quantity"),
    [
        ("Zeit;Dach;Dach\n;kW;V", "{a};{v};230", SOLAR),
        ("Zeit;Dach;Zeit;Dach\n;kW;;kW", "{a};{v};{a};{v}", SOLAR),
        ("Zeit;Halle;Halle\n;kW;kW", "{a};{v};{v}", LOAD),
    ],
)
def test_other_columns_of_one_name_are_no_inverters(read, header, row, quantity):
    assert "plus" not in str(read(quarters(header, row), quantity, column=2).notes)


@pytest.mark.parametrize(
    ("empty", "last", "time_is"), [([0], 24, "end"), ([], 24, "start"), ([0, 1], 24, "start"), ([0], 23, "start")]
)
def test_differences_from_midnight_to_midnight_are_stamped_at_their_ends(read, empty, last, time_is):
    rows = (f"2026-06-15,{hour:02}:00,{'' if hour in empty else 2}" for hour in range(last + 1))
    assert read("\n".join(["Date,Time,kWh", *rows])).file.time_is == time_is


def test_a_word_in_place_of_the_hour_marks_a_days_sum(read):
    rows = (f"2;{day}.06.2026;{hour}" for day in (15, 16) for hour in (*range(1, 25), "Kokku"))
    series = read("\n".join(["kWh;date;hour", *rows]))
    assert total_and_peak_hour(series) == (96, 0)
    assert "2 rows have no number" in str(series.notes)


@pytest.mark.parametrize(
    ("readings", "peak_w", "has_spike"),
    [
        ((100, 101, 190, 103, 104, 105), 4_000, True),
        ((100, 101, 190, 191, 192), 356_000, False),
        ((100, 101, 190, 191, 104, 105), 4_000, True),
        ((100, 101, *[0] * 7, 109, 110), 4_000, True),
        ((6, 9, 0, 3, 6, 9, 9, 9), 12_000, True),
        ((1, 2, *[0] * 6, 5, 9), 20_000, False),
        ((0, 0, 9, 0, 0), 36_000, False),
    ],
)
def test_a_spike_of_a_register_is_no_peak(read, readings, peak_w, has_spike):
    series = read(quarters("time;kWh", "{a};{v}", readings), running_total=True)
    assert (max(values_of(series)), "away and back" in str(series.notes)) == (peak_w, has_spike)


def test_a_cell_with_another_unit_is_an_error(read):
    with pytest.raises(DocumentError, match=r":3:2: .* '1\.2 kW'"):
        read(quarters("time;power", "{a};{v}", ("900 W", "1.2 kW", "800 W")))


def test_a_date_may_head_its_day_whose_midnight_is_repeated(read):
    hours = [f"{hour:02}:00:00;{5_000 if hour == 14 else 1_000}" for hour in (0, 0, *range(23, 0, -1))]
    lines = ["Date et heure de relève;Puissance (W)", "16/06/2026;", *hours, "15/06/2026;", *hours]
    assert total_and_peak_hour(read("\n".join(lines))) == (56, 13)


def test_hours_may_be_numbered_in_the_header(read):
    days = (f"{day} Jun 2026,{'2,' * 24}48" for day in (15, 16))
    header = f"Date,{','.join(map(str, range(1, 25)))},Total"
    assert total_and_peak_hour(read("\n".join([header, *days, f"{',' * 25}96,Usage"]), unit="kWh")) == (96, 0)


def test_inverters_that_are_polled_in_turn_are_not_one_series(choose):
    offered = choose(export("time,inverter,kW", "{at:%F %R}:07,INV1,{n}\n{at:%F %R}:14,INV2,{n}0"))
    assert list(map(total_and_peak_hour, offered)) == [(55, 13), (605, 13), (550, 13)]


@pytest.mark.parametrize(("second", "labels"), [("00", "AB"), ("07", "AA"), ("07", "12")])
def test_other_labels_are_no_inverters(read, second, labels):
    rows = f"{{at:%FT%H}}:00:{second},{labels[0]},{{n}}\n{{at:%FT%H}}:30:{second},{labels[1]},{{n}}"
    assert len(read(export("time,label,kW", rows)).entries) == 94


def test_the_total_beside_its_inverters_is_not_added(read):
    with pytest.raises(DocumentError, match=r"column: 4, unit: W}\n *# gives 5\.500"):
        read(quarters("time;Pac;Pac;Pac", "{a};{v}000;{v}000;5500"), SOLAR)


def test_two_tables_may_take_turns_with_different_times(read):
    lines = ["time,kW", "2026-06-15 00:00,2", "time,kvar", "2026-06-15 00:30,9", "time,kW", "2026-06-15 01:00,3"]
    assert values_of(read("\n".join(lines), header_line=1)) == [2_000, 3_000]


def test_one_missing_row_is_no_new_interval(read):
    lines = quarters("end;kWh", "{b};{v}", [2] * 8).splitlines()
    del lines[4]
    assert set(values_of(read("\n".join(lines)))) == {8_000}


def read_workbook(folder, *texts, **keys):
    book = Workbook()
    for text in texts:
        sheet = book.create_sheet()
        for line in text.strip().splitlines():
            sheet.append(line.split(";"))
    book.save(folder / "meter.xlsx")
    return read_series(SeriesFile(file=str(folder / "meter.xlsx"), **keys), BERLIN, LOAD)


def test_a_workbook_needs_no_header(tmp_path):
    assert spans_of(read_workbook(tmp_path, quarters("", "{a};{v}"), unit="kWh")) == QUARTERS


def test_a_sheet_of_days_is_no_rival(tmp_path):
    days = quarters("day;kWh", "0{n}.06.2026;{v}")
    assert spans_of(read_workbook(tmp_path, days, quarters("time;kWh", "{a};{v}"))) == QUARTERS


def block_of(period):
    reading = (
        f"<IntervalReading><timePeriod><start>{{s}}</start>{period}</timePeriod><value>{{v}}</value></IntervalReading>"
    )
    return f"<IntervalBlock>{quarters('', reading)}</IntervalBlock>"


def test_green_buttons_single_entry_is_read(read, paste):
    text = f'<?xml version="1.0"?><entry>{block_of("")}</entry>'
    assert spans_of(paste(text, LOAD, "names no unit")) == QUARTERS
    assert spans_of(read(text.replace("<entry>", "<entry><unitOfMeasure>kWH</unitOfMeasure>"))) == QUARTERS


def test_green_buttons_register_is_left_out(read):
    unit = "<ReadingType><uom>72</uom><powerOfTenMultiplier>3</powerOfTenMultiplier></ReadingType>"
    blocks = block_of("<duration>0</duration>") + block_of("<duration>900</duration>")
    assert spans_of(read(f"<feed><entry>{unit}</entry><entry>{blocks}</entry></feed>")) == QUARTERS


def test_other_xml_names_the_way_in(read):
    with pytest.raises(DocumentError, match="export the values as CSV"):
        read('<?xml version="1.0"?><MeteredData/>')
