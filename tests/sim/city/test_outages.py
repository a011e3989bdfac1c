"""Chargers that are out of service by plan, or fail."""

from pathlib import Path
from statistics import fmean
from typing import Any

import pytest

from sim.audit import audit
from sim.fleet.fleet import Fleet
from sim.records.history import read_history
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import LoadedScenario, scenario_from_data

pytestmark = pytest.mark.slow

SATURDAY = {"start": "2026-05-09T08:00:00-03:00", "duration_s": 36_000, "drain_s": 3_600}
HOUR_S = 3_600


def scenario(*chargers: dict[str, Any], time: dict[str, Any] | None = None, **network: Any) -> LoadedScenario:
    site = {"name": "A", "chargers": list(chargers), "vehicles_per_h": 6}
    classes = [{"stay_s": 1_200, "overstay_share": 0, "patience_s": 0}]
    data = {
        "name": "x",
        "time": time or SATURDAY,
        "network": {"sites": [site]} | network,
        "fleet": {"classes": classes},
    }
    return scenario_from_data(data, "x")


def test_as_many_chargers_are_out_of_service_as_planned() -> None:
    planned = {"10:00-14:00": 1, "12:00-13:00": 3}
    found = Fleet(scenario({"count": 2}, {"count": 4, "out_of_service": planned}).scenario).outages
    assert [(each.point_id, each.from_s / HOUR_S, each.until_s / HOUR_S) for each in found] == [
        ("server1.a-3", 2, 6), ("server1.a-4", 4, 5), ("server1.a-5", 4, 5),
    ]  # fmt: skip


def test_chargers_fail_as_often_as_the_scenario_says() -> None:
    """At sites and elsewhere; repairs take their time."""
    kind = {"mtbf_h": 10, "repair_h": {"exponential": 2}}
    week = SATURDAY | {"duration_s": 7 * 86_400}
    loaded = scenario({"count": 60} | kind, {"count": 3}, time=week, points_per_node=60, kinds=[kind])
    found = Fleet(loaded.scenario).outages
    assert len({each.point_id for each in found}) == 120
    assert len(found) == pytest.approx(120 * 168 / 12, rel=0.1)
    assert fmean(each.until_s - each.from_s for each in found) == pytest.approx(2 * HOUR_S, rel=0.1)


@pytest.mark.parametrize("world", [VirtualRun, ModelRun])
def test_nobody_begins_to_charge_at_a_charger_that_is_out_of_service(
    tmp_path: Path, world: type[VirtualRun | ModelRun]
) -> None:
    """And the audit finds the requests of drivers and operator in order."""
    run = RunFolder(tmp_path)
    chargers = {"count": 2, "out_of_service": {"10:00-14:00": 2}}, {"mtbf_h": 1, "repair_h": 1, "connector": "CCS2"}
    world(scenario(*chargers), run, "test", lambda _: None).play()
    begun = [line for line in read_history(run.history) if line["f"] == "start" and line["type"] == "ok"]
    hours = [line["time_ns"] / 1e9 / HOUR_S for line in begun if line["point"] != "server1.a-3"]
    assert len(hours) > 5
    assert not [hour for hour in hours if 2 < hour < 6]
    assert str(audit(tmp_path).verdict) in ("PASS", "NO DATA")


def test_who_waits_is_called_when_the_charger_is_back(tmp_path: Path) -> None:
    """At once, not with the next search."""
    run = RunFolder(tmp_path)
    loaded = scenario({"out_of_service": {"08:00-10:00": 1}})
    patient = [{"stay_s": 600, "overstay_share": 0, "patience_s": 36_000}]
    ModelRun(
        scenario_from_data(loaded.resolved | {"fleet": {"classes": patient}}, "x"), run, "t", lambda _: None
    ).play()
    first = next(line for line in read_history(run.history) if line["f"] == "start" and line["type"] == "ok")
    assert first["time_ns"] / 1e9 == pytest.approx(2 * HOUR_S)
