"""The scenario ``waiting_list`` against queueing theory: one random point, the site, and a place in line."""

from math import exp, factorial
from pathlib import Path

import pytest

from sim.measure.recording import read_recording
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from tests.sim.queueing.formulas import erlang_b

POINTS = 6
PER_HOUR = 2.5
STAY_H = 2.0
PATIENCE_H = 1.0
LOAD = PER_HOUR * STAY_H


def lost_with_patience():
    """Return the share that leaves unserved, of M/M/c with a fixed patience (Barrer, 1957)."""
    spare_per_h = POINTS / STAY_H - PER_HOUR
    one_free = LOAD ** (POINTS - 1) / factorial(POINTS - 1)
    without_wait = sum(LOAD**busy / factorial(busy) for busy in range(POINTS))
    waits_and_is_served = one_free * PER_HOUR * (1 - exp(-spare_per_h * PATIENCE_H)) / spare_per_h
    leaves = one_free * LOAD / POINTS * exp(-spare_per_h * PATIENCE_H)
    return leaves / (without_wait + waits_and_is_served + leaves)


SERVED = {"point": 1 - erlang_b(1, LOAD / POINTS), "site": 1 - erlang_b(POINTS, LOAD), "line": 1 - lost_with_patience()}


def test_the_formulas_give_the_documented_values():
    assert {name: round(100 * share, 1) for name, share in SERVED.items()} == {
        "point": 54.5,
        "site": 80.8,
        "line": 91.6,
    }


@pytest.mark.long
@pytest.mark.nightly_except("line")
@pytest.mark.parametrize("asks_for", SERVED)
@pytest.mark.parametrize(
    ("vehicles", "tolerance"),
    [(600, 0.05), pytest.param(20_000, 0.015, marks=[pytest.mark.nightly, pytest.mark.timeout(3_600)])],
)
def test_as_many_are_served_as_theory_says(tmp_path, asks_for, vehicles, tolerance):
    changes = [f"fleet.classes.0.asks_for={asks_for}", f"time.duration_s={round(vehicles / PER_HOUR * 3_600)}"]
    folder = RunFolder(tmp_path / "run")
    VirtualRun(load_scenario(Path("waiting_list"), changes), folder, "test", lambda _: None).play()
    (drivers,) = read_recording(folder.path / "history.jsonl").vehicle_outcomes.by_class()
    assert drivers.fates["served"] / sum(drivers.fates.values()) == pytest.approx(SERVED[asks_for], abs=tolerance)
