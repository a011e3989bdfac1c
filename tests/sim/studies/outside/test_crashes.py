"""Servers that the run starts and kills: the tutorial's two, and ones that lose their data."""

import socket
import sys
from pathlib import Path

import pytest

from sim.studies.outside.checks import Check
from sim.worlds.process import free_port
from tests.sim.cli.commands import Said, recarga
from tests.sim.studies.outside.races import report, with_verdict
from tests.sim.studies.outside.servers import EXAMPLES, SeedServer, serving

pytestmark = pytest.mark.system


def run(server: str, *changes: str, before: str = "", adapter: str | None = None) -> Said:
    """Run the tutorial's scenario on free ports. Returns when its servers have ended."""
    ports = {"8001": free_port(), "8002": free_port()}
    text = (EXAMPLES / "trips.yaml").read_text().replace("${SERVER:-trip_server}", server).replace("folder: ..", "")
    text = text.replace("uvicorn --app-dir examples", f"{sys.executable} -m uvicorn --app-dir {EXAMPLES}")
    for port, free in ports.items():
        text = text.replace(f":{port}", f":{free}").replace(f"--port {port}", f"--port {free}")
    Path("trips.yaml").write_text(text.replace("start: ", f"start: {before}"))
    Path("trip_adapter.py").write_text(adapter or (EXAMPLES / "trip_adapter.py").read_text())
    quick = ("race.points=1", "race.churn_s=0", "race.sync_s=2", *changes)
    said = recarga("run", "trips.yaml", "--out", "out", *(word for each in quick for word in ("--set", each)))
    for port in ports.values():
        with socket.socket() as probe:
            assert probe.connect_ex(("127.0.0.1", port)) != 0
    return said


def test_a_crash_leaves_half_a_trip_in_the_example() -> None:
    assert run("trip_server", "race.kills=30").code == 1
    assert with_verdict("FAIL") == [Check.WHOLE_AFTER_CRASH]
    assert any(step["kind"] == "fault" for step in report()["violations"][0]["diagram"]["steps"])
    assert '"function":"kill"' in Path("out/history.jsonl").read_text()


@pytest.mark.long
def test_the_mended_example_survives_its_crashes() -> None:
    said = run("mended_trip_server", "race.kills=2", "race.sync_s=10")
    assert said.code == 0, said
    assert Check.DURABLE in with_verdict("PASS")


@pytest.mark.parametrize("has_lists", [True, False])
@pytest.mark.nightly_for("False")
def test_a_server_that_frees_its_points_at_each_start_has_lost_bookings(*, has_lists: bool) -> None:
    Path("forget.py").write_text(
        "import contextlib, glob, sqlite3\n"
        "for file in glob.glob('runs/*.db'):\n"
        "    with contextlib.suppress(sqlite3.OperationalError), sqlite3.connect(file) as database:\n"
        "        database.execute('UPDATE point SET driver = NULL')\n"
    )
    adapter = (EXAMPLES / "trip_adapter.py").read_text().partition("async def trip")[0]
    adapter = adapter if has_lists else adapter.replace("def taken", "def unused")
    assert run("trip_server", before=f"{sys.executable} forget.py; ", adapter=adapter).code == 1
    assert with_verdict("FAIL") == [Check.DURABLE]


def test_a_server_that_does_not_start_again_fails_with_a_report() -> None:
    third_start_fails = "echo >> starts; test $(wc -l < starts) -lt 3 && "
    assert run("mended_trip_server", before=third_start_fails).code == 1
    assert report()["sentence"].startswith("No restart")


def test_a_server_that_runs_already_is_not_touched() -> None:
    with serving(SeedServer()) as (url,):
        Path("s.yaml").write_text(
            f"name: s\ntime: {{duration_s: 9}}\nrace: {{servers: [{{url: '{url}', start: touch started}}]}}\n"
        )
        said = recarga("run", "s.yaml")
    assert said.code == 2 and "answers already" in said.err and not Path("started").exists()


def test_a_command_that_ends_is_shown_with_its_log() -> None:
    server = f"{{url: 'http://127.0.0.1:{free_port()}', start: 'echo no such module; exit 7'}}"
    Path("s.yaml").write_text(f"name: s\ntime: {{duration_s: 9}}\nrace: {{servers: [{server}]}}\n")
    said = recarga("run", "s.yaml", "--out", "out")
    assert said.code == 2 and "exit code 7" in said.err
    assert Path("out/server1.log").read_text() == "no such module\n"
