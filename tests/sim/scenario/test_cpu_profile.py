"""CPU profiles in scenarios, run folders and reports."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.report.audited import audit_and_report
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.cpu import default_profile
from sim.scenario.distribution import Distribution
from sim.scenario.load import load_scenario
from sim.studies.explore.replay import read_recorded, replay
from tests.sim.cli.commands import QUICK, recarga


@pytest.fixture
def scenario(tmp_path: Path) -> Path:
    """A scenario that names a profile beside it."""
    data = default_profile().model_dump(mode="json") | {"name": "my machine", "fsync_ms": 7}
    (tmp_path / "machine.yaml").write_text(json.dumps(data, indent=2))
    path = tmp_path / "quick.yaml"
    path.write_text(QUICK + "virtual: {cpu: machine.yaml}\nslo: ['p99(latency_ms) < 250']\n")
    return path


@pytest.mark.slow
def test_a_run_names_its_profile_tests_latency_and_replays_without_the_file(scenario: Path) -> None:
    out = scenario.with_name("run")
    assert recarga("run", scenario, "--out", out).code == 0
    scenario.with_name("machine.yaml").unlink()
    report = json.loads((out / "report.json").read_text())
    assert report["run"]["cpu"] == "my machine"
    assert "CPU profile “my machine”" in (out / "report.html").read_text()
    assert report["slo"][0]["tested"]
    assert [used["name"] for used in report["resources"]] == ["server1", "server1 writer", "broker"]
    for used in report["resources"]:
        assert used["busy_share"] == pytest.approx(used["cpu_s"] / 60, abs=1e-6)
        assert used["cpu_s"] > 0
    assert replay(read_recorded(out.rename(out.with_name("moved")))).same


def test_a_measured_disk_replaces_only_the_defaults(scenario: Path) -> None:
    assert load_scenario(scenario).scenario.virtual.disk_ms() == (Distribution(constant=7), Distribution(constant=0))
    given = load_scenario(scenario, ["virtual.fsync_ms=2", "virtual.read_ms=1"]).scenario.virtual
    assert given.disk_ms() == (Distribution(constant=2), Distribution(constant=1))


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ('"version": 1', '"version": 2, "more": 1', "machine.yaml:2:14: version: expected a CPU profile of version 1"),
        ('"wake": ', '"wake": -1', r"machine.yaml:5:13: loop_us.wake: expected at least 0"),
        ('"wake"', '"wakes"', "unknown key 'wakes'; did you mean 'wake'"),
    ],
)
def test_a_bad_profile_is_reported_at_its_place(scenario: Path, old: str, new: str, message: str) -> None:
    file = scenario.with_name("machine.yaml")
    file.write_text(file.read_text().replace(old, new))
    with pytest.raises(DocumentError, match=message):
        load_scenario(scenario)


def test_a_missing_profile_is_reported_where_it_is_named(scenario: Path) -> None:
    scenario.with_name("machine.yaml").unlink()
    with pytest.raises(DocumentError, match=r"quick.yaml:5:16: virtual.cpu: there is no file .*machine.yaml"):
        load_scenario(scenario)


def test_shared_cores_need_a_profile(scenario: Path) -> None:
    with pytest.raises(DocumentError, match="has no effect with cpu: none"):
        load_scenario(scenario, ["virtual.cpu=none", "virtual.cores=2"])


@pytest.mark.slow
def test_a_run_of_a_version_without_profiles_is_reported_and_replayed_without_one(scenario: Path) -> None:
    scenario.write_text(scenario.read_text().replace("virtual: {cpu: machine.yaml}\n", ""))
    out = RunFolder(scenario.with_name("run"))
    loaded = load_scenario(scenario)
    assert loaded.scenario.virtual.cpu_profile() == default_profile()
    as_then = replace(loaded, scenario=load_scenario(scenario, ["virtual.cpu=none"]).scenario)
    VirtualRun(as_then, out, "test", lambda _: None).play()
    assert not audit_and_report(out.path).slo[0].tested
    assert replay(read_recorded(out.path)).same
