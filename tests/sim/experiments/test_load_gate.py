"""The gate for load tests, on drawn histories with known noise and known slowdowns. ``GATE_PAIRS=N`` draws more pairs."""

import json
import os
from dataclasses import dataclass, replace
from random import Random
from types import SimpleNamespace

import pytest

from sim.experiments.load_changes import LoadComparison, LoadRun
from sim.measure.columns import Operations, Outcome
from sim.measure.request_figures import request_figures
from tests.sim.cli.commands import command, recarga
from tests.sim.report.load_tests import cases_of, plain, play

PAIRS = int(os.environ.get("GATE_PAIRS", "50"))
LOAD_S = 20


@dataclass(frozen=True)
class Nodes:
    """How the nodes of a drawn run answer."""

    requests: int = 1_200
    factor: float = 1
    factor_of_reads: float = 1
    error_share: float = 0
    late_share: float = 0
    """Share of the requests that take 100 ms more."""
    spike_ms: float = 0
    """Additional latency in two seconds of the load."""
    pause_s: float = 0
    """Length of two pauses of the nodes."""
    has_crash: bool = False
    users: int = 0
    is_virtual: bool = False
    seed: int | None = None


def drawn_run(rng, nodes):
    """Return a run. A real machine is up to 15 % off for the run and for each second, and stalls once for up to 200 ms."""
    noise = 0 if nodes.is_virtual else 1
    machine = 1 + noise * rng.uniform(-0.15, 0.15)
    speeds = [machine * (1 + noise * rng.uniform(-0.15, 0.15)) for _ in range(LOAD_S)]
    stall_s = rng.uniform(0, LOAD_S)
    resumes_s = stall_s + noise * rng.uniform(0, 0.2)
    restarts_s = 7 + noise * rng.uniform(0, 1.5)
    operations = Operations()
    for due_s in sorted(rng.uniform(0, LOAD_S) for _ in range(nodes.requests)):
        kind = rng.choice(["read", "reserve", "reserve", "cancel"])
        ms = rng.lognormvariate(0.7 if kind == "read" else 1.4, 0.5) * speeds[int(due_s)] * nodes.factor
        ms *= nodes.factor_of_reads if kind == "read" else 1
        ms += 100 * (rng.random() < nodes.late_share) + nodes.spike_ms * (12 <= due_s < 14)
        ms += 1000 * (resumes_s - due_s) * (stall_s <= due_s < resumes_s)
        ms += sum(1000 * (at_s + nodes.pause_s - due_s) for at_s in (5.5, 14.3) if 0 <= due_s - at_s < nodes.pause_s)
        is_error = rng.random() < nodes.error_share or (nodes.has_crash and 5 <= due_s < restarts_s)
        row = operations.send(kind, "server1", "", round(due_s * 1e9), round(due_s * 1e9))
        outcome = Outcome.UNAVAILABLE if is_error else Outcome.ACCEPTED
        operations.complete(row, outcome, "", round(due_s * 1e9 + (0.3 if is_error else ms) * 1e6))
    requests = request_figures(SimpleNamespace(operations=operations, arrived=()), LOAD_S, LOAD_S)
    report = SimpleNamespace(
        run=SimpleNamespace(is_virtual=nodes.is_virtual, seed=nodes.seed or rng.random(), scale=1, users=nodes.users),
        load_s=LOAD_S,
        generator=SimpleNamespace(late_ms_p99=2),
        resources=[],
        service=None,
        promises={"P1": SimpleNamespace(double_bookings=0)},
    )
    decided = nodes.requests - requests.total.outcomes.errors
    return LoadRun(report, requests, operations, {"sent_per_h": 180 * nodes.requests, "decided_per_h": 180 * decided})


def failing_share(before, after, pairs, tolerance=None):
    rng = Random(1)
    comparisons = (LoadComparison("", drawn_run(rng, before), drawn_run(rng, after), tolerance) for _ in range(pairs))
    return sum(any(change.verdict == "worse" for change in both.changes()) for both in comparisons) / pairs


WORLDS = {
    "real": Nodes(),
    "seeds": Nodes(is_virtual=True),
    "repeat": Nodes(is_virtual=True, seed=1),
}
REGRESSIONS = [
    {"factor": 2},
    {"factor_of_reads": 2.5},
    {"error_share": 0.02},
    {"late_share": 0.04},
    {"spike_ms": 50},
    {"has_crash": True},
]


@pytest.mark.slow
@pytest.mark.parametrize(
    "nodes", [*WORLDS.values(), Nodes(has_crash=True), Nodes(error_share=0.03), Nodes(requests=120)], ids=str
)
def test_at_most_one_in_fifty_unchanged_pairs_fails(nodes):
    assert failing_share(nodes, nodes, PAIRS) <= 1 / 50


@pytest.mark.slow
@pytest.mark.parametrize("regression", REGRESSIONS, ids=str)
@pytest.mark.parametrize("world", WORLDS)
def test_nineteen_in_twenty_worse_pairs_fail(world, regression):
    assert failing_share(WORLDS[world], replace(WORLDS[world], **regression), PAIRS * 2 // 5) >= 19 / 20


def test_a_given_tolerance_holds_for_every_latency():
    assert failing_share(Nodes(), Nodes(factor=2), 2, tolerance=3) == 0
    assert failing_share(WORLDS["seeds"], replace(WORLDS["seeds"], factor=1.3), 2, tolerance=0) == 1


def test_latencies_are_not_worse_because_quick_errors_are_gone():
    assert failing_share(Nodes(error_share=0.6), Nodes(), 3) == 0


def test_two_short_pauses_are_a_regression_with_other_seeds():
    assert failing_share(WORLDS["seeds"], replace(WORLDS["seeds"], pause_s=0.45), 3) == 1


def test_fewer_requests_are_a_regression_only_for_the_same_users():
    assert failing_share(Nodes(), Nodes(requests=600), 2) == 0
    assert failing_share(Nodes(users=50), Nodes(users=25, requests=600), 2) == 0
    assert failing_share(Nodes(users=50), Nodes(users=50, requests=600), 2) == 1


def test_too_few_requests_are_unclear_and_say_how_many_would_do():
    rng = Random(1)
    both = LoadComparison("", drawn_run(rng, Nodes(requests=200)), drawn_run(rng, Nodes(requests=200, factor=3)))
    by_name = {change.measure.name: change for change in both.changes()}
    assert by_name["request_p50_ms"].verdict == "worse"
    assert (by_name["request_p99_ms"].verdict, by_name["request_p99_ms"].note[:26]) == (
        "unclear",
        "needs 500 decided requests",
    )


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
        assert page.index("p99") < page.index("charged") and "slower code" in page
    assert "needs 30 decided requests" in last_line

    said = recarga("compare", tmp_path / "base", tmp_path / "slow", "--json", "--out", tmp_path / "page.html")
    changes = {line["measure"]: line for line in map(json.loads, said.out.splitlines()) if line["event"] == "change"}
    median = changes["request_p50_ms"]
    assert (median["verdict"], changes["waiting_mean_s"]["verdict"]) == ("worse", "unclear")
    assert 0 < median["low"] <= median["after"] - median["before"] <= median["high"]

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
    assert (code, last_line.startswith("WORSE"), "latency" in last_line) == (99, True, True)
    assert not any("waiting" in name for name in cases)
    assert compared(tmp_path, "base", "base")[:2] == (0, "SAME: No figure is clearly worse by more than 5 %.")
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
    assert (code, line[:13]) == (99, "WORSE: Errors")
