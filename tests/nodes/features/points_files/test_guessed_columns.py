"""A column that only has a field's name gives way to other columns and to the defaults."""

import json
from random import Random

import pytest

from nodes.features.points_files import read_points_file
from nodes.util.documents import DocumentError

DEFAULTS = {"connector": "Type 2", "max_power_w": 11_000, "price_per_kwh_minor": 200, "currency": "BRL"}
PLACES = {"Name": ["Quay", "Hall", "Mill"], "Latitude": ["48.1", "48.2", "48.3"], "Longitude": ["11.1", "11.2", "11.3"]}
FIELDS = {
    # The key in `columns`: usual headers, usable cells, and unusable cells.
    "connector": (["Type", "Plug", "Socket type"], ["CCS2", "CCS", "Tesla", "Typ 2"], ["Standard", "Level 2", "4"]),
    "power_kw": (["Speed", "kW", "Power"], ["22", "7.4", "50 kW", "3700 W"], ["Rapid", "Level 2", "0", "-3"]),
    "price_per_kwh": (["Tariff", "Cost", "Price"], ["0.39", "free", "0.5 EUR/kWh"], ["Members", "2 per hour", "1.2.3"]),
    "currency": (["Currency", "Moeda"], ["EUR", "usd", "€"], ["Coins", "978"]),
    "quantity": (["Ports", "Count", "Qty"], ["1", "2", "3.0"], ["Left", "1.5", "-1"]),
    "time_zone": (["TZ", "Time zone"], ["Europe/Berlin", "UTC"], ["Summer", "Mars/Base"]),
    "id": (["ID", "Ref"], ["a", "b", "7"], ["#", "***"]),
}


@pytest.fixture
def read(tmp_path):
    def read(cells, name="a.csv", **keys):
        rows = list(zip(*cells.values(), strict=True))
        as_csv = "\n".join(map(";".join, [cells, *rows]))
        as_json = json.dumps([dict(zip(cells, row, strict=True)) for row in rows])
        (tmp_path / name).write_text(as_csv if name == "a.csv" else as_json)
        (tmp_path / "mine.yaml").write_text(json.dumps({"file": name, "defaults": DEFAULTS, **keys}))
        return read_points_file(tmp_path / "mine.yaml")

    return read


@pytest.mark.parametrize("seed", range(100))
def test_a_table_is_read_as_without_its_unusable_column(read, seed):
    rng = Random(seed)
    option = rng.choice(list(FIELDS))
    headers, _, unusable = FIELDS[option]
    header = rng.choice(headers)
    example = rng.choice(unusable)
    clean = dict(PLACES)
    for names, usable, _ in rng.sample(list(FIELDS.values()), rng.randint(0, len(FIELDS))):
        clean[rng.choice([name for name in names if name != header])] = rng.choices(usable, k=3)
    for name in clean.keys() & FIELDS["id"][0]:
        clean[name] = FIELDS["id"][1]
    mixed = [*clean.items(), (header, [example, *rng.choices([*unusable, "", "-"], k=2)])]
    rng.shuffle(mixed)
    keys = {"name": rng.choice(["a.csv", "a.json"]), "invalid_rows": rng.choice(["skip", "error"])}
    expected = read(clean, **keys)
    file = read(dict(mixed), **keys)
    assert (file.entries, file.columns, file.ignored_columns) == (expected.entries, expected.columns, [header])
    notes = [warning for warning in file.warnings if warning not in expected.warnings]
    has_other_column = not clean.keys().isdisjoint(headers)
    assert notes or has_other_column
    assert all(repr(header) in note and option in note and repr(example) in note for note in notes)


@pytest.mark.parametrize("option", FIELDS)
def test_one_usable_cell_keeps_a_column_and_null_drops_it_without_a_note(read, option):
    headers, usable, _ = FIELDS[option]
    for cell in usable:
        assert not read(PLACES | {headers[0]: [cell, "", ""]}).ignored_columns
    file = read(PLACES | {headers[0]: usable[:3] if len(usable) > 2 else usable[:1] * 3}, columns={option: None})
    assert (file.entries, file.warnings, file.ignored_columns) == (read(PLACES).entries, [], [headers[0]])


def test_an_empty_column_gets_no_note_and_household_sockets_get_no_default(read):
    assert not read(PLACES | {"Type": ["", "", ""]}).warnings
    assert [entry.slug for entry in read(PLACES | {"Type": ["Schuko", "", "CEE"]}).entries] == ["hall"]


def test_projected_coordinates_give_way_to_degrees(read):
    cells = {"Name": ["Quay"], "X": ["691000"], "Y": ["5334000"]}
    assert read(cells | {"GPS": ["48.1, 11.5"]}).ignored_columns == ["X", "Y"]
    with pytest.raises(DocumentError, match="Y: expected at most 90"):
        read(cells)


def test_a_named_column_stays_an_error(read):
    with pytest.raises(DocumentError, match="found 'Fast'") as caught:
        read(PLACES | {"Type": ["Fast", "", ""]}, columns={"connector": "Type"})
    assert "invalid_rows: skip" in str(caught.value)
    assert "null" not in str(caught.value)


@pytest.mark.parametrize("name", ["a.csv", "a.json"])
@pytest.mark.parametrize(
    ("option", "header", "cells"),
    [
        ("connector", "Plug type", ["CCS2", "Fast", ""]),
        ("power_kw", "Speed", ["22", "Fast", ""]),
        ("id", "Ref", ["a", "a", "b"]),
    ],
)
def test_an_error_in_a_guessed_column_offers_null(read, name, option, header, cells):
    with pytest.raises(DocumentError, match=rf"invalid_rows: skip.*columns: {{{option}: null}}"):
        read(PLACES | {header: cells}, name)
    assert len(read(PLACES | {header: cells}, name, columns={option: None}).entries) == 3


def test_null_is_not_offered_for_a_required_field(read):
    with pytest.raises(DocumentError, match=r"invalid_rows: skip}$"):
        read(PLACES | {"Latitude": ["48", "north", "48"]})


@pytest.mark.parametrize("option", ["latitude", "name"])
def test_null_for_a_required_field_is_an_error(read, option):
    with pytest.raises(DocumentError, match=f"columns.{option}: .* is required"):
        read(PLACES, columns={option: None})


@pytest.mark.parametrize(("header", "key"), [("Type", "connector"), ("Tariff", "price_per_kwh_minor")])
def test_an_error_for_want_of_a_default_names_the_ignored_column(read, header, key):
    defaults = {name: value for name, value in DEFAULTS.items() if name != key}
    with pytest.raises(DocumentError, match=f"'{header}' is ignored.*'Standard'") as caught:
        read(PLACES | {header: ["Standard"] * 3}, defaults=defaults)
    assert "defaults" in str(caught.value)
