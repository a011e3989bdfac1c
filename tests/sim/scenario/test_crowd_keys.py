"""The keys of crowds stand under ``fleet``, and are also accepted under ``virtual``."""

import pytest

from sim.scenario.load import load_scenario, scenario_from_data
from sim.scenario.schedules.swarm import swarm
from sim.studies.experiments.grid import axes_of
from tests.sim.scenario.scenario_files import SMALLEST, write

SECTIONS = ("fleet", "virtual")


@pytest.mark.parametrize("earlier", SECTIONS)
@pytest.mark.parametrize("later", SECTIONS)
def test_the_later_value_counts_under_either_name(tmp_path, earlier, later):
    base = write(tmp_path, f"{SMALLEST}{earlier}: {{crowds_per_hour: 30, crowd_size: 4}}\n", "base.yaml")
    extending = write(tmp_path, f"extends: base.yaml\n{later}: {{crowd_size: 9}}\n")
    for loaded in (load_scenario(extending), load_scenario(base, [f"{later}.crowd_size=9"])):
        assert (loaded.scenario.crowds_per_hour, loaded.scenario.crowd_size) == (30, 9)
        assert list(loaded.warnings()) == []


def test_an_exploration_keeps_the_crowds_that_the_scenario_gives():
    data = {"name": "small", "time": {"duration_s": 60}, "fleet": {"crowds_per_hour": 77, "crowd_size": 3}}
    scenario = scenario_from_data(swarm(data, seed=1), "drawn").scenario
    assert (scenario.crowds_per_hour, scenario.crowd_size) == (77, 3)


def test_an_option_replaces_the_sweeps_setting_of_the_other_name():
    axes = axes_of({"fleet.crowd_size": [4, 8]}, ["virtual.crowd_size=16"])
    assert [(axis.path, axis.values) for axis in axes] == [("virtual.crowd_size", [16])]


@pytest.mark.parametrize(
    ("text", "warning"),
    [
        ("fleet: {crowds_per_hour: 9}\nvirtual: {crowds_per_hour: 1}", "virtual.crowds_per_hour is the same setting"),
        ("fleet: {crowd_size: 9}", "no random crowd comes; set fleet.crowds_per_hour"),
    ],
)
def test_a_key_of_crowds_without_effect_is_named(tmp_path, text, warning):
    [given] = load_scenario(write(tmp_path, f"{SMALLEST}{text}\n")).warnings()
    assert warning in given
