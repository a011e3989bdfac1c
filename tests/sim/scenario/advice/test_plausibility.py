"""Warnings about valid settings that are probably mistakes."""

from pathlib import Path

import pytest

from sim.fleet.fleet import Fleet
from sim.scenario.load import load_scenario
from sim.scenario.shipped import shipped_scenarios
from tests.sim.scenario.scenario_files import SMALLEST, refusal_of, write


@pytest.mark.parametrize(
    ("text", "warnings"),
    [
        ("time: {duration_s: 14}", ["2:20: time.duration_s: vehicles arrive for 14 seconds only; an hour is 3600"]),
        ("time: {duration_s: 60, drain_s: 2}", ["2:33: time.drain_s: all vehicles have to unplug 2 seconds after the last arrival"]),
        ("time: {duration_s: 60, drain_s: 0}", []),
        ("time: {duration_s: 3600}\nfleet: {arrivals: [{from_s: 8, weight: 1}, {from_s: 12, weight: 3}]}", ["3:19: fleet.arrivals: the last step begins 12 seconds after the start; an hour is 3600"]),
        ("time: {duration_s: 60}\nfleet: {classes: [{stay_s: 45}]}", ["3:28: fleet.classes[0].stay_s: 45 seconds at most, but points refuse stays below 300 seconds (network.terms.min_window_s)"]),
        ("time: {duration_s: 60}\nnetwork: {terms: {min_window_s: 30}}\nfleet: {classes: [{stay_s: 45}]}", []),
        ("time: {duration_s: 60}\nfleet: {classes: [{patience_s: 15}]}", ["3:32: fleet.classes[0].patience_s: drivers wait for 15 seconds at most"]),
        ("time: {duration_s: 60}\nfleet: {classes: [{patience_s: 0}]}", []),
        ("time: {duration_s: 60}\nslo: [served_share >= 95]", ["3:7: slo[0]: this limit can't hold: it compares a share with 95; you probably meant 'served_share >= 95 %'"]),
        ("time: {duration_s: 60}\nslo: [served_share >= 95 %, 0.9 <= served_share, p99(waited_s) <= 600]", []),
    ],
)  # fmt: skip
def test_numbers_in_a_wrong_unit_are_noticed(tmp_path: Path, text: str, warnings: list[str]) -> None:
    path = write(tmp_path, f"name: x\n{text}\n")
    assert [each.removeprefix(f"{path}:") for each in load_scenario(path).warnings()] == warnings


@pytest.mark.parametrize(
    ("text", "warning"),
    [
        ("network: {points_files: {server1: p.csv}}", "network.points_files: server2, server3 have no points file, so 20 points each are generated; network.nodes: [server1] leaves them out"),
        ("network: {points_files: {server1: p.csv}, points_per_node: 5}", None),
        ("network: {sites: [{name: A, chargers: 4}]}\nfleet: {vehicles: 40}", "network.sites[0]: the vehicles come anywhere in network.area; with vehicles_per_day or vehicles_per_h they come here"),
        ("network: {sites: [{name: A, chargers: 4, vehicles_per_h: 60}]}\nfleet: {vehicles: 40}", "fleet: 40 more vehicles come anywhere in network.area, besides those that come to sites"),
        ("network: {sites: [{name: A, chargers: 4, vehicles_per_h: 60}]}", None),
        ("network: {nodes: 1, points_per_node: 4}\nfleet: {classes: [{walk_up_share: 1}]}", "network: a driver sees 1 of 4 points on average, as they are scattered over network.area; for chargers at one place, use network.sites"),
        ("network: {nodes: 1, points_per_node: 4, area: {radius_m: 100}}\nfleet: {classes: [{walk_up_share: 1}]}", None),
    ],
)  # fmt: skip
def test_drivers_and_chargers_at_different_places_are_noticed(tmp_path: Path, text: str, warning: str | None) -> None:
    found = [each.partition(": ")[2] for each in load_scenario(write(tmp_path, f"{SMALLEST}{text}\n")).warnings()]
    assert found == ([] if warning is None else [warning])


def test_no_shipped_scenario_has_a_warning() -> None:
    for name, path in shipped_scenarios().items():
        changes = ["fleet.replay.path=x.csv"] if name == "caltech_day" else []
        assert list(load_scenario(path, changes).warnings()) == []


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("vehicles: 40", "vehicles: unknown key 'vehicles'; did you mean fleet.vehicles?"),
        ("fleet: {lead_s: 900}", "fleet.lead_s: unknown key 'lead_s'; did you mean fleet.classes[].lead_s?"),
        ("fleet: {stay_s: 900}", "did you mean network.stations.stay_s or fleet.classes[].stay_s?"),
        ("fleet: {vehicels: 9}", "fleet.vehicels: unknown key 'vehicels'; did you mean 'vehicles'?"),
        ("fleet: {zork: 9}", "fleet.zork: unknown key 'zork'; known keys: vehicles, "),
    ],
)
def test_a_key_in_the_wrong_place_is_reported_with_the_right_one(tmp_path: Path, text: str, message: str) -> None:
    assert message in refusal_of(tmp_path, f"{SMALLEST}{text}\n")


def test_points_that_no_driver_sees_are_noticed(tmp_path: Path) -> None:
    """``network.area`` has a default, points files have places of their own."""
    rows = [f"p{at},P,52.5{at},13.4,22000,Type 2,39,EUR" for at in range(5)]
    write(tmp_path, "\n".join(["id,name,lat,lon,max_power_w,connector,price_per_kwh_minor,currency", *rows]), "p.csv")
    network = "network: {nodes: 1, points_files: {server1: p.csv}"
    loaded = load_scenario(write(tmp_path, f"{SMALLEST}{network}}}\n"))
    (warning,) = Fleet(loaded.scenario).city.warnings
    area = "area: {lat: 52.52, lon: 13.4, radius_m: 2200}"
    assert warning.startswith("5 of 5 points are out of reach of the drivers")
    assert warning.endswith(area)
    mended = load_scenario(write(tmp_path, f"{SMALLEST}{network}, {area}}}\n"))
    assert Fleet(mended.scenario).city.warnings == []
