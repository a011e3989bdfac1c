"""Sessions as back offices export them, and as people keep them in spreadsheets."""

import json
from datetime import UTC, datetime
from pathlib import Path

import pytest

from sim.city.recordings.session_file import RecordedSession, read_session_file
from sim.fleet.recorded_sessions import read_sessions, stations_of
from sim.scenario.schema import Replay
from tests.sim.fleet.session_files import read, refusal, warnings

BERLIN = {"time_zone": "Europe/Berlin"}
STEVE = (
    "transaction_pk,charge_box_id,connector_id,id_tag,start_timestamp,start_value,stop_timestamp,stop_value\n"
    "9,BOX7,2,C0FFEE,2026-03-02T11:00:00.000Z,40100,2026-03-02T15:00:00.000Z,47350\n"
)
STEVE_API = {
    "id": 9, "connectorId": 2, "chargeBoxId": "BOX7", "startValue": "40100", "stopValue": "47350",
    "startTimestamp": "2026-03-02T11:00:00.000Z", "stopTimestamp": "2026-03-02T15:00:00.000Z",
}  # fmt: skip
EVCC = (
    "\ufeffCreated,Finished,Charging point,Identifier,Vehicle,Mileage (km),Meter start (kWh),Meter stop (kWh),Energy (kWh),Duration\n"
    "2026-03-02 12:00:00,2026-03-02 16:00:00,BOX7,,Van,12345,40.1,47.35,7.25,1h2m3s\n"
)
EVCC_GERMAN = (
    "\ufeffStartzeit;Endzeit;Ladepunkt;Kennung;Fahrzeug;Kilometerstand (km);Energie (kWh);Ladedauer\n"
    "2026-03-02 12:00:00;2026-03-02 16:00:00;BOX7;;Van;12.345;7,250;1h2m3s\n"
)
EVCC_API = {
    "created": "2026-03-02T12:00:00.123456789+01:00", "finished": "2026-03-02T16:00:00.123456789+01:00",
    "loadpoint": "BOX7", "chargedEnergy": 7.25, "chargeDuration": 3723000000000,
}  # fmt: skip
CDR = {
    "id": "c-1", "start_date_time": "2026-03-02T11:00:00Z", "end_date_time": "2026-03-02T15:00:00Z", "total_energy": 7.25,
    "cdr_location": {"id": "north", "evse_uid": "BOX7", "evse_id": "PT*ABC*E7", "connector_id": "1"},
    "total_cost": {"excl_vat": 2.9}, "total_time": 4,
}  # fmt: skip
CDR_211 = {
    "id": "c-1", "start_date_time": "2026-03-02T11:00:00", "stop_date_time": "2026-03-02T15:00:00", "total_energy": 7.25,
    "location": {"id": "north", "evses": [{"uid": "BOX7", "connectors": [{"id": "1"}]}]},
}  # fmt: skip
FRENCH = "ID borne;Date démarrage;Date fin;Consommation totale (Wh)\nBOX7;2026-03-02 12:00;2026-03-02 16:00;7250\n"
READINGS = "station;start (UTC);end (UTC);{}\nBOX7;2026-03-02 11:00;2026-03-02 15:00;{}\n"


def hours(sessions: list[RecordedSession]) -> list[float]:
    return [(each.departure - each.arrival).total_seconds() / 3_600 for each in sessions]


@pytest.mark.parametrize(
    ("content", "name", "more"),
    [
        (STEVE, "SteVe", {}),
        (STEVE.replace("connector_id", "evse_id").replace("T1", " 1").replace("Z", ""), "SteVe", {}),
        (json.dumps([STEVE_API]), "SteVe", {}),
        (EVCC, "evcc", {}),
        (EVCC.replace("Charging point", "Loadpoint").replace("Energy", "Charged Energy"), "evcc", {}),
        (EVCC_GERMAN, "evcc", {}),
        (json.dumps({"result": [EVCC_API]}), "evcc", {}),
        *((json.dumps(each), "OCPI CDRs", {}) for cdr in (CDR, CDR_211) for each in (cdr, [cdr], {"data": cdr}, {"data": [cdr]})),
        (FRENCH, "columns with usual names", {}),
        (READINGS.format("Meter start (kWh);Meter end (kWh)", "1.040,1;1.047,35"), "columns with usual names", {}),
        (READINGS.format("Start Value;Stop Value", "100;7350"), "columns with usual names", {}),
        (READINGS.format("meterStart;meterStop", "100;7350"), "columns with usual names", {}),
        (READINGS.format("before;after", "100;7350"), "columns with usual names", {"columns": {"energy_wh": ["before", "after"]}}),
    ],
)  # fmt: skip
def test_exports_are_read(tmp_path: Path, content: str, name: str, more: dict[str, object]) -> None:
    """Times in UTC stay what they are, although the place has another zone."""
    [session] = read(tmp_path, content, **BERLIN, **more)
    assert (session.station, session.energy_wh, hours([session])) == ("BOX7", 7_250, [4])
    assert session.arrival.isoformat(timespec="seconds") == "2026-03-02T12:00:00+01:00"
    file = read_session_file(Replay.model_validate({"path": str(tmp_path / "sessions.csv"), **BERLIN, **more}))
    assert (file.taken.format.name, file.warnings) == (name, [])


HEADER = "station,start,end,kwh\n"


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (STEVE.replace("47350", "0"), "2:8: stop_value: expected a reading of at least 40100, as at the start, found '0'"),
        (STEVE.replace("47350", '""'), "2:8: stop_value: expected Wh, found nothing"),
        (EVCC_GERMAN.replace("2026-03-02 16:00:00", ""), "2:2: Endzeit: expected a time, found nothing"),
        (json.dumps([EVCC_API | {"finished": "0001-01-01T00:00:00Z"}]), "[0].finished: expected a time, found '0001-"),
        (json.dumps([CDR, CDR | {"cdr_location": {}}]), "[1].cdr_location.evse_uid: expected a station, found nothing"),
        ("station,Start Date,Start Time,End Date,End Time,kwh\na,2026-03-02,8:00,2026-03-02,,5\n", "2:5: End Time: expected a time"),
        ("station,start,duration_h,kwh\na,2026-03-02 08:00,1e30,5\n", "2:3: duration_h: expected at most 30 days"),
        ("station,date,start,end,kwh\na,2026-03-02,8:00,8:00,5\n", "2:4: end: expected a time after the arrival"),
        (HEADER + "a,22:00,06:00,5\n", "2:2: start: expected a date before '22:00'; name its column too"),
        ('{"data": []}', "data: expected a list of sessions, found an empty one"),
        (HEADER + "a,2026-03-02 22:00,2026-03-02 06:00,5\n", "2:3: end: expected a time after the arrival"),
        (HEADER + "a,2026-12-03 22:00,2026-03-13 06:00,5\n", "; are day and month swapped?"),
    ],
)  # fmt: skip
def test_a_wrong_cell_is_named_by_its_column(tmp_path: Path, content: str, message: str) -> None:
    assert message in refusal(tmp_path, content, **BERLIN)


def test_cdrs_that_stand_for_no_charge_are_left_out(tmp_path: Path) -> None:
    credit = CDR | {"id": "c-1-C", "credit": True, "credit_reference_id": "c-1"}
    corrected = CDR | {"id": "c-2", "total_energy": 6}
    reserved = CDR | {"id": "c-3", "total_energy": 0, "cdr_location": {"id": "north", "evse_uid": "#NA"}}
    assert [each.energy_wh for each in read(tmp_path, json.dumps([CDR, credit, corrected, reserved]))] == [6_000]
    assert warnings(tmp_path) == [
        "credit CDRs and those that they cancel are left out (entry 1, entry 2)",
        "CDRs of reservations without a session are left out (entry 4)",
    ]


@pytest.mark.parametrize(("column", "columns"), [("Site", {}), ("Standort", {}), ("Plaats", {"site": "Plaats"})])
def test_stations_of_one_name_at_two_sites_stay_apart(tmp_path: Path, column: str, columns: dict[str, str]) -> None:
    places = ("Mill,1", "Pier,1", "pier,1", "Pier,Gate")
    rows = "".join(f"{place},2026-03-0{day}T08:00Z,2026-03-0{day}T09:00Z,5\n" for day, place in enumerate(places, 1))
    content = f"{column},{HEADER}{rows}"
    assert stations_of(read(tmp_path, content, columns=columns)) == ["Gate", "Mill 1", "Pier 1"]
    assert f"kept apart by the column {column} ('1')" in warnings(tmp_path, columns=columns)[0]
    assert stations_of(read(tmp_path, content, columns=columns, to="2026-03-02T00:00:00Z")) == ["Mill 1"]
    assert f"4:1: {column}: expected a site" in refusal(tmp_path, content.replace("pier", ""), columns=columns)
    assert stations_of(read(tmp_path, content, columns={"site": "station"})) == ["1", "Gate"]


def test_a_second_point_of_a_station_is_not_another_station(tmp_path: Path) -> None:
    rows = "".join(
        f"{name},2026-03-02T08:00Z,2026-03-02T09:00Z,{kwh}\n" for kwh, name in enumerate(("Pier", "Pier", "Pier 2"))
    )
    assert stations_of(read(tmp_path, HEADER + rows)) == ["Pier", "Pier 2", "Pier 2b"]


@pytest.mark.parametrize(
    ("columns", "rows", "expected"),
    [
        ("duration_h;kwh", ["2,125;8", "1,5;8"], (2.125, 8_000)),
        ("duration_h;kwh", ["2,125;7,250"], (2.125, 7_250)),
        ("duration_min;kwh", ["1.440;8", "1,5;1"], (24, 8_000)),
        ("duration_min;kwh", ["1,440;7.5"], (24, 7_500)),
        ("duration_min;wh", ["60;7.250", "60;950"], (1, 7_250)),
        *(("duration;kwh", [f"{text};8"], (25.5, 8_000)) for text in ("25h30m0s", "1 d 1 h 30 min", "P1DT1H30M", "1 day, 1:30:00")),
    ],
)  # fmt: skip
def test_numbers_and_durations_are_read_as_their_columns_show(
    tmp_path: Path, columns: str, rows: list[str], expected: tuple[float, float]
) -> None:
    content = f"station;start;{columns}\n" + "".join(
        f"a;2026-03-0{day}T08:00Z;{row}\n" for day, row in enumerate(rows, 1)
    )
    sessions = read(tmp_path, content)
    assert (len(sessions), hours(sessions)[0], sessions[0].energy_wh) == (len(rows), *expected)


@pytest.mark.parametrize(
    ("header", "row", "columns", "stay_h"),
    [
        ("Date,Start,End", "2026-03-02,22:00,06:30", {}, 8.5),
        ("Datum,Von,Bis", "28.03.2026,22:00,06:30", {}, 7.5),  # summer time begins
        ("Start Date,Start Time,End Time", "2026-12-31,10:00 PM,6:30 AM", {}, 8.5),
        ("Start,End", "2026-03-02 22:00,06:30", {}, 8.5),
        ("Dag,Van,Tot", "2026-03-02,22:00,06:30", {"arrival": ["Dag", "Van"], "departure": ["Dag", "Tot"]}, 8.5),
        ("Date,Start,End,Duration", "2026-03-02,22:00,06:30,32:30", {}, 32.5),
    ],
)
def test_a_stay_over_midnight_may_have_one_date(
    tmp_path: Path, header: str, row: str, columns: dict[str, object], stay_h: float
) -> None:
    assert hours(read(tmp_path, f"station,{header},kwh\na,{row},5\n", columns=columns, **BERLIN)) == [stay_h]
    [warning] = warnings(tmp_path, columns=columns, **BERLIN)
    assert warning.endswith("on the next day (line 2)")


def test_arrival_and_departure_may_have_a_column_of_dates_each(tmp_path: Path) -> None:
    header = "station,arrival date,arrival time,departure date,departure time,kwh\n"
    assert hours(read(tmp_path, f"{header}a,2026-03-02,22:00,2026-03-04,06:00,5\n", **BERLIN)) == [32]


def test_a_day_ends_at_24(tmp_path: Path) -> None:
    assert hours(read(tmp_path, "station,date,from,to,kwh\na,2026-03-02,22:00,24:00,5\n", **BERLIN)) == [2]


@pytest.mark.parametrize(
    ("stays", "beginning", "end"),
    [
        *(([f"{year}-03-02 08:00,{year}-03-02 09:00"], "an impossible year", f"({year} in line 2)") for year in ("0014", "1970", "2206")),
        (["2026-02-05 22:00,2026-03-05 06:00"], "stays of 27 to 30 days", "(line 2)"),
        ([f"{day} 08:00,{day} 09:00" for day in ("2026-01-03", "2026-07-03", "2026-03-14")], "dates in otherwise empty months", "(line 2, line 3)"),
        ([f"{day} 08:00,{day} 09:00" for day in ("13/03/2026", "03/14/2026")], "some dates begin with the day", "(day first in line 2, month first in line 3)"),
    ],
)  # fmt: skip
def test_dates_that_are_probably_wrong_get_a_warning(
    tmp_path: Path, stays: list[str], beginning: str, end: str
) -> None:
    assert len(read(tmp_path, HEADER + "".join(f"a,{stay},5\n" for stay in stays), time_zone="UTC")) == len(stays)
    [warning] = warnings(tmp_path, time_zone="UTC")
    assert warning.startswith(beginning) and warning.endswith(end)


def test_the_usual_date_order_of_a_format_is_not_assumed_in_silence(tmp_path: Path) -> None:
    content = "Station Name,Start Date,End Date,Energy (kWh)\na,2/3/2026 8:00,2/3/2026 9:00,5\n"
    assert read(tmp_path, content, time_zone="UTC")[0].arrival == datetime(2026, 2, 3, 8, tzinfo=UTC)
    assert "they are read as month/day/year" in warnings(tmp_path, time_zone="UTC")[0]
    assert warnings(tmp_path, time_zone="UTC", date_order="mdy") == []


def test_every_row_that_a_replay_leaves_out_is_named(tmp_path: Path) -> None:
    row = "2026-03-02T08:00Z,2026-03-02T09:00Z,5\n"
    path = tmp_path / "s.csv"
    path.write_text(f'{HEADER}a,{row}a,{row}b,2026-03-02T08:00Z,,5\nc, east,{row}"d,{row}e,{row}Total,,,25\n')
    said: list[str] = []
    assert stations_of(read_sessions(Replay(path=str(path), invalid_rows="skip"), said)) == ["a", "e"]
    assert [each.removeprefix(f"{path}: ") for each in said] == [
        "rows that repeat a session are left out (line 3)",
        "rows with totals, or without a time and a station, are left out (line 8)",
        "3 of 5 rows can't be replayed and are left out (line 4, line 5, line 6); the first: end: expected a time, found nothing",
    ]
