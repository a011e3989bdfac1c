"""Scenarios on containers: ``--mode compose``, ``recarga compose`` and ``--compose FILE``."""

import asyncio
import json
import signal

import pytest

from sim.worlds.containers.ledger import undo_dead_runs
from tests.deploy.engine import ROOT, TAG, project, run
from tests.sim.cli.commands import command, free_ports, recarga
from tests.sim.report.chromium import browser
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

SCENARIO = """\
name: small
time: {duration_s: 600, drain_s: 60, scale: 20}
network: {nodes: 2, points_per_node: 3}
fleet: {vehicles: 20, crowds_per_hour: 240, crowd_size: 4, classes: [{lead_s: 1m, stay_s: 5m, wanted_wh: 1000}]}
generator: {late_ms_p99_max: 60000}
faults:
  - {kind: pause, node: server2, at_s: 60, for_s: 30}
  - {kind: broker_pause, at_s: 100, for_s: 30}
  - {kind: broker_crash, at_s: 160, for_s: 30}
  - {kind: partition, groups: [[server1], [server2]], at_s: 220, for_s: 100}
  - {kind: crash, node: server1, at_s: 400, for_s: 40}
"""
ON_CONTAINERS = ("run", "small.yaml", "--mode", "compose", "--out", "run")


@pytest.fixture(autouse=True)
def _scenario(image, tmp_path, monkeypatch):
    monkeypatch.setenv("RECARGA_TAG", TAG)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    (tmp_path / "small.yaml").write_text(SCENARIO)


def everything_in_docker():
    return [
        sorted(run("docker", *words, "-q").split()) for words in (("ps", "-a"), ("volume", "ls"), ("network", "ls"))
    ]


def report_in(folder):
    return json.loads((folder / "run/report.json").read_bytes())


def wait_for_fault(folder, kind):
    history = folder / "run/history.jsonl"
    wait_until(lambda: history.exists() and f'"f":"{kind}"' in history.read_text(), within_s=200, every_s=0.2)


def test_a_run_plays_all_five_faults_and_leaves_nothing_behind(tmp_path):
    before = everything_in_docker()
    with command(tmp_path, *ON_CONTAINERS) as running:
        said = running.end()
    assert said.code == 0, said.out + said.err
    report = report_in(tmp_path)
    faults = {fault["kind"]: fault["meanwhile"] for fault in report["faults"]}
    assert faults.keys() == {"pause", "broker_pause", "broker_crash", "partition", "crash"}
    assert faults["partition"]["unavailable"] + faults["partition"]["unknown"] > 0
    assert {report["promises"][name]["verdict"] for name in ("P1", "P2", "P7")} == {"PASS"}
    assert all((tmp_path / f"run/nodes/{name}.log").stat().st_size for name in ("server1", "keeper"))
    assert (tmp_path / "run/nodes/broker.log").exists()  # a broker without trouble logs nothing
    assert everything_in_docker() == before


def test_a_watched_run_pauses_a_container_by_its_button(tmp_path):
    slow = ("--set", "faults=[]", "--set", "time.scale=4")
    with browser() as chromium, command(tmp_path, *ON_CONTAINERS, "--watch", *slow) as running:
        page = chromium.new_page()
        page.set_default_timeout(120_000)
        page.goto(running.wait_for_line("Watch: ").split()[1])
        page.get_by_role("button", name="Pause").click()
        page.get_by_text("Under way: pause of server1 (by hand).").wait_for()
        page.get_by_text("server1 runs again.").wait_for()
        page.get_by_role("button", name="End the run").click()
        said = running.end()
        assert said.code == 3, said.out + said.err
        assert page.inner_text(".verdict").startswith("INVALID: ")
    report = report_in(tmp_path)
    assert [(fault["kind"], fault["by_hand"]) for fault in report["faults"]] == [("pause", True)]
    assert report["run"]["command"] == "recarga run run/scenario.yaml --mode compose"


@pytest.mark.nightly
def test_ctrl_c_during_a_partition_leaves_nothing_behind(tmp_path):
    before = everything_in_docker()
    with command(tmp_path, *ON_CONTAINERS) as running:
        wait_for_fault(tmp_path, "partition")
        running.process.send_signal(signal.SIGINT)
        assert running.end().code == 1
    assert everything_in_docker() == before


@pytest.mark.nightly
def test_the_next_run_removes_a_killed_run_but_not_a_living_one(tmp_path):
    before = everything_in_docker()
    with command(tmp_path, *ON_CONTAINERS) as running:
        wait_for_fault(tmp_path, "partition")
        assert asyncio.run(undo_dead_runs()) == []
        running.process.kill()
        running.process.wait()
    assert list(tmp_path.glob("cache/**/keys.json"))
    short = ("--set", "faults=[]", "--set", "network.nodes=1", "--set", "time.duration_s=120")
    with command(tmp_path, "run", "small.yaml", "--mode", "compose", "--out", "at-12:30", *short) as running:
        said = running.end()
    assert said.code == 0, said.out + said.err
    assert "is now mended or removed" in said.err
    assert everything_in_docker() == before
    assert not list(tmp_path.glob("cache/**/keys.json"))


@pytest.mark.nightly
def test_a_node_that_loses_its_volume_fails_p2(tmp_path):
    crash = "faults=[{kind: crash, node: server1, at_s: 300, for_s: 200}]"
    with command(tmp_path, *ON_CONTAINERS, "--set", crash) as running:
        wait_for_fault(tmp_path, "crash")
        name = (tmp_path / "run/compose/.env").read_text().split("=")[-1].strip()
        volume = f"{name}_server1-data:/data"
        run("docker", "run", "--rm", "-v", volume, "--entrypoint", "sh", f"recarga:{TAG}", "-c", "rm /data/*")
        said = running.end()
    assert said.code == 99, said.out + said.err
    assert report_in(tmp_path)["promises"]["P2"]["verdict"] == "FAIL"


@pytest.mark.nightly
@pytest.mark.parametrize("network", ["written", "trio"])
def test_a_running_project_is_tested_with_a_kill_and_stays_running(tmp_path, network):
    file = ROOT / "docker/compose.trio.yaml"
    if network == "written":
        assert recarga("compose", "contention", "--out", tmp_path / "kept", "--port", free_ports(3)).code == 0
        file = tmp_path / "kept/compose.yaml"
    changes = ["time.duration_s=20", "time.drain_s=3", "fleet.vehicles=60", "slo=[]", "generator.late_ms_p99_max=60000"]
    changes.append("faults=[{kind: crash, node: server2, at_s: 8, for_s: 2}]")
    options = [word for change in changes for word in ("--set", change)]
    with project("recarga-test-kept", str(file)) as kept:
        kept.compose("up", "-d")
        kept.wait_until_healthy(but=["volume_owner"])
        before = everything_in_docker()
        with command(tmp_path, "run", "remote_rush", "--compose", file, "--out", "run", *options) as running:
            said = running.end()
        assert said.code == 0, said.out + said.err
        assert "out of reach" not in said.err
        assert [fault["kind"] for fault in report_in(tmp_path)["faults"]] == ["crash"]
        assert everything_in_docker() == before
        kept.wait_until_healthy(but=["volume_owner"])
