"""Shrinking, with plain functions in place of runs."""

from collections.abc import Callable, Sequence

from sim.records.history import Json
from sim.studies.explore import simplify
from sim.studies.explore.shrink import OutOfTries, Shrinker
from tests.sim.studies.explore.scenarios import FAULTS, TINY

LARGE: Json = simplify.with_faults(TINY, FAULTS) | {"fleet": TINY["fleet"] | {"vehicles": 120}}


class Oracle:
    """Fails if a condition holds, and records the scenarios that it got."""

    def __init__(self, fails: Callable[[Json], bool]) -> None:
        self._fails = fails
        self.asked: list[Json] = []

    def __call__(self, candidates: Sequence[Json]) -> int | None:
        for place, data in enumerate(candidates):
            self.asked.append(data)
            if self._fails(data):
                return place
        return None


def needs(vehicles: set[int], fault: str | None, end_s: float) -> Callable[[Json], bool]:
    """Return a condition that needs these vehicles, a fault of that kind, shuffling and so many seconds."""

    def fails(data: Json) -> bool:
        kinds = [each["kind"] for each in simplify.faults_of(data)]
        return (
            vehicles <= set(simplify.vehicles_of(data))
            and (fault is None or fault in kinds)
            and "shuffle" in simplify.settings_of(data)
            and data["time"]["duration_s"] >= end_s
        )

    return fails


def test_only_what_the_failure_needs_is_left() -> None:
    """Two of 120 vehicles, one of 3 faults, one setting, and the time until the failure."""
    oracle = Oracle(needs({17, 90}, "crash", 200))
    shrinker = Shrinker(LARGE, oracle)
    smallest = shrinker.shrink()
    assert simplify.vehicles_of(smallest) == [17, 90]
    assert [fault["kind"] for fault in simplify.faults_of(smallest)] == ["crash"]
    assert simplify.settings_of(smallest) == ["shuffle"]
    assert 200 <= smallest["time"]["duration_s"] < 230
    assert smallest["time"]["drain_s"] == 0
    assert shrinker.tries == len(oracle.asked) < 120


def test_nothing_is_tried_twice() -> None:
    """Each try is a run."""
    oracle = Oracle(needs({3}, None, 0))
    Shrinker(LARGE, oracle).shrink(lambda: [[3], [3, 4]])
    asked = [repr(data) for data in oracle.asked]
    assert len(set(asked)) == len(asked)
    assert repr(LARGE) not in asked


def test_suspects_are_tried_first_and_cost_little_if_innocent() -> None:
    """The vehicles in a violation's evidence usually suffice."""
    oracle = Oracle(needs({5, 6}, None, 0))
    Shrinker(LARGE, oracle).shrink(lambda: [[6, 5]])
    assert [5, 6] in [simplify.vehicles_of(data) for data in oracle.asked[: len(simplify.coarse_candidates(LARGE)) + 1]]
    innocent = Shrinker(LARGE, Oracle(needs({5, 6}, None, 0)))
    assert simplify.vehicles_of(innocent.shrink(lambda: [[1], [2, 3]])) == [5, 6]


def test_the_number_of_tries_is_limited() -> None:
    """The result is the smallest scenario that failed until then."""
    fails = needs({17, 90}, "crash", 200)
    for tries_max in (0, 1, 5, 20):
        oracle = Oracle(fails)
        shrinker = Shrinker(LARGE, oracle, tries_max)
        assert fails(shrinker.shrink())
        assert len(oracle.asked) == shrinker.tries <= tries_max


def test_the_oracle_may_end_the_shrinking() -> None:
    """It raises ``OutOfTries`` at its deadline."""

    def impatient(_: Sequence[Json]) -> int | None:
        raise OutOfTries

    assert Shrinker(LARGE, impatient).shrink() == LARGE


def test_a_failure_that_needs_everything_is_left_as_it_is() -> None:
    """Nothing smaller fails."""
    assert Shrinker(LARGE, Oracle(lambda _: False)).shrink(lambda: [[1]]) == LARGE
