"""Advice is tried before it is printed, and keeps a file's total and the hour of its peak."""

from datetime import UTC, datetime, timedelta

import pytest

from nodes.features.series_files.layouts import LOAD, PRICE, SOLAR
from nodes.features.series_files.reader import Reader
from nodes.features.series_files.series_file import SeriesFile
from nodes.util.documents import DocumentError
from tests.nodes.features.series_files.exports import BERLIN, quarters, values_of

EVENING = "28.000 kWh, with a peak of 5.000 kW at 18:00"


def day(header, row, date="2026-06-01", usual=1, peak=5, hour=18):
    """Return 24 rows by the wall clock. In ``row``, ``a`` and ``b`` are an hour's start and end, and ``v`` its value."""
    starts = [datetime.fromisoformat(date) + timedelta(hours=later) for later in range(24)]
    rows = (row.format(a=at, b=at + timedelta(hours=1), v=peak if at.hour == hour else usual) for at in starts)
    return "\n".join([header, *rows])


def result(series):
    return str(Reader(BERLIN, LOAD).summary(series))


@pytest.mark.parametrize(("header", "row"), [("time,kWh", "{a},{v}"), ("end,kWh", "{b},{v}")])
def test_a_row_in_the_skipped_hour_leaves_the_peak_in_the_evening(read, header, row):
    series = read(day(header, row, "2026-03-29").replace("03:00:00,1", "03:00:00,1.0001"))
    assert result(series) == EVENING.replace("28", "27")
    assert any("by the wall clock" in note for note in series.notes)


def test_a_surplus_row_is_left_out_only_where_clocks_change(read):
    assert result(read(day("time,kWh", "{a},{v}", "2026-10-25") + "\n2026-10-25 03:00,2")) == EVENING.replace(
        "28", "29"
    )
    with pytest.raises(DocumentError, match="another value"):
        read(day("time,kWh", "{a},{v}", "2026-10-25") + "\n2026-10-25 13:00,2")


@pytest.mark.parametrize(
    ("row", "keys"),
    [
        ("{a:%d}/Juni/{a:%Y %H:%M},{v}", {}),
        ("{a}\u00a0to {b},{v}", {}),
        ("maanantai {a:%d.%m.%Y %H:%M},{v}", {}),
        ("{a:%F} {b:%H:%M},{v}", {}),
        ("{a:%Y}_junho_{a:%d %Hh%M},{v}", {"time_format": "%Y_%B_%d %Hh%M"}),
        ("{a:%d/%m/%Y %Hh},{v}", {"time_format": "%d/%m/%Y %Hh"}),
        ("{b:%Y%m%d%H%M},{v}", {"time_format": "%Y%m%d%H%M"}),
    ],
)
def test_the_spelling_of_times_changes_nothing(read, row, keys):
    assert result(read(day("time,kWh", row), **keys)) == EVENING


@pytest.mark.parametrize("time_format", [None, "%H%H", "%Q"])
def test_a_file_with_unreadable_times_names_the_key_and_offers_no_reading(read, time_format):
    with pytest.raises(DocumentError, match="time_format") as refusal:
        read(day("time,value", "{a:%Y_%j_%H},{v}"), time_is="start", time_format=time_format)
    assert "load: " not in str(refusal.value)


def test_row_labels_are_listed_with_their_totals_unless_they_cannot_be_read(read):
    with pytest.raises(DocumentError) as refusal:
        read(day("time,way,kWh", "{a},Export,2\n{a},Import,{v}\n{a},Status,ok"))
    assert str(refusal.value).splitlines()[3:] == [
        f"# gives {EVENING}",
        "# or rows: {way: Export}",
        "#   gives 48.000 kWh, with a peak of 2.000 kW at 00:00",
    ]


def test_a_label_that_begins_another_can_be_chosen(choose):
    text = quarters("time;meter;kW", "{a};Hall;{v}\n{a};Hall East;9")
    assert list(map(values_of, choose(text))) == [
        [2_000, 3_000, 2_000, 4_000],
        [11_000, 12_000, 11_000, 13_000],
        [9_000] * 4,
    ]


def test_numbered_columns_get_the_advice_of_day_columns(paste):
    names = ",".join(f"kWh_{hour + 1}" for hour in range(24))
    cells = ",".join("5" if hour == 18 else "1" for hour in range(24))
    assert result(paste(f"date,{names}\nJun 1 2026 12:00AM,{cells}", LOAD, r"day_columns: \[2, 25\]")) == EVENING


def test_nem12_gives_all_import_channels_as_load_and_the_export_as_solar_power(read, paste):
    lines = ["100,NEM12,202606101200,A,B"]
    for suffix, unit, minutes, value in (
        ("B1", "kWh", 30, 9),
        ("E1", "kWh", 30, 2),
        ("E2", "Wh", 15, 500),
        ("Q1", "kvarh", 30, 7),
    ):
        lines.append(f"200,6001,B1E1E2Q1,1,{suffix},N1,M1,{unit},{minutes},")
        lines.append("300,20260601," + f"{value}," * (1_440 // minutes) + "A,,,,")
    text = "\n".join([*lines, "900"])
    assert values_of(paste(text, LOAD, "have to be added")) == [6_000] * 96
    assert values_of(read(text, SOLAR)) == [18_000] * 96
    assert (
        values_of(read(text, day_columns=[3, 50], unit="kWh", rows={"label": "200 6001 B1E1E2Q1 1 B1"}))
        == [18_000] * 48
    )
    with pytest.raises(DocumentError, match="NEM12's records"):
        read(text[:100])


def test_a_markets_residual_load_is_never_advised_as_solar_power(read, paste):
    header = "Datum von;" + ";".join(
        f"{name} [MWh] Originalauflösungen" for name in ("Residuallast", "Wind", "Photovoltaik")
    )
    text = day(header, "{a};5{v};3{v};{v}", usual=0, hour=12)
    assert paste(text, SOLAR, "several columns").file.column.startswith("Photovoltaik")
    with pytest.raises(DocumentError, match="Choose the reading") as refusal:
        read(text.replace("Photovoltaik", "Pumpspeicher"), SOLAR)
    assert "\nsolar: " not in str(refusal.value)


@pytest.mark.parametrize(("hour", "warns"), [(12, False), (22, True)])
def test_standby_counts_as_zero_and_a_peak_at_night_warns(read, hour, warns):
    series = read(day("time,pv (kW)", "{a},{v}", usual=-0.05, hour=hour), SOLAR)
    assert sum(values_of(series)) == 5_000
    assert any("peaks at night" in note for note in series.notes) is warns


def test_generation_below_zero_needs_its_key(paste):
    text = day("time,pv (kW)", "{a},{v}", usual=0.01, peak=-5, hour=12)
    assert sum(values_of(paste(text, SOLAR, "negative: generation"))) == 5_000


def test_a_loggers_error_code_is_not_taken_for_generation(read, paste):
    text = day("time,name,value", "{a},ac_power,{v}", usual=0, hour=12) + "\n2026-06-02 00:00,ac_power,-9999"
    assert sum(values_of(paste(text, SOLAR, "unit: kW, missing: "))) == 5_000
    assert min(values_of(read(text, unit="W", signed=True, missing=[]))) == -9_999
    assert min(values_of(read(text.replace(",5", ",5000"), unit="W", signed=True))) == -9_999


def test_a_given_meaning_of_values_below_zero_needs_no_note(read):
    series = read(day("time_utc,pv (kW)", "{a},{v}", usual=-0.05, hour=12), SOLAR, negative="standby")
    assert series.notes == []


@pytest.mark.parametrize(("header", "offset", "quantity"), [("time,ct/kWh", "", PRICE), ("time,kWh", "+01:00", LOAD)])
def test_prices_and_times_with_offsets_may_not_contradict_themselves_where_clocks_change(
    read, header, offset, quantity
):
    with pytest.raises(DocumentError, match="another value"):
        read(day(header, f"{{a}}{offset},{{v}}", "2026-10-25") + f"\n2026-10-25 03:00{offset},2", quantity)


def test_a_file_with_only_the_skipped_hour_is_refused(read):
    with pytest.raises(DocumentError, match="check time_zone"):
        read("time,kWh\n2026-03-29 02:00,1\n2026-03-29 02:15,2")


def test_a_day_with_the_newest_row_first_keeps_its_starts(read):
    header, *rows = day("time,kWh", "{a},{v}").splitlines()
    series = read("\n".join([header, *reversed(rows)]))
    assert result(series) == EVENING
    assert not any("time_is" in note for note in series.notes)


def test_advice_on_prices_gives_their_mean_and_peak(read):
    with pytest.raises(DocumentError, match=r"# gives a mean of 0\.21 per kWh, with a peak of 0\.44 at 18:00"):
        read(day("time,price", "{a},{v}", usual=20, peak=44), PRICE)


@pytest.mark.parametrize("keys", [{"rows": {"label": "200"}}, {"day_columns": [3, 50]}, {"column": "value"}])
def test_keys_for_a_table_of_days_still_read_nem12(read, keys):
    days = (f"300,2026060{number}," + "2," * 48 + "A,,,," for number in (1, 2, 3))
    text = "\n".join(["100,NEM12,202606101200,A,B", "200,6001,E1,1,E1,N1,M1,kWh,30,", *days, "900"])
    assert values_of(read(text, unit="kWh", **keys)) == [4_000] * 144


@pytest.mark.parametrize(
    ("text", "warns"),
    [
        (day("time,pv (kW)", "{a},{v}", usual=0, hour=2), True),
        (day("time,pv (kW)", "{a}+10:00,{v}", usual=0, hour=2), True),
        (day("time,pv (kW)", "{a}+10:00,{v}", usual=0, hour=12), False),
        (day("time,pv (kW)", "{a}Z,{v}", usual=0, hour=2), False),
        (day("time_utc,pv (kW)", "{a},{v}", usual=0, hour=2), False),
        (day("time,pv (kW)", "{a},0"), False),
        (quarters("time,pv (kW)", "{a},{v}"), False),
    ],
    ids=["local", "offset", "offset at noon", "Z", "UTC in the header", "no power", "an hour"],
)
def test_without_a_site_only_the_files_own_clock_tells_the_night(tmp_path, text, warns):
    (tmp_path / "roof.csv").write_text(text)
    series = Reader(UTC, SOLAR, has_site=False).read(SeriesFile(file=str(tmp_path / "roof.csv")))
    assert any("peaks at night" in note for note in series.notes) is warns


@pytest.mark.parametrize("offset", ["", "+02:00"])
def test_rows_that_are_written_twice_are_read_once(read, offset):
    assert result(read(day("end,kWh", f"{{b}}{offset},{{v}}\n{{b}}{offset},{{v}}"))) == EVENING
