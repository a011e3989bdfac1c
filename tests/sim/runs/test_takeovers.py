"""Runs with takeovers: on real processes and PostgreSQL, and explored in virtual time."""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from nodes.util.documents import DocumentError
from sim.runs.real_time_run import RealTimeRun
from sim.runs.run_folder import RunFolder
from sim.scenario.advice.modes import check_local
from sim.scenario.load import load_scenario
from sim.worlds.postgres import Unavailable, find_postgres
from sim.worlds.process import ChildError, find_server

LIVE = Path("takeovers_live")
_IN_TURN = """[
  {at_s: 2, kind: takeover, node: server1, after: kill, for_s: 1},
  {at_s: 1, kind: takeover, node: server2, after: freeze, for_s: 13},
  {at_s: 9, kind: takeover, node: server1, after: stop, for_s: 1},
  {at_s: 17, kind: failover, for_s: 1}]"""


@contextmanager
def _local_run(folder: Path, scenario: str, *changes: str) -> Iterator[subprocess.Popen[str]]:
    """Start the command in a process group of its own, as a shell does. Afterwards nothing of it may be left."""
    if isinstance(postgres := find_postgres(), Unavailable):
        pytest.skip(postgres.reason)
    if find_server("haproxy") is None:
        pytest.skip("haproxy is not installed")
    command = [sys.executable, "-m", "sim", "run", scenario, "--mode", "local", "--out", str(folder), "--details"]
    with TemporaryDirectory() as temporary:
        Path(temporary).chmod(0o755)  # PostgreSQL runs as another user than root
        with subprocess.Popen(
            [*command, *(word for change in changes for word in ("--set", change))],
            env=os.environ | {"TMPDIR": temporary},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        ) as process:
            try:
                yield process
            finally:
                process.kill()
        assert _processes_with(temporary, str(folder)) == []
        assert list(Path(temporary).glob("recarga-pg-*")) == []


def _processes_with(*words: str) -> list[str]:
    found = []
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            found.append(path.read_text(errors="replace"))
    return [command for command in found if any(word in command for word in words)]


@pytest.mark.system
@pytest.mark.long
@pytest.mark.timeout(600)
def test_takeovers_and_a_failover_break_no_promise(tmp_path: Path) -> None:
    folder = tmp_path / "run"
    with _local_run(folder, str(LIVE), "time.duration_s=30", "time.drain_s=3", f"faults={_IN_TURN}") as process:
        said, _ = process.communicate()
    report = json.loads((folder / "report.json").read_text())
    verdicts = {name: promise["verdict"] for name, promise in report["promises"].items()}
    assert "FAIL" not in verdicts.values(), said
    assert {verdicts[f"P{number}"] for number in (1, 2, 3, 4, 5, 9, 11, 13)} == {"PASS"}, said
    assert len(report["faults"]) == 4
    assert all(fault["mended"] for fault in report["faults"])
    assert any(fault["waiting"]["failed"] for fault in report["faults"])
    for text in (said, (folder / "report.html").read_text()):
        assert all(f"after a {what}" in text for what in ("kill", "planned stop", "freeze"))
    assert "selected new timeline" in (folder / "nodes" / "postgres.2.log").read_text()
    assert not any("Traceback" in log.read_text() for log in (folder / "nodes").glob("server*.log"))


@pytest.mark.system
@pytest.mark.long
@pytest.mark.timeout(300)
def test_ctrl_c_during_a_freeze_and_a_failover_leaves_the_data_and_no_process(tmp_path: Path) -> None:
    folder = tmp_path / "run"
    faults = (
        "[{at_s: 0, kind: takeover, node: server1, after: freeze, for_s: 900}, {at_s: 1, kind: failover, for_s: 900}]"
    )
    with _local_run(folder, "smoke", "network.nodes=1", "time.scale=1", f"faults={faults}") as process:
        history = folder / "history.jsonl"
        while not history.exists() or '"f":"failover"' not in history.read_text():
            assert process.poll() is None, process.communicate()[0]
            time.sleep(0.1)
        os.killpg(process.pid, signal.SIGINT)
        said, _ = process.communicate()
    assert "interrupted; the incomplete run is in" in said
    assert sorted(path.name for path in (folder / "nodes").glob("*.db")) == ["server1.db"]


def test_a_missing_program_is_named_before_anything_starts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sim.worlds.standbys.find_postgres", lambda: tmp_path)
    monkeypatch.setattr("sim.worlds.standbys.find_server", lambda _: None)
    with pytest.raises(ChildError, match=r"apt install postgresql haproxy\); haproxy is not installed"):
        RealTimeRun(load_scenario(LIVE, ["fleet.rate_per_h=60"]), RunFolder(tmp_path / "run"), "test", lambda _: None)


@pytest.mark.parametrize(
    ("second", "message"),
    [
        ("{at_s: 9, kind: failover}", "faults.1..kind: a second failover happens in virtual runs only"),
        ("{at_s: 9, kind: one_way, from: [server1], to: [broker]}", "one_way together with takeovers or a failover"),
    ],
)
def test_what_a_local_run_cannot_play_is_refused(second: str, message: str) -> None:
    with pytest.raises(DocumentError, match=message):
        check_local(load_scenario(LIVE, [f"faults=[{{at_s: 1, kind: failover}}, {second}]"]))


@pytest.mark.system
@pytest.mark.long
@pytest.mark.timeout(300)
@pytest.mark.nightly
def test_an_exploration_finds_a_process_that_answers_beside_its_successor(tmp_path: Path) -> None:
    """The same seed passes without the bug."""
    command = [sys.executable, "-m", "sim", "explore", "takeovers", "--seeds", "1", "--workers", "1"]

    def explore(*options: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([*command, *options], cwd=tmp_path, capture_output=True, text=True, check=False)

    passed = explore()
    failed = explore("--planted", "lease-never-expires", "--no-shrink")
    assert (passed.returncode, failed.returncode) == (0, 99), passed.stdout + failed.stdout + failed.stderr
    assert "P6 superseded-acted" in failed.stdout
