"""The CPU and memory of nodes over time: their limits, charts and tables."""

import pytest

from sim.measure.limits.figures import Measured
from sim.measure.limits.judging import judge_limit
from sim.measure.node_record import NodeRecord, NodeUsage, Usage
from sim.measure.recording import Recording
from sim.measure.run_metadata import RunBegin, facts_from
from sim.scenario.limits.parser import Limit
from tests.sim.report.load_tests import cases_of, history, plain, play

LEAK = """\
import sys
if "nodes" in sys.orig_argv:
    from nodes.core.metrics import _Responses
    kept = []
    add = _Responses.add
    _Responses.add = lambda *arguments: (kept.append(b"x" * 300_000), add(*arguments))
"""


@pytest.mark.parametrize(
    ("memory_mb", "last_start", "growth_mb"),
    [
        ([100, 150, 160, 161, 163], 0, 3),
        ([100, 150, None, 161, 163, None], 0, 2),
        ([300, None, 100, 101, 105], 2, 5),
        ([100, 200, 300, 100, 105], 3, None),
        ([100], 0, None),
    ],
)
def test_memory_grows_within_one_process_in_the_second_half(memory_mb, last_start, growth_mb):
    nodes = {"a": NodeUsage([], memory_mb, last_start), "b": NodeUsage([], [50, 50, 51])}
    assert Usage(1, nodes).highest("memory_growth_mb") == growth_mb


def test_a_figure_that_a_node_lacks_is_not_tested_unless_another_node_breaks_the_limit(tmp_path):
    play(tmp_path / "run", 1)
    recording = Recording(facts_from(RunBegin, history(tmp_path / "run")[0]["value"] | {"mode": "local"}))
    steady = NodeUsage([], [50, 50, 51])
    leaking = NodeUsage([], [50, 60, 90])
    restarted = NodeUsage([], [50, 50, 50], last_start=2)

    def judged(**nodes):
        measured = Measured(recording, node_record=NodeRecord(1, nodes))
        verdict = judge_limit(Limit(limit="memory_growth_mb < 20"), measured)
        return verdict.result, verdict.fails_the_run, "restart" in (verdict.note or "")

    assert judged(a=steady) == ("PASS", False, False)
    assert judged(a=steady, b=restarted) == ("not tested", False, True)
    assert judged(a=steady, b=NodeUsage()) == judged() == ("not tested", False, False)
    assert judged(a=leaking, b=restarted) == ("FAIL", True, False)


@pytest.mark.slow
def test_a_restarted_node_is_sampled_only_when_it_is_ready(tmp_path):
    sections = {
        "fleet": {"rate_per_s": 1, "classes": [{"name": "looker", "looks_only": True}]},
        "faults": [{"kind": "crash", "node": "server1", "at_s": 1, "for_s": 1}],
        "generator": {"late_ms_p99_max": 5_000},
    }
    _, report = play(tmp_path / "run", 8, "--mode", "local", **sections)
    sizes_mb = [size for size in report["usage"]["nodes"]["server1"]["memory_mb"] if size]
    assert min(sizes_mb) > 0.85 * max(sizes_mb)  # a process that is still importing is far smaller


def test_a_spike_shows_in_the_peak_cpu_and_memory_is_not_tested_in_virtual_time(tmp_path):
    crowds = [{"drivers": 300, "at_s": 5.1}]
    limits = ["peak_cpu_share < 5 %", "peak_memory_mb < 1GB", "memory_growth_mb < 20"]
    text, report = play(tmp_path / "run", 10, fleet={"rate_per_s": 1, "crowds": crowds}, slo=limits)
    shares = report["usage"]["nodes"]["server1"]["cpu_share"]
    assert shares.index(max(shares)) == 5
    assert sum(shares) == pytest.approx(report["resources"][0]["cpu_s"], rel=0.05)
    assert [(limit["figure"], limit["tested"]) for limit in report["slo"]] == [
        (max(shares), True),
        (None, False),
        (None, False),
    ]
    assert "FAIL  The limit peak_cpu_share < 5 % does not hold" in text
    assert cases_of(tmp_path / "run")["memory_growth_mb < 20"].is_skipped
    page = plain((tmp_path / "run" / "report.html").read_text())
    assert ("Active drivers" in page, "CPU of each node" in page, "Memory of each node" in page) == (True, True, False)


def test_the_reasons_of_errors_add_up_to_the_errors(tmp_path):
    text, report = play(tmp_path / "run", 4, faults=[{"kind": "crash", "node": "server1", "at_s": 2, "for_s": 1}])
    rows = text.partition("Reason of errors")[2].partition("\n\n")[0].splitlines()[1:]
    outcomes = report["requests"]["total"]["outcomes"]
    assert sum(int(row.split()[-1]) for row in rows) == outcomes["unavailable"] + outcomes["unknown"] > 0
    assert "Reason of errors" in (tmp_path / "run" / "report.html").read_text().partition("<details")[0]


@pytest.mark.slow
@pytest.mark.parametrize(("planted", "verdict"), [("", "PASS"), (LEAK, "FAIL")], ids=["healthy", "leaking"])
def test_the_soak_sees_a_leak(tmp_path, monkeypatch, planted, verdict):
    (tmp_path / "sitecustomize.py").write_text(planted)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    calm = {"generator": {"late_ms_p99_max": 5_000}, "extends": "soak"}
    text, report = play(tmp_path / "run", 8, "--mode", "local", **calm)
    assert (report["slo"][0]["limit"], report["slo"][0]["verdict"]) == ("memory_growth_mb < 20", verdict), text
    assert "Memory of each node" in (tmp_path / "run" / "report.html").read_text()
