"""A limit on latency implies a limit on errors."""

import warnings

import pytest

import recarga
from sim.scenario.limits.implied import implied_error_limits
from sim.scenario.limits.parser import Limit


def implied(*limits):
    given = [Limit(**limit) if isinstance(limit, dict) else Limit(limit=limit) for limit in limits]
    return [(limit.limit, limit.strict) for limit in implied_error_limits(given)]


@pytest.mark.parametrize(
    ("limits", "expected"),
    [
        (["p95 < 250ms"], [("error_rate < 1 %", True)]),
        (["p95 < 250ms", "p99(reserve) < 1s"], [("error_rate < 1 %", True)]),
        (["p95 < 250ms", "rate(goodput) > 1/s"], [("error_rate < 1 %", True)]),
        ([{"limit": "p95 < 250ms", "strict": False}], [("error_rate < 1 %", False)]),
        ([{"limit": "p95 < 250ms", "strict": False}, "p99 < 1s"], [("error_rate < 1 %", True)]),
        (["p95 < 250ms from 10s until 20s"], [("error_rate < 1 % from 10s until 20s", True)]),
        (["p95 < 250ms", "offered > 100"], [("error_rate < 1 %", True)]),
        (["p95 < 250ms", "goodput > 100"], [("error_rate < 1 %", True)]),
        (["p95 < 250ms", "error_rate < 50 %"], []),
        (["p95 < 250ms", "goodput >= 90 %"], []),
        (["p95(node.server2.local) < 250ms", "node.server2.error_rate < 50 %"], []),
        (["p95(node.server2) < 250ms", "node.server1.error_rate < 1 %"], [("error_rate < 1 %", True)]),
        (["served_share > 50 %", "max(staleness_ms) < 1s"], []),
    ],
)
def test_which_limits_are_implied(limits, expected):
    assert implied(*limits) == expected


def test_a_dead_node_fails_a_limit_on_latency(tmp_path):
    scenario = {
        "name": "dead",
        "extends": "short_visits",
        "time": {"duration_s": 8},
        "network": {"points_per_node": 10},
        "fleet": {"rate_per_h": 9_000},
        "faults": [{"kind": "crash", "node": "server1", "at_s": 1, "for_s": 7}],
        "slo": ["p95 < 250ms"],
    }
    with warnings.catch_warnings(action="ignore"):
        run = recarga.run(scenario)
    run.save(tmp_path / "run")
    assert run.verdict == "FAIL"
    assert "implied by <code>p95 &lt; 250ms</code>" in (tmp_path / "run" / "report.html").read_text()
