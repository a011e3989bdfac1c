"""Sites in scenario files: defaults, and errors with their place."""

from datetime import timedelta
from pathlib import Path

import pytest

from sim.scenario.load import scenario_from_data
from tests.sim.scenario.scenario_files import SMALLEST, refusal_of, scenario_of

SITE = "network: {sites: [{name: A, chargers: 4, vehicles_per_h: 9}]}\n"


def test_a_scenario_of_a_site_has_no_other_points_and_vehicles(tmp_path: Path) -> None:
    scenario = scenario_of(tmp_path, SMALLEST + SITE)
    assert scenario.network.node_ids == ["server1"]
    assert scenario.network.points_per_node is None
    assert scenario.fleet.vehicles is None
    assert [(each.walk_up_share, each.queue_share) for each in scenario.fleet.classes] == [(1, 1)]


def test_what_the_scenario_says_takes_precedence(tmp_path: Path) -> None:
    text = (
        "network: {nodes: 2, points_per_node: 3, sites: [{name: A, node: server2, chargers: 4, vehicles_per_h: 9}]}\n"
    )
    scenario = scenario_of(tmp_path, SMALLEST + text + "fleet: {vehicles: 7, classes: [{walk_up_share: 0.5}]}\n")
    assert scenario.network.node_ids == ["server1", "server2"]
    assert (scenario.network.points_per_node, scenario.fleet.vehicles) == (3, 7)
    assert scenario.fleet.classes[0].walk_up_share == 0.5


def test_sites_without_demand_are_for_vehicles_that_come_anywhere(tmp_path: Path) -> None:
    scenario = scenario_of(tmp_path, SMALLEST + "network: {sites: [{name: A, chargers: 4}]}\n")
    assert scenario.fleet.vehicles == 100
    assert scenario.fleet.classes[0].walk_up_share == 0.1


def test_the_scenario_with_all_defaults_is_the_same_scenario(tmp_path: Path) -> None:
    """``recarga show`` prints it."""
    scenario = scenario_of(tmp_path, SMALLEST + SITE)
    shown = scenario.model_dump(mode="json", by_alias=True, exclude_none=True)
    again = scenario_from_data(shown, "shown").scenario
    assert again == scenario


def test_a_start_without_offset_is_local_time(tmp_path: Path) -> None:
    time = "name: x\ntime: {start: 2026-07-04 08:00, time_zone: Europe/Lisbon, duration_s: 60}\n"
    start = scenario_of(tmp_path, time).time.start
    assert (start.hour, start.utcoffset()) == (8, timedelta(hours=1))


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("sites: [{name: A}]", "3:19: network.sites[0]: expected chargers, or points of the node's points file; found neither"),
        ("sites: [{name: A, chargers: 0}]", "3:39: network.sites[0].chargers: expected at least 1, found 0"),
        ("sites: [{name: A, chargers: {cuont: 4}}]", "3:40: network.sites[0].chargers.cuont: unknown key 'cuont'; did you mean 'count'?"),
        ("sites: [{name: A, chargers: [{connector: CCS}]}]", "3:52: network.sites[0].chargers[0].connector: expected a connector, such as 'Type 2', 'CCS2', 'CHAdeMO' or 'NACS', found 'CCS'; CCS is CCS2 in Europe"),
        ("sites: [{name: A, chargers: 1}, {name: A, chargers: 2}]", "3:50: network.sites[1].name: there is another site 'A'"),
        ("nodes: 2, sites: [{name: A, chargers: 1, node: x}]", "3:58: network.sites[0].node: there is no node x; there are server1, server2"),
        ("sites: [{name: A, points: [a]}]", "3:37: network.sites[0].points: expected network.points_files.server1"),
        ("sites: [{name: A, chargers: 1, location: {lat: 5}}]", "3:58: network.sites[0].location.lat: expected lat and lon, or neither"),
        ("sites: [{name: A, chargers: 1, vehicles_per_h: {Mo 7to9: 3}}]", "3:59: network.sites[0].vehicles_per_h['Mo 7to9']: expected weekdays, times or both"),
        ("sites: [{name: A, chargers: 1, vehicles_per_h: {Mo-We: 3, We-Fr: 2}}]", "3:58: network.sites[0].vehicles_per_h: 'Mo-We' and 'We-Fr' overlap"),
        ("sites: [{name: A, chargers: 1, vehicles_per_h: 5, vehicles_per_day: 5}]", "3:58: network.sites[0].vehicles_per_h: expected vehicles_per_day or vehicles_per_h, found both"),
        ("sites: [{name: A, chargers: 1, vehicles_per_day: {Mo 7-9: 3}}]", "3:61: network.sites[0].vehicles_per_day['Mo 7-9']: expected weekdays without times"),
        ("sites: [{name: A, chargers: 1, arrivals: {Mo: 3}}]", "3:52: network.sites[0].arrivals: expected vehicles_per_day, too"),
        ("sites: [{name: A, chargers: 1, vehicles_per_day: {Sa-Su: 5}, arrivals: {Mo-Sa: 3}}]", "3:82: network.sites[0].arrivals: expected a weight above 0 on each day of 'Sa-Su'"),
        ("sites: [{name: A, chargers: 1, vehicles_per_h: 5, classes: [van]}]", "3:71: network.sites[0].classes[0]: there is no class van; there are car"),
        ("sites: [{name: A, chargers: 1, vehicles_per_h: 0}]", "3:18: network.sites: no vehicle comes"),
        ("points_per_node: null", "3:28: network.points_per_node: expected a whole number, found nothing"),
    ],
)  # fmt: skip
def test_an_invalid_site_is_reported_at_its_position(tmp_path: Path, line: str, message: str) -> None:
    assert refusal_of(tmp_path, f"{SMALLEST}network: {{{line}}}\n").startswith(f"s.yaml:{message}")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("time: {duration_s: 60, start: 2026-07-04T08:00:00}", "2:31: time.start: expected a UTC offset, such as 2026-07-04T08:00:00-03:00, or the key time_zone"),
        ("time: {duration_s: 60, time_zone: Lisbon}", "2:35: time.time_zone: expected an IANA time zone"),
        ("time: {duration_s: 60}\nfleet: {arrivals: {Sa: 1}}", "3:19: fleet.arrivals: expected a weight above 0 before time.duration_s"),
        ("time: {duration_s: 60}\nfleet: {vehicles: null}", "3:19: fleet.vehicles: expected at least 1"),
    ],
)  # fmt: skip
def test_an_invalid_time_or_arrival_is_reported_at_its_position(tmp_path: Path, text: str, message: str) -> None:
    assert refusal_of(tmp_path, f"name: x\n{text}\n").startswith(f"s.yaml:{message}")


def test_vehicles_come_where_the_sites_are(tmp_path: Path) -> None:
    """Not to the default place, where no site is."""
    sites = "{name: A, chargers: 4, location: {lat: 38.7, lon: -9.1}}, {name: B, chargers: 4, location: {lat: 38.8, lon: -9.1}}"
    area = scenario_of(tmp_path, f"{SMALLEST}network: {{sites: [{sites}]}}\n").network.area
    assert (area.lat, area.lon, area.radius_m) == pytest.approx((38.75, -9.1, 5_560), abs=1)
    given = scenario_of(tmp_path, f"{SMALLEST}network: {{sites: [{sites}], area: {{lat: 1}}}}\n").network.area
    assert given.lat == 1
    far = "{name: A, chargers: 4, location: {lat: x, lon: 5}}, {name: B, chargers: 4, location: {lat: 999, lon: 5}}"
    assert "sites[0].location.lat: expected a number" in refusal_of(
        tmp_path, f"{SMALLEST}network: {{sites: [{far}]}}\n"
    )
