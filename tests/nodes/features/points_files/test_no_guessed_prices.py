"""A node guesses no currency, and takes no new tariff with a slip. Stored points and tariffs stay."""

import json
from dataclasses import replace

import pytest

from nodes.domain.point import Point
from nodes.domain.tariffs.catalog import Catalog
from nodes.features.points_files import read_points_file
from nodes.features.points_files.currencies import with_currencies
from nodes.util.documents import DocumentError

MUNICH = {"lat": 48.1, "lon": 11.5}
RECIFE = {"lat": -8.06, "lon": -34.9}
SANTIAGO = {"lat": -33.4, "lon": -70.6}
GAP = {
    "currency": "EUR",
    "elements": [{"price_components": [{"type": "ENERGY", "price": 1}], "restrictions": {"max_power": 22}}],
}


@pytest.fixture
def read(tmp_path):
    def read(*points, **members):
        usual = {"name": "Bay", "location": MUNICH, "max_power_w": 22_000, "connector": "CCS2"}
        entries = [usual | {"price_per_kwh_minor": 49} | point for point in points]
        (tmp_path / "points.json").write_text(json.dumps({"points": entries} | members))
        return read_points_file(tmp_path / "points.json")

    return read


def stored(specs):
    return {slug: Point(f"hill.{slug}", spec, 1, seq=1) for slug, spec in specs}


def currencies(file, points):
    return [spec.currency for _, spec in with_currencies(file.entries, points)]


def test_a_new_point_takes_the_currency_of_the_others(read):
    euros = read({"id": "a", "currency": "EUR"}, {"id": "b"})
    assert currencies(euros, {}) == ["EUR", "EUR"]
    points = stored(with_currencies(euros.entries, {}))
    assert currencies(read({"id": "c", "location": RECIFE}), points) == ["EUR"]
    assert currencies(read({"id": "c", "location": RECIFE}), {}) == ["BRL"]


@pytest.mark.parametrize(("place", "others"), [(MUNICH, ""), (SANTIAGO, ""), (RECIFE, "EUR CHF"), (MUNICH, "JPY")])
def test_a_currency_is_asked_for(read, place, others):
    file = read({"id": "a", "location": place}, *({"id": code.lower(), "currency": code} for code in others.split()))
    with pytest.raises(DocumentError, match=r"points\[0]: the price of a has no currency"):
        with_currencies(file.entries, {})


def test_a_stored_point_keeps_its_currency_and_its_operators_changes(read):
    file = read({"id": "a"}, {"id": "b", "currency": "EUR"})
    for spec in (file.entries[0].spec, with_currencies(file.entries, {})[0][1]):  # stored in BRL, and in EUR
        edited = read({"id": "a", "name": "Gate"}, {"id": "b", "currency": "EUR"})
        assert currencies(edited, stored([("a", spec)])) == [spec.currency, "EUR"]
        changed = replace(spec, currency="JPY", price_per_kwh_minor=70)
        assert with_currencies(file.entries, stored([("a", changed)]))[0] == ("a", changed)


def test_a_code_that_is_not_in_iso_4217_is_refused_unless_the_point_has_it(read):
    file = read({"id": "a", "currency": "BLR"})
    with pytest.raises(DocumentError, match=r"points\[0].currency: .*did you mean BRL"):
        with_currencies(file.entries, {})
    spec = file.entries[0].spec
    assert currencies(file, stored([("a", spec)])) == ["BLR"]
    assert currencies(read({"id": "a", "currency": "BLR", "name": "Gate"}), stored([("a", spec)])) == ["BLR"]
    mended_by_operator = stored([("a", replace(spec, currency="BRL"))])
    assert with_currencies(file.entries, mended_by_operator) == [("a", spec)]  # unchanged, so it isn't imported


def test_a_files_new_tariff_with_a_gap_is_refused_unless_it_is_an_import(read):
    own = read({"id": "a"}, tariffs={"slow": GAP}).catalog
    with pytest.raises(DocumentError, match=r"tariffs.slow: energy has no price, and is free, from 22 kW"):
        own.refuse_new_slips(Catalog())
    read({"id": "a"}, tariffs={"slow": GAP | {"party_id": "ABC"}}).catalog.refuse_new_slips(Catalog())
    read({"id": "a"}, **own.plain()).catalog.refuse_new_slips(Catalog())
