"""``recarga price``."""

import json
from pathlib import Path

import pytest

from tests.nodes.domain.tariffs.pricing.tariffs import cdr_of, element
from tests.sim.cli.commands import recarga

NIGHT = """\
currency: EUR
energy: 0,40
idle: {after_min: 10, per_min: 0.10}
times: [{from: 22:00, until: 06:00, energy: 0.20}]
vat: 25
tax_included: YES
"""
FOREIGN = {"id": "7", "currency": "EUR", "brand": "x", "elements": [element("ENERGY", 0.3, vat=10)]}
BERLIN = "--time-zone Europe/Berlin"


@pytest.fixture(autouse=True)
def _files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("night.yaml").write_text(NIGHT)
    Path("foreign.json").write_text(json.dumps({"data": [FOREIGN], "status_code": 1000}), encoding="utf-8-sig")
    bill = cdr_of(("10:00", {"ENERGY": 10}), tariffs=[FOREIGN], total_cost={"excl_vat": 3, "incl_vat": 3.3})
    Path("cdr.json").write_text(json.dumps(bill), encoding="utf-16")
    Path("cdrs.json").write_text(json.dumps([bill, {**bill, "credit": True}]))


def price(words: str):
    return recarga("price", *words.split())


def test_a_simple_charge_is_explained_line_by_line():
    said = price(f"night.yaml {BERLIN} --start 2026-03-02T21:30 --charge 90m --idle 25m --kwh 30")
    assert [" ".join(line.split()) for line in said.out.splitlines() if line] == [
        "Tariff: EUR 0.20/kWh (22:00-06:00), else 0.40/kWh; 0.10/min idle after 10 min",
        "Charge: Mon 2026-03-02 21:30 to 23:25 (Europe/Berlin)",
        "net tax gross",
        "Energy: 10 kWh at 0.40 EUR/kWh (21:30 to 22:00) 3.20 25 % 4.00",
        "Energy: 20 kWh at 0.20 EUR/kWh (22:00 to 23:00) 3.20 25 % 4.00",
        "Idle time: 15 min at 0.10 EUR/min 1.20 25 % 1.50",
        "Total in EUR 7.60 9.50",
        "VAT 25 % of 7.60: 1.90",
        "Idle time within the grace period is free: 10:00 min.",
    ]


def test_a_tariff_with_groups_is_priced_for_a_driver_in_none():
    Path("shop.yaml").write_text("currency: EUR\nenergy: 0.40\ngroups: {staff: cheap}\n")
    [found] = price("shop.yaml --charge 1h --kwh 10 --json").events
    assert found["incl_vat"] == "4.00"
    assert found["warnings"][0].endswith("groups: left out: this is for drivers in no group")


def test_another_companys_files_are_read_as_they_come():
    [found] = price("foreign.json --cdr cdr.json --json").events
    assert found.items() >= {"currency": "EUR", "excl_vat": "3.00", "incl_vat": "3.30", "agrees": True}.items()
    assert [line["incl_vat"] for line in found["lines"]] == ["3.30"]
    assert found["warnings"][0].endswith("data[0].brand: unknown key, which is ignored")


def test_each_cdr_of_a_list_is_compared_with_its_own_total():
    found = price("--cdr cdrs.json --json").events
    assert [(each["incl_vat"], each["agrees"]) for each in found] == [("3.30", True), ("-3.30", False)]
    assert "DIFFERS: it says 3.00 net and 3.30 gross" in price("--cdr cdrs.json").out


def test_a_converted_tariff_means_the_same():
    Path("ocpi.json").write_text(price("night.yaml --ocpi 2.2.1").out)
    assert price("ocpi.json").out == price("night.yaml").out != ""


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("night.yaml --kwh 20", "add, for example, --time-zone Europe/Berlin --start 2026-03-02T19:00 --charge 90m"),
        ("night.yaml --time-zone Berlin", "--time-zone: expected an IANA time zone"),
        (f"night.yaml {BERLIN} --start 2026-10-25T02:30 --charge 1h --kwh 1", "occurs twice"),
        (f"night.yaml {BERLIN} --start 19:00 --charge long --kwh 1", "--charge: expected a duration"),
        (f"night.yaml {BERLIN} --start 19:00 --charge 1h --kwh -1", "--kwh: expected a number"),
        ("night.yaml --cdr cdr.json --kwh 1", "expected only one of"),
        ("cdr.json", "found a CDR; name it after --cdr"),
        ("foreign.json --kwh 1", "foreign.json:1:42: data[0].brand: unknown key"),
        ("foreign.json --cdr cdr.json --strict", "--lenient reads it"),
    ],
)
def test_bad_input_is_refused(words, message):
    said = price(words)
    assert (said.code, said.out) == (2, "")
    assert message in said.err


def test_a_tariff_printed_as_ocpi_has_an_owner():
    for more, owner in (("", ("ZZ", "REC")), (" --party BR-ABC", ("BR", "ABC"))):
        printed = json.loads(price(f"night.yaml --ocpi 2.2.1{more}").out)
        assert (printed["country_code"], printed["party_id"], printed["id"]) == (*owner, "night")
    assert "--party: expected" in price("night.yaml --ocpi 2.2.1 --party Brazil").err


def test_a_gap_gets_a_warning():
    Path("gap.yaml").write_text('currency: EUR\ntimes: [{from: "06:00", until: "22:00", energy: 1}]\n')
    assert "energy has no price, and is free, from 00:00" in price("gap.yaml").err
