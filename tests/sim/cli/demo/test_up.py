"""``recarga up``: a network for a person to play with, until Ctrl-C."""

import http.client
import json
import re
import signal
import socket
import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from tests.sim.cli.commands import command, events_of, free_ports, running
from tests.support.waiting import wait_until

pytestmark = [
    pytest.mark.long,
    pytest.mark.system,
    pytest.mark.skipif(not Path("/proc/self/stat").exists(), reason="the processes are looked up in /proc"),
]


def get(url: str, method: str = "GET", body: str | None = None, **headers: str) -> tuple[int, str]:
    """Ask a server on this machine, whatever proxies the environment names."""
    parts = urlsplit(url)
    connection = http.client.HTTPConnection(str(parts.hostname), parts.port, timeout=30)
    try:
        connection.request(method, f"{parts.path}?{parts.query}", body, headers)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


def post(url: str, body: dict[str, Any]) -> dict[str, Any]:
    """Send a command, which must succeed."""
    headers = {"Content-Type": "application/json", "Idempotency-Key": url}
    status, text = get(url, "POST", json.dumps(body), **headers)
    assert status < 300, text
    response: dict[str, Any] = json.loads(text)
    return response


def test_it_prints_where_the_nodes_are_and_ctrl_c_stops_everything(tmp_path: Path) -> None:
    """The ports are the ones that were asked for; every node knows all points when it says that it is up."""
    port = free_ports(2)
    options = ["--nodes", "2", "--points-per-node", "3", "--port", str(port), "--data", "data"]
    with command(tmp_path, "up", *options) as started:
        line = started.wait_for_line("Ctrl-C stops everything")
        urls = [f"http://127.0.0.1:{number}" for number in (port, port + 1)]
        for url in urls:
            status, page = get(f"{url}/docs")
            assert status == 200
            assert "<html" in page.lower()
            status, body = get(f"{url}/v1/points")
            assert (status, len(json.loads(body)["items"])) == (200, 6)
        children = started.children()
        assert len(children) == 3
        started.process.send_signal(signal.SIGINT)
        said = started.end()
    assert line
    assert (said.code, said.err) == (0, "")
    assert re.findall(r"^(server\d): (\S+) \(web client\), (\S+) \(API\)$", said.out, re.MULTILINE) == [
        ("server1", f"{urls[0]}/ui/", f"{urls[0]}/docs"),
        ("server2", f"{urls[1]}/ui/", f"{urls[1]}/docs"),
    ]
    assert said.out.endswith("the network has stopped; nothing is left running\n")
    assert running(children) == []
    assert (tmp_path / "data" / "server2.db").exists()
    assert not (tmp_path / "data" / "server2.db-wal").exists()


def test_drivers_charge_in_the_background_until_ctrl_c(tmp_path: Path) -> None:
    """Energy rises at once, under a site's limit. In the end the charges are billed, and the next start begins new ones."""
    port = free_ports(1)
    options = ["--nodes", "1", "--points-per-node", "8", "--port", str(port), "--data", "data"]
    sessions = f"http://127.0.0.1:{port}/v1/sessions?driver_id=ana"

    seen = []

    def charges() -> bool:
        """Keep the session that takes energy now."""
        items = json.loads(get(sessions)[1])["items"]
        active = [item["id"] for item in items if item["status"] == "ACTIVE" and item["energy_wh"] > 0]
        seen.extend(active)
        return bool(active)

    def shares() -> bool:
        site = json.loads(get(f"http://127.0.0.1:{port}/v1/sites/demo/power")[1])
        granted_w = [point["granted_w"] for point in site["points"]]
        return len(granted_w) == 2 and min(granted_w) > 0 and sum(granted_w) <= site["limit_w"] == 22_000

    for _ in range(2):
        with command(tmp_path, "up", *options) as started:
            started.wait_for_line("Ctrl-C stops everything")
            wait_until(charges)
            wait_until(shares)
            started.process.send_signal(signal.SIGINT)
            said = started.end()
        assert (said.code, said.err) == (0, "")
    assert seen[0] != seen[1]
    with closing(sqlite3.connect(tmp_path / "data" / "server1.db")) as database:
        rows = database.execute("SELECT status, stop_reason, energy_wh > 0 FROM session WHERE id IN (?, ?)", seen)
        assert rows.fetchall() == [("COMPLETED", "EVDisconnected", 1)] * 2


def test_every_point_has_a_zone_and_a_station_and_a_charge_by_app_gets_a_vehicle(tmp_path: Path) -> None:
    """Else a newcomer would wait in vain. It leaves when the charge is stopped, so that the point is free again."""
    port = free_ports(1)
    url = f"http://127.0.0.1:{port}/v1"
    options = ["--nodes", "1", "--points-per-node", "12", "--port", str(port), "--data", "data", "--no-history"]
    with command(tmp_path, "up", *options) as started:
        started.wait_for_line("Ctrl-C stops everything")
        points = json.loads(get(f"{url}/points")[1])["items"]
        assert [point["time_zone"] for point in points] == ["America/Recife"] * 12
        wait_until(lambda: get(f"{url}/stations")[1].count('"status":"Charging"') == 2)
        wait_until(lambda: len(free_connectors(f"{url}/stations")) == 10)
        assert json.loads(get(f"{url}/alerts")[1])["items"] == []
        point_id = free_connectors(f"{url}/stations")[-1]
        session = post(f"{url}/points/{point_id}/start", {"driver_id": "maria"})
        wait_until(lambda: json.loads(get(f"{url}/sessions/{session['id']}")[1])["energy_wh"] > 0)
        post(f"{url}/sessions/{session['id']}/stop", {"driver_id": "maria"})
        wait_until(lambda: point_id in free_connectors(f"{url}/stations"))
        started.process.send_signal(signal.SIGINT)
        assert started.end().code == 0


def free_connectors(url: str) -> list[str]:
    """Return the points of the connectors that are free."""
    stations = json.loads(get(url)[1])["items"]
    connectors = [connector for station in stations for connector in station["connectors"].values()]
    return [connector["point_id"] for connector in connectors if connector["status"] == "Available"]


@pytest.mark.parametrize(("option", "has_history"), [("--json", True), ("--no-history", False)])
@pytest.mark.nightly_for("False")
def test_only_a_new_folder_gets_a_history(tmp_path: Path, option: str, has_history: bool) -> None:
    port = free_ports(1)
    counts = []
    options = ["--nodes", "1", "--points-per-node", "1", "--port", str(port), "--data", "data", "--json"]
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "notes.yaml").write_text("only databases count\n")
    for more in (option, "--history"):
        with command(tmp_path, "up", *options, more) as started:
            started.wait_for_line("ready")
            counts.append(len(json.loads(get(f"http://127.0.0.1:{port}/v1/bills")[1])["items"]))
            started.process.send_signal(signal.SIGINT)
            said = started.end()
    assert (counts[0] > 0, counts[1]) == (has_history, counts[0])
    assert "isn't new" in said.out


def test_no_history_is_written_beside_the_wal_file_of_a_deleted_database(tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "server1.db-wal").touch()
    options = ["--nodes", "1", "--points-per-node", "1", "--port", str(free_ports(1)), "--data", "data", "--json"]
    with command(tmp_path, "up", *options, "--history") as started:
        started.wait_for_line("ready")
        started.process.send_signal(signal.SIGINT)
        assert "isn't new" in started.end().out


def test_without_stations_nobody_charges(tmp_path: Path) -> None:
    port = free_ports(1)
    options = ["--nodes", "1", "--points-per-node", "8", "--port", str(port), "--data", "data", "--no-stations"]
    with command(tmp_path, "up", *options) as started:
        started.wait_for_line("Ctrl-C stops everything")
        assert json.loads(get(f"http://127.0.0.1:{port}/v1/stations")[1]) == {"items": []}
        started.process.send_signal(signal.SIGINT)
        assert "drivers" not in started.end().out


def test_in_json_and_killed_it_leaves_nothing_running_either(tmp_path: Path) -> None:
    """Nobody can clean up after SIGKILL but the children themselves."""
    options = ["--nodes", "1", "--points-per-node", "1", "--port", str(free_ports(1)), "--data", "data", "--json"]
    with command(tmp_path, "up", *options, "--no-history") as started:
        (ready,) = events_of(started.wait_for_line("ready"))
        assert get(f"{ready['urls']['server1']}/docs")[0] == 200
        children = started.children()
        assert len(children) == 2
        started.process.kill()
        started.process.wait()
        wait_until(lambda: not running(children))


def test_a_port_that_is_taken_is_said(tmp_path: Path) -> None:
    """Exit code 1, and the broker that had started is stopped again."""
    with socket.create_server(("127.0.0.1", 0)) as other:
        port = other.getsockname()[1]
        options = ["--nodes", "1", "--points-per-node", "1", "--port", str(port), "--data", "data", "--json"]
        with command(tmp_path, "up", *options, "--no-history") as started:
            wait_until(started.children)
            children = started.children()
            said = started.end()
    assert said.code == 1
    assert said.err.startswith("recarga: server1 ended with exit code ")
    assert str(port) in said.err
    assert [event["error"] for event in said.events] == ["ChildError"]
    assert running(children) == []


def test_an_empty_network_has_no_samples_and_gets_none_at_a_later_start(tmp_path: Path) -> None:
    port = free_ports(1)
    for options in (["--empty"], []):
        with command(tmp_path, "up", "--port", str(port), *options) as started:
            started.wait_for_line("Ctrl-C stops everything")
            for name in ("points", "drivers", "tariffs", "bills"):
                assert json.loads(get(f"http://127.0.0.1:{port}/v1/{name}")[1])["items"] == []
            started.process.send_signal(signal.SIGINT)
            said = started.end()
        assert (said.code, said.err) == (0, "")


def test_a_folder_with_samples_does_not_start_empty(tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "server1.db").touch()
    with command(tmp_path, "up", "--empty") as started:
        said = started.end()
    assert said.code != 0
    assert "isn't a new folder" in said.err
