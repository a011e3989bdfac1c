"""The benchmark of a node with history, at a small size."""

import pytest

from bench.one_node.compare_history import run
from bench.result import Options


@pytest.mark.nightly
def test_all_figures_are_compared_with_and_without_retention() -> None:
    result = run(Options(rounds=1, duration_s=0.5, warmup_s=0.1, connections=2, patience=0), points=2, days=12)
    assert len(result.rows) == 4
    assert [each.median > 0 for each in result.ratios] == [True] * 6
    assert result.notes[0].startswith("96 reservations, sessions and bills; 4,800 readings")
