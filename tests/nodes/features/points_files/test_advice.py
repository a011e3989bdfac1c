"""A table that lacks names, or hides its coordinates, is read with a warning or by following the message."""

import json
import re

import pytest

from nodes.features.points_files import read_points_file
from nodes.util.documents import DocumentError
from tests.nodes.features.points_files.points_files import OPEN_CHARGE_MAP

DEFAULTS = "defaults: {max_power_w: 22000, connector: Type 2, price_per_kwh_minor: 55, currency: EUR}\n"


@pytest.mark.parametrize(
    "text", ["latitude,longitude\n45.5,9.1\n45.6,9.2\n", "id,name,lat,lon\n,,45.5,9.1\n,,45.6,9.2\n"]
)
def test_nameless_rows_are_named_by_their_coordinates_with_a_warning(tmp_path, text):
    (tmp_path / "places.csv").write_text(text)
    (tmp_path / "points.yaml").write_text(f"file: places.csv\n{DEFAULTS}")
    read = read_points_file(str(tmp_path / "points.yaml"))
    assert [entry.spec.name for entry in read.entries] == ["45.5, 9.1", "45.6, 9.2"]
    assert len({entry.slug for entry in read.entries}) == 2
    assert "without a name and an id" in " ".join(read.warnings)


@pytest.mark.parametrize(
    "place",
    [
        [8.25, 50.5],
        {"latitude": 50.5, "longitude": 8.25},
        {"lng": 8.25, "lat": 50.5},
        {"type": "Point", "coordinates": [8.25, 50.5]},
    ],
)
def test_the_advice_on_nested_coordinates_can_be_followed(tmp_path, place):
    (tmp_path / "list.json").write_text(json.dumps({"stations": [{"name": "Hof", "koordinaten": place}]}))
    (tmp_path / "points.yaml").write_text(f"file: list.json\n{DEFAULTS}")
    with pytest.raises(DocumentError) as refusal:
        read_points_file(str(tmp_path / "points.yaml"))
    advice = re.search(r"columns: \{[^}]*\}", str(refusal.value))[0]
    (tmp_path / "points.yaml").write_text(f"file: list.json\n{DEFAULTS}{advice}\n")
    location = read_points_file(str(tmp_path / "points.yaml")).entries[0].spec.location
    assert (location.lat, location.lon) == (50.5, 8.25)


@pytest.mark.parametrize("key", ["points", "rows", "data"])
def test_json_whose_rows_are_lists_is_told_to_be_saved_as_csv(tmp_path, key):
    (tmp_path / "points.json").write_text(json.dumps({key: [["a", 48.1, 11.5]]}))
    with pytest.raises(DocumentError, match="save the table as CSV"):
        read_points_file(tmp_path / "points.json")


@pytest.mark.parametrize(
    ("bare", "with_unit", "doubt"),
    [
        ("22,39", "22,39 EUR/kWh", "in cents?"),
        ("150,0.4", "150 kW,0.4", "in watts?"),
        ("0.5,0.4", "500 W,0.4", "is watts"),
    ],
)
def test_only_a_value_without_a_unit_gets_a_doubt_about_its_unit(tmp_path, bare, with_unit, doubt):
    def warnings(cells):
        (tmp_path / "points.csv").write_text(f"id,lat,lon,connector,currency,power,price\na,48,11,Type 2,EUR,{cells}\n")
        return " ".join(read_points_file(tmp_path / "points.csv").warnings)

    assert doubt in warnings(bare)
    assert doubt not in warnings(with_unit)


def test_an_entry_that_is_left_out_gets_no_warning_about_its_price(tmp_path):
    unusable = OPEN_CHARGE_MAP | {
        "ID": 8,
        "UsageCost": "$0.30/kWh",
        "Connections": [{"ConnectionTypeID": 25, "PowerKW": 1e9}],
    }
    (tmp_path / "points.json").write_text(json.dumps([OPEN_CHARGE_MAP, unusable]))
    warnings = " ".join(read_points_file(tmp_path / "points.json").warnings)
    assert "can't be used are left out" in warnings
    assert "is taken for USD" not in warnings
