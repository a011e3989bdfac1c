"""Downloads of markets, meters and PVGIS. The files are invented, in the layouts of the real ones."""

import json
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from zoneinfo import ZoneInfo

import pytest

from nodes.features.series_files.layouts import LOAD, PRICE, SOLAR
from nodes.features.series_files.reader import read_series
from nodes.util.documents.problems import DocumentError
from nodes.util.documents.table_cells import written_time
from nodes.util.iso_time import iso_time

BERLIN = ZoneInfo("Europe/Berlin")
START = datetime(2026, 2, 2, tzinfo=BERLIN)
HOURS = [(START + timedelta(hours=n), START + timedelta(hours=n + 1), 50 + n) for n in range(3)]
"""Each with its price per MWh."""


@pytest.fixture
def read(tmp_path):
    def read(text, quantity=PRICE, zone="Europe/Berlin", currency=""):
        path = tmp_path / "download"
        path.write_text(text if isinstance(text, str) else json.dumps(text), "utf-8")
        return read_series(str(path), ZoneInfo(zone), quantity, currency)

    return read


def table(header, row, rows=HOURS):
    return "\n".join([header, *(row.format(a=a, b=b, v=v, u=a.astimezone(UTC)) for a, b, v in rows)])


def utc(time):
    return f"{time.astimezone(UTC):%Y-%m-%dT%H:%M:%SZ}"


def market_document(*series):
    def of(points, sequence=1, curve="A03"):
        listed = "".join(
            f"<Point><position>{at}</position><price.amount>{v}</price.amount></Point>" for at, v in points
        )
        name = "classificationSequence_AttributeInstanceComponent.position"
        return (
            f"<TimeSeries><currency_Unit.name>EUR</currency_Unit.name><price_Measure_Unit.name>MWH</price_Measure_Unit.name>"
            f"<{name}>{sequence}</{name}><curveType>{curve}</curveType><Period><timeInterval><start>2026-02-01T23:00Z</start>"
            f"<end>2026-02-02T02:00Z</end></timeInterval><resolution>PT60M</resolution>{listed}</Period></TimeSeries>"
        )

    return f'<?xml version="1.0"?><Publication_MarketDocument xmlns="urn:x">{"".join(of(*each) for each in series)}</Publication_MarketDocument>'


DOWNLOADS = {
    "ENTSO-E, old": table('"MTU (CET/CEST)","Day-ahead Price [EUR/MWh]","Currency","BZN|FI"', '"{a:%d.%m.%Y %H:%M} - {b:%d.%m.%Y %H:%M}","{v}.00","EUR"')
    + '\n"02.02.2026 03:00 - 02.02.2026 04:00","-",""',
    "ENTSO-E, new": table(
        "MTU (UTC),Area,Sequence,Day-ahead Price (EUR/MWh),Intraday Period (UTC),Intraday Price (EUR/MWh)",
        "{u:%d/%m/%Y %H:%M:%S} - x,BZN|DE-LU,Sequence Sequence 1,{v}.00,,\n{u:%d/%m/%Y %H:%M:%S} - x,BZN|DE-LU,Sequence Sequence 2,99.00,,",
    ),
    "ENTSO-E, XML": market_document(([(1, 9)], 2), ([(1, 50), (2, 51), (3, 52)],)),
    "SMARD": table("Datum von;Datum bis;Deutschland/Luxemburg [€/MWh] Originalauflösungen", "{a:%d.%m.%Y %H:%M};{b:%d.%m.%Y %H:%M};{v},00"),
    "SMARD, English": table("Start date;End date;Germany/Luxembourg [€/MWh] Calculated resolutions", "{a:%b %d, %Y %I:%M %p};{b:%b %d, %Y %I:%M %p};{v}.00"),
    "Nord Pool": table("Delivery Start (CET);Delivery End (CET);FI Price (EUR)", "{a:%d.%m.%Y %H:%M:%S};{b:%d.%m.%Y %H:%M:%S};{v}.00"),
    "Nord Pool, indices": {"currency": "EUR", "multiIndexEntries": [{"deliveryStart": utc(a), "deliveryEnd": utc(b), "entryPerArea": {"FI": v}} for a, b, v in HOURS]},
    "Energy-Charts": table('Date (GMT+1),Load,Day Ahead Auction (DE-LU)\n,Power (MW),"Price (EUR/MWh, EUR/tCO2)"', "{a:%Y-%m-%dT%H:%M%z},50000,{v}"),
    "Energy-Charts, JSON": {"license_info": "x", "unix_seconds": [int(a.timestamp()) for a, _, _ in HOURS], "price": [50, 51, 52], "unit": "EUR / MWh"},
    "Tibber": {"data": {"viewer": {"homes": [{"currentSubscription": {"priceInfo": {
        day: [{"total": v / 1000, "energy": 0.01, "tax": 0.04, "startsAt": a.isoformat()} for a, _, v in rows]
        for day, rows in (("today", HOURS[:2]), ("tomorrow", HOURS[2:]))
    }}}]}}},
    "Octopus": {"results": [{"value_exc_vat": v / 10, "value_inc_vat": v / 9, "valid_from": utc(a), "valid_to": utc(b)} for a, b, v in HOURS[::-1]]},
    "Energinet": {"records": [{"HourUTC": utc(a)[:-1], "HourDK": f"{a:%Y-%m-%dT%H:%M:%S}", "PriceArea": "DK1", "SpotPriceDKK": 7.46 * v, "SpotPriceEUR": v} for a, _, v in HOURS[::-1]]},
    "Energinet, quarters' names": table("TimeDK;PriceArea;DayAheadPriceEUR;DayAheadPriceDKK", "{a:%Y-%m-%d %H:%M};DK2;{v},000000;400,5"),
    "a fee in another unit": table("time_utc,price (EUR/MWh),grid fee (ct/kWh)", "{u:%Y-%m-%d %H:%M},{v},0"),
}  # fmt: skip


@pytest.mark.parametrize("name", DOWNLOADS)
def test_a_download_gives_its_own_unit_and_zone(read, name):
    series = read(DOWNLOADS[name], zone="Europe/Helsinki", currency="EUR")
    assert [(each.from_s, each.until_s, each.value) for each in series.entries] == [
        (a.timestamp(), b.timestamp(), v / 1000) for a, b, v in HOURS
    ]
    assert series.unit.currency == {"Tibber": None, "Octopus": "GBP"}.get(name, "EUR")


def test_of_several_countries_the_sites_is_read_and_named(read):
    header = (
        "Datum von;Datum bis;Deutschland/Luxemburg [€/MWh] Originalauflösungen;Österreich [€/MWh] Originalauflösungen"
    )
    text = table(header, "{a:%d.%m.%Y %H:%M};{b:%d.%m.%Y %H:%M};1,00;{v},00")
    series = read(text, zone="Europe/Vienna")
    assert series.entries[0].value == 0.05
    assert "Österreich" in series.notes[0]
    with pytest.raises(DocumentError, match="several columns may be the price"):
        read(text, zone="Europe/Rome")


def test_a_price_that_xml_leaves_out_is_the_one_before(read):
    assert [each.value for each in read(market_document(([(1, 50), (3, 70)],))).entries] == [0.05, 0.05, 0.07]


def test_a_grid_fee_is_added(read):
    series = read(table("time,price (EUR/MWh),Netzentgelt (ct/kWh)", "{a:%Y-%m-%d %H:%M},{v},8.5"))
    assert series.entries[0].value == 0.135
    assert read(table("time,price,grid_fee", "{a:%Y-%m-%d %H:%M},0.1,0.2")).entries[0].value == 0.3


@pytest.mark.parametrize(
    ("text", "quantity", "message"),
    [
        (table("time,Price (EUR)", "{a:%Y-%m-%d %H:%M},2.5"), PRICE, "1:2: .*per kWh or per MWh"),
        (table("time,rate", "{a:%Y-%m-%d %H:%M},8"), PRICE, "per kWh or per MWh"),
        (table("time,EUR/MWh,fee", "{a:%Y-%m-%d %H:%M},80,8"), PRICE, "1:3: .*per kWh or per MWh"),
        (table("time,Verbrauch", "{a:%Y-%m-%d %H:%M},8"), LOAD, "power or energy"),
        (table("time,Zählerstand (kWh)", "{a:%Y-%m-%d %H:%M},{v}"), LOAD, "running total"),
        ("date,kWh\n2026-02-02,300\n2026-02-03,310", LOAD, "each quarter of an hour"),
        ("time,power_kw\n08:00,5\n09:00,6\n10:00,7", LOAD, "4:1: .*the whole day"),
        ("time,power_kw\nMo 08:00,5\nXy 09:00,6", LOAD, "3:1: .*expected weekdays"),
        ("time,power_kw\n08:00,5\n2026-02-02 09:00,6", LOAD, "3:1: .*without a date"),
        ('<?xml version="1.0"?><!DOCTYPE a [<!ENTITY b "c">]><a/>', PRICE, "DOCTYPE"),
        ('<?xml version="1.0"?><a><Reason><text>No matching data</text></Reason></a>', PRICE, "No matching data"),
        (market_document(([(1, 50)],))[:-30], PRICE, "or Green Button's XML"),
        (market_document(([("x", 50)],)), PRICE, "day-ahead prices"),
        ({"error": "no such area"}, PRICE, "expected a list of objects"),
    ],
)
def test_what_a_file_leaves_open_is_asked(read, text, quantity, message):
    with pytest.raises(DocumentError, match=message):
        read(text, quantity)


def quarters(day):
    """Return the edges of a local day's quarters of an hour."""
    first, last = (datetime(*day, tzinfo=BERLIN) + timedelta(days=later) for later in (0, 1))
    return [
        datetime.fromtimestamp(at_s, BERLIN) for at_s in range(int(first.timestamp()), int(last.timestamp()) + 1, 900)
    ]


@pytest.mark.parametrize("day", [(2026, 2, 2), (2026, 3, 29), (2026, 10, 25)])
@pytest.mark.parametrize(
    ("header", "row"),
    [
        ("Datum von;Datum bis;Verbrauch in kWh;Ersatzwert", "{a:%d.%m.%Y %H:%M};{b:%d.%m.%Y %H:%M};{v},25;E"),
        ("Datum;Zeit von;Zeit bis;Verbrauch [kWh]", "{a:%d.%m.%Y};{a:%H:%M};{b:%H:%M};{v},25"),
        ("Messzeitpunkt;Verbrauch (kWh);Qualität;Restnetzbezug (kWh)", "{b:%d.%m.%Y %H:%M};{v},25;L1;0,5"),
        ("timestamp,kWh", "{b:%Y-%m-%d %H:%M},{v}.25"),
        ("timestamp,kWh", "{a:%Y-%m-%d %H:%M},{v}.25"),
        ("end,energy_kwh", "{by_old_clock:%Y-%m-%d %H:%M},{v}.25"),
        ("Consumption (kWh), Start, End", "{v}.25, {a:%Y-%m-%dT%H:%M%z}, {b:%Y-%m-%dT%H:%M%z}"),
    ],
)
def test_a_meters_energy_becomes_power_also_when_clocks_change(read, day, header, row):
    spans = list(pairwise(quarters(day)))
    rows = (row.format(a=a, b=b, v=n, by_old_clock=a + timedelta(minutes=15)) for n, (a, b) in enumerate(spans))
    entries = read("\n".join([header, *rows]), LOAD).entries
    assert [(each.from_s, each.until_s, each.value) for each in entries] == [
        (a.timestamp(), b.timestamp(), 4_000 * n + 1_000) for n, (a, b) in enumerate(spans)
    ]


@pytest.mark.parametrize("as_json", [False, True])
def test_pvgis_is_in_utc_and_watts(read, as_json):
    rows = [{"time": f"20230613:{hour:02}10", "P": 100.0 * hour, "G(i)": 1.0, "H_sun": 2.0} for hour in range(24)]
    lines = [",".join(map(str, row.values())) for row in rows]
    text = "\n".join(
        ["Latitude:\t48.4", "", "time,P,G(i),H_sun", *lines, "", "P: power (W)", "PVGIS (c) European Union, 2001-2024"]
    )
    entry = read({"inputs": {}, "outputs": {"hourly": rows}} if as_json else text, SOLAR).entries[11]
    assert (entry.from_s, entry.value) == (datetime(2023, 6, 13, 11, tzinfo=UTC).timestamp(), 1_100)


def test_milliseconds_since_1970_are_no_day_in_1730():
    assert written_time("1730010400000") == written_time("1730010400.0") == datetime.fromtimestamp(1_730_010_400, UTC)
    with pytest.raises(ValueError, match="found the number"):
        iso_time("1730010400000")


@pytest.mark.parametrize(
    ("unit", "text", "watts"),
    [("kWh", "1,883", 1_883), ("kW", "1.883", 1_883), ("W", "1.883", 1_883), ("Wh", "1,883", 1_883)],
)
def test_three_digits_are_decimals_of_kilowatts_and_thousands_of_watts(read, unit, text, watts):
    series = read(table(f"Zeit;Verbrauch ({unit})", "{a:%d.%m.%Y %H:%M};" + text), LOAD)
    assert [each.value for each in series.entries] == [watts] * 3


def test_three_digits_after_a_comma_stay_ambiguous_between_commas(read):
    with pytest.raises(DocumentError, match=r"may be 1883 or 1\.883"):
        read(table("time,power_kw", '{a:%Y-%m-%d %H:%M},"1,883"'), LOAD)


@pytest.mark.parametrize("name", ["feed_in", "Einspeiseentgelt"])
def test_what_feeding_in_earns_is_not_added_to_the_price(read, name):
    series = read(table(f"time,price,grid_fee,{name}", "{a:%Y-%m-%d %H:%M},0.2,0.1,0.07"))
    assert [each.value for each in series.entries] == [0.3] * 3


def test_a_point_between_commas_is_a_decimal_of_watts_too(read):
    series = read("time,power_w\n2026-02-02 00:00,12.500\n2026-02-02 01:00,5000\n", LOAD)
    assert [each.value for each in series.entries] == [12.5, 5_000]


def test_xml_in_an_unknown_encoding_is_refused(read):
    with pytest.raises(DocumentError, match="unknown encoding"):
        read('<?xml version="1.0" encoding="ansi-x"?><a/>')
