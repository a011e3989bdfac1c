"""The client that takes random steps."""

from collections import defaultdict
from dataclasses import MISSING, asdict, fields
from itertools import pairwise
from random import Random

import orjson
import pytest

from nodes.core.dispatcher import KINDS
from nodes.domain.commands import Reserve
from nodes.requests.actions import ReadBookings, ReadCalendar
from sim.fleet.background.random_steps import STEPS, Visit, next_page, variations
from sim.studies.explore.one_seed import play
from sim.studies.explore.task import Task

WITHOUT_STEP = {
    "the simulated operator sends them": "CreatePoint ChangePoint ReportFault ClearFault Relocate",
    "only nodes send them": "PrepareStop CommitStop AbortStop Tick FindPoints ReadJournal ReadSnapshot SearchHeld "
    "ReadConfirmedPosition Ping CallApi AskPartner AskDirectory ReadDecision ReadStop",
    "they come from a station's messages": "BeginTransaction ReportTransaction ReportChargeState NoteClock DropSession "
    "ReportStationState",
    "they need a site": "ReserveAny ReserveWeekly LeaveLine ReadEntry FollowPower StateNeeds",
    "the audit has no model of the response": "ReadSession",
}
NOT_VARIED = {
    "the drivers of explorations name the versions of their stops": "CancelTrip.stop_versions",
    "the dispatcher sets them for operators": "Reserve.by_operator ReserveNow.by_operator Cancel.by_operator "
    "MoveReservation.by_operator Stop.by_operator PlanTrip.by_operator CancelTrip.by_operator",
    "only operators may set them": "Cancel.ignores_deadline Cancel.is_moved",
    "only a trip's coordinator sets it": "Cancel.coordinator",
    "the previous page gives it": "ReadBookings.before",
    "the audit has no model of a filtered list": "ReadBookings.point_id ReadBookings.is_active",
}
ALWAYS_GIVEN = {"driver_id"}
"""Optional fields that no step omits: the API takes the driver from the token if a driver's request names none."""
COMMANDS = [kind for kind in STEPS if kind.__module__ == Reserve.__module__]


def draw(kind, count=200):
    """Return steps of a visit that has two bookings of each kind."""

    def bookings(mark):
        holders = {"a.p1": "ana", "a.p2": "bia"}
        return [{"id": f"{point}.{mark}1-1", "point_id": point, "driver_id": name} for point, name in holders.items()]

    visit = Visit(Random(1), ["ana", "bia"], ["a.p1", "a.p2"], 0, 10_000, *map(bookings, "rst"))
    return [STEPS[kind](visit) for _ in range(count)]


def excepted(kind):
    names = (name.partition(".") for name in " ".join(NOT_VARIED.values()).split())
    return {field_name for kind_name, _, field_name in names if kind_name == kind.__name__}


def test_every_kind_of_request_has_a_step_or_a_reason():
    named = [kind.__name__ for kind in STEPS] + " ".join(WITHOUT_STEP.values()).split()
    assert sorted(named) == sorted(kind.__name__ for kind in KINDS)


@pytest.mark.parametrize("kind", STEPS)
def test_every_field_is_varied_or_has_a_reason(kind):
    actions = [step.action for step in draw(kind)]
    constant = set()
    for declared in fields(kind):
        values = {getattr(action, declared.name) for action in actions}
        if len(values - {None}) < 2:
            constant.add(declared.name)
        if declared.default is not MISSING and declared.name not in ALWAYS_GIVEN:
            assert declared.default in values, f"{declared.name} is never omitted"
    assert constant == excepted(kind)


@pytest.mark.parametrize("kind", COMMANDS)
def test_a_variation_changes_one_field_and_the_history_names_the_change(kind):
    steps = draw(kind)
    changed = set()
    for earlier, drawn in pairwise(steps):
        for step in variations(earlier, drawn):
            given = {name: value for name, value in asdict(step.action).items() if value is not None}
            names = [name for name in given if given[name] != getattr(earlier.action, name)]
            (name,) = names or ["point"]
            changed.add(name)
            stated = {name: value for name, value in given.items() if name not in excepted(kind)}
            if booking_id := stated.pop("reservation_id", None) or stated.pop("session_id", None):
                stated["reservation_id" if step.f == "start" else "id"] = booking_id
                assert booking_id.startswith(step.point_id)
            else:
                assert (step.point_id != earlier.point_id) == (name == "point")
            assert step.value == stated
    expected = {declared.name for declared in fields(kind)} - excepted(kind)
    assert changed == expected | (set() if expected & {"reservation_id", "session_id"} else {"point"})


def test_a_variation_omits_the_version():
    (step,) = draw(Reserve, 1)
    assert list(variations(step._replace(if_match=(1, 2)), step)) == [step]


def test_the_next_page_begins_where_the_response_ends():
    (calendar,) = draw(ReadCalendar, 1)
    until_ms = calendar.action.until_ms
    following = next_page(calendar, {"known_until_ms": until_ms - 1})
    assert following.action.from_ms == following.value["from_ms"] == until_ms - 1
    assert next_page(calendar, {"known_until_ms": until_ms}) is None
    (bookings,) = draw(ReadBookings, 1)
    following = next_page(bookings, {"next_cursor": "7_a.p_1.r1-1"})
    assert following.action.before == following.value["before"] == (7, "a.p_1.r1-1")
    assert next_page(bookings, {"next_cursor": None}) is None


@pytest.mark.slow
@pytest.mark.parametrize("through_api", [False, True])
@pytest.mark.nightly_for("False")
def test_the_steps_meet_the_nodes_refusals_and_pass_the_audit(tmp_path, through_api):
    scenario = {
        "name": "steps",
        "time": {"duration_s": 400, "drain_s": 60},
        "network": {"nodes": 2, "points_per_node": 2, "terms": {"min_window_s": 10, "cancel_until_s": 0}},
        "fleet": {"vehicles": 1},
        "virtual": {"nuisance_per_hour": 3_600, "shuffle": True, "through_api": through_api},
    }
    assert play(Task(1, scenario, swarm=False, folder=str(tmp_path / "run"))).verdict == "PASS"
    lines = map(orjson.loads, (tmp_path / "run/history.jsonl").read_bytes().splitlines())
    lines = [line for line in lines if line.get("class") == "nuisance"]
    granted = {line["f"] for line in lines if line["type"] == "ok"}
    assert granted == {"reserve", "cancel", "move", "start", "meter", "stop", "read", "trip", "cancel_trip"}
    errors = {line.get("error") for line in lines}
    assert errors >= {"window-taken", "idempotency-key-reused", "precondition-failed", "unknown-reservation"}
    assert "invalid-request" not in errors
    assert any("before" in line["value"] for line in lines if line["type"] == "invoke"), "a further page is read"
    points = defaultdict(set)
    for line in lines:
        if line["type"] == "invoke" and line["f"] == "reserve":
            points[line["key"], str(line["value"])].add(line["point"])
    assert max(map(len, points.values())) > 1, "a key is used for the same window at another point"
