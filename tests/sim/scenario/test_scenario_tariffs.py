"""Tariffs in scenario files: where they apply, and errors at their place."""

from pathlib import Path

import pytest

from nodes.domain.tariffs.pricing import price_now_minor
from nodes.util.documents import DocumentError
from sim.fleet.fleet import Fleet
from sim.scenario.advice.modes import check_remote
from sim.scenario.load import LoadedScenario, load_scenario, scenario_from_data

SCENARIO = """\
name: priced
time: {duration_s: 3600}
tariffs:
  day-rate: {energy: 0.59, groups: {staff: cheap}}
  cheap: cheap.yaml
network:
  currency: EUR
  nodes: 1
  points_per_node: 1
  tariff: day-rate
  stations: {per_node: 1, connectors: 1, group: staff}
  sites:
    - {name: A, chargers: 1}
    - {name: B, tariff: cheap, chargers: [{}, {tariff: {energy: 0.7}}, {tariff: none, price_per_kwh_minor: 9}]}
fleet: {vehicles: 2, classes: [{group: staff}]}
"""


def load(folder: Path, *overrides: str, old: str = "", new: str = "", cheap: str = "energy: 0.29") -> LoadedScenario:
    (folder / "cheap.yaml").write_text(cheap)
    (folder / "s.yaml").write_text(SCENARIO.replace(old, new))
    return load_scenario(folder / "s.yaml", overrides)


def prices(loaded: LoadedScenario) -> dict[str, int]:
    city = Fleet(loaded.scenario, loaded.problem).city
    return {point.partition(".")[2]: price_now_minor(each.tariff, 0, None) for point, each in city.prices.items()}


def test_chargers_have_their_own_tariff_else_their_sites_else_the_networks(tmp_path: Path) -> None:
    assert prices(load(tmp_path)) == {"p1": 59, "cp1-1": 59, "a-1": 59, "b-1": 29, "b-2": 70}


def test_classes_and_stations_fill_their_groups(tmp_path: Path) -> None:
    of_stations = [f"server1-cp1-driver{number}" for number in (1, 2, 3)]
    groups = Fleet(load(tmp_path).scenario).city.files["server1"]["groups"]
    assert {name: sorted(ids) for name, ids in groups.items()} == {"staff": ["driver-0", "driver-1", *of_stations]}


def test_a_name_and_a_price_in_a_file_can_be_set_and_the_run_needs_no_file(tmp_path: Path) -> None:
    loaded = load(tmp_path, "tariffs.cheap.energy=0.31", "network.sites.0.tariff=cheap")
    (tmp_path / "cheap.yaml").unlink()
    assert prices(scenario_from_data(loaded.resolved, "again"))["a-1"] == 31


def test_points_files_keep_their_tariffs_unless_the_scenario_has_the_name(tmp_path: Path) -> None:
    (tmp_path / "points.yaml").write_text(
        "defaults: {currency: EUR, max_power_w: 11000, connector: Type 2}\n"
        "tariffs: {own: {energy: 0.4}, cheap: {energy: 0.1}}\n"
        "sites: [{id: yard, limit_w: 50000, tariff: own, points: [{point_id: w}]}]\n"
        "points:\n"
        + "".join(
            f"- {{name: P, location: {{lat: 1, lon: 1}}, id: {each}}}\n"
            for each in ("x, tariff: own", "y, tariff: cheap", "z, price_per_kwh_minor: 5", "w")
        )
    )
    found = prices(load(tmp_path, f"network.points_files.server1={tmp_path}/points.yaml"))
    assert [found[each] for each in "wxyz"] == [40, 40, 29, 59]
    with pytest.raises(DocumentError, match=r"5:10: tariffs.cheap: is in USD, but the point y is in EUR"):
        prices(load(tmp_path, f"network.points_files.server1={tmp_path}/points.yaml", old="EUR", new="USD"))


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("energy: 0.59", "enrgy: 0.59", r"s.yaml:4:14: tariffs.*day-rate.*enrgy: unknown key"),
        ("energy: 0.7", "energy: much", r"s.yaml:14:65: network.sites\[1\].chargers\[1\].tariff.energy: expected"),
        (
            "tariff: cheap,",
            "tariff: chep,",
            r"s.yaml:14:25: network.sites\[1\].tariff: there is no tariff 'chep'.*cheap",
        ),
        ("cheap.yaml", "gone.json", r"s.yaml:5:10: tariffs.cheap: there is no file .*gone.json"),
        ("cheap.yaml", "day-rate", r"s.yaml:5:10: tariffs.cheap: expected a tariff such as"),
        ("{staff: cheap}", "{staf: cheap}", r"s.yaml:4:37: .*staf: no driver is in this group.*staff"),
        ("{staff: cheap}", "{staff: day-rate}", r"s.yaml:4:44: .*has groups itself"),
        ("energy: 0.7", "energy: 0.7, currency: USD", r"tariff.currency: expected EUR, as network.currency says"),
        ("energy: 0.7", "times: [{days: sat, energy: 1}]", r"s.yaml:14:56: .*has local times; set time.time_zone"),
        ("[{group: staff}]", "[{trip_share: 1, accepted_price_per_kwh: 1}]", r"per_kwh: not possible in a class with"),
    ],
)
def test_errors_have_their_place(old: str, new: str, expected: str, tmp_path: Path) -> None:
    with pytest.raises(DocumentError, match=expected):
        load(tmp_path, old=old, new=new)


def test_an_error_in_a_tariffs_file_has_its_line_there(tmp_path: Path) -> None:
    with pytest.raises(DocumentError, match=r"cheap.yaml:2:8: idle.per_mn: unknown key"):
        load(tmp_path, cheap="energy: 0.29\nidle: {per_mn: 1}")


def test_a_price_that_a_tariff_replaces_gets_a_warning_and_remote_runs_refuse_tariffs(tmp_path: Path) -> None:
    loaded = load(tmp_path, old="tariff: none, ")
    assert any("chargers[2].price_per_kwh_minor: has no effect" in each for each in loaded.warnings())
    with pytest.raises(DocumentError, match=r"network.tariff: a remote run leaves the nodes' tariffs as they are"):
        check_remote(loaded)
