"""Which rows and columns of a file count as its table."""

import json

import pytest

from nodes.features.series_files.labels import telling_labels
from nodes.features.series_files.layouts import SOLAR
from nodes.features.series_files.series_file import SeriesFile
from nodes.features.series_files.shapes import numbered_header
from nodes.features.series_files.sources import table_of
from nodes.util.documents import DocumentError
from nodes.util.documents.tables import Row
from tests.nodes.features.series_files.exports import QUARTERS, quarters, spans_of, values_of


@pytest.fixture
def table(tmp_path):
    def table(text, **members):
        path = tmp_path / "export.csv"
        path.write_text(text, "utf-8")
        return table_of(SeriesFile(file=str(path), **members))

    return table


def wide(names, *first_cells):
    """Return a table with a column of numbers for each name, and a row for each first cell."""
    rows = [cell + ";5" * len(names) for cell in first_cells]
    return "\n".join([";".join(["day", *names]), *rows])


def meters(count):
    return [f"meter {number}" for number in range(count)]


@pytest.mark.parametrize(
    ("text", "last_column", "message"),
    [
        (wide(meters(12), "2026-06-01"), 13, "equal intervals of a day.* found 12"),
        (wide(meters(25), "2026-06-01"), 26, "equal intervals of a day.* found 25"),
        (wide(meters(24), "Monday"), 25, "a column with the date"),
    ],
    ids=["too coarse", "unequal", "no date"],
)
def test_day_columns_that_are_no_day_are_refused(table, text, last_column, message):
    with pytest.raises(DocumentError, match=message):
        table(text, day_columns=[2, last_column])


def test_the_columns_of_24_meters_are_not_taken_for_hours(table):
    assert table(wide(meters(24), "2026-06-01")).header == ["day", *meters(24)]
    numbers = [str(number) for number in range(24)]
    assert table(wide(numbers, "2026-06-01 00:00", "2026-06-01 00:15"), header_line=1).header == ["day", *numbers]


def test_rows_that_mostly_have_no_time_get_no_numbered_header():
    rows = [Row(1, ["2026-06-01", "5"]), *(Row(line, ["note", "5"]) for line in (2, 3, 4))]
    assert numbered_header(rows[:3]) == Row(0, ["1", "2"])
    assert numbered_header(rows) is None
    assert numbered_header([]) is None


def test_header_line_0_numbers_the_columns_despite_a_row_of_names(table):
    assert table(quarters("Meter;Hall", "{a};{v}"), header_line=0).header == ["1", "2"]


def test_the_rows_above_a_given_header_are_titles_unless_they_are_readings(table):
    text = quarters("kWp;5\nExported;01.07.2026\n01.06.2026 00:00;2\ntime;kWh", "{a};{v}")
    assert table(text, header_line=4).titles == (["kWp", "5"], ["Exported", "01.07.2026"])


def test_records_wins_over_a_list_with_a_usual_name(table):
    text = json.dumps({"data": [{"meter": 1}], "bought": [{"time": "2026-06-01 00:00", "kWh": 2}]})
    assert table(text, records="bought").header == ["time", "kWh"]


def test_a_few_repeated_times_need_no_label():
    hours = [*range(3), *range(2, 24)]
    rows = [Row(line, ["5", "summer" if line < 3 else "winter"]) for line in range(len(hours))]
    assert telling_labels(rows, [f"{hour}:00" for hour in hours], value=0) is None


def test_the_legend_of_pvgis_is_left_out_without_a_note(read):
    series = read("time,P,G(i)\n20200601:1010,500,1\n20200601:1110,600,1\nP: PV system power (W),,", SOLAR)
    assert values_of(series) == [500, 600]
    assert not any("left out" in note for note in series.notes)


def test_a_title_with_a_date_between_the_rows_is_left_out(read):
    text = quarters("time;kWh", "{a};{v}").replace("\n01.06.2026 00:30", "\nDay;01.06.2026\n01.06.2026 00:30")
    assert spans_of(read(text, column="kWh", time_column="time")) == QUARTERS


def test_a_last_row_with_a_broken_time_is_no_footer(read):
    with pytest.raises(DocumentError, match="found '01-06'"):
        read(quarters("time;kWh", "{a};{v}") + "\n01-06;5")


def test_times_that_begin_with_a_word_are_no_footer(read):
    text = quarters("time;kWh", "June 1, 2026 {t:%H:%M};{v}") + "\nExported by the portal;3"
    assert spans_of(read(text)) == QUARTERS


def reading_type(name, power_of_ten):
    members = f"<powerOfTenMultiplier>{power_of_ten}</powerOfTenMultiplier><uom>72</uom>"
    return f'<entry><link rel="self" href="{name}"/><ReadingType>{members}</ReadingType></entry>'


def green_button(*entries):
    """Return a feed with the entries, and with a block of ``meter`` that has the value 12 for one hour."""
    reading = "<timePeriod><duration>3600</duration><start>1780272000</start></timePeriod><value>12</value>"
    block = f"<IntervalBlock><IntervalReading>{reading}</IntervalReading></IntervalBlock>"
    return f'<feed>{"".join(entries)}<entry><link rel="self" href="meter/1"/>{block}</entry></feed>'


def test_a_block_of_green_button_needs_a_link_to_one_of_several_units(read):
    types = reading_type("wh", 0), reading_type("kwh", 3)
    meter = '<entry><link rel="self" href="meter"/><link rel="related" href="kwh"/><MeterReading/></entry>'
    assert values_of(read(green_button(*types, meter))) == [12_000]
    with pytest.raises(DocumentError, match="no ReadingType that tells its unit"):
        read(green_button(*types))


def test_an_absurd_multiplier_of_green_button_is_refused(read):
    with pytest.raises(DocumentError, match="powerOfTenMultiplier is -13"):
        read(green_button(reading_type("tiny", -13)))
