"""Files that nearly look like others, and so need each condition of the reader."""

import pytest
from openpyxl import Workbook

from nodes.features.series_files.layouts import LOAD, PRICE, SOLAR
from nodes.features.series_files.reader import read_series
from nodes.features.series_files.recognition import UncertainFileError
from nodes.features.series_files.series_file import SeriesFile
from nodes.util.documents import DocumentError
from tests.nodes.features.series_files.exports import BERLIN, QUARTERS, START, quarters, spans_of, values_of


@pytest.mark.parametrize(
    ("header", "row"),
    [
        ("Ende Ablesezeitraum;kWh", "{b};{v}"),
        ("Messzeitpunkt;kWh", "{b};{v}"),
        ("from - to;kWh", "{a} - {b};{v}"),
        ("time;kWh per interval hour", "{a};{v}"),
        ("time;meter;kWh", "{a};1234567890;{v}"),
        ("time;Hall W consumption kWh", "{a};{v}"),
        ("time;kWh;tariff EUR/kWh", "{a};{v};0.3"),
        ("time;kWh;Status", "{a};{v};W"),
        ("time;kWh;Unit", "{a};{v};"),
        ("time;Wert;Unit;Einheit", "{a};{v};;kWh"),
        ("time;kWh;T2m", "{a};{v};18"),
        ("time;kWh;WS10m", "{a};{v};3"),
        ("MWh;\ntime;kWh", "{a};{v}"),
        ("time;kWh\nMeter 7;", "{a};{v}"),
        ("time;kWh", "{a};{v}\n{a};"),
        ("end;kWh", "{b};{v}\n{b};"),
        ("Date (GMT+2);kWh", "{a};{v}"),
    ],
)
def test_an_export_is_read_beside_what_could_mislead(read, header, row):
    assert spans_of(read(quarters(header, row))) == QUARTERS


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (quarters("time;kWh", "{a};{v}", (2, "1e999")), "expected a number, found '1e999'"),
        (quarters("time;kWh", "{a};"), "expected columns with the time and the load"),
        (quarters("time;Energy (mWh)", "{a};{v}"), "power or energy"),
        (quarters("time;Wert;Einheit", "{a};{v};{v}Wh"), "expected one unit"),
        (quarters("time;Value;Unit", "{a};{v};kVA"), "unknown word"),
        (quarters("time;Wert Halle;;Unit", "{a};{v};{v};kWh"), "several columns"),
        ("end;kWh\n01.06.2026 00:15;1", "expected several rows"),
        ("end;kWh\n01.06.2026 00:15;1\n01.06.2026 00:15;2\n01.06.2026 00:30;2", "line 2 has another value"),
        ("time;kWh\n01.06.2026 00:00;1\nbroken;5\n01.06.2026 00:30;2\n01.06.2026 00:45;1", "found 'broken'"),
        (quarters("time;kWh", "{a};{v}", [500 + n + (n % 4 == 0) * 2 for n in range(40)]), "running total"),
        (quarters("time;kWh", "{a};{v}", range(900, 910)), "running total"),
    ],
)
def test_a_flawed_export_is_refused(read, text, message):
    with pytest.raises(DocumentError, match=message):
        read(text)


@pytest.mark.parametrize(
    ("text", "members", "message"),
    [
        (quarters("time;kWh;spare", "{a};{v};"), {"column": "spare"}, "the column has no values"),
        (quarters("time;kWh", "{a};{v}"), {"unit": "1000 kWh"}, "unit: expected one"),
        (quarters("time;kWh", "{a};{v}"), {"unit": "energy"}, "unit: expected one"),
        ("time;kWh\n01.06.2026;1\n02.06.2026;5", {"running_total": True}, "at least every hour"),
        (quarters("time;OBIS;kWh", "{a};a;{v}\n{a};b;9"), {"rows": {}}, "another value"),
        ("kWh;note\n5;\n6;", {"column": "kWh"}, "expected columns with the time"),
    ],
)
def test_a_record_that_leaves_nothing_to_read_is_refused(read, text, members, message):
    with pytest.raises(DocumentError, match=message):
        read(text, **members)


@pytest.mark.parametrize("values", [(500, 501, 500, 501), (2, 3, 5), [2 + n % 2 for n in range(60)]])
def test_a_steady_load_is_no_running_total(read, values):
    assert len(read(quarters("time;kWh", "{a};{v}", values)).entries) == len(values)


def test_a_given_column_is_read_among_better_named_ones(read):
    assert values_of(read(quarters("time;kWh;spare", "{a};{v};1"), column="spare", unit="kW")) == [1_000] * 4


@pytest.mark.parametrize("members", [{"time_is": "end"}, {"time_column": "to"}])
def test_a_given_end_needs_no_further_one(read, members):
    assert read(quarters("from;to;kWh", "{a};{b};{v}"), **members).file.end_column is None


def test_a_given_start_is_not_noted_as_an_end(read):
    series = read(quarters("Messzeitpunkt;kWh", "{a};{v}"), time_is="start", time_zone="Europe/Berlin")
    assert (spans_of(series), series.notes) == (QUARTERS, [])


@pytest.mark.parametrize(("name", "quantity", "rows"), [("power_kw", LOAD, 95), ("Preis (ct/kWh)", PRICE, 96)])
def test_only_a_meters_export_is_taken_to_have_ends(read, name, quantity, rows):
    series = read(quarters(f"time;{name}", "{b};{v}", [2] * rows), quantity)
    assert series.entries[0].from_s == START.timestamp() + 900


def test_hours_that_are_numbered_from_zero_are_starts(read):
    assert read("date;hour;kWh\n2026-06-01;0;2\n2026-06-01;1;1\n2026-06-01;2;3").entries[0].from_s == START.timestamp()


def test_a_spreadsheets_numbers_are_times_below_a_title_with_a_date(read):
    rows = (f"{46174 + hour / 24};2;" for hour in range(6))
    series = read("\n".join(["Export;Hall", "of;01.07.2026", "time;kWh;note", *rows]))
    assert series.entries[0].from_s == START.timestamp()


def test_a_header_may_name_an_offset(read):
    assert read(quarters("Date (GMT+1);kWh", "{a};{v}")).entries[0].from_s == START.timestamp() + 3_600


def test_a_typical_day_may_end_with_nothing(read):
    assert values_of(read("time,power_kw\n08:00,5\n09:00,6\n10:00,0")) == [0, 5_000, 6_000, 0]


def test_a_typical_day_with_uneven_steps_lists_its_changes(read):
    assert len(read("time,power_kw\n08:00,5\n09:00,6\n10:00,7\n15:00,2").entries) == 5


def test_a_single_row_of_load_has_no_end(read):
    assert read("time,power_kw\n2026-06-01 00:00,5").entries[0].until_s == float("inf")


@pytest.mark.parametrize(("name", "price"), [("EUR MWh", 0.045), ("price MWh", 0.045), ("price_c_kwh", 0.45)])
def test_a_price_needs_no_slash(read, name, price):
    assert values_of(read(quarters(f"time;{name}", "{a};45"), PRICE)) == [price] * 4


def test_energy_is_no_price(read):
    with pytest.raises(UncertainFileError, match="per kWh or per MWh"):
        read(quarters("time;kWh", "{a};{v}"), PRICE)


def test_a_column_of_units_is_also_that_of_a_fee(read):
    assert values_of(read(quarters("time;price;grid_fee;unit", "{a};10;20;ct/kWh"), PRICE)) == [0.3] * 4


def test_tibbers_price_of_energy_has_no_vat(read):
    series = read(quarters("startsAt;total;energy", "{a};0.3;0.1"), PRICE, column="energy", time_zone="UTC")
    assert series.notes == []


def test_a_sheets_header_may_stand_below_a_wider_table(tmp_path):
    book = Workbook()
    for line in quarters("Konto;Name;Ort\nA7;Halle;Linz\nZeit;kWh", "{a};{v}").splitlines():
        book.active.append(line.split(";"))
    book.save(tmp_path / "meter.xlsx")
    assert spans_of(read_series(str(tmp_path / "meter.xlsx"), BERLIN, LOAD)) == QUARTERS


@pytest.mark.parametrize(
    ("header", "row"),
    [
        ("Fecha;Hora;kWh", "{t:%d.%m.%Y};{t:%H:%M};{v}"),
        ("time;timestamp_utc;kWh", "{b};{s};{v}"),
        ("Datum;Zeit;Konto;kWh", "{t:%d.%m.%Y};{t:%H:%M};1234567890;{v}"),
        ("time;kWh;note\n2026-05-31T23:45;;offline\nbreak;;", "{a};{v};"),
        ("time;kWh;Peak hours", "{a};{v};none"),
        ("time;kWh;", "{a};{v};7"),
        ("timestamp;meter;kWh", "{s};1234567890;{v}"),
        ("time;kWh;spare\nMeter 7;;", "{a};{v};"),
        ("Konto;Name\nA7;Halle\ntime;kWh\nMeter 7;", "{a};{v}"),
    ],
)
def test_further_columns_and_rows_are_no_times_and_no_header(read, header, row):
    series = read(quarters(header, row))
    assert (spans_of(series), series.file.column) == (QUARTERS, "kWh")


def test_a_register_with_a_time_in_its_name_is_a_value(read):
    text = quarters("time;kWh to date", "{a};{v}", (31_000, 31_002, 31_005))
    assert values_of(read(text, running_total=True)) == [8_000, 12_000]


def test_a_running_total_that_is_denied_is_not_noted(read):
    assert read(quarters("time;kWh", "{a};{v}", range(9)), running_total=False, time_zone="UTC").notes == []


def test_a_comma_between_commas_separates_thousands_of_watts(read):
    assert values_of(read('time,Load (W)\n2026-06-01 00:00,"1,883"')) == [1_883]


def test_a_day_above_twelve_shows_the_order_of_a_date(read):
    assert read("time,kW\n06/13/2026 00:00,1").entries[0].from_s == START.timestamp() + 12 * 86_400


def test_a_date_that_begins_with_the_year_has_no_order(read):
    assert read("time,kW\n2026-06-01 00:00,1").file.date_order is None


def test_a_load_that_lists_its_changes_has_no_gaps(read):
    assert not list(read("time,kW\n2026-06-01 00:00,1\n2026-06-01 00:30,2\n2026-06-01 09:00,3").gaps())


def test_a_download_is_asked_only_about_its_own_columns(read):
    header = "MTU (UTC);Intraday Period (UTC);Day-ahead Price (EUR/MWh);Intraday Price (EUR/MWh)"
    assert read(quarters(header, "{a};{b};{v};9"), PRICE).notes == []


def test_pvgis_with_power_is_read_beside_its_weather(read):
    assert values_of(read("time,P,H_sun,T2m,WS10m\n20160101:1210,5.0,1,3,1\n20160101:1310,6.0,1,3,1", SOLAR)) == [5, 6]


def test_a_price_is_no_load(read):
    for name in ("EUR/kWh", "spot_price_eur_mwh", "Price (MWh)", "ct_kwh", "unit_rate_p_kwh", "SpotPriceEURMWh"):
        with pytest.raises(DocumentError, match="its unit is one of a price"):
            read(quarters(f"time;{name}", "{a};{v}"))


@pytest.mark.parametrize("name", ["Mains CT kWh", "Consumption at peak price (kWh)", "Tariff 1 (kWh)", "P_kWh"])
def test_a_load_is_no_price(read, name):
    assert read(quarters(f"time;{name}", "{a};{v}")).unit.text == "kWh"


@pytest.mark.parametrize("name", ["value", "0"])
def test_no_unit_is_called_the_likeliest_if_nothing_speaks_for_it(read, name):
    with pytest.raises(UncertainFileError, match="Choose the reading"):
        read(quarters(f",{name}", "{a},{v}", [20, 31, 25, 22]))


def test_a_load_under_prices_gets_no_unit_of_a_price(read):
    with pytest.raises(DocumentError, match="put the file under load or solar"):
        read(quarters("time;load_kwh", "{a};{v}"), PRICE)


def test_a_power_after_a_letter_for_pence_is_a_load(read):
    assert read(quarters("time;Value P kW", "{a};{v}")).unit.text == "kW"


def test_a_data_frames_index_is_never_offered(choose):
    rows = "".join(f"{hour},2026-06-01 0{hour}:00+00:00,4.5\n" for hour in range(4))
    assert {series.file.column for series in choose(f",time,building_a\n{rows}")} == {"building_a"}


def test_a_unit_in_the_cells_is_quoted_whole(read):
    with pytest.raises(DocumentError, match="found '0,39 €/kWh'; move the unit"):
        read("time;price (EUR/kWh)\n2026-06-01 00:00;0,39 €/kWh", PRICE)


def test_prices_in_euros_are_not_advised_as_cents(read):
    with pytest.raises(UncertainFileError, match=r"unit: EUR/MWh}\n# gives"):
        read(quarters("time,prices_EURO", "{a},{v}", [20, 31, 25, 22]), PRICE)


def test_a_column_of_names_tells_no_rows_apart(read):
    with pytest.raises(DocumentError, match="another value"):
        read(quarters("time;id;kWh", "{a};a{n};{v}\n{a};b{n};9"))


def test_a_column_about_the_grid_is_no_fee(read):
    with pytest.raises(UncertainFileError, match="several columns may be the price"):
        read(quarters("time;tariff (EUR/kWh);spot (EUR/kWh)", "{a};0.1;0.2"), PRICE)


def test_a_long_load_that_varies_is_no_running_total(read):
    assert read(quarters("time;kWh", "{a};{v}", [2 + n % 3 for n in range(90)])).file.running_total is None


def test_an_unknown_resolution_is_refused(read):
    period = "<timeInterval><start>2026-02-01T23:00Z</start><end>2026-02-02T23:00Z</end></timeInterval><resolution>P1D</resolution>"
    with pytest.raises(DocumentError, match="a resolution is such as"):
        read(f'<?xml version="1.0"?><a><TimeSeries><Period>{period}</Period></TimeSeries></a>', PRICE)


def test_a_time_of_day_may_have_an_offset(read):
    assert spans_of(read(quarters("date;time;kWh", "{t:%Y-%m-%d};{t:%H:%M%z};{v}"), time_column=[1, 2])) == QUARTERS


def test_words_that_may_stand_beside_a_unit_are_none(read):
    assert values_of(read("time;kW;kind\n01.06.2026 00:00;1;net\n01.06.2026 01:00;2;gross")) == [1_000, 2_000]


def test_energy_between_distant_readings_of_a_running_total_is_spread(read):
    readings = zip(("00:00", "00:30", "01:00", "01:30", "04:30"), (100, 101, 102, 103, 109), strict=True)
    series = read("time,kWh\n" + "".join(f"2026-06-01 {at},{kwh}\n" for at, kwh in readings), running_total=True)
    assert values_of(series) == [2_000] * 6
    assert list(series.gaps()) == []
    assert any("spread evenly" in note for note in series.notes)


def test_a_price_that_is_likely_in_cents_is_asked_about(paste):
    series = paste("time,price\n2026-06-01 00:00,7.92", PRICE, "much for a kWh", time_zone="UTC")
    assert series.entries[0].value == 0.0792


@pytest.mark.parametrize(("price", "is_noted"), [(0.3, False), (2.5, True)])
def test_a_price_that_may_be_in_cents_is_noted(read, price, is_noted):
    series = read(f"time,price\n2026-06-01 00:00,{price}", PRICE, time_zone="UTC")
    assert any("for cents" in note for note in series.notes) is is_noted


def test_of_several_sheets_the_one_with_times_is_read_or_sheet_chooses(tmp_path):
    path = str(tmp_path / "meters.xlsx")
    book = Workbook()
    for row in (["name", "value"], ["customer", 7], ["meter", 8], ["rate", 9]):
        book.active.append(row)

    def add_meter(name, power_kw):
        sheet = book.create_sheet(name)
        for row in (["time", "kW"], ["2026-06-15 00:00", power_kw], ["2026-06-15 01:00", power_kw]):
            sheet.append(row)
        book.save(path)

    add_meter("Hall", 2)
    assert read_series(path, BERLIN, LOAD).entries[0].value == 2_000
    add_meter("Yard", 3)
    with pytest.raises(DocumentError, match="'Hall', 'Yard' all have such a table; choose one with sheet"):
        read_series(path, BERLIN, LOAD)
    assert read_series(SeriesFile(file=path, sheet="Yard"), BERLIN, LOAD).entries[0].value == 3_000


def test_several_days_without_dates_are_asked_for_their_dates(read):
    with pytest.raises(DocumentError, match="this time of day; if the rows are several days, add their dates"):
        read("time,kW\n0:00,1\n12:00,2\n0:00,7\n12:00,9\n", LOAD)


@pytest.mark.parametrize("quantity", [LOAD, PRICE])
def test_a_column_that_is_only_named_p_is_asked_for_its_unit(read, quantity):
    with pytest.raises(UncertainFileError, match="names no unit"):
        read(quarters("time;P", "{a};{v}"), quantity)


def test_rows_without_a_time_are_told_to_be_filled_in_or_deleted(read):
    rows = "".join(f"{'' if 5 <= hour < 10 else f'2026-06-01 {hour:02}:00'},80\n" for hour in range(24))
    with pytest.raises(DocumentError, match="fill in the time of each such row, or delete the rows"):
        read(f"time,price EUR/MWh\n{rows}", PRICE)
