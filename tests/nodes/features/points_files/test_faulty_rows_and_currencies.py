"""Public registers have faults that their users can't correct, and prices don't always name their currency."""

import json
from pathlib import Path

import pytest

from nodes.features.points_files import PointsFile, read_points_file
from nodes.util.documents import DocumentError
from tests.nodes.features.points_files.points_files import OPEN_CHARGE_MAP, POINT

IRVE = "id_pdc_itinerance,nom_station,coordonneesXY,puissance_nominale,prise_type_2,gratuit\n"
ROW = '{},Mairie,"[2.35, 48.85]",22,true,true\n'
TABLE = "id,lat,lon,kW,plug,{}\na,43.6,-79.4,7,J1772,{}\n"
AFDC = "ID,Station Name,Latitude,Longitude,EV Level2 EVSE Num,EV Connector Types,EV Pricing,Country\n1,A,43.6,-79.4,1,J1772,$0.39 per kWh,{}\n"


def read(folder: Path, content: str, defaults: str = "", *, assumes: bool = False) -> PointsFile:
    path = folder / ("p.json" if content[0] in "[{" else "p.csv")
    path.write_text(content)
    (folder / "p.yaml").write_text(f"{{file: {path.name}, defaults: {{{defaults}}}}}")
    return read_points_file(folder / "p.yaml" if defaults else path, assumes=assumes)


@pytest.mark.parametrize(
    ("row", "warning"),
    [
        (ROW.replace("48.85", "488.5"), "can't be used are left out (line 3: "),
        (ROW.replace(",22,", ",-22,"), "can't be used are left out (line 3: "),
        (ROW.replace("{}", "???"), "can't be used are left out (line 3: expected an id"),
        (ROW.replace("Mairie", "Mairie, nord"), "can't be used are left out (line 3: the row has 7 cells"),
        (ROW.replace("Mairie", '"Mairie'), "can't be used are left out (line 3: no CSV"),
        ('b,"Mairie\n', "can't be used are left out (line 3: no CSV"),
        (ROW.replace(",22,", ",0,"), "points without max_power_w are left out; defaults can give it (b)"),
    ],
)
def test_an_unusable_row_of_a_register_is_left_out_and_named(tmp_path: Path, row: str, warning: str) -> None:
    file = read(tmp_path, IRVE + ROW.format("a") + row.format("b") + ROW.format("c"))
    assert [entry.slug for entry in file.entries] == ["a", "c"]
    [said] = file.warnings
    assert warning in said


def test_an_unusable_station_of_open_charge_map_is_left_out(tmp_path: Path) -> None:
    wrong = OPEN_CHARGE_MAP | {"ID": 8, "AddressInfo": {"Title": "B", "Latitude": 38.7, "Longitude": 910}}
    file = read(tmp_path, json.dumps([OPEN_CHARGE_MAP, wrong]))
    assert [entry.slug for entry in file.entries] == ["7", "7-2", "7-3"]
    assert "can't be used are left out" in file.warnings[0]


@pytest.mark.parametrize(
    ("content", "defaults"),
    [
        (IRVE + ROW.format("???"), ""),
        (IRVE + ROW.format("a") + ROW.format("b").replace(",22,", ",,"), "max_power_w: -1"),
        (TABLE.format("price", 0) + "b,436,-79.4,7,J1772,0\n", ""),
    ],
)
def test_faults_of_all_rows_of_defaults_and_of_own_tables_are_errors(
    tmp_path: Path, content: str, defaults: str
) -> None:
    with pytest.raises(DocumentError, match="expected"):
        read(tmp_path, content, defaults)


@pytest.mark.parametrize(
    ("content", "defaults", "currency", "warning"),
    [
        (TABLE.format("price", "$0.39"), "", "USD", "$ is taken for USD"),
        (TABLE.format("price ($/kWh)", "0.39"), "", "USD", "$ is taken for USD"),
        (TABLE.format("price,currency", "0.39,$"), "", "USD", "$ is taken for USD"),
        (json.dumps([OPEN_CHARGE_MAP | {"UsageCost": "$0.39/kWh"}]), "", "USD", "$ is taken for USD"),
        (TABLE.format("price", "US$0.39"), "", "USD", None),
        (TABLE.format("price", "R$ 0.39"), "", "BRL", None),
        (TABLE.format("price", "A$0.39"), "", "AUD", None),
        (TABLE.format("price", "$0.39"), "currency: cad", "CAD", None),
        (TABLE.format("price,currency", "$0.39,CAD"), "", "CAD", None),
        (TABLE.format("price (CAD $)", "0.39"), "", "CAD", None),
        (TABLE.format("price,currency", "0.39,€"), "", "EUR", None),
        (AFDC.format("CA"), "", "CAD", None),
        (AFDC.format("US"), "", "USD", None),
        (json.dumps([OPEN_CHARGE_MAP | {"UsageCost": "39 ct/kWh"}]), "", "BRL", "simulations assume BRL"),
        (json.dumps({"points": [POINT | {"price_per_kwh_minor": 39, "location": {"lat": 48, "lon": 11}}]}), "", "BRL", "simulations assume BRL"),
        (json.dumps({"points": [POINT | {"price_per_kwh_minor": 39}]}), "", "BRL", None),
    ],
)  # fmt: skip
def test_no_currency_is_assumed_in_silence(
    tmp_path: Path, content: str, defaults: str, currency: str, warning: str | None
) -> None:
    file = read(tmp_path, content, defaults)
    assert (file.entries[0].spec.price_per_kwh_minor, file.entries[0].spec.currency) == (39, currency)
    assert [warning in each for each in file.warnings] == ([] if warning is None else [True])


def test_a_dollar_that_was_taken_for_usd_is_no_edit_of_the_file(tmp_path: Path) -> None:
    [entry] = read(tmp_path, AFDC.format("CA")).entries
    assert (entry.former.currency, entry.former.price_per_kwh_minor) == ("USD", 39)


def test_rows_with_units_or_sums_of_all_columns_are_no_points(tmp_path: Path) -> None:
    header, row = TABLE.format("price (EUR)", 0.39).splitlines()
    file = read(tmp_path, f"{header}\n,deg,deg,kW,,\n{row}\nTotal,43.6,-79.4,7,,0.39\n")
    assert [entry.slug for entry in file.entries] == ["a"]
    assert file.warnings[0].endswith("are left out (line 2, line 4)")


@pytest.mark.parametrize("socket", ["Schuko", "Household socket", "Type F", "CEE blau", "Tomada doméstica"])
def test_a_household_socket_in_an_own_table_is_left_out_with_a_warning(tmp_path: Path, socket: str) -> None:
    rows = "".join(
        f"{name},48.1,11.5,{kw},{plug},0.39 €\n"
        for name, kw, plug in (("a", 22, "Type 2"), ("b", 2.3, socket), ("c", 11, f"Type 2 + {socket}"))
    )
    file = read(tmp_path, f"id,lat,lon,power_kw,connector,price\n{rows}")
    assert [entry.slug for entry in file.entries] == ["a", "c"]
    assert any("household" in said and "line 3" in said for said in file.warnings)
