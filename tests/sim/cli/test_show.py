"""``recarga show`` recognises files by their content: points, sessions and scenarios."""

import json
from pathlib import Path

import pytest

from tests.sim.cli.commands import recarga

pytestmark = pytest.mark.slow

SESSIONS = (
    "charger;start;end;kWh\n"
    "Quay 1;2.3.2026 8:00;2.3.2026 12:00;8,5\n"
    "Quay 1;2.3.2026 9:00;2.3.2026 9:04;1,5\n"
    "Quay 2;2.3.2026 23:00;4.3.2026 12:00;20,25\n"
    "Quay 2;5.3.2026 8:00;;3\n"
)
ZONE = ("--set", "fleet.replay.time_zone=America/Bahia")
POINTS = {
    "points": [
        {
            "id": "a-1",
            "name": "North [gate]",
            "location": {"lat": -12.9, "lon": -38.5},
            "max_power_w": 22,
            "connector": "IEC_62196_T2",
            "price_per_kwh_minor": 180,
        }
    ]
}


@pytest.fixture
def sessions(tmp_path: Path) -> Path:
    path = tmp_path / "sessions.csv"
    path.write_text(SESSIONS)
    return path


def test_sessions_are_shown_with_the_rows_that_are_none(sessions: Path) -> None:
    said = recarga("show", sessions, *ZONE, "--json")
    (event,) = said.events
    assert (said.code, event["invalid_rows"], len(event["sessions"])) == (0, 1, 3)
    assert event["columns"] == {"arrival": "start", "departure": "end", "energy_kwh": "kWh", "station": "charger"}
    assert event["sessions"][0] == {
        "arrival": "2026-03-02T08:00:00-03:00",
        "departure": "2026-03-02T12:00:00-03:00",
        "energy_wh": 8_500,
        "station": "Quay 1",
    }
    assert said.err == f"{sessions}:5:3: end: expected a time, found nothing\n"
    text = recarga("show", sessions, *ZONE).out
    assert "3 sessions at 2 stations; 1 row can't be replayed" in text
    assert "energy_kwh: column kWh" in text


def test_the_scenario_that_show_prints_repeats_the_sessions(
    sessions: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also those that overlap, take four minutes or last for days."""
    monkeypatch.chdir(tmp_path)
    text = recarga("show", sessions.name, *ZONE).out
    scenario = tmp_path / "day.yaml"
    scenario.write_text(text.partition("busiest day:\n")[2])
    (event,) = recarga("run", scenario, "--mode", "virtual", "--out", "run", "--json").events[-1:]
    assert event["verdict"] == "PASS"
    report = json.loads((tmp_path / "run" / "report.json").read_text())
    assert report["fates"][0]["fates"] == {"served": 3}


def test_a_file_without_any_session_is_an_error(sessions: Path) -> None:
    said = recarga("show", sessions)
    assert (said.code, said.out) == (2, "")
    assert "2:2: start: expected a time zone, found '2.3.2026 8:00'; set fleet.replay.time_zone" in said.err
    for change in ("seed=1", "fleet.replay.a.b.c=1", "fleet.replay.time_zone"):
        assert recarga("show", sessions, "--set", change).err.startswith(
            f"--set {change}: expected fleet.replay.KEY=VALUE"
        )
    assert "unknown key 'zone'" in recarga("show", sessions, "--set", "fleet.replay.zone=UTC").err


def test_points_are_shown_with_a_warning_about_their_power(tmp_path: Path) -> None:
    path = tmp_path / "points.json"
    path.write_text(json.dumps(POINTS))
    said = recarga("show", path, "--json")
    (event,) = said.events
    point = event["points"][0]
    assert (point["id"], point["name"], point["max_power_w"], point["connector"]) == (
        "a-1",
        "North [gate]",
        22,
        "IEC_62196_T2",
    )
    assert "22 kW is 22000" in said.err
    assert "North [gate]" in recarga("show", path).out
    assert recarga("show", path, "--set", "seed=1").code == 2


def test_a_table_of_neither_names_what_was_expected(tmp_path: Path) -> None:
    path = tmp_path / "t.csv"
    path.write_text("fruit,colour\napple,red\n")
    assert (
        "t.csv:1:1: arrival: no column was recognised for arrival, departure, energy_kwh, station"
        in recarga("show", path).err
    )
    path.write_text(
        "ChargePoint;UTCTransactionStart;UTCTransactionStop;MaxPower\na;2026-03-02 08:00;2026-03-02 09:00;3,7\n"
    )
    assert "t.csv:1:1: energy_kwh: no column was recognised for energy_kwh" in recarga("show", path).err


LOCATION = {
    "id": "north", "name": "North gate", "address": "Rua 1", "city": "Lisboa",
    "coordinates": {"latitude": "38.7", "longitude": "-9.1"}, "last_updated": "2026-03-01T08:00:00Z", "energy_mix": None,
    "evses": [{"uid": "7", "connectors": [{"standard": "CHADEMO", "max_electric_power": 50_000}]}],
}  # fmt: skip


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("p.json", json.dumps(LOCATION)),
        ("p.json", json.dumps([LOCATION])),
        ("p.json", json.dumps({"name": "Export", "data": [LOCATION]})),
        ("p.yaml", "".join(f"{key}: {json.dumps(value)}\n" for key, value in LOCATION.items())),
        ("p.csv", "id,lat,lon,kW,plug,price per kWh,created\n7,38.7,-9.1,50,CHAdeMO,0.4,2026-03-01 08:00\n"),
    ],
)
def test_points_with_a_name_or_a_time_are_points(tmp_path: Path, name: str, content: str) -> None:
    (tmp_path / name).write_text(content)
    [point] = recarga("show", tmp_path / name, "--json").events[0]["points"]
    assert (point["id"], point["max_power_w"]) == ("7", 50_000)


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("s.csv", "Paal;Connector;Van;Tot;Price\na;1;2.3.2026 8:00;2.3.2026 9:00;3\n"),
        ("s.json", '[{"paal": "a", "van": "2026-03-02T08:00Z", "tot": "2026-03-02T09:00Z", "geladen": 3}]'),
    ],
)
def test_sessions_with_unknown_columns_are_not_taken_for_points(tmp_path: Path, name: str, content: str) -> None:
    (tmp_path / name).write_text(content)
    assert "say which it is with fleet.replay.columns.arrival" in recarga("show", tmp_path / name).err


def test_the_version_is_an_option_too() -> None:
    said = recarga("--version")
    assert (said.code, said.out) == (0, recarga("version").out)


def test_opening_hours_make_no_sessions_and_the_user_can_name_the_kind(tmp_path):
    file = tmp_path / "places.csv"
    file.write_text("id,lat,lon,power_kw,connector,open,green energy\nquay,38.7,-9.1,22,Type 2,08:00-20:00,1\n")
    for options in ((), ("--as", "points")):
        assert len(recarga("show", file, "--json", *options).events[0]["points"]) == 1
    assert "fleet.replay.columns.arrival" in recarga("show", file, "--as", "sessions").err


def test_the_advice_for_sessions_without_stations_survives_a_long_header_and_works(tmp_path):
    file = tmp_path / "sessions.csv"
    remarks = "".join(f",Further remark number {number}" for number in range(30))
    file.write_text(f"start time,end time,energy_kwh{remarks}\n2026-03-02T08:00Z,2026-03-02T10:00Z,12{',-' * 30}\n")
    assert "fleet.replay.site" in recarga("show", file).err
    shown = recarga("show", file, "--set", "fleet.replay.site=Garage").out
    (tmp_path / "day.yaml").write_text(shown.partition("busiest day:")[2])
    assert recarga("validate", tmp_path / "day.yaml").code == 0


@pytest.mark.parametrize(
    "content",
    [
        "ID,DateCreated,Place.Latitude,Place.Longitude\n11,2025-02-03T10:00:00Z,38.7,-9.1\n",
        "Paal;lat;lon;Van;Tot;Geladen (kWh)\na;52,1;4,3;2.3.2026 8:00;2.3.2026 9:00;3\n",
    ],
)
def test_an_unclear_table_gets_advice_for_both_kinds_until_the_user_names_one(tmp_path, content):
    file = tmp_path / "t.csv"
    file.write_text(content)
    assert "--as points, sessions, load, solar or prices" in recarga("show", file).err
    assert "found no column for" in recarga("show", file, "--as", "points").err
    assert "fleet.replay.columns.arrival" in recarga("show", file, "--as", "sessions").err
    for options in (("--as", "points"), ("--as", "sessions"), ZONE):
        assert "--as" not in recarga("show", file, *options).err


def test_a_table_with_coordinates_and_without_arrivals_has_points(tmp_path):
    file = tmp_path / "places.csv"
    file.write_text("id,lat,lon,kW,plug,updated,Energy (kWh)\nquay,38.7,-9.1,22,Type 2,2026-03-01 08:00,5120\n")
    assert len(recarga("show", file, "--json").events[0]["points"]) == 1


def test_a_mistake_in_points_with_dates_is_named(tmp_path: Path) -> None:
    rows = [
        f"bay-{n},57.{700 + n},{'about 12' if n == 3 else 11.96},150,CCS2,2026-03-{1 + n * 7 % 30:02}"
        for n in range(60)
    ]
    path = tmp_path / "points.csv"
    path.write_text("\n".join(["id,latitude,longitude,power_kw,connector,installed", *rows]))
    said = recarga("show", path)
    assert (said.code, "about 12" in said.err) == (2, True)


@pytest.mark.parametrize(
    ("header", "row"),
    [
        ("id,power_kw,connector,installed", "bay-{0},150,CCS2,2026-03-{1:02}"),
        ("station,start,end,kWh", "bay-{0},2026-03-{1:02} 00:00,soon,12"),
    ],
)
def test_a_table_with_the_columns_of_points_or_sessions_never_becomes_a_load(tmp_path, header, row):
    path = tmp_path / "table.csv"
    path.write_text("\n".join([header, *(row.format(n, 1 + n * 7 % 30) for n in range(30))]))
    said = recarga("show", path)
    assert (said.code, "total:" in said.out) == (2, False), said.out


def test_json_with_rows_as_lists_gets_a_way_on(tmp_path: Path) -> None:
    path = tmp_path / "points.json"
    path.write_text(json.dumps({"columns": ["id", "lat", "lon"], "data": [["a", 1, 2]]}))
    said = recarga("show", path)
    assert (said.code, "save the table as CSV" in " ".join(said.err.split())) == (2, True)


def test_advice_about_a_series_names_the_option_that_works_here(tmp_path: Path) -> None:
    path = tmp_path / "load.csv"
    rows = "time,kw\n2024-01-01 00:00,10\n2024-01-01 01:00,20\n2024-01-01 02:00,30\n"
    path.write_text(rows)
    assert "--set time_zone=…" in recarga("show", path).err
    said = recarga("show", path, "--set", "time_zone=America/Bahia")
    assert (said.code, said.err, "zone: America/Bahia" in said.out) == (0, "", True)
    readings = [{"time": f"2024-01-01 0{hour}:00", "kw": 10 + hour} for hour in range(3)]
    meters = tmp_path / "meters.json"
    meters.write_text(json.dumps({"north": readings, "south": readings}))
    assert "--set records=…" in " ".join(recarga("show", meters, "--as", "load").err.split())
    assert recarga("show", meters, "--as", "load", "--set", "records=north").code == 0


def test_defaults_are_advised_only_for_missing_columns_that_can_have_one(tmp_path: Path) -> None:
    table = tmp_path / "t.csv"
    table.write_text("id,name,power_kw,opened\np1,A,22,2024-01-01\n")
    assert "give defaults for connector in" in " ".join(recarga("show", table).err.split())
    own = tmp_path / "points.yaml"
    own.write_text("file: t.csv\ndefaults: {connector: IEC_62196_T2}\n")
    said = " ".join(recarga("show", own).err.split())
    assert "no column for latitude, longitude;" in said
    assert "defaults" not in said.replace(str(tmp_path), "")
    table.write_text("id,name,power_kw,latitude,longitude\np1,A,22,-12.2,-38.9\n")
    assert recarga("show", own).code == 0


def test_a_series_or_sessions_whose_rows_are_lists_are_sent_to_csv(tmp_path: Path) -> None:
    rows = [["2024-01-01 00:00", 10], ["2024-01-01 01:00", 20]]
    path = tmp_path / "t.json"
    for content, options in (
        ([["time", "kw"], *rows], ("--as", "sessions")),
        ({"columns": ["time", "kw"], "data": rows}, ("--as", "load")),
        ({"columns": ["time", "kw"], "data": rows}, ()),
    ):
        path.write_text(json.dumps(content))
        said = " ".join(recarga("show", path, *options).err.split())
        assert "rows are lists" in said
        assert "save the table as CSV" in said
    assert recarga("show", path, "--set", "unit=kW").code == 0, "with its unit, such a file was always read"
    saved = tmp_path / "t.csv"
    saved.write_text("time,kw\n" + "".join(f"{time},{kw}\n" for time, kw in rows))
    assert "peak of 20.000 kW" in recarga("show", saved).out
