"""Durations with units: in files, after ``--set``, in sweeps, and in the editor's schema."""

import jsonschema_rs
import pytest

from nodes.util.documents import parse_document
from sim.scenario.durations import unit_of_key, with_plain_durations
from sim.scenario.keys.json_schema import scenario_json_schema
from sim.scenario.keys.listing import sections
from sim.scenario.load import load_scenario, load_sweep, scenario_from_data
from sim.studies.experiments.grid import read_axis
from tests.sim.scenario.scenario_files import SMALLEST, refusal_of, write

WITH_UNITS = """
name: same
time: {duration_s: 1h30m}
network: {terms: {no_show_s: 5m}, kinds: [{mtbf_h: 7d}]}
fleet: {classes: [{stay_s: {lognormal: [10m, 0.5], at_most: 2h}, lead_s: 90s}]}
faults: [{kind: clock_jump, node: server1, at_s: 1m, by_s: -5min}]
client: {timeout_ms: 2.5s}
"""
WITH_NUMBERS = """
name: same
time: {duration_s: 5400}
network: {terms: {no_show_s: 300}, kinds: [{mtbf_h: 168}]}
fleet: {classes: [{stay_s: {lognormal: [600, 0.5], at_most: 7200}, lead_s: 90}]}
faults: [{kind: clock_jump, node: server1, at_s: 60, by_s: -300}]
client: {timeout_ms: 2500}
"""


@pytest.mark.parametrize(
    ("key", "text", "number"),
    [
        ("for_s", "10m", 600),
        ("for_s", "1h 30min", 5_400),
        ("for_s", "1.5 h", 5_400),
        ("for_s", "250ms", 0.25),
        ("for_s", "1m500ms", 60.5),
        ("fsync_ms", "100us", 0.1),
        ("repair_h", "30m", 0.5),
        ("after_min", "1h", 60),
        ("warm_up", "2h", 7_200),
    ],
)
def test_a_duration_is_converted_to_the_unit_of_its_key(key, text, number):
    assert with_plain_durations({key: text}) == {key: number}


@pytest.mark.parametrize("key", ["name", "rate_per_s", "rate_per_h", "per_s", "popularity_zipf_s", "look_radius_m"])
def test_keys_that_want_no_duration_keep_their_text(key):
    assert with_plain_durations({key: "10m"}) == {key: "10m"}


def test_every_key_with_a_unit_of_time_takes_durations():
    keys = [key for section in sections() for key in section.keys]
    assert [key.path for key in keys if key.unit in ("ms", "s", "h") and unit_of_key(key.path) != key.unit] == []


def test_durations_and_numbers_give_the_same_scenario_and_hash(tmp_path):
    with_units = load_scenario(write(tmp_path, WITH_UNITS))
    with_numbers = load_scenario(write(tmp_path, WITH_NUMBERS))
    assert (with_units.scenario, with_units.hash) == (with_numbers.scenario, with_numbers.hash)


def test_overrides_data_and_sweeps_take_durations(tmp_path):
    file = write(tmp_path, SMALLEST + "sweep: {set: {time.drain_s: [1m, 1h]}, warm_up: 5m}\n")
    assert load_scenario(file, ["time.duration_s=2h"]).scenario.time.duration_s == 7_200
    assert scenario_from_data({"name": "a", "time": {"duration_s": "2h"}}, "data").scenario.time.duration_s == 7_200
    assert (load_sweep(file).set, load_sweep(file).warm_up) == ({"time.drain_s": [60, 3_600]}, 300)
    assert read_axis("time.drain_s=1m,1h").values == [60, 3_600]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("client: {timeout_ms: 2m}", "3:22: client.timeout_ms: expected at most 60000, found 120000"),
        ("client: {timeout_ms: 1h3}", "3:22: client.timeout_ms: expected a whole number, found '1h3'"),
    ],
)
def test_a_bad_duration_is_refused_with_its_place(tmp_path, text, message):
    assert message in refusal_of(tmp_path, f"{SMALLEST}{text}\n")


def test_the_editors_schema_accepts_durations_only_where_the_loader_does():
    validator = jsonschema_rs.validator_for(scenario_json_schema())
    assert validator.is_valid(parse_document(WITH_UNITS, "text").data)
    assert not validator.is_valid({"time": {"duration_s": "soon"}})
    assert not validator.is_valid({"fleet": {"rate_per_h": "10m"}})
    assert not validator.is_valid({"fleet": {"classes": [{"wanted_wh": {"uniform": ["1m", "2m"]}}]}})
