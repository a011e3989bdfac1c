"""Stations that share a connection in a virtual run: what their meters log, and what the audit makes of it."""

from pathlib import Path

import orjson
import pytest

from sim.audit import audit
from sim.audit.verdicts import Verdict
from sim.records.power_log import read_power_log
from sim.runs.real_time_run import RealTimeRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.scenario.schedules.swarm import swarm

SCENARIO = Path("scenarios/power_exploration.yaml")
_QUIET = "network.stations.quirks=[]", "network.power.reserved_w=0", "time.duration_s=2400"
_TOLD = "virtual.meter_values_per_hour=30", "virtual.grid_limits_per_hour=4", "network.stations.clock_skew_s=-40"


def _play(folder: Path, *settings: str) -> tuple[RunFolder, int]:
    run = RunFolder(folder)
    result = VirtualRun(load_scenario(SCENARIO, settings), run, "test", lambda _: None).play()
    return run, result.figures["shared_wh"]


@pytest.mark.long
def test_the_site_uses_its_connection_and_the_log_agrees_with_the_meters(tmp_path: Path) -> None:
    run, shared_wh = _play(tmp_path, *_QUIET)
    assert audit(tmp_path).promises["P13"].verdict is Verdict.PASS
    assert shared_wh > 0.4 * 34_500 * 2_400 / 3_600
    charges = [each for each in read_power_log(run.power) if each["type"] == "charge" and each["site"] == "network"]
    transactions = [
        each for station in orjson.loads(run.stations.read_bytes())["stations"] for each in station["transactions"]
    ]
    logged_wh = sum(segment[4] for charge in charges for segment in charge["segments"])
    assert logged_wh == pytest.approx(shared_wh, abs=len(transactions))
    assert {charge["phases"] for charge in charges} == {1, 3}

    run.power.write_bytes(run.power.read_bytes().replace(b'"limit_a":50', b'"limit_a":25'))
    assert {each.check for each in audit(tmp_path).promises["P13"].violations} == {"overload", "overload-lasts"}


@pytest.mark.long
def test_limits_of_a_meter_and_a_grid_operator_hold_with_slow_clocks(tmp_path: Path) -> None:
    run, shared_wh = _play(tmp_path, *_QUIET, *_TOLD)
    assert {"meter", "grid_limit", "reachable"} <= {each["type"] for each in read_power_log(run.power)}
    assert (audit(tmp_path).promises["P13"].verdict, shared_wh > 0) == (Verdict.PASS, True)


def test_seeds_have_fixed_and_changing_limits() -> None:
    data = load_scenario(SCENARIO).resolved
    drawn = [swarm(data, seed) for seed in range(1, 21)]
    for key in ("schedule", "reserved_w"):
        assert {key in each["network"]["power"] for each in drawn} == {True, False}
    for key in ("meter_values_per_hour", "grid_limits_per_hour"):
        assert {each["virtual"][key] > 0 for each in drawn} == {True, False}


@pytest.mark.parametrize(("scale", "is_warned"), [(1, False), (30, True)])
def test_a_fast_local_run_says_that_its_stations_get_too_little(tmp_path: Path, scale: int, is_warned: bool) -> None:
    run = RealTimeRun(load_scenario(SCENARIO, [f"time.scale={scale}"]), RunFolder(tmp_path), "test", lambda _: None)
    assert any("sites deliver too little" in each for each in run.warnings) is is_warned
