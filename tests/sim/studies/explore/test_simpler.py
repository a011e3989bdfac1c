"""Simplified scenarios: one part is left out, the rest unchanged."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from nodes.util.documents import check
from sim.engine.randomness import Randomness
from sim.fleet.arrivals import arrival_times
from sim.scenario.schema import Scenario
from sim.studies.explore import simplify
from tests.sim.studies.explore.scenarios import FAULTS, TINY

DRAWN: dict[str, Any] = TINY | {
    "faults": FAULTS,
    "random_faults": {"crash": {"per_hour": 2}},
    "virtual": {
        "shuffle": True,
        "latency_ms": {"lognormal": [5, 1]},
        "settle_s": 60,
        "limits": {"keys_known": 100, "mailbox_capacity": 2},
        "buggify": ["mailbox.full"],
    },
}


def scenario_of(data: dict[str, Any]) -> Scenario:
    scenario = check(Scenario, data)
    assert isinstance(scenario, Scenario), scenario
    return scenario


def test_settings_left_out_get_the_simplest_value() -> None:
    """Constant latency, no shuffling, default limits. ``settle_s`` is kept."""
    plain = simplify.with_settings(DRAWN, [])
    assert simplify.settings_of(plain) == []
    assert plain["virtual"]["settle_s"] == 60
    assert plain["virtual"]["limits"] == {}


def test_single_settings_can_be_kept() -> None:
    """Also single members of the limits. Unset ones stay unset."""
    kept = ["latency_ms", "limits.keys_known", "buggify.mailbox.full", "fsync_ms"]
    some = simplify.with_settings(DRAWN, kept)
    assert sorted(simplify.settings_of(some)) == sorted(kept)
    assert some["virtual"]["latency_ms"] == {"lognormal": [5, 1]}
    assert some["virtual"]["limits"] == {"keys_known": 100}
    assert "fsync_ms" not in some["virtual"]
    assert simplify.with_settings(DRAWN, simplify.settings_of(DRAWN)) == DRAWN


def test_faults_left_out_are_gone_those_at_random_too() -> None:
    """No further faults may be drawn."""
    fewer = simplify.with_faults(DRAWN, FAULTS[1:2])
    assert (simplify.faults_of(fewer), "random_faults" in fewer) == (FAULTS[1:2], False)
    scenario_of(fewer)


def test_all_vehicles_take_part_unless_some_are_named() -> None:
    """Also if the scenario has no fleet."""
    assert simplify.vehicles_of(TINY) == list(range(12))
    assert simplify.vehicles_of({"name": "x"}) == list(range(100))
    assert simplify.vehicles_of(simplify.with_vehicles(TINY, [4, 7])) == [4, 7]


def test_the_vehicles_of_sites_take_part_too() -> None:
    """Their number is drawn. They come by the clock, whenever the run ends."""
    site = {"name": "A", "chargers": 1, "vehicles_per_h": 500}
    data = {"name": "x", "time": {"duration_s": 3_600}, "network": {"sites": [site]}}
    assert 400 < len(simplify.vehicles_of(data)) < 600
    assert len(simplify.vehicles_of(simplify.with_vehicles(data, [3, 300]))) == 2
    assert not simplify.can_end_earlier(data)
    assert simplify.can_end_earlier(TINY)


@pytest.mark.slow
@given(
    st.integers(0, 50),
    st.lists(st.floats(2, 580), min_size=1, max_size=2),
    st.lists(st.tuples(st.integers(1, 599), st.floats(0, 5)), max_size=3, unique_by=lambda step: step[0]),
)
def test_an_earlier_end_keeps_the_arrivals_before_it(
    seed: int, ends_s: list[float], steps: list[tuple[int, float]]
) -> None:
    """Otherwise the failure would disappear. Also for two cuts and any arrival rates."""
    arrivals = [{"from_s": 0, "weight": 1}, *({"from_s": at, "weight": weight} for at, weight in sorted(steps))]
    data = TINY | {"fleet": {"vehicles": 40, "arrivals": arrivals}}
    before = _arrivals(data, seed)
    for end_s in sorted(ends_s, reverse=True):
        data = simplify.with_end(data, end_s)
    after = _arrivals(data, seed)
    end_s = min(ends_s)
    assert len(after) == 40
    for vehicle, time_s in before.items():
        if time_s < end_s - 1e-6:
            assert abs(after[vehicle] - time_s) < 1e-6
        else:
            assert after[vehicle] >= end_s - 1e-6


def _arrivals(data: dict[str, Any], seed: int) -> dict[int, float]:
    scenario = scenario_of(data)
    times = arrival_times(scenario.fleet, scenario.time.duration_s, Randomness(seed))
    return {vehicle: time_s for time_s, vehicle in times}


def test_an_earlier_end_leaves_out_and_cuts_faults() -> None:
    """Faults end with the arrivals."""
    ended = simplify.with_end(TINY | {"faults": FAULTS}, 100)
    assert [(fault["at_s"], fault["for_s"]) for fault in ended["faults"]] == [(60, 10), (90, 11)]
    assert ended["time"]["duration_s"] == 101
    scenario_of(ended)


def test_what_happens_to_charging_stations_is_left_out_one_by_one() -> None:
    """Their number stays."""
    stations = {"per_node": 2, "breaks_per_hour": 6, "offline_per_hour": 0, "restarts_per_hour": 1}
    data = {"network": {"nodes": 1, "stations": stations}}
    faults = [name for name in simplify.settings_of(data) if name.startswith("stations.")]
    assert faults == ["stations.breaks_per_hour", "stations.restarts_per_hour"]
    kept = simplify.with_settings(data, faults[:1])["network"]
    assert kept == {"nodes": 1, "stations": stations | {"restarts_per_hour": 0}}


def test_quirks_of_stations_are_left_out_one_by_one() -> None:
    """So that a shrunk scenario names those that matter."""
    data = {"network": {"nodes": 1, "stations": {"per_node": 1, "quirks": ["no-stop", "id-max"]}}}
    assert simplify.settings_of(data)[-2:] == ["quirks.no-stop", "quirks.id-max"]
    assert simplify.with_settings(data, ["quirks.id-max"])["network"]["stations"]["quirks"] == ["id-max"]
