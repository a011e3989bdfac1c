"""The shipped scenarios about power give the answers that the documentation names."""

from pathlib import Path

import pytest

from sim.records.history import read_history
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.scenario.load import load_scenario, load_sweep


def shortfalls_wh(folder: Path, name: str, *changes: str) -> list[int]:
    loaded = load_scenario(Path(name), changes)
    assert list(loaded.warnings()) == []
    ModelRun(loaded, RunFolder(folder), "test", lambda _: None).play()
    fates = [line["value"] for line in read_history(folder / "history.jsonl") if line["f"] == "fate"]
    return [fate["wanted_wh"] - fate["energy_wh"] for fate in fates]


def test_the_depots_vans_are_full_with_100_kw(tmp_path: Path) -> None:
    assert shortfalls_wh(tmp_path, "depot") == [0] * 125
    assert 100_000 in load_sweep(Path("depot")).set["network.sites.0.power.limit_w"]


def test_a_night_with_60_kw_gives_what_power_times_hours_allow(tmp_path: Path) -> None:
    """The vans want about 1,000 kWh. From 16:30 to 06:00, 60 kW give 810."""
    missing_wh = shortfalls_wh(tmp_path, "depot", "network.sites.0.power.limit_w=60000", "time.duration_s=86400")
    assert len(missing_wh) == 25
    assert sum(missing_wh) == pytest.approx(190_000, abs=60_000)


@pytest.mark.slow
def test_known_departures_help_in_the_offices_car_park(tmp_path: Path) -> None:
    unknown, known = (
        sum(shortfalls_wh(tmp_path / knows, "schedulers", f"network.sites.0.power.knows_departures={knows}"))
        for knows in ("false", "true")
    )
    assert known < unknown / 2
