"""Drivers on trips, at points that keep the domain's rules."""

from pathlib import Path

from sim.records.history import read_history
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.scenario.load import scenario_from_data


def test_cancelling_one_stop_makes_no_driver_late_or_wait(tmp_path: Path) -> None:
    """With so many points that every trip is reserved as wished."""
    reliable = {"no_show_share": 0, "cancel_share": 0, "overstay_share": 0, "lateness_s": 0}
    kind = {"name": "travels", "trip_share": 1, "trip_stops": 3, "trip_give_back_share": 1, "trip_near_share": 0}
    data = {
        "name": "trips",
        "time": {"duration_s": 864_000, "drain_s": 86_400},
        "network": {"nodes": 3, "points_per_node": 100},
        "fleet": {"vehicles": 30, "popularity_zipf_s": 0, "classes": [kind | reliable]},
    }
    folder = RunFolder(tmp_path)
    ModelRun(scenario_from_data(data, "trips"), folder, "test", lambda _: None).play()
    fates = [line["value"] for line in read_history(folder.history) if line["f"] == "fate"]
    assert [fate["stops_served"] for fate in fates] == [2] * 30
    assert max(fate["waited_s"] for fate in fates) < 1
