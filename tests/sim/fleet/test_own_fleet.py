"""A site's own vehicles, departures by weekday and in a range, and recorded sessions at a site's chargers."""

from collections import Counter
from datetime import datetime, timedelta
from itertools import pairwise
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

import pytest

from nodes.util.documents import DocumentError
from sim.fleet.fleet import Fleet
from sim.fleet.plan import Plan
from sim.records.history import read_history
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import LoadedScenario, scenario_from_data
from sim.scenario.week import next_clock_time

LISBON = ZoneInfo("Europe/Lisbon")
MONDAY = datetime(2026, 3, 23, 12, tzinfo=LISBON)
"""Summer time begins on the following Sunday."""
VAN = {
    "name": "van",
    "ready_by": "06:00",
    "daily_wh": 30_000,
    "battery": {"capacity_wh": 50_000, "max_power_w": 11_000, "taper_from": 1},
}


def depot(days: float = 7, van: Any = None, chargers: Any = 3, classes: Any = None, **own: Any) -> LoadedScenario:
    site = {"name": "Depot", "chargers": chargers, "own_vehicles": {"count": 3, "returns": "Mo-Fr 16:00-19:00"} | own}
    time = {"start": MONDAY.isoformat(), "time_zone": "Europe/Lisbon", "duration_s": days * 86_400}
    fleet = {"classes": classes or [VAN | (van or {})], "meter_every_s": 14_400}
    return scenario_from_data({"name": "depot", "time": time, "network": {"sites": [site]}, "fleet": fleet}, "depot")


def plans_of(loaded: LoadedScenario) -> list[Plan]:
    return list(Fleet(loaded.scenario)._plans())


def clock(at_s: float | None) -> datetime:
    assert at_s is not None
    return datetime.fromtimestamp(round(MONDAY.timestamp() + at_s), LISBON)


def stop_outcomes_of(folder: Path, loaded: LoadedScenario, kind: Any = ModelRun) -> list[dict[str, Any]]:
    run = RunFolder(folder)
    kind(loaded, run, "test", lambda _: None).play()
    fates = sorted((line for line in read_history(run.history) if line["f"] == "fate"), key=lambda it: it["vehicle"])
    return [line["value"] | {"left_ms": line["civil_ms"]} for line in fates]


def test_each_vehicle_returns_once_on_each_working_day_with_its_own_battery() -> None:
    plans = plans_of(depot(van={"battery": {}}))
    assert [plan.vehicle for plan in plans] == list(range(15))
    assert Counter((plan.own, clock(plan.arrival_s).weekday()) for plan in plans) == {
        (f"Depot {number}", day): 1 for number in (1, 2, 3) for day in range(5)
    }
    assert {clock(plan.arrival_s).hour for plan in plans} == {16, 17, 18}
    assert len({(plan.own, plan.capacity_wh, plan.power_w) for plan in plans}) == 3
    assert len({plan.capacity_wh for plan in plans}) == 3


def test_one_more_vehicle_changes_no_other() -> None:
    def days(count: int) -> set[tuple[object, ...]]:
        plans = plans_of(depot(van={"daily_wh": {"uniform": [10_000, 40_000]}}, count=count))
        return {(plan.own, plan.arrival_s, plan.wanted_wh) for plan in plans}

    assert days(3) < days(4)


def test_classes_come_in_the_exact_proportion_of_their_shares() -> None:
    plans = plans_of(depot(1, classes=[VAN | {"share": 20}, VAN | {"name": "truck", "share": 5}], count=25))
    assert Counter(plan.class_name for plan in plans) == {"van": 20, "truck": 5}


def test_fridays_van_stays_until_monday_and_does_not_return_meanwhile(tmp_path: Path) -> None:
    """Clocks are put forward on that weekend."""
    fates = stop_outcomes_of(tmp_path, depot(van={"ready_by": "Mo-Fr 06:00"}, count=1, returns="17:00"))
    assert [fate["fate"] for fate in fates] == ["served"] * 5
    assert [(fate["left_ms"] - fate["decided_ms"]) / 3_600_000 for fate in fates] == [13, 13, 13, 13, 60]


def test_no_vehicle_returns_before_it_has_left() -> None:
    plans = plans_of(depot(30, van={"ready_by": "09:00-11:00"}, count=1, returns="10:00-14:00"))
    assert len(plans) > 25
    assert all(one.end_of_stay_s(one.arrival_s) <= other.arrival_s for one, other in pairwise(plans))
    assert {clock(plan.leaves_s).hour for plan in plans} <= {9, 10, 11}


@pytest.mark.slow
@pytest.mark.parametrize("kind", [ModelRun, VirtualRun])
def test_a_shortfall_is_wanted_again_until_the_battery_is_empty(tmp_path: Path, kind: Any) -> None:
    """Ten hours at 2 kW give 20 of the 30 kWh a day. The battery has 50."""
    fates = stop_outcomes_of(tmp_path, depot(4, chargers={"max_power_w": 2_000}, count=1, returns="20:00"), kind)
    assert [fate["energy_wh"] for fate in fates] == pytest.approx([20_000] * 4, abs=1)
    assert [fate["wanted_wh"] for fate in fates] == pytest.approx([30_000, 40_000, 50_000, 50_000], abs=3)
    assert ["daily_wh" in fate["limited_by"] for fate in fates][::3] == [False, True]


def test_own_vehicles_wait_for_a_charger_as_long_as_they_stay(tmp_path: Path) -> None:
    """Each takes three hours."""
    loaded = depot(1, {"leaves_when_full": True}, {"max_power_w": 10_000}, returns="18:00")
    fates = stop_outcomes_of(tmp_path, loaded)
    assert sorted(fate["waited_s"] for fate in fates) == [0, 10_800, 21_600]


def test_a_run_that_cuts_the_returns_of_a_day_is_warned_about() -> None:
    assert Fleet(depot().scenario).city.warnings == []
    [warning] = Fleet(depot(1.2).scenario).city.warnings
    assert "only a part of own_vehicles.returns on 2026-03-24" in warning


@pytest.mark.parametrize(
    ("times", "after", "share", "expected"),
    [
        ("06:00-07:00", "2026-03-23T17:00Z", 0.5, "2026-03-24T06:30Z"),
        ("23:00-01:00", "2026-03-24T00:10Z", 0.75, "2026-03-24T00:30Z"),
        ({"daily": "06:00", "Sa": "9 am"}, "2026-03-27T17:00Z", 0, "2026-03-28T09:00Z"),
        ("Mo 06:00", "2026-03-23T06:00Z", 0, "2026-03-30T05:00Z"),
        ("01:30", "2026-03-28T17:00Z", 0, "2026-03-29T01:30Z"),  # skipped: 02:30 of summer time
        ("01:30", "2026-10-25T01:10Z", 0, "2026-10-25T01:30Z"),  # for the second time
    ],
)
def test_the_next_departure(times: Any, after: str, share: float, expected: str) -> None:
    found = next_clock_time(times, datetime.fromisoformat(after), LISBON, share)
    assert found.timestamp() == datetime.fromisoformat(expected).timestamp()


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"returns": "Mo-Fr"}, "returns: expected a time such as 07:00"),
        ({"returns": "Mo-Fx 17:00"}, "there is no weekday 'fx'"),
        ({"returns": {"Mo-We": "17:00", "We-Fr": "18:00"}}, "overlap"),
        ({"returns": "Sa 17:00", "days": 2}, "no vehicle comes during the run"),
        ({"van": {"ready_by": "25:00"}}, "ready_by: expected a time from 00:00"),
        ({"van": {"daily_wh": 30}}, "daily_wh: "),
        ({"van": {"walk_up_share": 0.5}}, "walk_up_share: expected 1"),
    ],
)
def test_mistakes_are_named(changes: dict[str, Any], message: str) -> None:
    with pytest.raises(DocumentError, match=message):
        depot(**changes)


def garage(folder: Path, chargers: int, **replay: Any) -> LoadedScenario:
    """Three cars of 10 kWh each, at chargers of 10 kW."""
    rows = [("A", 0, 240), ("B", 60, 330), ("C", 120, 180)]
    lines = [f"{at},{MONDAY + timedelta(minutes=a)},{MONDAY + timedelta(minutes=b)},10" for at, a, b in rows]
    (folder / "s.csv").write_text("\n".join(["station,arrival,departure,energy_kwh", *lines]))
    data = {
        "name": "garage",
        "time": {"start": MONDAY.isoformat(), "duration_s": 86_400},
        "network": {"sites": [{"name": "Garage", "chargers": {"count": chargers, "max_power_w": 10_000}}]},
        "fleet": {"replay": {"path": str(folder / "s.csv"), "site": "Garage"} | replay},
    }
    return scenario_from_data(data, "garage")


@pytest.mark.parametrize(
    ("chargers", "replay", "waited_s", "kind"),
    [
        (3, {}, [0, 0, 0], ModelRun),
        (1, {}, [0, 10_800, None], ModelRun),
        (1, {}, [0, 10_800, None], VirtualRun),
        (1, {"patience_s": 600}, [0, None, None], ModelRun),
        (1, {"leaves_when_full": True}, [0, 0, 0], ModelRun),
    ],
)
def test_recorded_sessions_queue_for_a_sites_chargers(
    tmp_path: Path, chargers: int, replay: dict[str, Any], waited_s: list[int | None], kind: Any
) -> None:
    fates = stop_outcomes_of(tmp_path / "run", garage(tmp_path, chargers, **replay), kind)
    assert [fate.get("waited_s") for fate in fates] == pytest.approx(waited_s, abs=1)
    assert [fate.get("energy_wh", 0) for fate in fates] == pytest.approx(
        [0 if each is None else 10_000 for each in waited_s], abs=1
    )
    if waited_s[1]:
        assert fates[1]["left_ms"] - fates[1]["decided_ms"] == pytest.approx(270 * 60_000, abs=1_000)


def test_a_replay_names_a_site_that_exists(tmp_path: Path) -> None:
    with pytest.raises(DocumentError, match="there is no site 'garage'; there are Garage"):
        garage(tmp_path, 1, site="garage")
    with pytest.raises(DocumentError, match="patience_s: expected site, too"):
        garage(tmp_path, 1, site=None, patience_s=60)
