"""What is read without asking, what is refused, and that the line which a refusal prints reads the file."""

from datetime import UTC, datetime
from zoneinfo import ZoneInfo

import pytest

from nodes.features.series_files import sources
from nodes.features.series_files.layouts import LOAD, PRICE, SOLAR
from nodes.features.series_files.recognition import UncertainFileError
from nodes.util.documents import DocumentError
from tests.nodes.features.series_files.exports import BERLIN, QUARTERS, START, quarters, spans_of, values_of


@pytest.mark.parametrize(
    ("header", "row"),
    [
        ("Anlage;Verbrauchszeitraum Beginn;Verbrauchszeitraum Ende;Verbrauch;Einheit", "7;{a};{b};{v};KWH"),
        ("time;Energy (K Wh)", "{a};{v}"),
        ("time;Hall W (kWh)", "{a};{v}"),
        ("time;energyKWh", "{a};{v}"),
        ("sequence;time;kWh", "{n};{a};{v}"),
        ("periodend;kWh", "{b};{v}"),
        ("Start;Ende;Verbrauch (kWh) - Halle;Zählerstand (kWh) - Halle", "{a};{b};{v};900{n}"),
        ("time;Bezug (kWh);Einspeisung (kWh)", "{a};{v};9"),
        ("Datum;Zeit;Wert;Messgröße", "{t:%d.%m.%Y};{t:%H:%M}-23:59;{v};kWh"),
        ("Konto;Name;Ort;Ab;Bis\nA7;Halle;Linz;01.06.2026;02.06.2026\nZeit;Verbrauch (in kWh)", "{a};{v}"),
        ("Konto;Name;Ort\nA7;Halle;Linz\nZeit;Verbrauch (in kWh)", "{a};{v}"),
        ("kWh;;\nDATE_FROM;DATE_TO;VALUE", "{a};{b};{v}"),
        ("Zeit;Anlage\ndd.MM.yyyy HH:mm;kWh", "{a};{v}"),
        ("from;to;kWh\n01.06.2026 00:00;02.06.2026 00:00;11", "{a};{b};{v}"),
    ],
)
def test_an_export_with_one_reading_is_read(read, header, row):
    assert spans_of(read(quarters(header, row))) == QUARTERS


@pytest.mark.parametrize(
    ("header", "row", "reason"),
    [
        ("time;Verbrauch", "{a};{v}", "power or energy"),
        ("time;power_kw;Unit", "{a};{v};kWh", "units disagree: kW and kWh"),
        ("time;Verbrauch (kWh kompensiert)", "{a};{v}", "unknown word 'kompensiert'"),
        ("time;Verbrauch (1000 kWh)", "{a};{v}", "unknown word '1000'"),
        ("time;Verbrauch (kWh);Einheit", "{a};{v};kvarh", "unknown word 'kvarh'"),
        ("time;Verbrauch HT;Verbrauch: NT", "{a};0;{v}", "several columns may be the load.*power or energy"),
        ("time;OBIS;Wert (kWh)", "{a};1.8.0;{v}\n{a};2.8.0;0", "several rows, which differ in 'OBIS'"),
        (
            "from;to;kWh;from;to;kWh",
            "{t:%Y-%m}-0{n};{t:%Y-%m}-1{n};;{a};{b};{v}\n{t:%Y-%m}-0{n};;0;;;",
            "several columns",
        ),
        ("time;Register;Volume;Eenheid", "{a};Injectie Dag;0;kWh\n{a};Afname T{n};{v};kWh", "differ in 'Register'"),
        ("measured;received;kWh", "{a};{b};{v}", "several columns may be the time"),
        ("time;kWh", "{t:%d/%m/%Y %H:%M};{v}", "the day or the month"),
    ],
)
def test_an_export_with_several_readings_is_read_after_one_paste(paste, header, row, reason):
    assert spans_of(paste(quarters(header, row), LOAD, reason)) == QUARTERS


@pytest.mark.parametrize(
    ("name", "price"),
    [
        ("Preis (Eurocent/kWh)", 0.45),
        ("Zone C price (EUR/MWh)", 0.045),
        ("Tarif C EUR/MWh", 0.045),
        ("price_c_per_kwh", 0.45),
        ("Prix (c€/kWh)", 0.45),
        ("Price (p)", 0.45),
    ],
)
def test_a_price_has_the_unit_that_whole_words_name(read, name, price):
    assert values_of(read(quarters(f"time;{name}", "{a};45"), PRICE)) == [price] * 4


@pytest.mark.parametrize(
    ("header", "row", "reason", "price"),
    [
        ("time;Cena (gr/kWh)", "{a};45", "unknown word 'gr'", 0.45),
        ("time;price_groszy_per_kwh", "{a};45", "unknown word 'groszy'", 0.45),
        ("time;price_ct (EUR/kWh)", "{a};45", "units disagree", 0.45),
        ("time;price (EUR/kWh);unit", "{a};45;EUR/MWh", "units disagree", 0.045),
        ("time;price", "{a};85", "much for a kWh", 0.085),
        ("time;price;Netznutzungsentgelt", "{a};0.1;0.2", "added to the price", 0.3),
        ("time;price incl. fees (EUR/kWh);grid fee (EUR/kWh)", "{a};0.3;0.2", "include the fees", 0.3),
    ],
)
def test_a_doubtful_price_is_read_after_one_paste(paste, header, row, reason, price):
    assert values_of(paste(quarters(header, row), PRICE, reason)) == [price] * 4


def test_a_refusal_keeps_what_was_given_and_lists_alternatives(read):
    with pytest.raises(DocumentError, match=r"column: a, unit: kW, scale: 2\.0}\n# gives .*\n# or column: b\n"):
        read(quarters("time;a;b", "{a};{v};1"), unit="kW", scale=2.0)


def test_a_total_with_fees_is_no_fee(read):
    assert values_of(read(quarters("time;price;grid_fee;total_incl_fees", "{a};0.1;0.2;0.3"), PRICE)) == [0.3] * 4


def test_prices_with_vat_are_warned_of_until_it_is_given(read):
    text = quarters("time;Preis brutto (ct/kWh)", "{a};35,7")
    assert any("set vat" in note for note in read(text, PRICE).notes)
    net = read(text, PRICE, vat=19)
    assert values_of(net) == [0.3] * 4
    assert not any("vat" in note for note in net.notes)


@pytest.mark.parametrize(
    ("name", "readings"),
    [
        ("Yield (kWh)", (31_000, 31_002, 31_005, 31_007, 31_011)),
        ("Energy (kWh)", (0, 2, 5, 7, 11)),
        ("Zählerstand (kWh)", (500, 502, 505, 507, 511)),
    ],
)
def test_a_running_total_is_read_by_its_differences_after_one_paste(paste, name, readings):
    assert spans_of(paste(quarters(f"time;{name}", "{a};{v}", readings), SOLAR, "running total")) == QUARTERS


def test_a_few_rows_that_hardly_rise_are_taken_for_a_running_total(read):
    with pytest.raises(UncertainFileError, match="running_total: true"):
        read(quarters("time;kWh", "{a};{v}", (320, 320, 321)))


def test_a_unit_that_the_rows_mention_is_offered(paste):
    assert (
        values_of(paste(quarters("time;Value;Type", "{a};{v};Import on L1 (kW)"), LOAD, "power or energy"))[0] == 2_000
    )


def test_an_end_by_both_clocks_counts_once_when_summer_time_begins(read):
    rows = (
        f"29.03.2026 {clock};{kwh}"
        for clock, kwh in (("01:45", 3), ("02:00", 1), ("02:15", ""), ("03:00", 1), ("03:15", 2))
    )
    series = read("\n".join(["end;kWh", *rows]))
    assert (values_of(series), list(series.gaps())) == ([12_000, 4_000, 8_000], [])


def test_the_reset_of_a_running_total_is_a_gap(read):
    series = read(quarters("from;to;kWh", "{a};{b};{v}", (7, 9, 0, 4)), running_total=True)
    assert spans_of(series) == [(*QUARTERS[1][:2], 8_000), QUARTERS[3]]


def test_a_wrong_reading_of_a_running_total_adds_no_energy(read):
    series = read(quarters("time;kWh", "{a};{v}", (700, 702, 0, 707)), running_total=True)
    assert values_of(series) == [8_000, 10_000]


def test_empty_cells_are_gaps(read):
    series = read(quarters("time;kWh", "{a};{v}", (2, "", "-", 4, "", "")) + "\nExported by portal 7;")
    assert spans_of(series) == [QUARTERS[0], QUARTERS[3]]
    assert len(list(series.gaps())) == 1


def test_an_end_in_the_last_minute_closes_its_interval(read):
    series = read("from;to;kWh\n01.06.2026 00:00;01.06.2026 00:14;2\n01.06.2026 00:15;01.06.2026 00:29:59;3")
    assert spans_of(series) == QUARTERS[:2]


def test_what_the_user_says_overrules_the_file(read):
    series = read(quarters("time;kW", "{a};{v}"), column=2, unit="kWh", time_is="end", time_zone="UTC", scale=0.5)
    assert spans_of(series)[0] == (
        START.replace(tzinfo=UTC).timestamp() - 900,
        START.replace(tzinfo=UTC).timestamp(),
        4_000,
    )
    assert series.notes == ["the file says kW, and is read as kWh"]


@pytest.mark.parametrize(
    ("members", "message"),
    [
        ({"column": "kWhh"}, "no column 'kWhh'; did you mean 'kWh'"),
        ({"column": 3}, "a column up to 2"),
        ({"unit": "kVA"}, "unit: expected one of W, kW"),
        ({"unit": "kW", "running_total": True}, "a unit of energy"),
        ({"rows": {"kWh": "9"}}, "no row has '9'"),
        ({"vat": 19}, "vat is only for prices"),
    ],
)
def test_a_member_that_does_not_fit_is_refused(read, members, message):
    with pytest.raises(DocumentError, match=message):
        read(quarters("time;kWh", "{a};{v}"), **members)


@pytest.mark.parametrize(("day", "hours"), [("2026-03-29", 23), ("2026-10-25", 25)])
def test_hours_that_are_numbered_from_one_count_from_midnight(read, day, hours):
    series = read("\n".join(["Fecha;Hora;Consumo_kWh", *(f"{day};{hour + 1};2" for hour in range(hours))]))
    midnight_s = datetime.fromisoformat(day).replace(tzinfo=BERLIN).timestamp()
    assert [entry.from_s for entry in series.entries] == [midnight_s + 3_600 * hour for hour in range(hours)]


def test_pvwatts_is_in_standard_time_and_scaled_from_its_stated_size(read):
    head = "DC System Size (kW):,4,,,\nMonth,Day,Hour,DC Array Output (W),AC System Output (W)\n"
    series = read(head + "7,1,11,900,800\n7,1,12,700,600\nTotals, , ,1600,1400", SOLAR, kwp=40)
    assert spans_of(series)[0][::2] == (datetime(2023, 7, 1, 10, tzinfo=UTC).timestamp(), 8_000)


def test_kwp_needs_the_size_of_the_files_plant(read, paste):
    text = quarters("time;kWh", "{a};{v}")
    assert values_of(paste(text, SOLAR, "doesn't state it", kwp=2))[0] == 16_000
    assert values_of(read(text, SOLAR, kwp=2, file_kwp=8))[0] == 2_000


def test_pvgis_without_a_plant_is_refused(read):
    with pytest.raises(DocumentError, match="download it with PV power"):
        read("time,Gb(i),H_sun,T2m,WS10m\n20160101:0010,0.0,0.0,3.4,1.4\n", SOLAR)


def test_omie_has_a_row_for_each_country(read):
    text = (
        "OMIE - Mercado de electricidad;Fecha Emisión :31/05/2026 - 13:25;;01/06/2026;Precio del mercado (EUR/MWh);;\n\n"
        ";24;1;2;\nPrecio marginal en el sistema español (EUR/MWh);; 1.100,50; 90,00;\n"
        "Precio marginal en el sistema portugués (EUR/MWh);; 80,00; 70,00;\nEnergía total (MWh);; 5,0; 6,0;\n"
    )
    assert values_of(read(text, PRICE, ZoneInfo("Europe/Madrid"))) == [1.1005, 0.09]
    assert spans_of(read(text, PRICE, ZoneInfo("Europe/Lisbon")))[0] == (
        START.timestamp(),
        START.timestamp() + 3_600,
        0.08,
    )


@pytest.mark.parametrize(("limit", "message"), [("_BYTES_MAX", "at most 0 MB"), ("_ROWS_MAX", "at most 3 rows")])
def test_a_file_that_would_fill_the_memory_is_refused(read, monkeypatch, limit, message):
    monkeypatch.setattr(sources, limit, 3)
    with pytest.raises(DocumentError, match=message):
        read(quarters("time;kWh", "{a};{v}"))
