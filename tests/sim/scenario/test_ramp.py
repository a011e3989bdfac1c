"""Ramps of the arrival rate."""

from collections import Counter
from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.engine.randomness import Randomness
from sim.fleet.arrivals import arrival_times
from sim.scenario.load import load_scenario
from sim.scenario.schema import Scenario


def with_ramp(duration_s: float, *points: tuple[float, float]) -> Scenario:
    ramp = ", ".join(f"{{at_s: {at_s}, rate_per_s: {rate}}}" for at_s, rate in points)
    return load_scenario(Path("short_visits"), [f"time.duration_s={duration_s}", f"fleet.ramp=[{ramp}]"]).scenario


@pytest.mark.parametrize(
    ("duration_s", "points", "vehicles"),
    [
        (10, [(0, 0), (10, 1_000)], 5_000),
        (5, [(0, 0), (10, 1_000)], 1_250),
        (30, [(10, 2), (20, 4)], 20 + 30 + 40),
        (20, [(0, 1), (10, 1), (10, 7)], 10 + 70),
        (4, [(9, 3)], 12),
    ],
)
def test_a_ramp_brings_the_area_below_it(duration_s: float, points: list[tuple[float, float]], vehicles: float) -> None:
    assert with_ramp(duration_s, *points).fleet.mean_vehicles(duration_s) == pytest.approx(vehicles)


def test_arrivals_follow_the_ramp() -> None:
    scenario = with_ramp(4, (0, 0), (2, 2_000), (3, 2_000), (3, 0))
    arrivals = arrival_times(scenario.fleet, 4, Randomness(1), scenario.arrival_steps)
    by_second = Counter(int(at_s) for at_s, _ in arrivals)
    assert [by_second[second] for second in range(4)] == pytest.approx([500, 1_500, 2_000, 0], rel=0.12)


def test_a_constant_rate_may_be_thousands_a_second() -> None:
    scenario = load_scenario(Path("short_visits"), ["fleet.rate_per_h=18000000"]).scenario
    assert scenario.fleet.mean_vehicles(1) == 5_000


@pytest.mark.parametrize(
    ("points", "words"),
    [
        ([(5, 1), (2, 1)], "expected points in rising order of at_s"),
        ([(0, 0), (100, 0), (200, 5)], "expected a rate_per_s above 0 before time.duration_s"),
        ([(0, 1_000_000)], "fleet.ramp: expected at most 10000000 vehicles"),
    ],
)
def test_a_wrong_ramp_is_refused(points: list[tuple[float, float]], words: str) -> None:
    with pytest.raises(DocumentError, match=words):
        with_ramp(60, *points)
