"""A refusal of somebody else's list of points has a way on."""

import json
import re

import pytest

from nodes.features.points_files import read_points_file
from nodes.util.documents import DocumentError

DEFAULTS = {"connector": "Type 2", "max_power_w": 11_000, "price_per_kwh_minor": 200, "currency": "BRL"}
HEADER = "id,lat,lon,connector,power_kw,price,currency,quantity\n"
ROWS = [{"Standort": "Quay", "Ladeleistung_max": 22, "Stecker": "Typ 2", "at": {"y": 48.1, "x": 11.5}}]


@pytest.fixture
def read(tmp_path):
    def read(name, content, **keys):
        (tmp_path / name).write_text(content if isinstance(content, str) else json.dumps(content))
        (tmp_path / "mine.yaml").write_text(json.dumps({"file": name, "defaults": DEFAULTS, **keys}))
        return read_points_file(tmp_path / "mine.yaml")

    return read


def features(properties, kind="Point", coordinates=(11.5, 48.1)):
    geometry = {"type": kind, "coordinates": coordinates}
    return {
        "type": "FeatureCollection",
        "features": [{"type": "Feature", "geometry": geometry, "properties": properties}],
    }


def facts(file):
    return [
        (entry.slug, entry.spec.max_power_w, entry.spec.location.lat, entry.spec.location.lon) for entry in file.entries
    ]


@pytest.mark.parametrize("word", ["unknown", "N/A", "Não informado", "-", "?", "k.A."])
def test_cells_without_a_value_take_the_defaults_and_are_counted(read, word):
    file = read("a.csv", f"{HEADER}a,1,2{f',{word}' * 5}\n")
    assert file.entries == read("a.csv", f"{HEADER}a,1,2,,,,,\n").entries
    assert file.warnings[0].startswith("cells that stand for no value are read as empty: 5 (connector in line 2, ")
    file = read("a.geojson", features({"id": "a", "name": "a", "connector": word, "power_kw": word}))
    assert facts(file) == [("a", 11_000, 48.1, 11.5)]
    assert "read as empty: 2 (" in file.warnings[0]


def test_invalid_rows_are_refused_until_they_are_skipped(read):
    table = f"{HEADER}a,1,2,Magnet,,,,\nb,1,2,CCS2,,,,\nc,4140562,2,,,,,\n"
    with pytest.raises(DocumentError, match=r"found 'Magnet'; .*\{file: a.csv, invalid_rows: skip}.*\n.*at most 90"):
        read("a.csv", table)
    file = read("a.csv", table, invalid_rows="skip")
    assert facts(file) == [("b", 11_000, 1, 2)]
    assert re.fullmatch(r"entries that can't be used are left out \(line 2: .*, line 4: .*\)", file.warnings[0])


def test_a_list_of_connectors_is_read(read):
    file = read("a.json", [{"id": "a", "lat": 1, "lon": 2, "connectorTypes": ["J1772", "NACS"]}])
    assert file.entries[0].spec.connector == "SAE_J3400"


@pytest.mark.parametrize("geometry", [(), ("MultiPoint", [[11.5, 48.1]])])
def test_the_mapping_of_columns_serves_properties(read, geometry):
    with pytest.raises(DocumentError, match=r"if the properties have other names, .*\{file: a.geojson, columns: "):
        read("a.geojson", features(ROWS[0], *geometry))
    file = read("a.geojson", features(ROWS[0], *geometry), columns={"power_kw": "Ladeleistung_max"})
    assert facts(file) == [("quay", 22_000, 48.1, 11.5)]


def test_a_fault_in_a_property_has_its_place(read):
    with pytest.raises(DocumentError, match=r"a.geojson:1:\d\d\d: features\[0\].Stecker: expected a connector"):
        read("a.geojson", features(ROWS[0] | {"Stecker": "blue"}), columns={"connector": "Stecker"})


def test_null_ignores_a_property(read):
    content = features({"name": "Quay", "connector": "CCS2"})
    (entry,) = read("a.geojson", content, columns={"connector": None, "coordinates": None}).entries
    assert (entry.spec.connector, entry.spec.location.lat) == ("IEC_62196_T2", 48.1)


def test_the_only_list_of_a_json_file_is_a_table(read):
    flat = {"sources": [{"name": "city"}], "charging_stations": [{"name": "Quay", "lat": 48.1, "lng": 11.5}]}
    assert facts(read("a.json", flat)) == [("quay", 11_000, 48.1, 11.5)]
    nested = {"result": {"records": ROWS}}
    with pytest.raises(DocumentError, match="read its list as a table: name the columns"):
        read("a.json", nested)
    assert facts(read("a.json", nested, columns={"latitude": "at.y", "longitude": "at.x"})) == [
        ("quay", 22_000, 48.1, 11.5)
    ]


def test_a_quantity_is_never_changed_in_silence(read):
    file = read("a.csv", f"{HEADER}a,1,2,,,,,1500\nb,1,2,,,,,0\n")
    assert len(file.entries) == 1_000
    assert file.warnings == [
        "only 1,000 points of a station are read; give the others in further entries (a has 1,500)",
        "rows with the quantity 0 are left out (line 3)",
    ]
    with pytest.raises(DocumentError, match=r"expected a whole number from 0, found '2\.5'"):
        read("a.csv", f"{HEADER}a,1,2,,,,,2.5\nb,1,2,,,,,2\n")


def test_a_features_quantity_is_not_ignored_in_silence(read):
    content = features({"id": "a", "name": "a", "quantity": 3})
    assert "names quantity in columns" in read("a.geojson", content).warnings[0]
    assert len(read("a.geojson", content, columns={"quantity": "quantity"}).entries) == 3


@pytest.mark.parametrize("rows", ['a,1.5,2.5,,"1,000 kW",,,', 'a,"1,5","2,5",,1.000 kW,,,'])
def test_the_tables_decimal_mark_tells_a_megawatt(read, rows):
    assert read("a.csv", f"{HEADER}{rows}\n").entries[0].spec.max_power_w == 1_000_000


@pytest.mark.parametrize("place", ["12.9 S 38.5 W", "(38.5° W 12.9° S)", "POINT (-38.5 -12.9)"])
def test_hemispheres_tell_the_order_of_coordinates(read, place):
    assert facts(read("a.csv", f"id,coordinates\na,{place}\n")) == [("a", 11_000, -12.9, -38.5)]


def test_an_exponent_is_never_taken_for_the_power(read):
    assert facts(read("a.csv", "id,lat,lon,power\na,1,2,1.5e+02 kW\n")) == [("a", 150_000, 1, 2)]
    with pytest.raises(DocumentError, match=r"found '1e\+05 W'"):
        read("a.csv", "id,lat,lon,power\na,1,2,1e+05 W\nb,1,2,22 kW\n")


def test_stations_of_openstreetmap_without_ids_are_named_by_their_places(read):
    stations = features({"amenity": "charging_station"})
    stations["features"] += features({"amenity": "charging_station"}, coordinates=(12, 49))["features"]
    assert [entry.slug for entry in read("a.geojson", stations).entries] == ["at-48-1-11-5", "at-49-0-12-0"]


@pytest.mark.parametrize("further", [{}, {"connector": "Type 2"}])
def test_a_bare_list_with_nested_coordinates_is_read_after_the_advice(read, further):
    rows = [{"id": "a", "at": {"y": 48.1, "x": 11.5}, **further}]
    with pytest.raises(DocumentError, match="name the columns"):
        read("a.json", rows)
    with pytest.raises(DocumentError, match="a nested member is named like"):
        read("a.json", rows, columns={"name": "id"})
    assert facts(read("a.json", rows, columns={"latitude": "at.y", "longitude": "at.x"})) == [("a", 11_000, 48.1, 11.5)]


def test_repeated_ids_are_refused_until_they_are_skipped(read):
    content = "id,lat,lon\na,1,2\na,1,2\nb,3,4\n"
    with pytest.raises(DocumentError, match=r"duplicate id .* invalid_rows: skip"):
        read("a.csv", content)
    assert [entry.slug for entry in read("a.csv", content, invalid_rows="skip").entries] == ["a", "b"]
