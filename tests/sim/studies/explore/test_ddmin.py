"""Delta debugging (ddmin), compared with the known minimal result."""

from collections.abc import Sequence

from hypothesis import given
from hypothesis import strategies as st

from sim.studies.explore.shrink import ddmin


class Counting:
    """A test function that fails if all of ``needed`` are there, and records its calls."""

    def __init__(self, needed: set[int]) -> None:
        self.needed = needed
        self.asked: list[list[int]] = []

    def __call__(self, candidates: Sequence[list[int]]) -> int | None:
        for place, candidate in enumerate(candidates):
            self.asked.append(candidate)
            if self.needed <= set(candidate):
                return place
        return None


@given(st.sets(st.integers(0, 60), max_size=5), st.integers(61, 80))
def test_only_the_needed_items_are_left(needed: set[int], size: int) -> None:
    """In their original order."""
    assert ddmin(range(size), Counting(needed)) == sorted(needed)


@given(st.lists(st.frozensets(st.integers(0, 15), min_size=1, max_size=4), min_size=1, max_size=4))
def test_the_result_is_1_minimal(causes: list[frozenset[int]]) -> None:
    """Also if there are several causes, and removing a part of one doesn't help."""

    def fails(candidate: Sequence[int]) -> bool:
        return any(cause <= set(candidate) for cause in causes)

    def first(candidates: Sequence[list[int]]) -> int | None:
        return next((place for place, each in enumerate(candidates) if fails(each)), None)

    left = ddmin(range(16), first)
    assert fails(left)
    assert not any(fails([item for item in left if item != out]) for out in left)


def test_the_empty_list_is_tried_first() -> None:
    """Most failures need no fault at all."""
    oracle = Counting(set())
    assert ddmin(range(1000), oracle) == []
    assert oracle.asked == [[]]
    assert ddmin([], oracle) == []


def test_one_of_a_thousand_is_found_in_few_tries() -> None:
    """Each try is a run."""
    oracle = Counting({617})
    ddmin(range(1000), oracle)
    assert len(oracle.asked) < 25
