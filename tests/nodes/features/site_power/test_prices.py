"""Price files as markets publish them and people save them."""

import json
from datetime import datetime
from math import inf

import pytest

from nodes.features.site_power.prices import read_prices
from nodes.util.documents.problems import DocumentError

HOUR = 3_600
START = datetime.fromisoformat("2026-03-02T00:00+01:00").timestamp()


@pytest.fixture
def read(tmp_path):
    def read(text, encoding="utf-8"):
        path = tmp_path / "prices.csv"
        path.write_text(text if isinstance(text, str) else json.dumps(text), encoding)
        return read_prices(path, "Europe/Berlin")

    return read


def hours(*clocks, day="2026-03-02", header="time,price"):
    return "\n".join([header, *(f"{day} {clock},0.{number + 1}" for number, clock in enumerate(clocks))])


AWATTAR = {
    "object": "list",
    "data": [
        {"start_timestamp": ms, "end_timestamp": ms + 3_600_000, "marketprice": price, "unit": "Eur/MWh"}
        for ms, price in ((int(START) * 1000, 125.0), (int(START + HOUR) * 1000, -5))
    ],
}
ENTSO_E = """MTU (CET/CEST),Day-ahead Price [EUR/MWh],Currency
02.03.2026 00:00 - 02.03.2026 01:00,125.00,EUR
02.03.2026 01:00 - 02.03.2026 02:00,-5.00,EUR
"""
NORD_POOL = {
    "currency": "EUR",
    "multiAreaEntries": [
        {"deliveryStart": "2026-03-01T23:00:00Z", "deliveryEnd": "2026-03-02T00:00:00Z", "entryPerArea": {"GER": 125}},
        {"deliveryStart": "2026-03-02T00:00:00Z", "deliveryEnd": "2026-03-02T01:00:00Z", "entryPerArea": {"GER": -5}},
    ],
}


@pytest.mark.parametrize(
    ("text", "currency"),
    [
        ("time,price\n2026-03-02T00:00+01:00,0.125\n2026-03-02T01:00+01:00,-0.005\n", None),
        ("\ufeffPrice , Time\r\n-0.005,2026-03-02 01:00\r\n\r\n0.125,2026-03-02 00:00\r\nAverage,\r\n", None),
        ("time,price\n2026-03-02 00:00,€0.125\n2026-03-02 00:00,0.125\n2026-03-02 01:00,\u22120.005\n", None),
        ("Datum;von;bis;Preis in ct/kWh\n02.03.2026;00:00;01:00;12,5\n02.03.2026;01:00;02:00;-0,5\n", None),
        ("time_utc,DE-LU (€/MWh)\n2026-03-01 23:00,125\n2026-03-02 00:00,-5\n", "EUR"),
        ("time,price\n2026-03-01T15:00-08:00,0.125\n2026-03-01T16:00-08:00,-0.005\n", None),
        (
            ENTSO_E,
            "EUR",
        ),
        (AWATTAR, "EUR"),
        (NORD_POOL, "EUR"),
    ],
)
def test_the_same_prices_are_read_from_every_form(read, text, currency):
    prices = read(text)
    assert prices.steps == [(START, 0.125), (START + HOUR, -0.005)]
    assert (prices.until_s, prices.currency) == (START + 2 * HOUR, currency)


def test_assumptions_and_conversions_are_named(read):
    assert read(hours("00:00+01:00", "01:00+01:00")).notes == ()
    assert "are read as Europe/Berlin" in read(hours("00:00", "01:00")).notes[0]
    assert "have the offset -0800 (line 2)" in read(hours("00:00-08:00", "01:00-08:00")).notes[0]
    assert "divided by 1,000" in read(AWATTAR).notes[0]


@pytest.mark.parametrize(
    ("day", "clocks"),
    [("2026-03-29", ["00:00", "01:00", "03:00", "04:00"]), ("2026-10-25", ["01:00", "02:00", "02:00", "03:00"])],
)
@pytest.mark.parametrize("newest_first", [False, True])
def test_local_times_are_an_hour_apart_when_summer_time_begins_and_ends(read, day, clocks, newest_first):
    header, *rows = hours(*clocks, day=day).splitlines()
    steps = read("\n".join([header, *(reversed(rows) if newest_first else rows)])).steps
    assert steps == [(steps[0][0] + number * HOUR, (number + 1) / 10) for number in range(4)]


def test_hours_may_become_quarters(read):
    assert read(hours("00:00", "01:00", "02:00", "02:15", "02:30")).until_s == START + 2.75 * HOUR


def test_a_tariff_may_list_only_its_changes(read):
    prices = read(hours("00:00+01:00", "06:00+01:00", "17:00+01:00", "18:00+01:00", "22:00+01:00"))
    assert prices.until_s == inf and "each price lasts until the next row" in prices.notes[0]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (
            hours("00:00", "01:00", "02:00", "04:00", "05:00"),
            "5:1: time: there is no price from 2026-03-02 03:00+01:00",
        ),
        (hours("00:00", "01:00", "03:00"), "4:1: time: there is no price from 2026-03-02 02:00+01:00"),
        (hours("00:00", "00:15", "00:45", "01:00"), "no price from 2026-03-02 00:30+01:00 to 2026-03-02 00:45+01:00"),
        (hours("00:00", "01:00", "01:00"), "4:2: price: line 3 has another value for 2026-03-02 01:00+01:00"),
        (hours("01:00", "02:00", "03:00", day="2026-03-29"), "'2026-03-29 02:00' doesn't exist in Europe/Berlin"),
        (hours("00:00", "01:00", "02:00", "03:00", "04:00", day="2026-10-25"), "Summer time ends there"),
        ("from,until,price\n2026-03-02,2026-03-04,0.1\n2026-03-03,2026-03-05,0.2", "after this begins"),
        ("from,until,price\n2026-03-02,2026-03-03,0.1\n2026-03-04,2026-03-05,0.2", "there is no price from 2026-03-03"),
        ("time,price\n2026-03-02 00:00,85.2\n2026-03-02 01:00,91", 'column: price, unit: "per MWh"}'),
        (hours("00:00", "01:00", "02:00").replace("0.2", ""), "4:1: time: there is no price from 2026-03-02 01:00"),
        ("time,price\n2026-03-02 00:00,NaN\n", "the time and the price, with values in them"),
        ("time,price\n3/2/2026 00:00,0.1\n", "may begin with the day or the month"),
        ("time,price\n06:00,0.1\n", "expected a time such as 2026-03-02 08:00"),
        ("time,price\n", "the file has no prices"),
        ("time,net price,gross price\n2026-03-02 00:00,0.1,0.12", "several columns may be the price"),
        (
            {"multiAreaEntries": [{"deliveryStart": "2026-03-01T23:00:00Z", "entryPerArea": {"SE3": 1, "SE4": 2}}]},
            "several columns may be the price: entryPerArea.SE3, entryPerArea.SE4",
        ),
    ],
)
def test_a_flaw_is_named_with_its_place(read, text, message):
    with pytest.raises(DocumentError) as error:
        read(text)
    assert message in str(error.value)


def test_prices_that_begin_a_few_hours_late_point_to_the_time_zone(read):
    prices = read(hours("00:00Z", "01:00Z"))
    prices.check_covers(START + HOUR, START + 3 * HOUR)
    with pytest.raises(DocumentError, match=r"needed from 2026-03-02 00:00\+01:00 .* check the file's time zone"):
        prices.check_covers(START, START + 2 * HOUR)


@pytest.mark.parametrize("date", ["0{}/03/2026", "3/{}/2026"])
def test_consecutive_days_show_whether_the_day_or_the_month_is_first(read, date):
    rows = [f"{date.format(day)} {hour}:00;0,4" for day in (2, 3) for hour in range(24)]
    prices = read("\n".join(["Data;Preço (R$/kWh)", *rows]))
    assert (prices.steps[0], prices.until_s) == ((START, 0.4), START + 48 * HOUR)
    for unclear in (rows[:24], rows[::24]):
        with pytest.raises(DocumentError, match="may begin with the day or the month"):
            read("\n".join(["time;price", *unclear]))


def test_a_tariff_by_the_clock_is_told_to_name_its_days(read):
    with pytest.raises(DocumentError, match=r"csv:2:1: .*not repeated.*give each day its rows"):
        read("time,price\n00:00,0.4\n17:00,1.2")
