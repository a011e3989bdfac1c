"""Scenarios from Python objects."""

import subprocess
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

import recarga
from sim.scenario.load import load_scenario


def test_python_objects_become_what_a_file_would_say(tmp_path: Path) -> None:
    scenario = recarga.scenario(
        name="saturday",
        time={"start": datetime(2026, 3, 7, 8, tzinfo=UTC), "duration_s": timedelta(hours=2)},
        network={"nodes": ("a", "b")},
    )
    saved = load_scenario(scenario.save(tmp_path / "saturday.yaml")).scenario
    assert saved.time.start == datetime(2026, 3, 7, 8, tzinfo=UTC)
    assert saved.time.duration_s == 7200
    assert list(saved.network.node_ids) == ["a", "b"]
    assert dict(scenario)["name"] == "saturday"


def test_a_scenario_extends_a_file_in_the_current_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "base.yaml").write_text("name: base\ntime: {duration_s: 600}\nfleet: {vehicles: 5}\n")
    monkeypatch.chdir(tmp_path)
    run = recarga.run(recarga.scenario("base.yaml", fleet={"vehicles": 9}), mode="model")
    assert run.summary["vehicles"] == 9
    assert run.headline.startswith("base: ")


def test_a_relative_path_starts_in_the_current_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    point = "{id: p1, name: P1, location: {lat: -23.5, lon: -46.6}, connector: IEC_62196_T2, max_power_w: 22000, price_per_kwh_minor: 50}"
    (tmp_path / "points.yaml").write_text(f"points: [{point}]\n")
    monkeypatch.chdir(tmp_path)
    scenario = {
        "time": {"duration_s": 600},
        "network": {
            "nodes": ["site"],
            "points_files": {"site": Path("points.yaml")},
            "area": {"lat": -23.5, "lon": -46.6, "radius_m": 100},
        },
        "fleet": {"vehicles": 2},
    }
    assert recarga.run(scenario, mode="model").points["name"].tolist() == ["P1"]


def test_every_problem_is_reported_at_once() -> None:
    with pytest.raises(recarga.ScenarioError) as error:
        recarga.scenario(time={"duration": 600}, fleet={"vehicles": -1})
    lines = str(error.value).splitlines()
    assert [line.split(": ")[0] for line in lines] == ["time.duration_s", "time.duration", "fleet.vehicles"]


def test_a_shipped_scenario_is_extended_by_its_name() -> None:
    assert recarga.scenarios()["supermarket"].startswith("Are four chargers enough")
    with pytest.warns(UserWarning, match="these limits are not checked|have no effect: fleet.crowds_per_hour"):
        run = recarga.run(recarga.scenario("smoke", fleet={"vehicles": 5}), mode="model")
    assert run.summary["vehicles"] == 5


@pytest.mark.parametrize("name", ["sim.py", "nodes.py"])
def test_a_script_that_hides_a_package_is_told_so(tmp_path: Path, name: str) -> None:
    (tmp_path / name).write_text("import recarga\n")
    done = subprocess.run([sys.executable, tmp_path / name], capture_output=True, text=True)
    assert f"ImportError: the name of {tmp_path / name} is in the way" in done.stderr
