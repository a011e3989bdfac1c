"""Exploration that runs every seed twice."""

import pytest

from sim.studies.explore.exploration import Plan, explore_twice
from tests.sim.studies.explore.scenarios import TINY

pytestmark = pytest.mark.system


@pytest.mark.nightly
def test_runs_do_not_depend_on_the_hash_seed() -> None:
    """With faults, limits and shuffling that each seed draws."""
    playings = list(explore_twice(Plan(TINY, range(1, 7)), 1, None, None))
    assert sorted((played.round, played.outcome.seed) for played in playings) == [
        (again, seed) for again in (0, 1) for seed in range(1, 7)
    ]
    assert all(played.same for played in playings)
    assert len({played.outcome.trace_hash for played in playings}) == 6
