"""The benchmark of the event loop's CPU time."""

import pytest

from bench.one_node import compare_node, loop_time
from bench.result import Options


@pytest.mark.system
def test_without_the_release_a_node_is_compared_with_the_empty_post(monkeypatch):
    monkeypatch.setattr(loop_time, "RELEASE", "no-such-commit")
    monkeypatch.setattr(loop_time, "CONNECTIONS", (4,))
    result = compare_node.run(Options(rounds=1, duration_s=1, warmup_s=0.5, points=2, cases=["loop"]))
    assert [row["loop µs"] > 0 for row in result.rows] == [True, True]
    assert len(result.ratios) == 1
    assert "no-such-commit" in result.notes[0]
