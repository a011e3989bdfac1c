"""Invented files with several channels, with snapshots of power, and with numbers that mislead."""

import pytest

from nodes.features.series_files.layouts import LOAD, PRICE, SOLAR
from nodes.util.documents import DocumentError
from tests.nodes.features.series_files.exports import (
    QUARTERS,
    export,
    quarters,
    spans_of,
    total_and_peak_hour,
    values_of,
)


def test_no_advice_drops_a_controlled_load(choose):
    rows = "{at};Consumption;{n}\n{at};Controlled Load;1\n{at};Generation;2\n{at};Net;3"
    totals = [total_and_peak_hour(series)[0] for series in choose(export("time;kind;kWh", rows))]
    assert totals == [55, 55 + 47, 47, 94, 141]


def test_headings_label_the_rows_below(choose, read):
    sections = {"Phase A": "{n}", "Phase B": "1", "Phase A Returned": "2"}
    text = "\n".join(["Time,kWh", *(export(f"{name},", f"{{at}},{value}") for name, value in sections.items())])
    assert [total_and_peak_hour(series)[0] for series in choose(text)] == [55, 55 + 47, 47, 94]
    assert total_and_peak_hour(read(text, header_line=1, rows={"section": "Phase B"}))[0] == 47


def test_a_legend_of_units_names_no_unit(read):
    text = quarters("U[V], P[W], E[kWh]\nZeit;DC1 U;AC1 P;AC2 P", "{s};3{n}0;{v}000;{v}000")
    with pytest.raises(DocumentError, match=r'(?s)Choose.*plus: \["AC2 P"\], unit: W}\n  # gives 5\.500 kWh'):
        read(text, SOLAR)


def test_a_load_that_ends_high_is_no_register(read):
    values = [1, 2] * 30 + [90]
    assert values_of(read(quarters("time;kWh", "{a};{v}", values))) == [4_000 * value for value in values]


def test_a_mornings_rising_power_is_offered_in_watts(choose):
    offered = choose(quarters("time;power", "{a};{v}", range(0, 1_500, 50)))
    assert "W" in [series.unit.text for series in offered]


@pytest.mark.parametrize(("first", "peak_hour"), [(1, 12), (0, 13)])
def test_a_day_may_end_with_its_own_date(read, first, peak_hour):
    hours = [(15, hour % 24) for hour in range(first, 25)] + [(16, 1), (16, 2)]
    rows = (f"2026-06-{day} {hour:02}:00;{1 + (hour == 13)}" for day, hour in hours)
    assert total_and_peak_hour(read("\n".join(["time;kWh", *rows]))) == (27, peak_hour)


def test_ends_that_overlap_may_be_ignored_except_in_prices(choose, read):
    assert spans_of(choose(quarters("start;end;kWh", "{a};{b}:10;{v}"))[0]) == QUARTERS
    with pytest.raises(DocumentError, match=r"check end_column$"):
        read(quarters("start;end;EUR/kWh", "{a};{b}:10;{v}"), PRICE)


@pytest.mark.parametrize(("empty_rows", "gaps"), [(1, 0), (2, 1)])
def test_a_snapshot_of_power_lasts_for_up_to_half_an_hour(read, empty_rows, gaps):
    series = read(quarters("time;kW", "{a}:07;{v}", [2, 3, *[""] * empty_rows, 2, 4]))
    assert len(list(series.gaps())) == gaps


@pytest.mark.parametrize(
    ("header", "row", "quantity"),
    [
        ("time;kW", "{a};{v}", LOAD),
        ("start;end;kW", "{a}:07;{b}:07;{v}", LOAD),
        ("time;price", "{a}:07;{v}", PRICE),
    ],
)
def test_other_values_are_not_held(read, header, row, quantity):
    assert len(list(read(quarters(header, row, [1, 1, "", 1, 1]), quantity).gaps())) == 1


@pytest.mark.parametrize(("peak", "is_spike"), [(20, False), (21, True)])
def test_a_lone_peak_is_named_with_its_line(read, peak, is_spike):
    series = read(quarters("time;kW", "{a};{v}", [2, peak, *[1, 2] * 100]))
    assert ("check the peak in line 3" in str(series.notes)) is is_spike


def test_a_reading_with_a_lone_peak_is_not_advised(choose):
    assert choose(quarters("time;usage", "{a};{v}", [2, 99, *[1, 2] * 100]))[0].unit.text == "kWh"


def test_solar_power_that_peaks_at_night_is_not_advised(read):
    with pytest.raises(DocumentError, match=r"(?s)Choose the reading.*peaks at night"):
        read(export("time;power", "{at}-10:00;{n}"), SOLAR)


def sdat(resolution_unit="MIN"):
    def series(point, volumes):
        observations = "".join(
            f"<Observation><Position><Sequence>{at}</Sequence></Position><Volume>{volume}</Volume></Observation>"
            for at, volume in enumerate(volumes, 1)
        )
        return (
            "<MeteringData><Interval><StartDateTime>2026-05-31T22:00:00Z</StartDateTime></Interval>"
            f"<Resolution><Resolution>15</Resolution><Unit>{resolution_unit}</Unit></Resolution><{point}MeteringPoint/>"
            f"<Product><MeasureUnit>KWH</MeasureUnit></Product>{observations}</MeteringData>"
        )

    content = series("Consumption", [2, 3, 2, 4]) + series("Production", [1] * 4)
    return f'<r:ValidatedMeteredData_12 xmlns:r="urn:example">{content}</r:ValidatedMeteredData_12>'


def test_swiss_metered_data_has_import_and_export(read, paste):
    assert spans_of(paste(sdat(), LOAD, "flow")) == QUARTERS
    assert values_of(paste(sdat(), SOLAR, "flow")) == [4_000] * 4
    with pytest.raises(DocumentError, match="isn't in minutes"):
        read(sdat("DAY"))


def test_a_unit_is_advised_for_rows_that_the_user_adds(paste):
    text = export("time;kind;usage", "{at};A;{n}\n{at};B;1")
    series = paste(text, LOAD, "paste it as the key load", rows={"kind": ["A", "B"]})
    assert total_and_peak_hour(series) == (55 + 47, 13)


def test_a_time_without_a_value_is_no_heading(read):
    series = read(quarters("time;kW", "{t:%b %d, %Y %R};{v}", ["", 1, 2, 3]))
    assert series.table.header == ["time", "kW"]


def test_a_midnight_among_unsorted_rows_begins_its_day(read):
    rows = (f"2026-06-15 0{hour}:00;1" for hour in (2, 0, 1, 3))
    assert read("\n".join(["time;kWh", *rows])).file.time_is == "start"


@pytest.mark.parametrize("unit", ["kW", "kWh"])
@pytest.mark.parametrize("hours", [(2,), (2, 3)])
@pytest.mark.parametrize("ends", [0, 1])
def test_a_controlled_load_is_off_between_its_rows(read, unit, hours, ends):
    rows = [f"time;kind;{unit}"]
    for day in (15, 16):
        rows += [f"2026-06-{day} {hour + ends}:00;General;{1 + 4 * (hour == 13)}" for hour in range(24)]
        rows += [f"2026-06-{day} {hour + ends}:00;Controlled;3" for hour in hours]
    series = read("\n".join(rows), rows={"kind": ["General", "Controlled"]})
    assert total_and_peak_hour(series) == (56 + 6 * len(hours), 13)
    assert series.notes[-1] == f"the label in line 26 has no value for {48 - 2 * len(hours)} h, and then counts as 0"


def test_added_rows_keep_their_stated_ends(read):
    text = quarters("start;end;kind;kW", "{a};{b};A;4") + "\n01.06.2026 00:00;01.06.2026 01:00;B;2"
    assert values_of(read(text, rows={"kind": ["A", "B"]})) == [6_000] * 4


def test_an_end_that_equals_its_start_is_ignored(read):
    assert spans_of(read(quarters("start;end;kWh", "{a};{a};{v}"))) == QUARTERS


def test_a_spreadsheets_last_millisecond_is_rounded(read):
    assert spans_of(read(quarters("time;kWh", "{t:%FT%T};{v}").replace("15:00", "14:59.999"))) == QUARTERS


def test_none_of_three_tables_is_advised(choose, paste):
    text = "\n".join(export("time;usage", f"{{at}};{phase}") for phase in (1, 2, 3))
    assert [total_and_peak_hour(series)[0] for series in choose(text)[:3]] == [141, 47, 94]
    assert total_and_peak_hour(paste(text, LOAD, "Check the total", header_line=1))[0] == 47


@pytest.mark.parametrize("keys", [{}, {"time_format": "%y-%m-%d %H:%M"}])
def test_the_short_year_of_a_single_day_gets_a_warning(read, keys):
    text = "\n".join(["time;kW", *(f"26-06-15 {hour:02}:00;1" for hour in range(24))])
    assert ("with the year last" in str(read(text, **keys).notes)) is not bool(keys)


def test_a_measurement_is_no_label(read):
    text = quarters("time;Import (kWh);Export (kWh)", "{a};{v};0\n{a};9;0.5")
    assert spans_of(read(text, duplicates="first")) == QUARTERS


def test_the_prices_of_several_labels_are_not_added(read):
    text = quarters("time;area;EUR/kWh", "{a};DK1;1\n{a};DK2;2")
    assert values_of(read(text, PRICE, rows={"area": "DK2"})) == [2] * 4
    with pytest.raises(DocumentError, match="one label for prices"):
        read(text, PRICE, rows={"area": ["DK1", "DK2"]})


def test_a_power_that_is_named_after_its_voltage_is_offered(choose):
    offered = choose(quarters("time;Medium voltage (kW);Office (kW)", "{a};{v}00;{v}"))
    assert values_of(offered[0])[0] == 200_000


@pytest.mark.parametrize(
    ("clocks", "energy_kwh"),
    [
        pytest.param(["00:00", "00:15", "01:00", "01:15"], 4, id="a short pause"),
        pytest.param(["00:00", "00:15", "00:30", "00:45", "01:00", "02:00", "03:00"], 13, id="a longer interval"),
        pytest.param(["00:00:07", "00:15:07", "00:45:07", "01:00:07"], 5, id="a late snapshot"),
        pytest.param(["00:00", "02:00", "04:00"], 3, id="regular pauses"),
    ],
)
def test_a_label_counts_as_zero_only_in_its_pauses(read, clocks, energy_kwh):
    general = quarters("time;kind;kW", "{a};A;0", [0] * 24)
    text = "\n".join([general, *(f"01.06.2026 {clock};B;4" for clock in clocks)])
    assert total_and_peak_hour(read(text, rows={"kind": ["A", "B"]}))[0] == energy_kwh


@pytest.mark.parametrize("name", ["Hour ending", "endtime"])
def test_the_name_of_a_time_may_say_that_it_is_an_end(read, name):
    assert total_and_peak_hour(read(export(f"{name};kWh", "{at};{n}"))) == (55, 12)


def test_a_date_may_be_a_number_beside_the_time_of_day(read):
    assert spans_of(read(quarters("date;time;kWh", "{t:%Y%m%d;%R};{v}"))) == QUARTERS


def test_a_green_button_register_after_the_intervals_is_left_out(read):
    spans = [(int(from_s), 900, watts // 4) for from_s, _, watts in QUARTERS] + [(int(QUARTERS[-1][1]), 0, 900_000)]
    readings = "".join(
        f"<IntervalReading><timePeriod><start>{start}</start><duration>{length}</duration></timePeriod>"
        f"<value>{value}</value></IntervalReading>"
        for start, length, value in spans
    )
    kind = "<entry><ReadingType><uom>72</uom></ReadingType></entry>"
    assert spans_of(read(f"<feed>{kind}<entry><IntervalBlock>{readings}</IntervalBlock></entry></feed>")) == QUARTERS
