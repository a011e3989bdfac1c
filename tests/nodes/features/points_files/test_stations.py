"""Points files that somebody else writes: tables of one's own points, public registers, and open maps."""

import json
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.point import Connector
from nodes.features.points_files import PointsFile, files_of, read_points, read_points_file
from nodes.features.points_files.columns import columns_of
from nodes.features.points_files.free_text import connectors_in, power_in, price_in
from nodes.util.documents import DocumentError
from nodes.util.documents.tables import read_table
from tests.nodes.features.points_files.points_files import OPEN_CHARGE_MAP, openstreetmap

T2 = Connector.IEC_62196_T2
CCS2 = Connector.IEC_62196_T2_COMBO
CCS1 = Connector.IEC_62196_T1_COMBO
Summary = tuple[str, int, Connector | None, int, str]


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    return tmp_path


def read(folder: Path, content: object, name: str = "p.csv", encoding: str = "utf-8") -> PointsFile:
    text = content if isinstance(content, str) else json.dumps(content)
    (folder / name).write_text(text, encoding=encoding)
    return read_points_file(folder / name, assumes=True)


def summaries(file: PointsFile) -> list[Summary]:
    return [
        (entry.slug, spec.max_power_w, spec.connector, spec.price_per_kwh_minor, spec.currency)
        for entry in file.entries
        for spec in [entry.spec]
    ]


def problem(folder: Path, content: object, name: str = "p.csv") -> str:
    with pytest.raises(DocumentError) as caught:
        read(folder, content, name)
    return str(caught.value).replace(f"{folder}/", "")


# Tables of one's own points.


def test_columns_are_recognised_by_their_usual_names(folder: Path) -> None:
    """Units and currencies may be in the names, and numbers have a decimal comma where semicolons separate."""
    file = read(
        folder,
        "Pontos de recarga;;;;;;;\n\n"
        "ID;Nome;Latitude;Longitude;Potência (kW);Conector;Preço (€/kWh);Quantidade\n"
        "a-1;Praça;-12,97;-38,51;7,4;Tipo 2;0,39;2\n\n"
        "b;Loja;-12,98;-38,52;50,0;CCS2 / CHAdeMO;grátis;\n",
        encoding="utf-8-sig",
    )
    assert summaries(file) == [
        ("a-1", 7400, T2, 39, "EUR"),
        ("a-1-2", 7400, T2, 39, "EUR"),
        ("b", 50_000, CCS2, 0, "EUR"),
    ]
    assert file.entries[0].spec.name == "Praça"
    assert (file.entries[0].spec.location.lat, file.entries[0].spec.location.lon) == (-12.97, -38.51)
    assert (file.columns["power"], file.columns["price"]) == ("Potência (kW)", "Preço (€/kWh)")


@pytest.mark.parametrize(
    ("field", "headers"),
    [
        ("id", "Charger ID|charge_point_id|CPID|Station No.|EVSE-ID"),
        ("name", "Station Name|stationName|Nome da estação|Standort|Location|Store|Nome da loja|Filiale"),
        ("latitude", "Lat.|LATITUD|gps_latitude|Breitengrad"),
        ("power", "Max kW|Leistung in kW|Potência máxima (kW)|maxPowerW|Rated power|maxpowerkw"),
        ("connector", "Plug type|Connector(s)|Tipo de conector|Steckertyp"),
        ("price", "€/kWh|Price per kWh|ct/kWh|Tariff (BRL/kWh)|price_per_kwh_minor|pricePerKwh"),
        ("quantity", "# of points|Number of connectors|Qty|Anzahl Ladepunkte"),
        (None, "City|Power factor|Energy (kWh)|Price per minute|Start fee|ZIP code|Type of site|node"),
    ],
)
def test_names_of_columns_are_recognised_by_their_words(folder: Path, field: str | None, headers: str) -> None:
    """In any order of words and spelling; other charges are no price per kWh."""
    for header in headers.split("|"):
        (folder / "p.csv").write_text(f"{header},remarks\n,b\n", encoding="utf-8")
        assert list(columns_of(read_table(folder / "p.csv"), {})) == ([] if field is None else [field]), header


@pytest.mark.parametrize(
    ("header", "cells", "power_w"),
    [
        ("power", ["22", "7.4"], [22_000, 7_400]),
        ("power", ["22000", "7400"], [22_000, 7_400]),
        ("power", ["22 kW", "7400 W"], [22_000, 7_400]),
        ("max_power_w", ["22000.0", "7400"], [22_000, 7_400]),
        ("maxPowerKW", ["22", "7.4"], [22_000, 7_400]),
        ("kW", ["22", "7.4"], [22_000, 7_400]),
    ],
)
def test_the_unit_of_powers_is_named_or_follows_from_all_of_them(
    folder: Path, header: str, cells: list[str], power_w: list[int]
) -> None:
    """No charging point has 22 W."""
    rows = "".join(f"p{number},1.5,2.5,{cell},Type 2,1\n" for number, cell in enumerate(cells))
    file = read(folder, f"name,lat,lon,{header},plug,price\n{rows}")
    assert [entry.spec.max_power_w for entry in file.entries] == power_w


def test_a_power_that_the_connector_cannot_have_is_named(folder: Path) -> None:
    """Such as watts in a column of kilowatts."""
    rows = "id;lat;lon;Leistung (kW);plug;price €\na;1;2;3700;Type 2;1\nb;1;2;44;Type 2;1\nc;1;2;1200;CCS2;1\nd;1;2;3000;MCS;1\n"
    [warning] = read(folder, rows).warnings
    assert "(a: 3,700 kW at IEC_62196_T2, c: 1,200 kW at IEC_62196_T2_COMBO)" in warning


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ("id,lat,lon,power,plug\na,1.5,2.5,22,Type 2\nb,1.5,2.5,7400,Type 2\n", "p.csv:1:4: power: 22 and 7400 can't be in one unit; name it in the header, power_kw or power_w"),
        ("id,lat,lon,kw,plug\na,1.5,2.5,22,AC\nb,1,2,22,CCS2\n", ("p.csv:2:5: plug: expected a connector such as Type 2 or CCS2, found 'AC'; "
        "another points file can leave such rows out: {file: p.csv, invalid_rows: skip}, or ignore the column with columns: {connector: null}")),
        ("id,lat,lon,power_kw,plug\na,1.5,2.5,22000,CCS2\n", "p.csv:2:4: power_kw: expected kilowatts, found 22000; a column of watts is named power_w"),
        ("id,gps,kw,plug\na,here,22,CCS2\n", "p.csv:2:2: gps: expected latitude and longitude such as 48.137, 11.575, found 'here'"),
        ("id,lat,lon,kw,plug\na,91.5,2.5,22,CCS2\n", "p.csv:2:2: lat: expected at most 90, found 91.5"),
        ("id,lat,lon,kw,plug\na,x,2.5,22,CCS2\n", "p.csv:2:2: lat: expected a number, found 'x'"),
        ("id,lat,lon,kw,plug\na,1,2,22,CCS2\na,1,2,22,CCS2\n", ("p.csv:3:1: id: duplicate id 'a', also at line 2; "
        "another points file can leave such rows out: {file: p.csv, invalid_rows: skip}")),
        ("id,lat,kw,plug\na,1,22,CCS2\n", "p.csv:1:1: (document): found no column for longitude; there are id, lat, kw, plug; add what is missing to the table, or name the right columns in a file that names this one (docs/reference/points_files.md#files-that-somebody-else-writes)"),
    ],
)  # fmt: skip
def test_a_cell_that_cannot_be_read_is_named(folder: Path, content: str, message: str) -> None:
    """With its line and column."""
    assert problem(folder, content) == message


def test_absurd_amounts_are_errors(folder: Path) -> None:
    """They come from cells that run together, and must not end in a traceback."""
    for header in ("kw", "price", "quantity", "lat"):
        cells = {"id": "a", "lat": "1", "lon": "2", "kw": "3", "plug": "CCS2", "price": "1", "quantity": "1"} | {
            header: "9" * 400
        }
        rows = [",".join(cells), ",".join(cells.values()), "b,1,2,3,CCS2,1,1"]
        assert "expected a smaller number" in problem(folder, "\n".join(rows))


def test_points_without_ids_are_named_by_their_site(folder: Path) -> None:
    """A list of one's own chargers seldom has ids."""
    file = read(folder, "name\tlat\tlon\tkW\tplug\n" + "Praça da Sé\t1\t2\t22\tType 2\n" * 2, "p.txt", "utf-16")
    assert [entry.slug for entry in file.entries] == ["praca-da-se", "praca-da-se-2"]


def test_ccs_is_the_connector_of_its_region(folder: Path) -> None:
    """Few people write which of the two they have."""
    file = read(folder, 'id,coordinates,kw,plug,price €\na,"48.137, 11.575",150,CCS,0.5\nb,"40.7, -74.0",150,CCS,50\n')
    assert [entry.spec.connector for entry in file.entries] == [CCS2, CCS1]
    assert file.warnings == [
        "CCS is taken for IEC_62196_T2_COMBO, as is usual at these coordinates (a)",
        "CCS is taken for IEC_62196_T1_COMBO, as is usual at these coordinates (b)",
        "the price per kWh is 10 or more (b: 50.00 EUR); is it in cents?",
    ]


def test_rows_with_totals_are_left_out(folder: Path) -> None:
    """A point without a place still is an error, and a total doesn't matter for the unit of powers."""
    rows = "Name;Breite;Länge;Stecker;Etage;Leistung\nA;51,3;9,4;Typ 2;1;22\nB;51,3;9,4;CCS2;2;990\nSumme;;;;;1012\n;;;;;506,0\n"
    file = read(folder, rows)
    assert [entry.spec.max_power_w for entry in file.entries] == [22_000, 990_000]
    assert "rows without a place and a connector, such as totals, are left out (line 4, line 5)" in file.warnings
    assert file.ignored_columns == ["Etage"]
    assert "p.csv:4:2: Breite" in problem(folder, rows.replace("Summe", "Nord").replace("Leistung", "kW"))


def test_prices_without_a_currency_have_that_of_the_other_rows(folder: Path) -> None:
    """Free charging names none."""
    rows = "id,lat,lon,kw,plug,price\na,1,2,22,Type 2,0.45 USD\nb,1,2,22,Type 2,Free\nc,1,2,22,Type 2,0.3\n"
    file = read(folder, rows)
    assert [(price, currency) for *_, price, currency in summaries(file)] == [(45, "USD"), (0, "USD"), (30, "USD")]
    assert not file.warnings


def test_an_assumed_currency_is_named(folder: Path) -> None:
    """Cents may be of any currency. Defaults say which, and then there is nothing to warn of."""
    rows = "Name;Breite;Länge;Stecker;kW;Preis (ct/kWh)\nKönigsplatz;51,31;9,49;Typ 2;22;45\n"
    file = read(folder, rows)
    assert summaries(file) == [("konigsplatz", 22_000, T2, 45, "BRL")]
    [warning] = file.warnings
    assert warning.startswith(
        "the currency of prices isn't given: simulations assume BRL, and a node may ask for it; add a column currency, or give it"
    )
    assert warning.endswith("{file: p.csv, defaults: {currency: …}} (konigsplatz)")
    file = read(folder, "{file: p.csv, defaults: {currency: EUR}}", "p.yaml")
    assert (summaries(file), file.warnings) == ([("konigsplatz", 22_000, T2, 45, "EUR")], [])


def test_a_data_frame_saved_as_json_is_a_table(folder: Path) -> None:
    """With null for missing values, and columns of any name."""
    row = {"name": "A", "lat": 48.1, "lng": 11.5, "kW": 22.0, "plug": "Type 2", "price": None}
    assert summaries(read(folder, [row], "p.json")) == [("a", 22_000, T2, 0, "XXX")]


# Files that name another.


def test_a_file_may_name_another_and_add_to_it(folder: Path) -> None:
    """Nobody edits a register to add defaults."""
    (folder / "theirs.csv").write_text("Ort;Breite;Länge;Anschluss;Wert\nA;48,1;9,1;Typ 2;22\nB;50,1;9,1;Typ 2;11\n")
    path = folder / "points.yaml"
    path.write_text(
        "file: theirs.csv\ncolumns: {name: Ort, power_kw: wert}\n"
        "defaults: {price_per_kwh_minor: 49, currency: EUR, terms: {no_show_s: 60}}\n"
        "near: {lat: 48, lon: 9, radius_m: 20000}\n"
    )
    [entry] = read_points(path)
    assert (entry.slug, entry.spec.max_power_w, entry.spec.price_per_kwh_minor, entry.spec.currency) == (
        "a", 22_000, 49, "EUR",
    )  # fmt: skip
    assert entry.spec.terms.no_show_s == 60
    assert files_of(path) == [str(path), str(folder / "theirs.csv")]


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ("file: p.csv\ndefaults: {currency: euro}\n", "p.yaml:2:22: defaults.currency: expected an ISO 4217 code such as BRL, found 'euro'"),
        ("file: p.csv\ncolumns: {power_kw: Leistng}\n", "columns.power_kw: there is no column 'Leistng'; did you mean 'Leistung'?"),
        ("file: p.csv\nnaer: {}\n", "p.yaml:2:1: naer: unknown key 'naer'; did you mean 'near'?"),
        ("file: nowhere.csv\n", "nowhere.csv:1:1: (document): cannot be read: No such file or directory"),
        ("file: p.yaml\n", "p.yaml:1:7: file: expected a file with points, found one that names another file"),
    ],
)  # fmt: skip
def test_what_is_wrong_in_a_file_that_names_another_is_found_there(folder: Path, content: str, message: str) -> None:
    """The message has the name of the file to edit."""
    (folder / "p.csv").write_text("id,lat,lon,Leistung,plug,price\na,1,2,22,Type 2,1\n")
    assert message in problem(folder, content, "p.yaml")


# Public registers.

IRVE = """\
nom_enseigne,nom_station,adresse_station,coordonneesXY,nbre_pdc,id_pdc_itinerance,puissance_nominale,prise_type_2,prise_type_combo_ccs,prise_type_chademo,gratuit,tarification
Z,Gare,1 rue A,"[2.35, 48.85]",2,FRXXXE1,22,true,false,false,false,"0,39€/kWh"
Z,Gare,1 rue A,"[2.35, 48.85]",2,FRXXXE2,150000,False,True,True,False,
Z,Gare,1 rue A,"[2.35, 48.85]",2,FRXXXE2,150000,False,True,True,False,
Z,Gare,1 rue A,"[2.35, 48.85]",2,FRXXXE3,3,False,False,False,True,
"""
BNETZA = """\
Ladesäulenregister;;;
Stand: 01.09.2026;;;

Ladeeinrichtungs-ID;Betreiber;Status;Breitengrad;Längengrad;Steckertypen1;Nennleistung Stecker1;Steckertypen2;Nennleistung Stecker2
101;Werk;In Betrieb;48,446067;9,668408;AC Typ 2 Steckdose, AC Schuko;22;AC Typ 2 Steckdose;7,4
102;Werk;In Betrieb;48,446067;9,668408;DC Fahrzeugkupplung Typ Combo 2 (CCS);150;;
103;Werk;Außer Betrieb;48,446067;9,668408;DC CHAdeMO;50;;
104;Bad;In Betrieb;;;AC Typ 2 Steckdose;11;;
"""
AFDC = """\
Fuel Type Code,Station Name,City,State,EV Level1 EVSE Num,EV Level2 EVSE Num,EV DC Fast Count,Latitude,Longitude,ID,EV Connector Types,EV Pricing
ELEC,Garage,Example,CA,,2,1,34.0,-118.0,1517,J1772 J1772COMBO CHADEMO,$0.45 per kWh
CNG,Gas,Example,CA,,,,34.1,-118.1,1519,,
"""


def test_the_french_register_is_read(folder: Path) -> None:
    """A row per charging point; some rows are repeated, and some have watts where kilowatts belong."""
    file = read(folder, IRVE)
    assert summaries(file) == [("frxxxe1", 22_000, T2, 39, "EUR"), ("frxxxe2", 150_000, CCS2, 0, "EUR")]
    assert file.warnings == [
        "rows without a connector that points can have are left out (line 5)",
        "the price isn't given, and assumed to be 0 (frxxxe2)",
        "repeated entries are left out (frxxxe2)",
    ]


def test_the_german_register_is_read(folder: Path) -> None:
    """A row per station, below a title, with decimal commas."""
    file = read(folder, BNETZA, encoding="utf-8-sig")
    assert summaries(file) == [
        ("101", 22_000, T2, 0, "EUR"),
        ("101-2", 7_400, T2, 0, "EUR"),
        ("102", 150_000, CCS2, 0, "EUR"),
    ]
    assert "rows without coordinates are left out (line 8)" in file.warnings


def test_the_american_register_is_read(folder: Path) -> None:
    """Stations have counts by level, and no powers."""
    assert summaries(read(folder, AFDC)) == [
        ("1517", 7_200, Connector.IEC_62196_T1, 45, "USD"),
        ("1517-2", 7_200, Connector.IEC_62196_T1, 45, "USD"),
        ("1517-3", 150_000, CCS1, 45, "USD"),
    ]


def test_a_node_needs_the_prices_that_a_register_lacks(folder: Path) -> None:
    """An assumed price of 0 is for simulations."""
    (folder / "p.csv").write_text(BNETZA)
    with pytest.raises(DocumentError) as caught:
        read_points(folder / "p.csv")
    [message] = caught.value.problems
    assert str(message).endswith(
        "price_per_kwh_minor is missing (101, 101-2, 102); give it in another points file: "
        "{file: p.csv, defaults: {price_per_kwh_minor: …}}"
    )


# Open maps.


@pytest.mark.parametrize(
    ("station", "points"),
    [
        (openstreetmap(socket__type2="2", socket__type2__output="22 kW", charge="0.39 EUR/kWh"), [("node-5", 22_000, T2, 39, "EUR"), ("node-5-2", 22_000, T2, 39, "EUR")]),
        (openstreetmap("way", [[[9, 48], [9.2, 48], [9.2, 48.2], [9, 48]]], socket__type2_combo="yes", fee="no", capacity="1"), [("way-5", 150_000, CCS2, 0, "XXX")]),
        (openstreetmap(socket__type2="1", socket__type2_combo="1", socket__type2_combo__output="50", capacity="1"), [("node-5", 50_000, CCS2, 0, "XXX")]),
        (openstreetmap(socket__schuko="2"), []),
        (openstreetmap(), []),
    ],
)  # fmt: skip
def test_openstreetmap_stations_have_as_many_points_as_vehicles_can_charge(
    folder: Path, station: dict[str, Any], points: list[Summary]
) -> None:
    """``capacity`` counts vehicles, ``socket:*`` sockets, of which a charging point may have several."""
    features = {"type": "FeatureCollection", "features": [station]}
    if not points:
        with pytest.raises(DocumentError, match=r"found none.*without a connector"):
            read(folder, features, "p.geojson")
        return
    file = read(folder, features, "p.geojson")
    assert summaries(file) == points
    assert all(entry.spec.location.lat == 48.1 for entry in file.entries)
    element = {"type": "node", "id": 5, "lat": 48.1, "lon": 9.1, "tags": station["properties"]}
    overpass = read(folder, {"elements": [element]}, "p.json")
    assert [each[1:] for each in summaries(overpass)] == [each[1:] for each in points]


def test_open_charge_map_is_read(folder: Path) -> None:
    """Powers may be missing, and quantities too."""
    file = read(folder, [OPEN_CHARGE_MAP], "p.json")
    assert summaries(file) == [
        ("7", 22_000, T2, 45, "EUR"),
        ("7-2", 22_000, T2, 45, "EUR"),
        ("7-3", 50_000, Connector.CHADEMO, 45, "EUR"),
    ]
    assert file.entries[0].spec.location.address == "Rua 1, Lisboa"


# Texts.


@pytest.mark.parametrize(
    ("text", "connectors"),
    [
        ("Type 2 (Socket Only)", [T2]),
        ("CCS (Type 2)", [CCS2]),
        ("Combo Type 1", [CCS1]),
        ("J1772COMBO", [CCS1]),
        ("CHAdeMO; CCS2", [CCS2, Connector.CHADEMO]),
        ("IEC 62196 Type 2 + Schuko", [T2]),
        ("Schuko", []),
        ("CCS", []),
    ],
)
def test_connectors_are_found_in_texts(text: str, connectors: list[Connector]) -> None:
    assert list(connectors_in(text)) == connectors


@pytest.mark.parametrize(
    ("text", "price"),
    [
        ("0,39 €/kWh", ("0.39", "EUR")),
        ("$0.45 per kWh", ("0.45", "USD")),
        ("0,45 per kWh", ("0.45", None)),
        ("R$ 1,80/kWh", ("1.8", "BRL")),
        ("49 ct/kWh", ("0.49", None)),
        ("Free", ("0", None)),
        ("0.39 EUR/kWh + 0.10 EUR/min", None),
        ("1 EUR/h", None),
        ("free for 2 hours", None),
        ("", None),
    ],
)
def test_a_price_is_found_only_if_it_is_the_whole_one(text: str, price: tuple[str, str | None] | None) -> None:
    found = price_in(text)
    assert (found and (str(found.amount), found.currency)) == price


def test_the_highest_power_of_a_text_counts() -> None:
    assert [power_in(text) for text in ("22 kW", "11;22", "150 kW;50 kW", "7400 W", "yes", "22000")] == [
        22_000, 22_000, 150_000, 7_400, None, 22_000,
    ]  # fmt: skip
