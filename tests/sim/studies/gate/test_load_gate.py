"""The gate for load tests, from outside: exit codes, the terminal, the page and the files for CI."""

import json

import pytest

from tests.sim.cli.commands import command, recarga
from tests.sim.report.load_tests import cases_of, plain, play


def compared(folder, before, after):
    """Return the gate's exit code, its last line, the page's text and the test cases."""
    said = recarga("compare", folder / before, folder / after, "--fail-on-regression", "--out", folder / "page.html")
    page = (folder / "page.html").read_text().partition("<body>")[2]
    return said.code, said.out.splitlines()[-1], plain(page), cases_of(folder / "page-results")


@pytest.mark.slow
def test_the_gate_has_three_outcomes_and_says_the_same_everywhere(tmp_path):
    steady = {"fleet": {"ramp": [{"at_s": 0, "rate_per_s": 8}]}, "slo": []}
    play(tmp_path / "base", 6, **steady)
    play(tmp_path / "slow", 6, **steady, seed=2, virtual={"latency_ms": 40})
    play(tmp_path / "tiny", 0.5, **steady, seed=3)
    for before, after, code, word in (
        ("base", "base", 0, "SAME"),
        ("base", "slow", 99, "WORSE"),
        ("slow", "base", 0, "BETTER"),
        ("base", "tiny", 3, "INVALID"),
    ):
        found_code, last_line, page, cases = compared(tmp_path, before, after)
        assert (found_code, last_line.partition(":")[0]) == (code, word)
        assert plain(last_line.replace(":", "", 1)) in page
        assert any(not case.is_passed and not case.is_skipped for case in cases.values()) == bool(code)
        assert all(case.time == 0 for case in cases.values())
        assert (tmp_path / "page-results/summary.md").read_text().startswith(f"## {word}")
        assert "p99" in page.partition("charged")[0] and "slower code" in page
    assert "30 requests" in last_line

    said = recarga("compare", tmp_path / "base", tmp_path / "slow", "--json", "--out", tmp_path / "page.html")
    changes = {line["measure"]: line for line in map(json.loads, said.out.splitlines()) if line["event"] == "change"}
    harm = next(change for change in changes.values() if change["verdict"] == "worse")
    assert (harm["after"] > 3 * harm["before"], "median wait" in harm["finding"]) == (True, True)
    assert changes["request_p99_ms"]["verdict"] == "unclear"
    assert (
        harm["finding"].partition("median ")[2].partition(" went")[0]
        in (tmp_path / "page.html").read_text().partition("<h3>")[2]
    )

    assert recarga("compare", tmp_path / "base", tmp_path / "missing", "--out", tmp_path / "page.html").code == 1
    assert [*tmp_path.glob("page.html"), *tmp_path.glob("page-results/*")] == []
    assert recarga("run", "smoke", "--out", tmp_path / "base").code == 1
    assert {"junit.xml", "report.html"} & {path.name for path in (tmp_path / "base").iterdir()} == {"report.html"}


@pytest.mark.slow
@pytest.mark.usefixtures("sweeps_in_process")
def test_sweeps_of_load_tests_write_results_for_ci_and_are_judged_by_their_requests(tmp_path):
    small = ["--set", "time.duration_s=5", "--set", "network.points_per_node=20", "--replications", "3"]
    for name, change in (("base", "virtual.latency_ms=3"), ("slow", "virtual.latency_ms=150")):
        code = recarga("sweep", "short_visits", *small, "--set", change, "--out", tmp_path / name).code
        assert (code, [case.is_passed for case in cases_of(tmp_path / name).values()]) in (
            (0, [True] * 2),
            (99, [False] * 2),
        )
        assert (code == 0) == (name == "base") == (tmp_path / name / "summary.md").read_text().startswith("## PASS")
    code, last_line, _, cases = compared(tmp_path, "base", "slow")
    assert (code, last_line.startswith("WORSE"), "median wait" in last_line) == (99, True, True)
    assert not any("waiting" in name for name in cases)
    assert compared(tmp_path, "base", "base")[1].startswith("SAME: No harm was found in ")
    assert recarga("sweep", "missing.yaml", "--out", tmp_path / "base").code == 2
    assert not (tmp_path / "base/junit.xml").exists()


@pytest.mark.slow
def test_a_baseline_that_fails_hides_no_new_failure(tmp_path):
    play(tmp_path / "base", 5, fleet={"rate_per_s": 8}, slo=["p50 < 1ms"])
    with command(tmp_path, "run", "base.yaml", "--out", "bug", "--planted", "cost-off-by-one") as planted:
        assert planted.end().code == 99
    assert compared(tmp_path, "base", "base")[0] == 0
    assert compared(tmp_path, "bug", "base")[0] == 0
    code, _, page, _ = compared(tmp_path, "base", "bug")
    assert code == 99
    assert "P9 was broken" in page


@pytest.mark.slow
def test_two_replications_show_errors_that_every_run_has(tmp_path):
    crash = "[{kind: crash, node: server1, at_s: 2, for_s: 1}]"
    for name, faults in (("calm", "[]"), ("crash", crash)):
        scenario = tmp_path / f"{name}.yaml"
        scenario.write_text(f"name: s\nextends: short_visits\ntime: {{duration_s: 6s}}\nslo: []\nfaults: {faults}")
        said = recarga("sweep", scenario, "--replications", "2", "--workers", "1", "--out", tmp_path / name)
        assert said.code == 0, said.err
    code, line, _, _ = compared(tmp_path, "calm", "crash")
    assert (code, "fail" in line) == (99, True)


@pytest.mark.parametrize(
    "mistake", [["--wrong"], ["--seed", "many"], ["--tolerance", "-1"], ["a", "b", "c"], ["--json=1"]], ids=str
)
@pytest.mark.parametrize("name", ["run", "sweep", "compare"])
def test_a_usage_error_leaves_no_old_results(tmp_path, name, mistake):
    folder = tmp_path / "page-results"
    folder.mkdir()
    for file in ("report.json", "junit.xml", "summary.md"):
        (folder / file).touch()
    out = tmp_path / "page.html" if name == "compare" else folder
    assert recarga(name, "--out", out, "--help").code == 0
    assert (folder / "junit.xml").exists()
    assert recarga(name, "smoke", f"--out={out}", *mistake).code == 2
    assert [path.name for path in folder.iterdir()] == ["report.json"]


@pytest.mark.slow
def test_an_invalid_run_is_named_and_hides_no_regression(tmp_path):
    play(tmp_path / "sound", 2, slo=[])
    play(tmp_path / "dead", 2, slo=[], faults=[{"kind": "crash", "node": "server1", "at_s": 0, "for_s": 2}])
    code, line, _, _ = compared(tmp_path, "dead", "sound")
    assert (code, line.startswith("INVALID"), str(tmp_path / "dead") in line, "sound" in line) == (3, True, True, False)
    assert compared(tmp_path, "sound", "dead")[0] == 99
