"""Sites: their chargers, and the vehicles that come to them."""

import json
from collections import Counter
from pathlib import Path
from typing import Any

import pytest

from nodes.util.documents import DocumentError
from sim.fleet.fleet import Fleet
from sim.fleet.plan import Plan
from sim.records.history import read_history
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.scenario.load import scenario_from_data
from tests.sim.fleet.examples import scenario

DAY = {"start": "2026-05-09T00:00:00-03:00", "duration_s": 86_400}
MARKET: dict[str, Any] = {"name": "Mercado São João", "chargers": 4, "vehicles_per_day": 60}
PATIENT = {"patience_s": 3_600, "stay_s": 1_800, "overstay_share": 0}


def fleet_of(*sites: dict[str, Any], **network: Any) -> Fleet:
    return Fleet(scenario(time=DAY, network={"sites": list(sites)} | network))


def plans_of(*sites: dict[str, Any]) -> dict[str, Plan]:
    """Return the plans by the identity of their random streams."""
    return {str(plan.stream): plan for plan in fleet_of(*sites)._plans()}


def outcomes(folder: Path, *sites: dict[str, Any], **kind: Any) -> list[dict[str, Any]]:
    """Play a day without nodes; return what the vehicles came to."""
    data = {"name": "sites", "time": DAY, "network": {"sites": list(sites)}, "fleet": {"classes": [PATIENT | kind]}}
    run = RunFolder(folder)
    ModelRun(scenario_from_data(data, "sites"), run, "test", lambda _: None).play()
    return [line["value"] for line in read_history(run.history) if line["f"] == "fate"]


def test_the_chargers_of_a_site_stand_at_one_place_and_belong_to_its_node() -> None:
    place = {"lat": -8.05, "lon": -34.9, "address": "Rua da Aurora, 1"}
    kinds = [{"count": 2}, {"max_power_w": 150_000, "connector": "CCS2", "price_per_kwh_minor": 59}]
    site = MARKET | {"node": "loja", "location": place, "chargers": kinds}
    city = fleet_of(site, MARKET | {"name": "B"}, nodes=["rede", "loja"], currency="EUR").city
    points = city.files["loja"]["points"]
    assert [point["id"] for point in points] == ["mercado-sao-joao-1", "mercado-sao-joao-2", "mercado-sao-joao-3"]
    assert [point["name"] for point in points][-1] == "Mercado São João 3"
    assert [point["max_power_w"] for point in points] == [22_000, 22_000, 150_000]
    assert {json.dumps(point["location"]) for point in points} == {json.dumps(place)}
    assert {point["currency"] for point in points} == {"EUR"}
    assert len(city.files["rede"]["points"]) == 4


def test_a_site_can_consist_of_points_of_a_points_file(tmp_path: Path) -> None:
    point = {"name": "P", "max_power_w": 50_000, "connector": "CHADEMO", "price_per_kwh_minor": 99}
    places = [{"lat": 1, "lon": 2}, {"lat": 1.001, "lon": 2}, {"lat": 5, "lon": 6}]
    entries = [{"id": f"p{number}", "location": place, **point} for number, place in enumerate(places)]
    file = tmp_path / "points.json"
    file.write_text(json.dumps({"points": entries}))
    site = {"name": "A", "points": ["p0", "p1"], "vehicles_per_day": 5}
    (found,) = fleet_of(site, points_files={"server1": str(file)}).city.sites
    assert found.points == ("server1.p0", "server1.p1")
    assert 111 < found.radius_m < 130
    with pytest.raises(DocumentError, match="there is no point 'p7', which the site 'A' names"):
        fleet_of(site | {"points": ["p7"]}, points_files={"server1": str(file)})


def test_a_higher_demand_adds_vehicles_and_changes_no_other() -> None:
    """Sweeps compare settings with the same vehicles."""
    other = MARKET | {"name": "B"}
    few = plans_of(MARKET, other)
    many = plans_of(MARKET | {"vehicles_per_day": 90, "chargers": 8}, other)
    assert len(many) > len(few)
    for stream, plan in few.items():
        assert (many[stream].arrival_s, many[stream].stay_s) == pytest.approx((plan.arrival_s, plan.stay_s))


def test_vehicles_come_when_the_scenario_says() -> None:
    hours = Counter()
    site = MARKET | {"vehicles_per_day": 2_000, "arrivals": {"08:00-22:00": 1, "11:00-14:00": 3}}
    for plan in fleet_of(site)._plans():
        hours[int(plan.arrival_s // 3_600)] += 1
    assert set(hours) == set(range(8, 22))
    assert sum(hours[hour] for hour in (11, 12, 13)) == pytest.approx(2_000 * 9 / 20, rel=0.1)


def test_only_the_classes_of_a_site_come_there() -> None:
    classes = [{"name": "car"}, {"name": "van", "share": 3}]
    sites = [MARKET | {"classes": ["van"]}, MARKET | {"name": "B"}]
    plans = list(Fleet(scenario(time=DAY, network={"sites": sites}, fleet={"classes": classes}))._plans())
    assert {plan.class_name for plan in plans if plan.site and plan.site.slug != "b"} == {"van"}
    assert {plan.class_name for plan in plans if plan.site and plan.site.slug == "b"} == {"car", "van"}


def test_with_plenty_of_chargers_everybody_charges_at_once(tmp_path: Path) -> None:
    found = outcomes(tmp_path, MARKET | {"chargers": 30})
    assert len(found) > 40
    assert {(each["fate"], each["waited_s"]) for each in found} == {("served", 0)}


def test_who_finds_no_charger_waits_or_leaves_and_goes_elsewhere_only_if_the_class_says_so(tmp_path: Path) -> None:
    """The other site is a kilometre away, and nobody else uses it."""
    near = {"name": "B", "chargers": 30, "location": {"lat": -8.06, "lon": -34.87}}
    full = MARKET | {"chargers": 1, "location": {"lat": -8.07, "lon": -34.87}}
    stays = Counter(each["fate"] for each in outcomes(tmp_path / "stays", full, near))
    assert stays["gave_up"] > 5
    moves = outcomes(tmp_path / "moves", full, near, elsewhere_share=1)
    assert {each["fate"] for each in moves} == {"served"}
    assert {round(each["waited_s"]) for each in moves} == {0, 174}, "1,112 m at 6.4 m/s"


def test_nobody_plugs_in_before_the_vehicle_before_has_left(tmp_path: Path) -> None:
    """One that stays longer than its driver said would block the charger."""
    outcomes(tmp_path, MARKET | {"chargers": 1}, overstay_share=1, leaves_when_full=False)
    done = [line["f"] for line in read_history(RunFolder(tmp_path).history) if line["type"] == "ok"]
    charged = [what for what in done if what in ("start", "stop")]
    assert len(charged) > 20
    assert charged == ["start", "stop"] * (len(charged) // 2)
