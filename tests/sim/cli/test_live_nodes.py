"""Load tests and ``recarga up`` spare a real company."""

import json
import signal
import sqlite3
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any
from urllib.request import Request, urlopen
from uuid import uuid4

import pytest

import recarga as library
from tests.sim.cli.commands import command, free_ports, recarga

pytestmark = [pytest.mark.long, pytest.mark.system]
SHORT = ("time.duration_s=3", "time.drain_s=2", "fleet.vehicles=20", "network.nodes=[server1]")
RUN = ("run", "remote_rush", *(word for change in SHORT for word in ("--set", change)))
POINT = {
    "name": "A",
    "max_power_w": 11_000,
    "price_per_kwh_minor": 50,
    "currency": "EUR",
    "connector": "IEC_62196_T2",
    "location": {"lat": 48.1, "lon": 11.5},
}


def send(url: str, method: str, path: str, body: Any = None) -> Any:
    headers = {"Content-Type": "application/json", "Idempotency-Key": f"key-of-{uuid4()}"}
    with urlopen(Request(f"{url}/v1/{path}", json.dumps(body).encode(), headers, method=method)) as response:
        return json.load(response)


@contextmanager
def serving(folder: Path, *arguments: str, until: str) -> Iterator[str]:
    port = free_ports(1)
    with command(folder, *arguments, "--port", str(port)) as started:
        started.wait_for_line(until)
        yield f"http://127.0.0.1:{port}"
        started.process.send_signal(signal.SIGINT)
        assert started.end().code == 0


def node(folder: Path) -> Any:
    return serving(folder, "node", "--id", "server1", until="is ready")


def sample_network(folder: Path, *options: str) -> Any:
    return serving(folder, "up", "--nodes", "1", *options, until="Ctrl-C stops everything")


def add_points(url: str) -> None:
    for slug in "abc":
        send(url, "POST", "points", {"id": slug, **POINT})


def dump(path: Path, table: str) -> list[Any]:
    with closing(sqlite3.connect(path)) as database:
        return database.execute(f"select * from {table}").fetchall()


def test_a_node_in_real_use_is_refused_and_its_people_stay_out_of_the_run_folder(tmp_path: Path) -> None:
    with node(tmp_path) as url:
        add_points(url)
        send(url, "PUT", "cards/04C0FFEE", {"driver_id": "ines-pires"})
        send(url, "PATCH", "contacts/ines-pires", {"email": "ines@example.org"})
        send(url, "PUT", "groups/staff", {"drivers": ["ines-pires"]})
        send(url, "PUT", "stations/CP1", {"connectors": {}, "password": "a-long-password-1"})
        start_ms = int(time.time() * 1000) + 600_000
        window = {"start_ms": start_ms, "end_ms": start_ms + 600_000}
        send(url, "POST", "reservations", {"point_id": "server1.a", "driver_id": "ines-pires", **window})
        session = send(url, "POST", "points/server1.b/start", {"driver_id": "ines-pires"})
        send(url, "POST", f"sessions/{session['id']}/stop", {"energy_wh": 1})
        send(url, "POST", "points/server1.c/start", {"driver_id": "rui-matos"})
        database = tmp_path / "data" / "server1.db"
        with closing(sqlite3.connect(database)) as connection:
            (password_hash,) = connection.execute("select password_hash from station").fetchone()
        events = dump(database, "journal")
        for number, words in enumerate((RUN, ("capacity",), ("run", "seed_race"), ("capacity", "seed_race"))):
            said = recarga(*words, "--target", url, "--out", tmp_path / f"refused{number}")
            assert (said.code, "is in real use" in said.err, "--live-nodes" in said.err) == (2, True, True), said
        with pytest.raises(library.Error, match="live_nodes=True"):
            library.capacity(target=url, progress=False)
        assert (dump(database, "journal"), dump(database, "load_test")) == (events, [])
        said = recarga(*RUN, "--target", url, "--out", tmp_path / "run", "--live-nodes")
        assert said.code == 0, said
    everything = b"".join(path.read_bytes() for path in (tmp_path / "run").rglob("*") if path.is_file())
    private = ("04C0FFEE", "ines-pires", "rui-matos", "ines@example.org", password_hash, "key-of-")
    assert [text for text in private if text.encode() in everything] == []
    assert len(dump(tmp_path / "run" / "nodes" / "server1.db", "session")) >= 2


def test_a_node_that_only_tests_have_used_is_tested_again(tmp_path: Path) -> None:
    stations = (
        "run",
        "station_load",
        "--set",
        "network.stations.per_node=2",
        "--duration",
        "5s",
        "--set",
        "network.stations.storms=[]",
        "--set",
        "network.stations.ramp_s=1",
        "--set",
        "slo=[]",
    )
    with node(tmp_path) as url:
        add_points(url)
        for number, words in enumerate((RUN, stations, ("run", "seed_race", "--duration", "2s"))):
            said = recarga(*words, "--target", url, "--out", tmp_path / f"run{number}")
            assert said.code in (0, 3), said
            assert send(url, "GET", "load-tests") == {"real_use": []}


def test_the_sample_company_is_tested_and_audited_with_its_history(tmp_path: Path) -> None:
    with sample_network(tmp_path, "--points-per-node", "6") as url:
        said = recarga(*RUN, "--target", url, "--out", tmp_path / "run")
    assert said.code == 0, said
    assert dump(tmp_path / "run" / "nodes" / "server1.db", "bill")


def test_up_refuses_a_database_that_a_node_has_made(tmp_path: Path) -> None:
    with node(tmp_path):
        pass
    for name in ("server1.points.json", "server1.log"):
        (tmp_path / "data" / name).touch()
    before = {path: path.read_bytes() for path in (tmp_path / "data").iterdir()}
    said = recarga("up", "--data", tmp_path / "data")
    assert (said.code, "name another folder with --data" in said.err) == (1, True)
    assert {path: path.read_bytes() for path in (tmp_path / "data").iterdir()} == before


def test_up_continues_with_a_folder_of_its_own_that_has_no_sign(tmp_path: Path) -> None:
    """Earlier versions stored no sign."""
    with sample_network(tmp_path, "--no-stations") as url:
        send(url, "PUT", "cards/ANA", {"driver_id": "ana"})
    with closing(sqlite3.connect(tmp_path / "data" / "server1.db")) as database, database:
        database.execute("update node set is_sample = null")
    with sample_network(tmp_path, "--no-stations") as url:
        assert send(url, "GET", "load-tests") == {"real_use": []}


@pytest.mark.parametrize("contract", ["local", "token"])
def test_a_race_runs_at_a_node_with_keys_only_if_the_node_says_that_it_is_unused(tmp_path: Path, contract: str) -> None:
    assert recarga("keys", "new", tmp_path / "keys.json").code == 0
    (tmp_path / "race.yaml").write_text("name: race\ntime: {duration_s: 5}\nrace: {crowd: 4, budget_s: 1}\n")
    options = "--id", "server1", "--auth-keys", "keys.json", "--seed-contract", contract
    for attempt in ("first", "second"):
        # A race uses up the node's rate limit for requests without a token, so each attempt starts the node anew.
        with serving(tmp_path, "node", *options, until="is ready") as url:
            said = recarga("run", tmp_path / "race.yaml", "--target", url, "--out", tmp_path / attempt)
        assert ("--live-nodes" in said.err) == (contract == "token"), said.err
        assert ("at most one driver wins a point" in said.out) == (contract == "local"), said
