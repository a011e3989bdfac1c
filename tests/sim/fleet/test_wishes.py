"""What drivers want: an amount of energy, a state of charge, the vehicle at a time of the day, a connector."""

from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.point import Connector
from sim.fleet.fleet import Fleet
from sim.fleet.plan import Plan
from sim.records.history import read_history
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.scenario.load import scenario_from_data
from sim.scenario.schema import Scenario

EVENING = {"start": "2026-05-09T17:00:00-03:00", "duration_s": 10_800, "drain_s": 86_400}
DEPOT = {"name": "Depot", "chargers": 40, "vehicles_per_h": 10}
PUNCTUAL = {"overstay_share": 0, "patience_s": 3_600}


def scenario(kind: dict[str, Any], **more: Any) -> Scenario:
    data = {"name": "wishes", "time": EVENING, "network": {"sites": [DEPOT]}, "fleet": {"classes": [PUNCTUAL | kind]}}
    return scenario_from_data(data | more, "wishes").scenario


def plans_of(kind: dict[str, Any], **more: Any) -> list[Plan]:
    plans = list(Fleet(scenario(kind, **more))._plans())
    assert len(plans) > 15
    return plans


def lines_of(folder: Path, kind: dict[str, Any], **more: Any) -> list[dict[str, Any]]:
    """Play the scenario without nodes; return its history."""
    run = RunFolder(folder)
    data = scenario(kind, **more).model_dump(mode="json", by_alias=True, exclude_none=True)
    ModelRun(scenario_from_data(data, "wishes"), run, "test", lambda _: None).play()
    return list(read_history(run.history))


def test_who_needs_the_vehicle_at_six_stays_until_then(tmp_path: Path) -> None:
    """Although it is full earlier: nobody comes at night to unplug it."""
    stops = [line for line in lines_of(tmp_path, {"ready_by": "06:00"}) if line["f"] == "stop" and "civil_ms" in line]
    start_ms = scenario({}).time.start.timestamp() * 1000
    assert len(stops) > 15
    assert {round((line["civil_ms"] - start_ms) / 3_600_000, 2) for line in stops} == {13}


def test_who_waited_still_leaves_at_that_time() -> None:
    plan = plans_of({"ready_by": "06:00"})[0]
    assert plan.end_of_stay_s(plan.arrival_s) == plan.end_of_stay_s(plan.arrival_s + 3_000) == plan.leaves_s
    assert plan.leaves_s == pytest.approx(timedelta(hours=13).total_seconds())
    assert plan.end_of_stay_s(plan.leaves_s) > plan.leaves_s


def test_a_driver_can_want_a_state_of_charge_or_an_amount_of_energy() -> None:
    plans = plans_of({"wanted_soc": 0.6, "battery": {"soc_at_arrival": {"uniform": [0, 1]}}})
    assert all(plan.wanted_wh == pytest.approx(plan.capacity_wh * (0.6 - plan.soc)) for plan in plans)
    assert max(plan.soc for plan in plans) == pytest.approx(0.55)
    assert {plan.wanted_wh for plan in plans_of({"wanted_wh": 20_000})} == {20_000}
    both = plans_of({"wanted_wh": 20_000, "wanted_soc": 0.6})
    assert min(plan.wanted_wh for plan in both) < 20_000 == max(plan.wanted_wh for plan in both)


def test_wishes_change_nothing_else() -> None:
    """A comparison of two wishes has the same vehicles."""
    plain = plans_of({})
    wanting = plans_of({"wanted_wh": 20_000, "priority": 1})
    for one, other in zip(plain, wanting, strict=True):
        assert (one.arrival_s, one.stay_s, one.capacity_wh, one.soc) == (
            other.arrival_s, other.stay_s, other.capacity_wh, other.soc,
        )  # fmt: skip


def test_a_stated_stay_lasts_to_its_end(tmp_path: Path) -> None:
    """A customer who shops for an hour blocks the charger for an hour."""
    stay = {"stay_s": 3_600, "wanted_wh": 1_000}
    for leaves, busy_s in ((True, (150, 600)), (False, (3_599, 3_601))):
        lines = lines_of(tmp_path / str(leaves), stay | {"leaves_when_full": leaves})
        begun = {line["vehicle"]: line["time_ns"] for line in lines if line["f"] == "start" and line["type"] == "ok"}
        lasted_s = [
            (line["time_ns"] - begun[line["vehicle"]]) / 1e9
            for line in lines
            if line["f"] == "stop" and line["type"] == "ok"
        ]
        assert lasted_s
        assert all(busy_s[0] <= each <= busy_s[1] for each in lasted_s)


@pytest.mark.parametrize("reserves", [False, True])
def test_vehicles_use_only_connectors_that_fit(tmp_path: Path, reserves: bool) -> None:
    """At sites, and at points scattered over a city."""
    mixed = [{"count": 8}, {"count": 8, "connector": "CCS2", "max_power_w": 50_000}]
    kinds = [{"connector": "Type 2"}, {"connector": "CCS2"}, {"connector": "CHAdeMO"}]
    kind = {"connectors": ["CCS2"], "walk_up_share": 0 if reserves else 1}
    for name, network, fleet in (
        ("site", {"sites": [DEPOT | {"chargers": mixed}]}, {}),
        ("city", {"nodes": 1, "kinds": kinds}, {"vehicles": 40}),
    ):
        played = lines_of(
            tmp_path / name, kind, network=network, fleet=fleet | {"classes": [PUNCTUAL | kind]}
        )  # fmt: skip
        used = {line["point"] for line in played if line["f"] in ("reserve", "start")}
        data = {"name": "x", "time": EVENING, "network": network, "fleet": fleet}
        points = Fleet(scenario_from_data(data, "x").scenario).city.by_id
        assert {points[each].connector for each in used} == {Connector.IEC_62196_T2_COMBO}


def test_who_can_use_both_takes_the_quicker_charger(tmp_path: Path) -> None:
    """With alternating current the vehicle's own charger is the limit."""
    mixed = [{"count": 20, "max_power_w": 43_000}, {"count": 20, "connector": "CCS2", "max_power_w": 30_000}]
    kind = {"battery": {"max_ac_power_w": 11_000, "max_power_w": 100_000}, "walk_up_share": 1}
    lines = lines_of(tmp_path, kind, network={"sites": [DEPOT | {"chargers": mixed}]})
    used = {int(line["point"].rpartition("-")[2]) for line in lines if line["f"] == "start"}
    assert min(used) > 20


def test_a_class_that_fits_no_charger_gets_a_warning() -> None:
    city = Fleet(scenario({"connectors": ["CHAdeMO"]})).city
    assert city.warnings == ["Depot has no charger that fits the class car (CHADEMO)"]
