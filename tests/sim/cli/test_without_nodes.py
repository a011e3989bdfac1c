"""What runs and sweeps without nodes say of the things that they don't measure."""

import json
from pathlib import Path
from types import SimpleNamespace

import pytest

from sim.cli import progress
from tests.sim.cli.commands import Said, recarga

pytestmark = pytest.mark.usefixtures("sweeps_in_process")
CRASH = """\
name: crash
time: {duration_s: 14400}
network: {sites: [{name: Plaza, chargers: 4, vehicles_per_h: 2}]}
faults: [{at_s: 600, kind: crash, node: server1, for_s: 7200}]
slo: [served_share >= 50 %, unavailable <= 0, goodput >= 99 % * offered, p99(latency_ms) < 1]
"""
DEPOT = """\
name: depot
time: {start: 2026-05-04 17:00, time_zone: Europe/Lisbon, duration_s: 7200, drain_s: 43200}
network:
  sites:
    - name: Depot
      chargers: [{count: 8, max_power_w: 7000}, {count: 2, max_power_w: 11000}]
      vehicles_per_day: 10
      arrivals: {17:00-19:00: 1}
fleet: {classes: [{name: van, ready_by: "06:00"}]}
slo: [served_share >= 95 %]
"""


@pytest.fixture(autouse=True)
def scenarios(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("crash.yaml").write_text(CRASH)
    Path("depot.yaml").write_text(DEPOT)


def sweep(scenario: str, out: str, *words: str) -> tuple[Said, dict]:
    options = ("--mode", "model", "--workers", "1", "--keep-reports", "none", "--replications", "2")
    said = recarga("sweep", scenario, *options, "--out", out, *words)
    return said, json.loads(Path(out, "sweep.json").read_bytes())


def test_limits_about_faults_have_no_data_and_do_not_count() -> None:
    said = recarga("run", "crash.yaml", "--mode", "model", "--out", "out")
    limits = json.loads(Path("out/report.json").read_bytes())["slo"]
    assert said.code == 0
    assert [limit["verdict"] for limit in limits] == ["PASS", "NO DATA", "NO DATA", "NO DATA"]
    assert "3 limits had no data, and did not count" in Path("out/report.html").read_text()


def test_a_sweep_names_the_limits_and_measures_that_it_cannot_check() -> None:
    _, report = sweep("crash.yaml", "out", "--measure", "reserve_p99_ms")
    assert [warning.partition(": ")[2] for warning in report["warnings"]] == [
        "faults",
        "unavailable <= 0; goodput >= 99 % * offered; p99(latency_ms) < 1",
        "reserve_p99_ms",
    ]
    assert list(report["cells"][0]["margins"]) == ["served_share >= 50 %"]
    assert "these limits are not checked" in Path("out/sweep.html").read_text()


@pytest.mark.slow
def test_a_sweep_warns_if_most_energy_is_delivered_after_the_time_it_measures() -> None:
    for _ in range(2):  # the second time from the results of the first
        (warning,) = sweep("depot.yaml", "short")[1]["warnings"]
        assert "of the energy was delivered after time.duration_s" in warning
    older = min(Path("short/results").glob("*.json"))
    members = json.loads(older.read_bytes())
    del members["later_energy_share"]
    older.write_text(json.dumps(members))
    (warning,) = sweep("depot.yaml", "short")[1]["warnings"]
    assert int(warning.split()[0]) > 50, "a result without the share must not count as 0"
    assert sweep("depot.yaml", "long", "--set", "time.duration_s=50400")[1]["warnings"] == []


def test_the_answer_names_the_kind_of_charger_that_was_varied() -> None:
    _, report = sweep("depot.yaml", "out", "--set", "network.sites.0.chargers.0.count=1,30")
    assert report["answer"].startswith("From 30 chargers of 7 kW on,")


@pytest.mark.parametrize(("wanted", "has_nodes", "advices"), [(100, True, 1), (4, True, 0), (100, False, 0)])
def test_a_long_sweep_advises_the_mode_before_its_first_result(monkeypatch, capsys, wanted, has_nodes, advices) -> None:
    schedule = SimpleNamespace(wanted=wanted, done=0, cells=[], left_s=lambda *_: None)
    monkeypatch.setattr(progress, "monotonic", lambda: 0.0)
    display = progress.SweepDisplay(schedule, 2, json=False, has_nodes=has_nodes)
    for now_s in (1.0, 10.0, 11.0):
        monkeypatch.setattr(progress, "monotonic", lambda now_s=now_s: now_s)
        display.show(None, None)
    assert capsys.readouterr().out.count("This takes long") == advices


def test_options_about_nodes_are_refused() -> None:
    said = recarga("run", "crash.yaml", "--mode", "model", "--through-api")
    assert (said.code, "--through-api needs nodes" in said.err) == (2, True)
