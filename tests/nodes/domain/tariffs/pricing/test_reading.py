"""Tariffs as people and companies write them."""

import re
from pathlib import Path

import pytest

from nodes.domain.tariffs.pricing import read_tariff, summary_line, write_tariff
from nodes.util.documents import parse_document
from tests.nodes.domain.tariffs.pricing.tariffs import element, tariff_of


def test_the_documented_short_form_in_one_line():
    page = (Path(__file__).parents[5] / "docs/guides/write_a_tariff.md").read_text()
    reading = read_tariff(parse_document(re.findall(r"```yaml\n(.*?)```", page, re.DOTALL)[0], "tariff.yaml").data)
    assert reading.warnings == ()
    assert summary_line(reading.tariff) == (
        "BRL 0.19/kWh (22:00-06:00), else 0.289/kWh; 0.02/min charging; 0.10/min idle after 10 min, up to 20.00; 1.00 per session; "
        "0.05/min reserved; 1.00 per reservation; 5.00 for a no-show; at least 1.00; at most 80.00"
    )


@pytest.mark.parametrize(
    ("data", "line"),
    [
        ({"energy": 0}, "Free"),
        ({"energy": 1, "tax_included": "no"}, "EUR 1.00/kWh; plus taxes"),
        ({"elements": [element("ENERGY", 1)]}, "EUR 1.00/kWh"),
        ({"elements": [element("ENERGY", 1, vat=10)], "idle": {"per_min": 1}}, "EUR 1.10/kWh; 1.10/min idle"),
        ({"energy": 0.25, "vat": 10, "tax_included": "no"}, "EUR 0.275/kWh"),
        ({"elements": [element("TIME", 2, 300, vat=0)]}, "EUR 2.00/h charging in steps of 5 min"),
        (
            {"elements": [element("ENERGY", n / 10, vat=0, max_kwh=n) for n in range(1, 6)]},
            "EUR 0.10/kWh to 0.50/kWh (5 prices)",
        ),
    ],
)
def test_the_line_has_gross_prices(data, line):
    assert summary_line(tariff_of(**data)) == line


def test_what_people_type_is_read_like_the_clean_form():
    typed = (
        "energy: 0,289\nvat: 19 %\ntax_included: NO\ntimes:\n- {from: 22:00, until: 6, days: Sat-Monday, energy: '0,2'}"
    )
    times = [{"from": "22:00", "until": "06:00", "days": ["mon", "sat", "sun"], "energy": 0.2}]
    clean = tariff_of(energy=0.289, vat=19, tax_included=False, times=times)
    assert read_tariff(parse_document(typed, "tariff.yaml").data, "EUR").tariff == clean


def test_members_that_change_no_price_are_kept():
    kept = {
        "type": "REGULAR",
        "tariff_alt_text": [{"language": "pt", "text": "Padrão"}],
        "energy_mix": {"is_green_energy": True},
    }
    written = write_tariff(tariff_of(elements=[element("FLAT", 1)], id="old", **kept), "2.2.1", id="new")
    assert written.items() >= {**kept, "id": "new"}.items()


@pytest.mark.parametrize(
    ("data", "problem"),
    [
        ([], "expected a tariff"),
        ({}, "expected a price"),
        ({"enrgy": 1}, "enrgy: unknown key; did you mean 'energy'?"),
        ({"energy": "0.30 USD"}, "energy: expected a number without a unit or currency"),
        ({"energy": True}, "energy: expected a number"),
        ({"energy": float("nan")}, "energy: expected a number from"),
        ({"energy": 1, "currency": "USD"}, "currency: expected EUR, found USD"),
        ({"energy": 1, "vat": 19}, "tax_included: is required with taxes"),
        ({"energy": 1, "idle": {"after_min": 5}}, "idle: expected a price"),
        ({"energy": 1, "min_price": 5, "max_price": 4}, "max_price: is below min_price"),
        ({"per_min": 1, "per_hour": 1}, "per_hour: expected either"),
        ({"times": [{"from": 1320, "energy": 1}]}, 'times[0].from: expected a time of day such as "22:00", in quotes'),
        ({"times": [{"days": "mon-fry", "energy": 1}]}, "times[0].days: expected weekdays"),
        ({"elements": []}, "elements: expected a list with at least one item"),
        ({"elements": [element("ENERGY", 1)] * 501}, "elements: expected at most 500 items"),
        ({"elements": [element("ENERGY", 1, min_soc=5)]}, "elements[0].restrictions.min_soc: unknown key"),
        (
            {"elements": [element("ENERGY", 1, min_kwh=5, max_kwh=5)]},
            "elements[0].restrictions.max_kwh: must be above min_kwh",
        ),
        (
            {"elements": [element("ENERGY", 1, start_time="08:00", end_time="08:00")]},
            "end_time: is the same as the start",
        ),
        ({"elements": [element("ENERGY", 1, end_date="2026-02-30")]}, "end_date: expected a date"),
        ({"elements": [element("ENERGY", 1, reservation="RESERVATION")]}, "type: a reservation can only have"),
        (
            {"elements": [element("ENERGY", 1, vat=9), element("FLAT", 1)], "idle": {"per_min": 1}},
            "idle: the elements have several tax rates",
        ),
    ],
)
def test_refusals_name_their_place(data, problem):
    reading = read_tariff(data, "EUR")
    assert reading.tariff is None
    assert problem in str(reading.problems[0])


def test_a_comma_that_may_separate_thousands_is_refused():
    assert "decimals or thousands" in str(read_tariff({"start_fee": "1,000"}, "JPY").problems[0])


def test_a_foreign_tariff_may_have_further_keys_but_no_misspelt_ones():
    reading = read_tariff({"elements": [element("ENERGY", 1)], "brand": "x"}, "EUR", is_foreign=True)
    assert [str(each) for each in reading.warnings] == ["brand: unknown key, which is ignored"]
    assert read_tariff({"elements": [element("ENERGY", 1, max_kw=5)]}, "EUR", is_foreign=True).tariff is None


DAY = {"start_time": "06:00", "end_time": "22:00"}
NIGHT = {"start_time": "22:00", "end_time": "06:00"}


@pytest.mark.parametrize(
    ("restrictions", "is_warned"),
    [
        ([{}, DAY], True),
        ([{}, {}], True),
        ([{"max_kwh": 20}, {"max_kwh": 10}], True),
        ([DAY, NIGHT, {"day_of_week": ["SUNDAY"]}], True),
        ([{"start_date": "2026-03-02", "end_date": "2026-03-07", "day_of_week": ["SATURDAY"]}], True),
        ([{"max_kwh": 10}, {"max_kwh": 20}], False),
        ([DAY, {"start_time": "05:59", "end_time": "22:00"}], False),
        ([DAY, NIGHT, {}], False),
        ([{}, {"reservation": "RESERVATION"}], False),
    ],
)
def test_an_element_that_can_never_match_gets_a_warning(restrictions, is_warned):
    reading = read_tariff({"elements": [element("TIME", 1, **each) for each in restrictions]}, "EUR")
    assert [each.path for each in reading.warnings] == [("elements", len(restrictions) - 1)] * is_warned
