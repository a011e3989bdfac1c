"""The client that takes random steps."""

from collections import defaultdict

import orjson
import pytest

from nodes.dispatcher import KINDS
from sim.background.random_steps import STEPS
from sim.explore.one_seed import play
from sim.explore.task import Task

WITHOUT_STEP = {
    "the simulated operator sends them": "CreatePoint ChangePoint ReportFault ClearFault Relocate",
    "only nodes send them": "PrepareStop CommitStop AbortStop Tick FindPoints ReadJournal ReadSnapshot SearchHeld "
    "ReadConfirmedPosition Ping CallApi AskPartner AskDirectory ReadDecision ReadStop",
    "they come from a station's messages": "BeginTransaction ReportTransaction ReportChargeState NoteClock DropSession "
    "ReportStationState",
    "they need a site": "ReserveAny ReserveWeekly LeaveLine ReadEntry FollowPower StateNeeds",
    "drivers' browser tabs send them": "ReadBookings",
    "the audit has no model of the response": "ReadSession",
}


def test_every_kind_of_request_has_a_step_or_a_reason():
    named = [kind.__name__ for kind in STEPS] + " ".join(WITHOUT_STEP.values()).split()
    assert sorted(named) == sorted(kind.__name__ for kind in KINDS)


@pytest.mark.slow
def test_the_steps_meet_the_nodes_refusals_and_pass_the_audit(tmp_path):
    scenario = {
        "name": "steps",
        "time": {"duration_s": 400, "drain_s": 60},
        "network": {"nodes": 2, "points_per_node": 2, "terms": {"min_window_s": 10, "cancel_until_s": 0}},
        "fleet": {"vehicles": 1},
        "virtual": {"nuisance_per_hour": 3_600, "shuffle": True},
    }
    assert play(Task(1, scenario, swarm=False, folder=str(tmp_path / "run"))).verdict == "PASS"
    lines = map(orjson.loads, (tmp_path / "run/history.jsonl").read_bytes().splitlines())
    lines = [line for line in lines if line.get("class") == "nuisance"]
    granted = {line["f"] for line in lines if line["type"] == "ok"}
    assert granted == {"reserve", "cancel", "move", "start", "meter", "stop", "read", "trip", "cancel_trip"}
    errors = {line.get("error") for line in lines}
    assert errors >= {"window-taken", "idempotency-key-reused", "precondition-failed", "unknown-reservation"}
    points = defaultdict(set)
    for line in lines:
        if line["type"] == "invoke" and line["f"] == "reserve":
            points[line["key"], str(line["value"])].add(line["point"])
    assert max(map(len, points.values())) > 1, "a key is used for the same window at another point"
