"""Hints for the keys that users of other load generators try."""

from dataclasses import fields
from pathlib import Path

import pytest

from nodes.config import Limits
from sim.scenario.keys import hints as key_hints
from sim.scenario.keys.listing import all_paths
from sim.scenario.load import load_scenario
from tests.sim.scenario.scenario_files import refusal_of


@pytest.mark.parametrize(
    ("text", "hint"),
    [
        ("duration: 10m", "did you mean time.duration_s?"),
        ("run-time: 10m", "did you mean time.duration_s?"),
        ("servers: 2", "did you mean network.nodes?"),
        ("network: {servers: 2}", "did you mean network.nodes?"),
        ("limits: []", "did you mean slo?"),
        ("thresholds: {}", "did you mean slo?"),
        ("assertions: []", "did you mean slo?"),
        ("vus: 10", "did you mean fleet.users?"),
        ("fleet: {rate: 10}", "did you mean fleet.rate_per_s?"),
        ("fleet: {atOnceUsers: 10}", "did you mean fleet.crowds?"),
        ("stages: []", "is two points of fleet.ramp"),
        ("fleet: {ramp: [{at_s: 0, rate_per_s: 1, target: 9}]}", "is two points of fleet.ramp"),
        ("faults: [{kind: broker_crash, at_s: 1, duration: 9}]", "did you mean faults[].for_s?"),
        ("host: http://localhost", "did you mean the option --target URL?"),
        ("race: {adapter: a.py, server: []}", "did you mean 'servers'?"),
        ("faults: [{kind: kill, at_s: 1}]", "did you mean 'crash'?"),
        ("slo: [p99 < 5ms after 10s]", "write from instead of after"),
        ("descriptor: a", "did you mean 'description'?"),
        ("direction: a", "known keys: name, description, "),
    ],
)
def test_an_unknown_key_gets_the_key_that_was_meant(tmp_path, text, hint):
    assert hint in refusal_of(tmp_path, f"name: small\ntime: {{duration_s: 60}}\n{text}\n")


def test_every_hint_names_a_key_that_exists():
    paths = {*all_paths(), *(f"virtual.limits.{limit.name}" for limit in fields(Limits))}
    assert [path for path in key_hints._SYNONYMS if path not in paths] == ["the option --target URL"]


@pytest.mark.parametrize(("written", "per_h"), [("20/s", 72_000), ("1.5 / min", 90), ("12/d", 0.5), ("7/h", 7)])
def test_a_rate_may_have_a_unit(written, per_h):
    assert load_scenario(Path("stampede"), [f"fleet.rate_per_h={written}"]).scenario.fleet.rate_per_h == per_h


def test_the_default_class_can_be_set(tmp_path):
    (tmp_path / "a.yaml").write_text("name: a\ntime: {duration_s: 60}\n")
    [only] = load_scenario(tmp_path / "a.yaml", ["fleet.classes.0.no_show_share=0.3"]).scenario.fleet.classes
    assert only.no_show_share == 0.3
