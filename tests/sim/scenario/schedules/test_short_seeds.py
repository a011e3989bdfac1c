"""The settings that short seeds draw, and a sample of the seeds of ``core_exploration``."""

import json
from collections import Counter
from pathlib import Path
from typing import get_args

import pytest

from sim.scenario.faults import Moment
from sim.scenario.load import load_scenario
from sim.scenario.random_faults import AimedKind
from sim.scenario.schedules.drawn_limits import TINY, TINY_IN_SHORT_SEEDS
from sim.scenario.schedules.swarm import swarm
from sim.scenario.schema import Scenario
from sim.studies.explore.exploration import Plan, explore_seeds, explore_twice
from sim.studies.explore.workers import Interpreter, Workers


def core(*changes):
    return load_scenario(Path("core_exploration"), changes).resolved


@pytest.mark.slow
def test_the_seeds_aim_every_kind_of_fault_at_every_moment_and_draw_every_limit():
    data = core()
    seeds = [Scenario.model_validate_json(json.dumps(swarm(data, seed))) for seed in range(1, 151)]
    aimed = [fault for seed in seeds for fault in seed.faults if fault.aim is not None]
    assert {"stop" if getattr(fault, "graceful", False) else fault.kind for fault in aimed} == set(get_args(AimedKind))
    assert {fault.moment for fault in aimed} == set(get_args(Moment))
    limits = Counter(name for seed in seeds for name in seed.virtual.limits)
    assert limits.keys() == {*TINY, *TINY_IN_SHORT_SEEDS, "small_network_nodes"}
    assert max(limits.values()) < 100
    assert any(fault.kind == "restore" for seed in seeds for fault in seed.faults)


def test_the_settings_of_the_scenario_are_kept():
    data = core("network.strategy=optimistic", "virtual.limits.trips_max=7", "random_faults.aimed.moments=[timer]")
    for seed in range(1, 6):
        drawn = swarm(data, seed)
        assert drawn["network"]["strategy"] == "optimistic"
        assert drawn["virtual"]["limits"]["trips_max"] == 7
        assert {fault.get("moment") for fault in drawn["faults"]} <= {"timer", None}


@pytest.mark.long
@pytest.mark.system
@pytest.mark.nightly_except("1")
@pytest.mark.parametrize("first", [1, 11, 21, 31])
def test_a_sample_of_seeds_breaks_nothing(first):
    with Workers(1, Interpreter()) as workers:
        outcomes = list(explore_seeds(Plan(core(), range(first, first + 10), keep_going=True), workers))
    assert [outcome.first_failure for outcome in outcomes if outcome.failed] == []
    assert sum(outcome.figures.get("aimed", 0) for outcome in outcomes) > 15


@pytest.mark.long
@pytest.mark.system
@pytest.mark.nightly
def test_seeds_with_aimed_faults_repeat():
    playings = list(explore_twice(Plan(core(), range(1, 4)), 1, None, None))
    assert [playing.same for playing in playings] == [True] * 6
