"""The scenario ``greedy_caller``: the drivers' limits hold with the fair queue, and fail without the fair queue."""

import json
import subprocess
import sys
from collections import Counter
from pathlib import Path
from typing import Any

import pytest

from sim.cli import app
from sim.scenario.load import load_scenario
from tests.sim.scenario.scenario_files import SMALLEST, write
from tests.support.cli_runner import CliRunner

BUG = ("--planted", "fairness-switched-off")


def run(folder: Path, *options: str) -> tuple[int, dict[str, Any]]:
    """Run the scenario in a process of its own, because a planted bug stays. Return the exit code and the report."""
    argv = [sys.executable, "-m", "sim", "run", "greedy_caller", "--out", folder, *options]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    assert done.returncode in (0, 99), done.stderr
    return done.returncode, json.loads((folder / "report.json").read_text())


def greedy_responses(folder: Path) -> Counter[int]:
    """Return the number of the greedy caller's responses by status."""
    lines = map(json.loads, (folder / "history.jsonl").read_text().splitlines())
    return Counter(line.get("status") for line in lines if line.get("class") == "greedy" and line["type"] != "invoke")


@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [(), ("--through-api", "--set=fleet.greedy_burst_size=40", "--set=fleet.vehicles=60")],
    ids=["direct", "api"],
)
@pytest.mark.nightly_for("direct")
def test_the_drivers_limits_hold_while_the_greedy_caller_is_served(tmp_path, options):
    code, report = run(tmp_path, *options)
    assert (code, report["verdict"]) == (0, "PASS")
    responses = greedy_responses(tmp_path)
    assert responses.keys() == {200}
    assert responses[200] >= 100
    assert [limit["verdict"] for limit in report["slo"]] == ["PASS", "PASS", "PASS"]


@pytest.mark.slow
@pytest.mark.nightly
def test_a_limit_fails_when_fairness_is_switched_off(tmp_path):
    code, report = run(tmp_path, *BUG)
    assert (code, report["verdict"]) == (99, "FAIL")
    assert [limit["limit"] for limit in report["slo"] if limit["verdict"] == "FAIL"] == ["p99(read) < 100ms"]
    assert report["run"]["planted"] == "fairness-switched-off"
    assert report["run"]["command"].endswith(" ".join(BUG))


@pytest.mark.slow
def test_refusals_of_the_greedy_caller_are_no_violation(tmp_path):
    changes = ("network.points_per_node=80", "fleet.greedy_burst_size=1100", "fleet.vehicles=10", "slo=[]")
    code, _ = run(tmp_path, *(f"--set={change}" for change in (*changes, "time.duration_s=20")))
    assert code == 0
    assert greedy_responses(tmp_path).keys() == {200, 429}


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (("run", "greedy_caller", "--planted", "nope"), "there is no planted bug 'nope'"),
        (("run", "greedy_caller", *BUG, "--mode", "local"), "--planted is for virtual runs"),
        (("run", "greedy_caller", *BUG, "--control"), "--planted is for virtual runs without --control"),
        (("explore", "greedy_caller", *BUG), "use recarga run --planted"),
        (("run", "greedy_caller", "--mode", "local"), "greedy_bursts_per_hour: works in virtual runs only"),
    ],
)
def test_a_run_that_would_show_nothing_is_refused(words, message):
    result = CliRunner().invoke(app, list(words))
    assert result.exit_code == 2
    assert message in " ".join(result.output.split())


def test_a_burst_size_without_bursts_gets_a_warning(tmp_path):
    (warning,) = load_scenario(write(tmp_path, f"{SMALLEST}fleet: {{greedy_burst_size: 9}}\n")).warnings()
    assert warning.endswith("no burst comes; set fleet.greedy_bursts_per_hour")
