"""The benchmark of reservations beside a greedy caller."""

import pytest

from bench.one_node import compare_fairness
from bench.result import Options


@pytest.mark.system
def test_reservations_are_measured_while_the_greedy_caller_is_served(monkeypatch):
    monkeypatch.setattr(compare_fairness, "RESERVATIONS", 3)
    monkeypatch.setattr(compare_fairness, "POINTS", 100)
    (row,) = compare_fairness.run(Options(cases=["company"])).rows
    assert 0 < row["p50 ms"] <= row["p99 ms"] <= row["longest ms"]
    assert row["its responses"].startswith("200: ")
