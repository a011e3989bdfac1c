"""A sample of the seeds of ``make explore``: no violations, and identical repetitions."""

from pathlib import Path

import pytest

from sim.scenario.load import load_scenario
from sim.studies.explore.exploration import Plan, explore_twice

pytestmark = pytest.mark.system

EXPLORATION = Path("scenarios/exploration.yaml")
THROUGH_API_SHARE = 0.25


@pytest.mark.long
@pytest.mark.nightly_except("1")
@pytest.mark.parametrize("seed", [1, 2])
def test_a_sample_of_seeds_breaks_nothing_and_repeats(seed: int) -> None:
    """Every seed runs in two processes with different hash seeds, a quarter of them through the HTTP API."""
    short = load_scenario(EXPLORATION, ["fleet.vehicles=30", "time.duration_s=1200"])
    plan = Plan(short.resolved, range(seed, seed + 1), through_api_share=THROUGH_API_SHARE)
    playings = list(explore_twice(plan, 1, None, None))
    assert [playing.outcome.first_failure for playing in playings if playing.outcome.failed] == []
    assert [playing.outcome.seed for playing in playings if not playing.same] == []
    assert [playing.outcome.seed for playing in playings] == [seed, seed]
