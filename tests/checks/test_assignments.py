"""The check of ``make check`` for one assignment per line."""

import pytest

from tests.checks.assignments import packed_lines


@pytest.mark.parametrize("line", ["a, b = x, y", "self.a, b = 1, f(a)", "old, self.items = self.items, []"])
def test_an_assignment_of_several_values_is_found(line):
    assert list(packed_lines(f"def f():\n    {line}")) == [2]


@pytest.mark.parametrize("line", ["a, b = b, a", "x[0], x[1] = x[1], x[0]", "a, b = pair", "a, *b = x, *y", "a = x, y"])
def test_swaps_and_unpacking_are_allowed(line):
    assert not list(packed_lines(line))
