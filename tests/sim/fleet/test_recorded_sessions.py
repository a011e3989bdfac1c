"""Replay of recorded sessions: each row becomes a vehicle, and errors name the line."""

import gzip
import os
from datetime import datetime
from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.fleet.fleet import Fleet
from sim.fleet.plan import Plan
from sim.fleet.recorded_sessions import read_sessions, replay_plans
from sim.records.history import read_history
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.scenario.load import scenario_from_data
from sim.scenario.schema import Replay, Scenario
from tests.sim.fleet.examples import scenario

HEADER = "arrival,departure,requested_energy (kWh),delivered_energy (kWh),station_id,session_id,estimated_departure,claimed\n"
ROWS = (
    "2019-05-01 09:00:00-07:00,2019-05-01 11:00:00-07:00,60.0,14.069,CA-305,2_39_1,2019-05-01 09:20:45-07:00,True\n"
    "2019-05-01 08:15:30-07:00,2019-05-01 08:45:30-07:00,10.0,0.747,CA-311,2_39_2,2019-05-01 09:20:45-07:00,False\n"
)
GOOD = HEADER + ROWS


def recorded(folder: Path, content: str | bytes, name: str = "day.csv") -> Path:
    path = folder / name
    data = content if isinstance(content, bytes) else content.encode()
    path.write_bytes(gzip.compress(data) if name.endswith(".gz") else data)
    return path


def replaying(path: Path, **more: object) -> Scenario:
    """Return a scenario that replays a file, on the first of May 2019."""
    network = more.pop("network", {"nodes": 2})
    time = {"start": "2019-05-01T08:00:00-07:00", "duration_s": 36_000}
    return scenario(time=time, network=network, fleet={"replay": {"format": "acn", "path": str(path), **more}})


def plans_of(spec: Scenario) -> list[Plan]:
    replay = spec.fleet.replay
    assert replay is not None
    fleet = Fleet(spec)
    return replay_plans(read_sessions(replay), replay, fleet.city, spec.time.start)


def refusal(path: Path, **more: object) -> str:
    with pytest.raises(DocumentError) as caught:
        Fleet(replaying(path, **more))
    return str(caught.value).replace(str(path), path.name)


@pytest.mark.parametrize("name", ["day.csv", "day.csv.gz"])
def test_every_row_becomes_a_vehicle_at_the_station_it_used(tmp_path: Path, name: str) -> None:
    """In order of arrival, with the recorded stay and energy."""
    spec = replaying(recorded(tmp_path, GOOD, name), reserve_ahead_s=600)
    first, second = plans_of(spec)
    assert (first.station, second.station) == ("server2.ca-311", "server1.ca-305")
    assert (first.arrival_s, first.lead_s, first.stay_s) == (330, 600, 1_800)
    assert (second.arrival_s, second.lead_s, second.stay_s) == (3_000, 600, 7_200)
    assert second.wanted_wh == 14_069
    assert second.power_w == pytest.approx(14_069 / 2 * 1.25)
    assert (first.insists, first.attempts_max, first.shows_up, first.cancels) == (True, 1, True, False)
    assert Fleet(spec).size == 2


def test_a_vehicle_leaves_when_it_did(tmp_path: Path) -> None:
    """Not as soon as it has the recorded energy."""
    rows = HEADER + "2019-05-01 08:00:00-07:00,2019-05-01 10:00:00-07:00,20,20,CA-1,1,,\n"
    folder = RunFolder(tmp_path / "run")
    time = {"start": "2019-05-01T07:00:00-07:00", "duration_s": 36_000}
    replay = {"path": str(recorded(tmp_path, rows))}
    loaded = scenario_from_data({"name": "one", "time": time, "fleet": {"replay": replay}}, "one")
    ModelRun(loaded, folder, "test", lambda _: None).play()
    ends = [line["civil_ms"] for line in read_history(folder.history) if line["f"] == "fate"]
    assert ends == [pytest.approx(datetime.fromisoformat("2019-05-01T10:00:00-07:00").timestamp() * 1000, abs=1_000)]


def test_a_vehicle_cannot_reserve_before_the_scenario_begins(tmp_path: Path) -> None:
    """It reserves at the start, and arrives at the recorded time."""
    first = plans_of(replaying(recorded(tmp_path, GOOD), reserve_ahead_s=7_200))[0]
    assert (first.arrival_s, first.lead_s) == (0, 930)


def test_from_and_to_select_sessions(tmp_path: Path) -> None:
    """``from`` is included, ``to`` is not. Time zones may differ."""
    path = recorded(tmp_path, GOOD)
    assert [plan.station for plan in plans_of(replaying(path, to="2019-05-01T16:00:00Z"))] == ["server1.ca-311"]
    late = {"from": "2019-05-01T16:00:00+00:00"}
    assert [plan.station for plan in plans_of(replaying(path, **late))] == ["server1.ca-305"]
    assert "no session arrives between fleet.replay.from and to" in refusal(path, to="2019-01-01T00:00:00Z")


def test_other_column_names_and_orders_are_accepted(tmp_path: Path) -> None:
    """ACN-Data's API says connectionTime, SustainGym arrival; spreadsheets add a byte order mark."""
    content = "\ufeffstationID,kWhDelivered,disconnectTime,connectionTime\n\nCA-9,5,2019-05-01T10:00:00Z,2019-05-01T09:00:00Z\n"
    (session,) = read_sessions(Replay(format="acn", path=str(recorded(tmp_path, content))))
    assert (session.station, session.energy_wh) == ("CA-9", 5_000)
    assert session.arrival == datetime.fromisoformat("2019-05-01T09:00:00+00:00")


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("2019-05-01 08:15:30-07:00", "yesterday", "day.csv:3:1: arrival: expected a date with the time of day, found 'yesterday'"),
        ("2019-05-01 08:15:30-07:00", "2019-05-01 08:15:30", "day.csv:3:1: arrival: expected a time zone, found '2019-05-01 08:15:30'"),
        ("2019-05-01 08:45:30-07:00", "", "day.csv:3:2: departure: expected a time, found nothing"),
        ("2019-05-01 08:45:30-07:00", "2019-05-01 08:15:30-07:00", "day.csv:3:2: departure: expected a time after the arrival"),
        (",0.747,", ",much,", "day.csv:3:4: delivered_energy (kWh): expected kWh: expected a number, found 'much'"),
        (",0.747,", ",-1,", "day.csv:3:4: delivered_energy (kWh): expected kWh from 0, found '-1'"),
        (",0.747,", ",nan,", "day.csv:3:4: delivered_energy (kWh): expected kWh, found nothing"),
        (",0.747,", ",747,", "day.csv:3:4: delivered_energy (kWh): expected kWh, found 747, which is too much for 0.5 h; if these are Wh"),
        (",CA-311,", ", ,", "day.csv:3:5: station_id: expected a station, found nothing"),
        (",0.747,CA-311,2_39_2,2019-05-01 09:20:45-07:00,False", "", "day.csv:3:4: delivered_energy (kWh): expected kWh, found nothing"),
        (",CA-311,", ",ca 305,", "day.csv:1:1: station: 'CA-305' and 'ca 305' would both be called ca-305"),
        ("station_id", "place", "day.csv:1:1: station: no column was recognised for station; found arrival, departure"),
        (GOOD, "", "day.csv:1:1: (document): expected a table"),
        (ROWS, "", "day.csv:1:1: arrival: no session arrives"),
        ("CA-311", "x" * 200_000, "day.csv:3:1: (document): no CSV: field larger than field limit"),
    ],
)  # fmt: skip
def test_an_invalid_row_is_reported_with_its_line(tmp_path: Path, old: str, new: str, message: str) -> None:
    assert GOOD.count(old) == 1
    assert refusal(recorded(tmp_path, GOOD.replace(old, new))).startswith(message)


def test_an_unreadable_file_is_reported(tmp_path: Path) -> None:
    """A missing file, a folder, binary data, damaged archives."""
    assert refusal(tmp_path / "none.csv").startswith("none.csv:1:1: (document): cannot be read: No such file")
    assert "cannot be read: Is a directory" in refusal(tmp_path)
    assert "expected text in UTF-8 or UTF-16" in refusal(recorded(tmp_path, b"\xff\xfe\x00\xd8arrival"))
    whole = gzip.compress((HEADER + ROWS * 50).encode())
    for torn in (whole[:-20], whole[:30] + b"\xff" * 40 + whole[70:]):
        path = tmp_path / "torn.csv.gz"
        path.write_bytes(torn)
        assert refusal(path).startswith("torn.csv.gz:1:1: (document): cannot be read: ")
    with pytest.raises(DocumentError, match="cannot be read: embedded null byte"):
        read_sessions(Replay(format="acn", path="a\0b"))


def test_sessions_outside_the_scenarios_time_are_rejected(tmp_path: Path) -> None:
    """They would arrive all at once at the start, or never."""
    path = recorded(tmp_path, GOOD)
    for time in ({"duration_s": 3_600, "start": "2019-05-01T08:00:00-07:00"}, {"duration_s": 36_000}):
        with pytest.raises(
            DocumentError, match=r":1:1: arrival: sessions arrive from 2019-05-01 .*; change time.start"
        ):
            Fleet(scenario(time=time, fleet={"replay": {"format": "acn", "path": str(path)}}))


def test_a_station_without_a_point_is_rejected(tmp_path: Path) -> None:
    """If all nodes have points files, the stations must be in them."""
    points = tmp_path / "points.json"
    points.write_text('{"points": []}')
    file = '{"points": [{"id": "ca-305", "name": "x", "location": {"lat": 1, "lon": 2}, "max_power_w": 1, "connector": "CHADEMO", "price_per_kwh_minor": 1}]}'
    points.write_text(file)
    network = {"nodes": 1, "points_files": {"server1": str(points)}}
    message = refusal(recorded(tmp_path, GOOD), network=network)
    assert message == "day.csv:1:1: station: no points file has a point ca-311 for 'CA-311'"


def test_the_real_data_can_be_replayed() -> None:
    """Caltech's sessions of 2019 to 2021: every file, every row, on the stations they used."""
    folder = os.environ.get("RECARGA_ACN_DATA")
    if not folder:
        pytest.skip("RECARGA_ACN_DATA names no folder of ACN-Data's CSV files")
    files = sorted(Path(folder).glob("*.csv*"))
    assert files
    for path in files:
        with gzip.open(path, "rt") if path.suffix == ".gz" else path.open() as file:
            rows = sum(bool(line.strip()) for line in file) - 1
        replay = Replay(format="acn", path=str(path))
        sessions = read_sessions(replay)
        assert len(sessions) == rows
        start = sessions[0].arrival
        time = {"start": start.isoformat(), "duration_s": (sessions[-1].arrival - start).total_seconds() + 1}
        spec = scenario(time=time, fleet={"replay": {"format": "acn", "path": str(path)}})
        plans = plans_of(spec)
        assert len(plans) == rows
        assert all(plan.arrival_s >= 0 and plan.lead_s >= 0 and plan.stay_s > 0 for plan in plans)
        assert sum(plan.wanted_wh for plan in plans) == pytest.approx(sum(row.energy_wh for row in sessions))
