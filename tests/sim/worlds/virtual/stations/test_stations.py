"""Charging stations in virtual runs: whatever breaks, they deliver everything in the end."""

from pathlib import Path
from typing import Any

import orjson
import pytest

from sim.audit import Verdict, audit
from sim.records.history import read_history
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.scenario.stations.quirks import Quirk

_SMALL = ["time.duration_s=5400", "network.nodes=1", "fleet.vehicles=1", "network.stations.quirks=[]"]
_CRASHES = 'faults=[{"at_s": 1200, "kind": "crash", "node": "server1"}, {"at_s": 3000, "kind": "pause", "for_s": 90, "node": "server1"}]'


def play(folder: Path, *changes: str) -> tuple[list[dict[str, Any]], str]:
    """Run the scenario, which has to pass. Return the transactions, and the trace hash."""
    loaded = load_scenario(Path("scenarios/stations.yaml"), [*_SMALL, *changes])
    result = VirtualRun(loaded, RunFolder(folder), "test", lambda _: None).play()
    found = audit(folder)
    assert found.verdict is Verdict.PASS, found.to_json()
    assert found.promises["P11"].verdict is Verdict.PASS
    stations = orjson.loads((folder / "stations.json").read_bytes())["stations"]
    return [transaction for station in stations for transaction in station["transactions"]], result.trace_hash


@pytest.mark.slow
@pytest.mark.parametrize("share", [0, 1])
def test_everything_is_billed_while_connections_break_and_the_node_crashes(tmp_path: Path, share: int) -> None:
    """In both versions of OCPP, and the same again with the same seed."""
    changes = [f"network.stations.ocpp201_share={share}", "network.stations.breaks_per_hour=30", _CRASHES]
    transactions, trace_hash = play(tmp_path / "one", *changes)
    assert sum(each["end_wh"] - each["start_wh"] for each in transactions) > 1_000
    assert play(tmp_path / "other", *changes) == (transactions, trace_hash)


@pytest.mark.slow
def test_stations_are_offline_and_restart(tmp_path: Path) -> None:
    """With and without their memory."""
    faults = (
        "per_node=3",
        "pause_s=1",
        "offline_per_hour=1",
        "offline_s=2400",
        "restarts_per_hour=3",
        "forgets_share=0.5",
    )
    transactions, _ = play(tmp_path / "run", *(f"network.stations.{each}" for each in faults))
    assert "Reboot" in {each["reason"] for each in transactions}
    assert any(each["is_forgotten"] for each in transactions)


@pytest.mark.slow
def test_points_of_stations_are_read_from_every_node_in_the_end(tmp_path: Path) -> None:
    """Otherwise the audit would judge their liveness by requests with the drivers' short timeouts alone."""
    play(tmp_path, "network.nodes=2")
    lines = [line for line in read_history(tmp_path / "history.jsonl") if line.get("class") == "aftermath"]
    asked = {line["node"] for line in lines if line["type"] == "ok" and line["point"] == "server2.cp1-1"}
    assert asked == {"server1", "server2"}


@pytest.mark.parametrize(
    ("share", "quirks", "trace"),
    [
        (0, "samples-from-zero, id-max, no-stop, fails-stop, broken-json", '"transactionId":9223372036854775807'),
        (0, "id-counter, refused-without-id, hangs-up, rejects-reservation", "hangs up"),
        (0, "start-from-zero, stale-id, second-stop, ignores-stop", '"meterStart":0'),
        (1, "wipes-queue, samples-nothing", '"ClearCache"'),
        (1, "start-from-zero, forgets-charge, hangs-up, rejects-stop", '"reason":"Watchdog"'),
        (1, "samples-from-zero, stale-id, second-stop, stop-times-out, broken-json", '"sampledValue":[,'),
    ],
)
@pytest.mark.long_except("0")
def test_everything_is_billed_with_quirks(tmp_path: Path, share: int, quirks: str, trace: str) -> None:
    """``trace`` shows in the stations' log that they were played."""
    settings = f"quirks=[{quirks}]", f"ocpp201_share={share}", "idle_share=0"
    transactions, _ = play(tmp_path, *(f"network.stations.{each}" for each in settings))
    assert len(transactions) > 2
    assert trace in (tmp_path / "nodes" / "stations.log").read_text()


@pytest.mark.slow
def test_stations_get_quirks_that_fit_their_version_and_each_other(tmp_path: Path) -> None:
    """The scenario lists all, so that explorations draw each."""
    assert load_scenario(Path("scenarios/stations.yaml")).scenario.network.stations.quirks == list(Quirk)
    settings = f"quirks=[{', '.join(Quirk)}]", "quirk_share=0.4", "per_node=60", "connectors=1"
    short = "time.duration_s=1", "time.drain_s=0"
    play(tmp_path, *short, *(f"network.stations.{each}" for each in settings))
    drawn: dict[str, set[Quirk]] = {"ocpp1.6": set(), "ocpp2.0.1": set()}
    for station in orjson.loads((tmp_path / "stations.json").read_bytes())["stations"]:
        quirks = [Quirk(name) for name in station["quirks"]]
        assert not any(each.excluded_by(quirks) for each in quirks)
        drawn[station["protocol"]].update(quirks)
    assert drawn == {
        "ocpp1.6": {each for each in Quirk if not each.needs_ocpp201},
        "ocpp2.0.1": {each for each in Quirk if not each.needs_ocpp16},
    }
