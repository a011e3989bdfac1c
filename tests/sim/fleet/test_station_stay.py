"""The fleet's vehicles at chargers that are simulated OCPP stations."""

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from nodes.util.documents import DocumentError
from sim.city.battery import Battery, typical_curve
from sim.city.charger.connector import Connector
from sim.city.charger.energy import Vehicle
from sim.fleet.station_stay import _curve_of_visit, wait_for_bay
from sim.records.history import read_history
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.advice.modes import check_local, ignored_without_nodes
from sim.scenario.load import LoadedScenario, scenario_from_data

BATTERY = {"capacity_wh": 20_000, "soc_at_arrival": 0.5, "max_power_w": 11_000}


def yard(ocpp: Any, kind: dict[str, Any], **site: Any) -> LoadedScenario:
    chargers = {"count": 2, "max_power_w": 11_000, "ocpp": ocpp}
    data = {
        "name": "yard",
        "time": {"start": "2026-05-04T17:00:00Z", "duration_s": 3_600},
        "network": {
            "sites": [
                {"name": "Yard", "chargers": chargers, "own_vehicles": {"count": 3, "returns": "17:05-17:20"}} | site
            ]
        },
        "fleet": {"classes": [{"name": "van", "battery": BATTERY} | kind]},
    }
    return scenario_from_data(data, "yard")


def play(folder: Path, loaded: LoadedScenario, kind: Any = VirtualRun) -> list[dict[str, Any]]:
    run = RunFolder(folder)
    kind(loaded, run, "test", lambda _: None).play()
    fates = sorted((line for line in read_history(run.history) if line["f"] == "fate"), key=lambda it: it["vehicle"])
    return [line["value"] for line in fates]


@pytest.mark.parametrize(
    ("ocpp", "kind", "protocol"),
    [
        (1.6, {"ready_by": "19:00"}, "ocpp1.6"),
        ("2.0.1", {"ready_by": "20:00", "leaves_when_full": True, "wanted_soc": 0.98}, "ocpp2.0.1"),
    ],
)
def test_vehicles_fare_as_without_stations(tmp_path: Path, ocpp: Any, kind: dict[str, Any], protocol: str) -> None:
    """The third van waits for a charger: in vain, or until one is full."""
    loaded = yard(ocpp, kind)
    at_stations = play(tmp_path / "ocpp", loaded)
    in_model = play(tmp_path / "model", loaded, ModelRun)
    for key, tolerance in (("energy_wh", 1), ("cost_minor", 1), ("waited_s", 15), ("idle_s", 15)):
        expected = [fate.get(key, 0) for fate in in_model]
        assert [fate.get(key, 0) for fate in at_stations] == pytest.approx(expected, abs=tolerance)
    assert [fate["fate"] for fate in at_stations] == [
        "served",
        "served",
        "served" if "wanted_soc" in kind else "gave_up",
    ]
    stations = json.loads((tmp_path / "ocpp/stations.json").read_text())["stations"]
    assert [station["protocol"] for station in stations] == [protocol] * 2
    metered = {each["visitor"]: each["end_wh"] - each["start_wh"] for one in stations for each in one["transactions"]}
    assert metered == {f"driver-{at}": fate["energy_wh"] for at, fate in enumerate(at_stations) if "energy_wh" in fate}
    visits = [json.loads(line) for line in (tmp_path / "ocpp/power.jsonl").read_text().splitlines()]
    assert sorted(each["vehicle"] for each in visits if each["type"] == "charge") == [0, 1, 2]


@pytest.mark.parametrize(("soc", "wanted_wh"), [(0.1, 5_000), (0.1, 30_000), (0.5, 25_000), (0.85, 2_000)])
def test_the_wanted_part_of_a_battery_charges_as_the_whole_does(soc: float, wanted_wh: int) -> None:
    whole = Battery(50_000, soc, 100_000, typical_curve("CHADEMO", 50_000))
    part = Battery(wanted_wh, 0, 100_000, _curve_of_visit(whole, wanted_wh))
    assert part.duration_s(60_000) == pytest.approx(whole.duration_s(60_000, wanted_wh))


def test_other_modes_say_that_they_have_no_such_stations() -> None:
    loaded = yard(1.6, {})
    assert ignored_without_nodes(loaded.scenario) == ["ocpp of chargers"]
    with pytest.raises(DocumentError, match="ocpp: works in virtual runs only"):
        check_local(loaded)
    with pytest.raises(DocumentError, match=r"2\.0\.1"):
        yard(2.0, {})


@pytest.mark.parametrize(
    ("is_finishing", "behind", "waits_s"), [(False, "b", [10.0]), (True, "b", []), (True, "a", [10.0])]
)
def test_a_driver_does_not_start_for_another_car_that_waits_at_the_connector(is_finishing, behind, waits_s):
    connector = Connector(1, 11_000, 0, 0)
    connector.vehicle = Vehicle(1_000, 0, 11_000)
    connector.is_finishing = is_finishing

    def wait(seconds):
        yield seconds
        connector.vehicle = None
        client.behind_bays.clear()

    stations = {"a": (SimpleNamespace(connectors={1: connector}), {})}
    client = SimpleNamespace(stations=stations, behind_bays=[behind], closing=SimpleNamespace(triggered=False))
    assert list(wait_for_bay(SimpleNamespace(client=client, wait=wait), "a")) == waits_s
