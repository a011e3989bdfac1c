"""Draws by popularity have the same distribution for any number of points."""

from collections import Counter
from random import Random

import pytest

from sim.city.popularity import PointGroup, choose

DRAWS = 4_000


def zipf(points: int, exponent: float = 1.5) -> dict[str, float]:
    return {f"p{rank}": rank**-exponent for rank in range(points, 0, -1)}


@pytest.mark.parametrize("points", [5, 60, 300])
@pytest.mark.parametrize("is_group", [False, True])
@pytest.mark.slow
def test_each_choice_follows_the_weights_of_the_points_that_are_left(points: int, is_group: bool) -> None:
    weights = zipf(points)
    rng = Random(points)
    ids = list(weights)
    total = sum(weights.values())
    group = PointGroup(weights, ids)
    pairs = Counter(tuple(group.choose(2, rng) if is_group else choose(weights, ids, 2, rng)) for _ in range(DRAWS))
    assert all(first != second for first, second in pairs)
    for first, second in (("p1", "p2"), ("p2", "p1"), ("p1", "p3")):
        expected = DRAWS * weights[first] / total * weights[second] / (total - weights[first])
        assert pairs[first, second] == pytest.approx(expected, abs=4 * expected**0.5)


@pytest.mark.parametrize("points", [5, 300])
def test_a_group_leaves_out_a_point_that_has_nearly_all_the_weight(points: int) -> None:
    weights = zipf(points, exponent=40)
    assert PointGroup(weights, list(weights)).choose(3, Random(1), without=["p1"]) == ["p2", "p3", "p4"]


def test_a_group_returns_no_more_points_than_it_has() -> None:
    assert sorted(PointGroup(zipf(2), ["p1", "p2"]).choose(3, Random(1))) == ["p1", "p2"]
    assert PointGroup({}, []).choose(1, Random(1)) == []


def test_a_draw_from_a_large_group_does_not_go_through_its_points() -> None:
    class Counting(Random):
        calls = 0

        def random(self) -> float:
            self.calls += 1
            return super().random()

    weights = zipf(10_000, exponent=1)
    rng = Counting(1)
    assert len(PointGroup(weights, list(weights)).choose(2, rng, without=["p1"])) == 2
    assert rng.calls < 10
