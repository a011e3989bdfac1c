"""Points files in GeoJSON and OCPI: the conversion of their fields, and the errors for those that a point can't have."""

import json
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.point import Connector, Location, Terms
from nodes.features.points_files import read_points, read_points_file
from tests.nodes.features.points_files.points_files import DATA, File, evse, feature


@pytest.fixture
def file(tmp_path: Path) -> File:
    return File(tmp_path)


def test_the_geojson_example_is_read() -> None:
    """Longitude comes first in GeoJSON, kilowatts become watts, and money its minor unit."""
    first, second = read_points(DATA / "points.geojson")
    assert (first.slug, first.spec.connector, first.spec.max_power_w) == ("node-123", "IEC_62196_T2_COMBO", 150_000)
    assert (first.spec.price_per_kwh_minor, first.spec.location) == (250, Location(-12.97111, -38.51083))
    assert (second.slug, second.spec.max_power_w, second.spec.price_per_kwh_minor) == ("barra-1", 7400, 180)
    assert second.spec.location.address == "Av. Oceânica, 100"
    assert second.spec.terms == Terms(no_show_s=600)
    assert (first.spec.time_zone, second.spec.time_zone) == (None, "America/Bahia"), "UTC-3 is no IANA time zone"


def test_the_ocpi_example_is_read() -> None:
    """One point for each EVSE in service, by its strongest connector, at the price of its tariff."""
    first, second = read_points(DATA / "locations.json")
    assert (first.slug, first.spec.name) == ("br-rec-e1", "Centro (BR*REC*E1)")
    assert (first.spec.connector, first.spec.max_power_w) == ("IEC_62196_T2_COMBO", 150_000)
    assert (first.spec.price_per_kwh_minor, first.spec.currency) == (250, "BRL")
    assert first.spec.location == Location(-12.97111, -38.51083, "Praça da Sé, 1, 40020-000 Salvador")
    assert (second.spec.name, second.spec.location.lat) == ("Centro (B)", -12.972)
    assert (second.spec.max_power_w, second.spec.price_per_kwh_minor) == (3 * 230 * 32, 99)
    assert (first.spec.time_zone, second.spec.time_zone) == ("America/Bahia", "America/Bahia")


@pytest.mark.parametrize("shape", ["list", "locations", "single", "bare"])
def test_ocpi_locations_may_be_bare_or_wrapped(file: File, shape: str) -> None:
    """A list is what a database exports, an envelope what a server answers."""
    wrapped = evse(1)
    [location] = wrapped["data"]
    content = {
        "list": [location],
        "locations": {"locations": [location]},
        "single": {"data": location},
        "bare": location,
    }[shape]
    assert [entry.slug for entry in file.read(content)] == ["br-rec-e2"]


def test_ids_of_other_formats_that_become_one_are_both_named(file: File) -> None:
    """BR*1 and BR/1 are two EVSEs; as a slug they would be one point."""
    collection = feature(id="BR*1")
    collection["features"] += feature(id="BR/1")["features"]
    assert file.messages(collection) == [
        (
            "features[1].properties.id: duplicate id 'br-1', which 'BR/1' becomes, also at line 15; "
            "another points file can leave such rows out: {file: p.json, invalid_rows: skip}"
        )
    ]


# GeoJSON.


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"connector": "CCS"}, "features[0].properties.connector: expected one of IEC_62196_T2, "),
        ({"connector": 2}, "features[0].properties.connector: expected one of IEC_62196_T2, "),
        ({"power_kw": 7.4321}, "features[0].properties.power_kw: expected a power in kW that is a whole number of watts, found 7.4321"),
        ({"power_kw": "7.4 kW"}, "features[0].properties.power_kw: expected a number, found '7.4 kW'; write the number alone"),
        ({"power_kw": None}, "features[0].properties.max_power_w: required, but missing; give one of max_power_w, max_power_kw, power_kw here"),
        ({"max_power_w": 1}, "features[0].properties.power_kw: expected only one of max_power_w and power_kw"),
        ({"price_per_kwh": True}, "features[0].properties.price_per_kwh: expected a number, found true"),
        ({"price_per_kwh": -1}, "features[0].properties.price_per_kwh: expected at least 0, found -100"),
        ({"price_per_kwh": ...}, "features[0].properties.price_per_kwh_minor: required, but missing; give one of"),
        ({"name": ...}, "features[0].properties.name: required, but missing"),
        ({"id": ...}, "features[0].properties.id: required, but missing"),
        ({"id": "///"}, "features[0].properties.id: expected an id with at least one of a-z and 0-9, found '///'"),
        ({"id": "x" * 300}, "features[0].properties.id: expected at most 255 characters"),
        ({"id": True}, "features[0].properties.id: expected an id, found true"),
        ({"address": 5}, "features[0].properties.address: expected text, found 5"),
        ({"terms": {"no_show_s": "x"}}, "features[0].properties.terms.no_show_s: expected a whole number, found 'x'"),
    ],
)  # fmt: skip
def test_a_bad_property_is_named_and_found(file: File, changes: dict[str, Any], message: str) -> None:
    """Nothing is rounded, guessed or left out in silence."""
    [problem] = file.messages(feature(**changes))
    assert problem.startswith(message)


@pytest.mark.parametrize(
    ("geometry", "message"),
    [
        ({"type": "Polygon", "coordinates": []}, "features[0].geometry.type: expected the geometry 'Point', found 'Polygon'"),
        (None, "features[0].geometry.type: expected the geometry 'Point', found nothing (null)"),
        ({"type": "Point"}, "features[0].geometry.coordinates: expected [longitude, latitude], found nothing (null)"),
        ({"type": "Point", "coordinates": [1]}, "features[0].geometry.coordinates: expected [longitude, latitude], found a list of 1"),
        ({"type": "Point", "coordinates": ["1", 2]}, "features[0].geometry.coordinates[0]: expected a number, found '1'; write it without quotes"),
        ({"type": "Point", "coordinates": [12, 98]}, "features[0].geometry.coordinates[1]: expected -90 to 90 degrees of latitude, found 98; GeoJSON writes [longitude, latitude]"),
        ({"type": "Point", "coordinates": [212, 8]}, "features[0].geometry.coordinates[0]: expected at most 180, found 212"),
    ],
)  # fmt: skip
def test_a_geometry_that_is_no_point_is_refused(file: File, geometry: object, message: str) -> None:
    """A charging point stands in one place."""
    collection = feature()
    collection["features"][0]["geometry"] = geometry
    assert file.messages(collection) == [message]


def test_entries_of_a_collection_that_are_no_features_are_refused(file: File) -> None:
    """A geometry without a feature around it is a common mistake."""
    collection = {"type": "FeatureCollection", "features": [{"type": "Point", "coordinates": [1, 2]}, {}, 7]}
    assert file.messages(collection) == [
        "features[0].type: expected 'Feature', found 'Point'",
        "features[1].type: expected 'Feature', found nothing (null)",
        "features[2]: expected a feature, found 7",
    ]


# OCPI.


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"standard": "TYPE_2_PLUG"}, "connectors[0].standard: expected one of IEC_62196_T2, "),
        ({"standard": None}, "connectors[0].standard: expected one of IEC_62196_T2, "),
        ({"max_electric_power": "22kW"}, "connectors[0].max_electric_power: expected a whole number, found '22kW'; write the number alone"),
        ({"max_voltage": ...}, "connectors[0].max_electric_power: required, but missing; it can be computed only from"),
        ({"power_type": "AC_2_PHASE"}, "connectors[0].max_electric_power: required, but missing; it can be computed only from"),
        ({"price_per_kwh_minor": 1.5}, "connectors[0].price_per_kwh_minor: expected a whole number, found 1.5"),
        ({"price_per_kwh_minor": ...}, "connectors[0].price_per_kwh_minor: required, but missing; give it at the EVSE"),
        ({"price_per_kwh_minor": ..., "tariff_ids": ["T9"]}, "connectors[0].price_per_kwh_minor: required, but missing; the file has no tariff 'T9'"),
    ],
)  # fmt: skip
def test_a_bad_connector_is_named_and_found(file: File, changes: dict[str, Any], message: str) -> None:
    """OCPI leaves much optional that a reservation needs."""
    [problem] = file.messages(evse(1, **changes))
    assert problem.startswith(f"data[0].evses[0].{message}")


@pytest.mark.parametrize("latitude", ["12,97", "", "12.9.7", "N12.9", "1e1", "nan", None, True])
def test_coordinates_that_are_no_degrees_are_refused(file: File, latitude: object) -> None:
    """OCPI writes them as text, and text can hold anything."""
    response = evse(1)
    response["data"][0]["evses"][0]["coordinates"]["latitude"] = latitude
    [message] = file.messages(response)
    assert message.startswith("data[0].evses[0].coordinates.latitude: expected degrees with a decimal point")


def test_coordinates_out_of_range_are_found_in_the_text(file: File) -> None:
    """The range is the domain's, the place is the file's."""
    response = evse(0)
    response["data"][0]["coordinates"]["latitude"] = "98.5"
    assert file.messages(response) == ["data[0].coordinates.latitude: expected at most 90, found 98.5"]


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"currency": None}, "currency: expected a currency's code"),
        ({"elements": []}, "elements: expected a list with at least one item"),
        ({"elements": [{}]}, "elements[0].price_components: is required"),
        ({"elements": [{"price_components": [{"type": "ENERGY", "price": "x"}]}]}, "elements[0].price_components[0].price: expected"),
    ],
)  # fmt: skip
def test_a_tariff_that_cannot_be_read_is_refused(file: File, changes: dict[str, Any], message: str) -> None:
    """With the place in the tariff."""
    response = evse(0)
    response["tariffs"][0] |= changes
    [problem] = file.messages(response)
    assert problem.startswith(f"tariffs[0].{message}")


@pytest.mark.parametrize(
    ("changes", "price"),
    [
        ({"min_price": {"excl_vat": 1}}, 250),
        ({"elements": [{"price_components": [{"type": "TIME", "price": 1}]}]}, 0),
        ({"elements": [{"price_components": [{"type": "ENERGY", "price": 1}], "restrictions": {"max_kwh": 5}}]}, 100),
        ({"elements": [{"price_components": [{"type": "ENERGY", "price": 1, "step_size": 1000}]}]}, 100),
        ({"elements": [{"price_components": [{"type": "ENERGY", "price": 0.0016}]}]}, 0),
    ],
)  # fmt: skip
def test_a_tariff_that_is_not_one_price_for_a_kwh_is_kept_whole(
    file: File, changes: dict[str, Any], price: int
) -> None:
    """A price that leaves out the parking fee is a wrong price."""
    response = evse(0)
    assert file.read(response)[0].spec.tariff is None
    response["tariffs"][0] |= changes
    [entry] = file.read(response)
    assert (entry.spec.tariff, entry.spec.price_per_kwh_minor) == ("t1", price)


@pytest.mark.parametrize(("price", "currency", "name"), [(0.005, "BRL", "brl-0-005"), (1.5, "JPY", "jpy-1-5")])
def test_a_price_between_minor_units_becomes_a_tariff(file: File, price: float, currency: str, name: str) -> None:
    """It isn't rounded."""
    assert file.read(feature(price_per_kwh=price, currency=currency))[0].spec.tariff == name


def tariff(price: float = 2.5, kind: str = "ENERGY", vat: float | None = None, **fields: Any) -> dict[str, Any]:
    """A tariff of one component."""
    component = {"type": kind, "price": price} | ({} if vat is None else {"vat": vat})
    return {"id": "T1", "currency": "BRL", "elements": [{"price_components": [component]}]} | fields


@pytest.mark.parametrize(
    ("tariffs", "price", "warnings"),
    [
        ([tariff(0, "FLAT")], 0, []),
        ([tariff(0.4622)], 46, []),
        ([tariff(1.19, vat=19)], 119, []),
        ([tariff(1.19, vat=19, tax_included="YES")], 100, []),
        ([tariff(1.19, vat=19, tax_included="NO")], 119, []),
        ([tariff(1.19, tax_included="YES")], 119, ["prices that include tax at a rate that the tariff doesn't give are taken as they are (T1)"]),
        ([tariff(end_date_time="2026-01-01T00:00:00Z"), tariff(3, id="T2", start_date_time="2026-01-01T00:00:00")], 300, []),
        ([tariff(start_date_time="2027-01-01T00:00:00Z"), tariff(3, id="T2")], 300, []),
        ([tariff(end_date_time="2026-01-01T00:00:00Z")], 250, ["no tariff is valid on 2026-06-01; the first one is taken (T1)"]),
    ],
)  # fmt: skip
def test_the_valid_tariff_gives_the_price_before_tax(
    file: File, tariffs: list[dict[str, Any]], price: int, warnings: list[str]
) -> None:
    """Free tariffs have no price of energy, and prices before tax often have four decimals."""
    response = evse(0) | {"tariffs": tariffs}
    response["data"][0]["evses"][0]["connectors"][0]["tariff_ids"] = ["T1", "T2"]
    path = file.folder / "l.json"
    path.write_text(json.dumps(response), encoding="utf-8")
    read = read_points_file(path, at=datetime(2026, 6, 1, tzinfo=UTC))
    assert (read.entries[0].spec.price_per_kwh_minor, read.warnings) == (price, warnings)


def test_ocpi_2_1_1_names_voltage_current_and_tariff_differently(file: File) -> None:
    """Each connector has one tariff there."""
    changes = {"max_voltage": ..., "max_amperage": ..., "voltage": 230, "amperage": 16.0, "tariff_id": "T1"}
    [entry] = file.read(evse(1, price_per_kwh_minor=..., **changes))
    assert (entry.spec.max_power_w, entry.spec.price_per_kwh_minor) == (11_040, 250)


def test_a_voltage_between_phases_is_noticed(file: File) -> None:
    """OCPI asks for 230 V, from line to neutral; 3 x 400 V x 32 A would be 38 kW."""
    path = file.folder / "l.json"
    path.write_text(json.dumps(evse(1, max_voltage=400)), encoding="utf-8")
    read = read_points_file(path)
    assert read.entries[0].spec.max_power_w == 22_170
    assert read.warnings == ["400 V of three phases are taken as the voltage between them (br-rec-e2)"]


def test_what_has_no_points_does_not_stop_the_others(file: File) -> None:
    """A Location may have no EVSEs, and an EVSE a household socket."""
    response = evse(1)
    [location] = response["data"]
    domestic = {"uid": "E9", "connectors": [{"standard": "DOMESTIC_F"}]}
    response["data"] = [
        {name: value for name, value in location.items() if name != "evses"},
        location | {"evses": [*location["evses"], domestic]},
    ]
    path = file.folder / "l.json"
    path.write_text(json.dumps(response), encoding="utf-8")
    read = read_points_file(path)
    assert [entry.slug for entry in read.entries] == ["br-rec-e2"]
    assert read.warnings == [
        "Locations without EVSEs have no points (LOC1)",
        "EVSEs without a connector that points can have are left out (E9: DOMESTIC_F)",
    ]


@pytest.mark.parametrize("name", [None, "", "  "])
def test_the_address_stands_in_for_a_missing_name(file: File, name: str | None) -> None:
    """Many servers write an empty text for none."""
    response = evse(1)
    response["data"][0]["name"] = name
    assert file.read(response)[0].spec.name == "Praça da Sé, 1"


def test_a_default_price_stands_in_for_a_tariff_that_cannot_be_read(file: File) -> None:
    """An operator's export can't be edited to correct its tariffs. Simulations go without a price."""
    path = file.folder / "l.json"
    response = evse(0) | {"tariffs": [tariff(0.1, "PARKING")]}
    path.write_text(json.dumps(response), encoding="utf-8")
    ignored = "tariffs that can't be used are ignored (T1)"
    assumed = read_points_file(path, assumes=True)
    assert assumed.entries[0].spec.price_per_kwh_minor == 0
    assert assumed.warnings == [ignored, "the price isn't given, and assumed to be 0 (br-rec-e1)"]
    path.write_text(json.dumps(response | {"defaults": {"price_per_kwh_minor": 7}}), encoding="utf-8")
    read = read_points_file(path)
    replaced = "tariffs that aren't a single price per kWh are ignored (T1)"
    assert (read.entries[0].spec.price_per_kwh_minor, read.warnings) == (7, [replaced])


def test_a_default_price_replaces_a_tariff_with_fees(file: File) -> None:
    """Files of released versions rely on it."""
    path = file.folder / "l.json"
    response = evse(0) | {"tariffs": [tariff(0.1, "TIME")], "defaults": {"price_per_kwh_minor": 7}}
    path.write_text(json.dumps(response), encoding="utf-8")
    spec = read_points_file(path).entries[0].spec
    assert (spec.price_per_kwh_minor, spec.tariff) == (7, None)


def test_the_price_nearest_to_the_plug_counts(file: File) -> None:
    """Connector before EVSE before Location before tariff before defaults."""
    response = evse(0)
    response["defaults"] = {"price_per_kwh_minor": 1}
    assert file.read(response)[0].spec.price_per_kwh_minor == 250
    location = response["data"][0]
    for price, level in enumerate([location, location["evses"][0], location["evses"][0]["connectors"][0]], 2):
        level["price_per_kwh_minor"] = price
        assert file.read(response)[0].spec.price_per_kwh_minor == price


def test_a_default_price_serves_where_there_is_no_tariff(file: File) -> None:
    """OCPI sends tariffs apart from locations."""
    response = evse(0)
    del response["tariffs"]
    response["defaults"] = {"price_per_kwh_minor": 1, "currency": "EUR"}
    assert (file.read(response)[0].spec.price_per_kwh_minor, file.read(response)[0].spec.currency) == (1, "EUR")


def test_nacs_is_read_by_the_name_of_its_standard(file: File) -> None:
    """The plug has had three names."""
    for name in ("NACS", "SAE_J3400", "J3400"):
        assert file.read(evse(1, standard=name))[0].spec.connector is Connector.SAE_J3400
