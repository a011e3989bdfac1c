"""The liveness phase: requests of unknown outcome are repeated under their keys, and every point is read."""

from collections import Counter
from dataclasses import replace
from random import Random

import pytest
from simpy import Environment

from nodes.domain.commands import Reserve
from nodes.domain.ids import owner_of
from nodes.requests.actions import PlanTrip, ReadPoint, StopWish
from nodes.requests.request import Request
from sim.audit import Verdict, audit
from sim.audit.reading.audit_input import read_audit_input
from sim.engine.loop import VirtualLoop
from sim.fleet.client.request_client import Identity
from sim.fleet.client.target import NoResponseError
from sim.runs.liveness_phase import TRIES, LivenessPhase
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import scenario_from_data
from tests.sim.fleet.scripted_city import Reply, Script, ScriptedCity, problem, trip
from tests.sim.studies.explore.scenarios import TINY

REQUEST = Request("server1.p1", Reserve("ana", 1_000, 2_000), "k1")
LOST: Reply = NoResponseError("timeout")


def city_after(script: Script) -> ScriptedCity:
    """Return a city in which the answer to a reservation was lost. The script answers all later requests."""
    first = [LOST]
    city = ScriptedCity(lambda node, request: first.pop() if first else script(node, request))
    city.environment.run(
        city.client.send_as_event(Identity(4, "car", 4), "reserve", "server2", REQUEST, {"driver_id": "ana"})
    )
    return city


def play(city: ScriptedCity, *, everywhere: bool = False) -> None:
    phase = LivenessPhase(city.client, Random(1))
    loop = VirtualLoop(Environment())  # type: ignore[abstract] # see ``RealIOGuard``
    loop.run_until_complete(phase.read_all_points() if everywhere else phase.resolve_unknown())


def test_a_request_of_unknown_outcome_is_repeated_until_it_is_decided() -> None:
    """Under its key, each time by another process."""
    responses: list[Reply] = [problem("node-busy", 503, 1), LOST]
    city = city_after(lambda _, request: responses.pop() if responses and request.key == "k1" else None)
    assert list(city.client.unknown) == ["k1"]
    play(city)
    asked = [line for line in city.lines if line["type"] == "invoke" and line.get("key") == "k1"]
    assert len(asked) == 4
    assert {(line["vehicle"], line["class"]) for line in asked} == {(4, "car")}
    assert len({line["process"] for line in asked}) == 4
    assert city.client.unknown == {}


def test_an_undecided_trip_is_repeated() -> None:
    """A 202 leaves the outcome unknown."""
    plan = PlanTrip("ana", (StopWish(1_000, 2_000, ("server1.p1",)),))
    request = Request("server1", plan, "k1")
    asked = []

    def script(_: str, request: Request) -> Reply | None:
        if not isinstance(request.action, PlanTrip):
            return None
        asked.append(request)
        return trip("server1.trip.t1-1", plan, 202, "PENDING") if len(asked) < 3 else None

    city = ScriptedCity(script)
    city.environment.run(
        city.client.send_as_event(Identity(4, "car", 4), "trip", "server2", request, {"driver_id": "ana"})
    )
    assert list(city.client.unknown) == ["k1"]
    play(city)
    assert asked == 3 * [request]
    lines = [line for line in city.lines if line["f"] == "trip" and line["type"] != "invoke"]
    assert [(line["type"], line["trip"]) for line in lines] == [
        (kind, "server1.trip.t1-1") for kind in ("info", "info", "ok")
    ]
    assert city.client.unknown == {}


def test_repetitions_are_bounded() -> None:
    """The run must end. The audit reports requests without an answer."""
    city = city_after(lambda _, request: LOST if request.key == "k1" else None)
    play(city)
    assert sum(request.key == "k1" for _, request in city.target.asked) == 1 + TRIES
    assert list(city.client.unknown) == ["k1"]


def test_a_window_is_reserved_and_cancelled_on_every_node() -> None:
    city = city_after(lambda _, __: None)
    play(city)
    worked = Counter(
        (line["f"], line["point"].partition(".")[0])
        for line in city.lines
        if line["type"] == "ok" and line["class"] == "aftermath"
    )
    assert worked == {(f, node): 1 for f in ("reserve", "cancel") for node in city.client.city.node_ids}


def test_a_node_without_points_is_left_out() -> None:
    city = city_after(lambda _, __: None)
    points = [point for point in city.client.city.points if owner_of(point.id) == "server1"]
    city.client.city = replace(city.client.city, points=points)
    play(city)
    reserved = {line["point"] for line in city.lines if line["class"] == "aftermath" and line["f"] == "reserve"}
    assert {owner_of(point) for point in reserved} == {"server1"}


def test_every_point_is_read_from_every_node() -> None:
    city = city_after(lambda _, __: None)
    play(city, everywhere=True)
    asked = {(node, request.point_id) for node, request in city.target.asked if isinstance(request.action, ReadPoint)}
    points = [point.id for point in city.client.city.points]
    assert asked == {(node, point) for node in city.client.city.node_ids for point in points}


def passed_run(folder, **sections):
    """Play the tiny scenario with other sections, and return the evidence of the run, which must pass its audit."""
    VirtualRun(scenario_from_data(TINY | sections, "tiny"), RunFolder(folder), "test", lambda _: None).play()
    result = audit(folder)
    assert result.verdict is Verdict.PASS, result.to_json()
    return read_audit_input(folder)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("terms", "skew_ms", "demanded"),
    [({}, 0, 2), ({}, 3_600_000, 2), ({"horizon_s": 3_000}, -3_600_000, 2), ({"horizon_s": 300}, 0, 0)],
)
def test_the_last_booking_is_demanded_if_the_scenario_allows_it(tmp_path, terms, skew_ms, demanded):
    run = passed_run(tmp_path, network=TINY["network"] | {"terms": terms}, virtual={"clock_skew_ms": skew_ms})
    assert sum(booking.asked.get("last", False) for booking in run.acknowledged("reserve")) == demanded


@pytest.mark.slow
@pytest.mark.parametrize(
    "slowness", [{"latency_ms": 200}, {"links": [{"from": ["vehicles"], "to": ["server1"], "latency_ms": 400}]}]
)
def test_no_link_is_slow_in_the_liveness_phase(tmp_path, slowness):
    """Otherwise a final search may rightly miss a holder, which the audit takes for a lost area."""
    run = passed_run(tmp_path, virtual=slowness)
    assert max(view.end_ns - view.time_ns for view in run.history.views if view.asked.get("last")) < 100e6


@pytest.mark.slow
def test_a_charge_that_its_driver_could_not_stop_is_stopped(tmp_path):
    fleet = {"vehicles": 4, "classes": [{"walk_up_share": 1, "stay_s": 7_200, "leaves_when_full": False}]}
    crashes = [{"at_s": 590, "for_s": 10, "kind": "crash", "node": node} for node in ("server1", "server2")]
    time = {"duration_s": 600, "drain_s": 0}
    run = passed_run(
        tmp_path, time=time, fleet=fleet, faults=crashes, virtual={"boot_s": 40}, client={"retries_max": 0}
    )
    assert {session.status for session in run.sessions.values()} == {"COMPLETED"}
    assert any("aftermath" in stop.key for stop in run.acknowledged("stop"))
