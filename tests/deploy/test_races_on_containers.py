"""Races with ``--compose FILE``: the run kills and restarts the container of a server that is no node."""

import json

import pytest
import yaml

from sim.studies.outside.checks import Check
from sim.worlds.process import free_port
from tests.deploy.engine import project, why_no_engine
from tests.sim.cli.commands import command
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.nightly, pytest.mark.timeout(600)]

SERVER = """
import sqlite3, sys
from http.server import BaseHTTPRequestHandler, HTTPServer

database = sqlite3.connect(sys.argv[1], isolation_level=None)
database.execute("CREATE TABLE IF NOT EXISTS booking (point PRIMARY KEY)")

class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        is_new = database.execute("INSERT OR IGNORE INTO booking VALUES (?)", [self.path]).rowcount
        self.send_response(201 if is_new else 409)
        self.end_headers()

HTTPServer.request_queue_size = 128
server = HTTPServer(("", 8000), Handler)
print("listening", flush=True)
server.serve_forever()
"""
ADAPTER = """
async def points(http):
    return range(200)

async def reserve(http, point, driver):
    return (await http.post(f"/{point}")).ok
"""
SCENARIO = "name: bays\ntime: {duration_s: 40}\nrace: {adapter: bays.py, points: 4, kills: 2, sync_s: 0}\n"


@pytest.mark.parametrize(("database", "verdict"), [(":memory:", "FAIL"), ("/bookings.db", "PASS")])
def test_kills_tell_a_forgetful_container_from_a_durable_one_and_leave_it_running(tmp_path, database, verdict):
    if (reason := why_no_engine()) is not None:
        pytest.skip(reason)
    address = f"127.0.0.1:{free_port()}"
    service = {
        "image": "python:3.14-slim",
        "command": ["python", "-c", SERVER, database],
        "ports": [f"{address}:8000"],
        "restart": "always",
    }
    file = tmp_path / "compose.yaml"
    file.write_text(yaml.safe_dump({"services": {"bays": service}}))
    (tmp_path / "bays.py").write_text(ADAPTER)
    (tmp_path / "bays.yaml").write_text(SCENARIO)
    options = ("--target", f"http://{address}", "--compose", file, "--out", "run")
    with project("recarga-test-races", str(file)) as bays:
        bays.compose("up", "-d")
        wait_until(lambda: "listening" in bays.compose("logs"), within_s=120, every_s=0.5)
        with command(tmp_path, "run", "bays.yaml", *options) as running:
            said = running.end()
        assert bays.health() == {"bays": "running"}
    report = json.loads((tmp_path / "run/report.json").read_bytes())
    verdicts = {check["promise"]: check["verdict"] for check in report["checks"]}
    assert (report["verdict"], verdicts[Check.DURABLE]) == (verdict, verdict), said.out + said.err
