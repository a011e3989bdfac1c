"""Tables as operators publish them: lists in cells, pairs of coordinates, odd spaces and broken rows."""

import json
from dataclasses import replace

import pytest

from nodes.features.points_files import read_points, read_points_file
from nodes.features.points_files.importer import _edited
from nodes.features.points_files.points_file import digest_of
from nodes.util.documents import DocumentError
from nodes.util.documents.table_json import read_records

HEADER = "name;lat;lon;connector;power_kw;price (€/kWh)\n"


def write(path, text):
    path.write_text(text, encoding="utf-8")
    return path


@pytest.mark.parametrize(
    ("connectors", "powers", "power_w"),
    [
        ("CHAdeMO / CCS2", "100 kW / 50 kW", 50_000),
        ("CCS2, Type 2", "7,4 kW, 22 kW", 7_400),
        ("Type 2 e CCS2", "43 kW e 25 kW", 25_000),
        ("Schuko + Type 2", "22 kW + 11 kW", 11_000),
        ("CCS2 / CCS2 / CHAdeMO", "50 kW / 60 kW / 100 kW", 60_000),
        ("GB/T e Tipo 2", "40 kW e 7 kW", 7_000),
        ("CHAdeMO / CCS2", "50 kW", 50_000),
    ],
)
def test_a_connector_has_its_own_power(tmp_path, connectors, powers, power_w):
    (entry,) = read_points(write(tmp_path / "a.csv", f"{HEADER}A;48,1;11,5;{connectors};{powers};0,5\n"))
    assert entry.spec.max_power_w == power_w


def test_an_unchanged_row_that_is_read_differently_keeps_an_operators_price(tmp_path):
    row = "Pra\u0063\u0327a;48,1;11,5;CHAdeMO / CCS2;100 kW / 50 kW;0,5\n"
    (entry,) = read_points(write(tmp_path / "a.csv", HEADER + row))
    read_before = replace(entry.spec, name="Pra\u0063\u0327a", max_power_w=100_000, file_digest=None)
    stored = replace(read_before, price_per_kwh_minor=77, file_digest=digest_of(entry.slug, read_before))
    edited = _edited(entry.slug, stored, entry.spec, entry.former)
    assert (edited.name, edited.max_power_w, edited.price_per_kwh_minor) == ("Praça", 50_000, 77)


def test_a_pair_of_coordinates_is_read_by_the_advice(tmp_path):
    rows = [{"nome": "Vaga", "coordenadas": [-38.96, -12.25], "potencia": 22, "conector": "Tipo 2"}]
    with pytest.raises(DocumentError) as refused:
        read_points(write(tmp_path / "vagas.json", json.dumps({"vagas": rows})))
    advice = str(refused.value).partition("such as ")[2].partition(" for GeoJSON")[0]
    (entry,) = read_points_file(write(tmp_path / "named.yaml", advice), assumes=True).entries
    assert (entry.spec.location.lat, entry.spec.location.lon) == (-12.25, -38.96)


@pytest.mark.parametrize("name", ["Nº 1 Sé", "Nº\u00a01  Se\u0301", "Nº\u202f\uff11 Sé\u200b"])
def test_names_have_one_form_in_all_tables(tmp_path, name):
    for file, text in (("a.csv", f"station,kind\n{name},AC\n"), ("a.json", json.dumps([{"station": name}]))):
        assert list(read_records(str(write(tmp_path / file, text))).column(0)) == ["Nº 1 Sé"]


def test_a_row_with_a_cell_too_many_is_skipped(tmp_path):
    rows = "A;48,1;11,5;CCS2;50;0,5\nB;rear;48,1;11,5;CCS2;50;0,5\nC;48,1;11,5;CCS2;50;0,5\n"
    write(tmp_path / "a.csv", HEADER + rows)
    file = read_points_file(write(tmp_path / "a.yaml", "{file: a.csv, invalid_rows: skip}"))
    assert [entry.slug for entry in file.entries] == ["a", "c"]
    assert "line 3: the row has 7 cells" in file.warnings[0]
