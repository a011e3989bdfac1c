"""The audit's model of a moved reservation, and simulated drivers who move theirs."""

from pathlib import Path

import pytest

from nodes.actors.point_actor import PointActor
from sim.audit import audit
from sim.audit.point_model import PointLog
from sim.audit.reading.audit_input import read_audit_input
from sim.audit.reading.rows import Event
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.studies.planted_bugs import find

MINUTE_MS = 60_000
PRICE = {"price_per_kwh_minor": 100, "currency": "BRL"}
TERMS = dict.fromkeys(("no_show_s", "late_stop_s", "early_start_s", "cancel_until_s", "min_window_s"), 600)
SPEC = {
    "name": "A",
    "location": dict.fromkeys(("lat", "lon", "address")),
    "max_power_w": 22_000,
    "terms": TERMS | {"max_window_s": 7_200, "horizon_s": 36_000},
    **dict.fromkeys(("connector", "connector_label", "file_digest")),
    **PRICE,
}


def window(name: str, start: int, end: int, **more: int) -> dict:
    times = {"start_ms": start * MINUTE_MS, "end_ms": end * MINUTE_MS, "created_ms": 0}
    return {"reservation_id": name, "driver_id": "ana", **times, **PRICE, **more}


@pytest.mark.parametrize(
    ("minute", "moved", "kinds"),
    [
        (1, window("r1", 70, 120, price_per_kwh_minor=200), []),
        (55, window("r1", 60, 120), []),
        (1, window("r1", 60, 121), ["overlap"]),
        (1, window("r1", 70, 120), ["price"]),
        (1, window("r1", 60, 120, price_per_kwh_minor=200), ["price"]),
        (20, window("r1", 10, 90, price_per_kwh_minor=200), ["past"]),
        (51, window("r1", 60, 80), ["moved-late"]),
        (1, window("r1", 200, 321, price_per_kwh_minor=200), ["moved-too-far"]),
        (1, window("r1", 602, 630, price_per_kwh_minor=200), ["moved-too-far"]),
        (1, window("r9", 200, 230), ["unknown"]),
    ],
)
def test_a_move_is_checked_against_windows_terms_and_prices(minute: int, moved: dict, kinds: list[str]) -> None:
    dearer = {"spec": SPEC | {"price_per_kwh_minor": 200}, "maintenance": False, "fault": None}
    lines = [
        ("point.created", 0, {"spec": SPEC}),
        ("reservation.reserved", 0, window("r1", 60, 90)),
        ("reservation.reserved", 0, window("r2", 120, 150)),
        ("point.changed", 0, dearer),
        ("reservation.moved", minute * MINUTE_MS, moved),
    ]
    events = [Event(seq, "a", 1, "a.p", seq, *line) for seq, line in enumerate(lines, 1)]
    assert [anomaly.kind for anomaly in PointLog("a.p", events).anomalies] == kinds


@pytest.mark.long
@pytest.mark.parametrize("is_planted", [False, True])
def test_drivers_move_and_extend_and_a_lost_window_is_found(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_planted: bool
) -> None:
    if is_planted:
        act = PointActor._act
        (change,) = find("refused-move-gives-up").changes
        monkeypatch.setattr(PointActor, "_act", lambda *given: change.replacement(act, *given))
    scenario = load_scenario(Path("scenarios/exploration.yaml"), ["fleet.vehicles=80", "time.duration_s=3600"])
    VirtualRun(scenario, RunFolder(tmp_path), "test", lambda _: None).play()
    found = {violation.check for result in audit(tmp_path).promises.values() for violation in result.violations}
    assert "move-gave-up" in found if is_planted else not found
    moves = [each for each in read_audit_input(tmp_path).history.operations if each.f == "move"]
    assert {"RESERVED", "ACTIVE", "window-taken"} <= {each.error or each.response.get("status") for each in moves}
