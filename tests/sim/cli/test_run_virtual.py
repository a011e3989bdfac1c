"""What only a virtual run does: it comes to the same again, tells mistakes of the code apart, and is interrupted in order."""

import json
import signal
import sqlite3
import time
from contextlib import closing
from pathlib import Path

import pytest

from nodes.node import Node
from sim.measure.recording import read_recording
from sim.report.files import read_report
from sim.studies.explore.replay import read_recorded
from sim.util.wording import duration
from tests.sim.cli.commands import QUICK, command, recarga
from tests.support.waiting import wait_until

pytestmark = pytest.mark.slow

LONG = QUICK.replace("duration_s: 60", "duration_s: 3600000").replace("vehicles: 4", "vehicles: 20000")


@pytest.fixture
def quick(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A scenario of four vehicles, in the current folder."""
    monkeypatch.chdir(tmp_path)
    path = Path("quick.yaml")
    path.write_text(QUICK)
    return path


def _report(folder: str) -> dict[str, dict[str, object]]:
    report: dict[str, dict[str, object]] = json.loads((Path(folder) / "report.json").read_bytes())
    return report


def test_the_same_command_comes_to_the_same_hash(quick: Path) -> None:
    """That is what a trace hash is for; another seed comes to another."""
    hashes = []
    for number, seed in enumerate(("1", "1", "2")):
        assert recarga("run", quick, "--seed", seed, "--out", f"run{number}", "--json").code == 0
        hashes.append(_report(f"run{number}")["run"]["trace_hash"])
    assert hashes[0] == hashes[1]
    assert len(set(hashes)) == 2
    assert recarga("replay", "run0").code == 0


def test_requests_may_go_through_the_api(quick: Path) -> None:
    """The resolved scenario, the history and the command to repeat it all say so."""
    said = recarga("run", quick, "--through-api", "--out", "run", "--json")
    assert (said.code, said.events[-1]["verdict"]) == (0, "PASS")
    begin = json.loads(Path("run/history.jsonl").read_text().splitlines()[0])["value"]
    assert begin["through_api"] is True
    assert begin["command"] == "recarga run quick.yaml --through-api"
    assert "through_api: true" in Path("run/scenario.yaml").read_text()


def test_a_local_run_goes_through_the_api_anyway(quick: Path) -> None:
    """An option that would change nothing is a misunderstanding: exit code 2."""
    said = recarga("run", quick, "--mode", "local", "--through-api", "--out", "run")
    assert (said.code, Path("run").exists()) == (2, False)
    assert said.err == "--through-api is for virtual runs; local runs always go through the API\n"
    said = recarga("run", quick, "--broker", "mosquitto", "--out", "run")
    assert (said.code, said.err) == (
        2,
        "--broker is for local runs; virtual ones simulate it, and containers have Mosquitto\n",
    )


def test_a_fault_that_real_processes_cannot_suffer_is_refused(quick: Path) -> None:
    """In local mode, with its place, before anything is started; in virtual time it is played."""
    quick.write_text(QUICK + "faults:\n  - {at_s: 10, kind: disk_slow, node: server1, factor: 20, for_s: 5}\n")
    said = recarga("run", quick, "--mode", "local", "--out", "run", "--json")
    assert (said.code, Path("run").exists()) == (2, False)
    assert said.err.startswith("quick.yaml:6:22: faults[0].kind: disk_slow happens in virtual runs only")
    assert recarga("run", quick, "--out", "run", "--json").code == 0


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--set", "fleet.vehicles=-1"], "fleet.vehicles"),
        (["--set", "virtual.latency_ms=fast"], "virtual.latency_ms"),
        (["--set", "virtual.nothing=1"], "virtual.nothing"),
        (["--set", "virtual"], "expected path.to.key=value"),
        (["--set", "random_faults.crash.per_hour=-1"], "random_faults.crash.per_hour"),
        (["--mode", "remote"], "remote"),
    ],
)
def test_what_cannot_be_played_is_a_bad_scenario(quick: Path, arguments: list[str], message: str) -> None:
    """Exit code 2 with the place, and nothing is written."""
    said = recarga("run", quick, *arguments, "--out", "run")
    assert said.code == 2
    assert message in said.err
    assert not Path("run").exists()


def test_a_mistake_in_the_code_is_told_as_one(quick: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Exit code 1, no traceback: the message says what, where in the code, and where the run is."""

    def handle(*_: object, **__: object) -> None:
        time.sleep(0.1)

    monkeypatch.setattr(Node, "handle", handle)
    said = recarga("run", quick, "--out", "run", "--json")
    event = said.events[-1]
    assert (said.code, event["error"], event["exit_code"]) == (1, "CodeFinding", 1)
    assert "time.sleep" in said.err
    assert said.err.endswith("this is an error in the nodes' code, not in the scenario; the incomplete run is in run\n")
    assert not Path("run/report.json").exists()
    recorded = read_recorded(Path("run"))
    assert recorded.mistake is not None, "it can be replayed up to there"
    assert (recorded.mistake.kind, recorded.trace_hash) == ("RealIOError", None)


@pytest.mark.system
def test_ctrl_c_prints_a_broken_promise_and_counts_only_drivers_who_arrived(tmp_path: Path) -> None:
    (tmp_path / "long.yaml").write_text(LONG)
    races = ("--set", "network.strategy=none", "--set", "fleet.crowds_per_hour=120")
    history = tmp_path / "run" / "history.jsonl"
    with command(tmp_path, "run", "long.yaml", "--out", "run", *races) as started:
        wait_until(lambda: history.exists() and history.stat().st_size > 500_000)
        started.process.send_signal(signal.SIGINT)
        said = started.end()
    assert said.code == 1
    assert said.out.splitlines()[-1].startswith("FAIL: ")
    assert "proves nothing" not in said.out
    assert 0 < read_report(tmp_path / "run").drivers.vehicles < 10_000


def test_a_run_that_a_limit_ends_is_measured_until_then(quick: Path) -> None:
    limits = 'slo=[{limit: "offered < 1", abort_after_s: 600}, "rate(offered) > 0"]'
    changes = ("--set", "time.duration_s=36000", "--set", "fleet.vehicles=600", "--set", limits)
    recarga("run", quick, "--out", "run", *changes)
    report = read_report(Path("run"))
    recording = read_recording(Path("run/history.jsonl"))
    ended_s = 720  # the first check after abort_after_s
    offered = sum(due_ns < ended_s * 1e9 for due_ns in recording.operations.intended_ns)
    assert report.slo[1].figure == pytest.approx(offered / ended_s)
    assert 0 < report.drivers.vehicles < 30


@pytest.mark.parametrize(("aim", "is_missed"), [("moment: trip_decided", True), ("moment: commit", False)])
def test_a_fault_that_misses_its_moment_is_named_with_its_start(quick: Path, aim: str, is_missed: bool) -> None:
    faults = f"faults=[{{kind: crash, node: server1, at_s: {50 if is_missed else 0}, for_s: 5, {aim}}}]"
    said = recarga("run", quick, "--out", "run", "--set", faults)
    warning = "faults[0] (crash of server1) missed its moment, and began at 80 s, after time.duration_s."
    assert (warning in said.out, "its moment" in said.out) == (is_missed, is_missed)


@pytest.mark.system
@pytest.mark.parametrize(("scale", "for_s", "is_stretched"), [(60, 5, True), (1, 1, False)])
def test_real_nodes_name_the_clock_and_an_outage_that_it_stretches(
    quick: Path, scale: int, for_s: int, is_stretched: bool
) -> None:
    faults = f"faults=[{{kind: crash, node: server1, at_s: 0, for_s: {for_s}}}]"
    time_section = f"time={{duration_s: 2, drain_s: 0, scale: {scale}}}"
    said = recarga("run", quick, "--mode", "local", "--out", "run", "--set", faults, "--set", time_section)
    assert "real time (time.scale)." in said.out
    (fault,) = read_report(Path("run")).faults
    (row,) = (line for line in said.out.splitlines() if line.startswith("  F1 crash of server1"))
    assert f"  {duration(fault.recovery_s)}  " in row
    assert ("by the drivers' clock instead of" in said.out) == is_stretched


@pytest.mark.system
@pytest.mark.long
def test_ctrl_c_ends_it_in_one_line(tmp_path: Path) -> None:
    """Exit code 1; the databases are closed and whole, and what there is proves nothing."""
    (tmp_path / "long.yaml").write_text(LONG)
    without_data = 'slo=["p99(trip.latency_ms) < 100"]'
    with command(tmp_path, "run", "long.yaml", "--out", "run", "--json", "--set", without_data) as started:
        line = started.wait_for_line('"speed":')
        started.process.send_signal(signal.SIGINT)
        said = started.end()
    assert json.loads(line)["speed"] > 10, "a time lapse"
    assert said.code == 1
    assert said.err == "recarga: interrupted; the incomplete run is in run\n"
    assert said.events[-2]["verdict"] == "INVALID", "a limit without data doesn't fail an interrupted run"
    database = tmp_path / "run" / "nodes" / "server1.db"
    assert not database.with_name("server1.db-wal").exists()
    with closing(sqlite3.connect(database)) as connection:
        assert connection.execute("PRAGMA integrity_check").fetchone() == ("ok",)
    assert recarga("audit", tmp_path / "run").code == 3
