"""The benchmark that compares this version with the last release."""

import pytest

from bench.laboratory import compare_release
from bench.result import Options


def test_nothing_is_compared_with_a_release_that_is_missing(monkeypatch):
    monkeypatch.setattr(compare_release, "RELEASE", "no-such-commit")
    result = compare_release.run(Options(rounds=1))
    assert (result.rows, "git has no commit" in result.notes[0]) == ([], True)


@pytest.mark.system
def test_a_start_is_measured_until_the_node_is_ready():
    _, measure_s = compare_release.CASES["start"]
    assert measure_s(compare_release.ROOT) > 0
