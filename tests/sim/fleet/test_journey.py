"""Drivers who plan a trip with several stops: confirmed, refused, undecided or cancelled."""

from collections.abc import Callable
from itertools import count, pairwise
from typing import Any

import pytest

from nodes.domain.commands import Cancel, Meter, StartReservation, Stop
from nodes.domain.ids import owner_of
from nodes.requests.actions import CancelTrip, PlanTrip, ReadTrip, StopWish, coordinator_of
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.fleet.client.target import NoResponseError
from tests.sim.fleet.examples import scenario
from tests.sim.fleet.scripted_city import Reply, Script, ScriptedCity, problem, trip

ON_POINTS = {
    "trip_share": 1,
    "trip_any_of_share": 0,
    "trip_near_share": 0,
    "trip_give_back_share": 0,
    "no_show_share": 0,
}
TRIP = "server1.trip.t1-1"


def a_city(script: Script = lambda _, __: None, **behaviour: Any) -> ScriptedCity:
    """Return a city whose drivers plan trips, with these settings of their class."""
    classes = [ON_POINTS | {"think_s": 1} | behaviour]
    spec = scenario(network={"nodes": 3, "points_per_node": 4}, fleet={"classes": classes})
    return ScriptedCity(script, spec)


def plans_of(city: ScriptedCity) -> list[tuple[str, Request, PlanTrip]]:
    """Return the requested trips: node, request and plan."""
    asked = []
    for node, request in city.asked(PlanTrip):
        assert isinstance(request.action, PlanTrip)
        asked.append((node, request, request.action))
    return asked


def first_times(reply: Callable[[Request], Reply], times: int = 1, kind: type = PlanTrip) -> Script:
    """Return a script: the first requests of a kind get this reply, all others succeed."""
    serial = count()
    return lambda _, request: reply(request) if isinstance(request.action, kind) and next(serial) < times else None


def in_order(stops: tuple[StopWish, ...]) -> bool:
    """Whether every stop begins when the one before has ended, or later."""
    return all(before.end_ms <= after.start_ms for before, after in pairwise(stops))


def test_a_trip_is_planned_and_every_stop_is_used() -> None:
    """All stops are in one request. Then each is used like any reservation, in order."""
    city = a_city()
    lines = city.drive(trip_stops=3)
    ((_, request, plan),) = plans_of(city)
    assert (len(plan.stops), in_order(plan.stops)) == (3, True)
    assert request.point_id == coordinator_of(plan.stops) == owner_of(plan.stops[0].points[0])
    owners = [owner_of(stop.points[0]) for stop in plan.stops]
    assert all(before != after for before, after in pairwise(owners)), "the next stop is another company's"
    kinds = [type(request.action) for _, request in city.target.asked if not isinstance(request.action, Meter)]
    assert kinds == [PlanTrip] + 3 * [StartReservation, Stop]
    starts = [line["civil_ms"] for line in lines if line["f"] == "start" and line["type"] == "invoke"]
    assert starts == [stop.start_ms for stop in plan.stops]
    fate = lines[-1]["value"]
    assert (fate["fate"], fate["stops"], fate["stops_served"], fate["cost_minor"]) == ("served", 3, 3, 15)


def test_the_history_has_the_requested_stops_and_the_trips_id() -> None:
    """A trip has no point. Its stops are recorded as the node returned them."""
    lines = a_city().drive(trip_stops=2)
    invoke, completion = lines[:2]
    assert (invoke["f"], invoke["type"], completion["type"]) == ("trip", "invoke", "ok")
    assert invoke["value"].keys() == {"driver_id", "coordinator", "stops"}
    assert [stop.keys() for stop in invoke["value"]["stops"]] == 2 * [{"start_ms", "end_ms", "point_id"}]
    assert completion["trip"] == completion["value"]["id"]
    assert completion["trip"].startswith(f"{invoke['value']['coordinator']}.trip.")
    assert [stop["point_id"] for stop in completion["value"]["stops"]] == [
        stop["point_id"] for stop in invoke["value"]["stops"]
    ]
    assert "point" not in invoke
    assert "trip" not in invoke
    assert invoke["key"] == completion["key"]


def test_some_stops_name_several_points_and_some_a_location() -> None:
    """If all stops are locations, the request names the coordinating node."""
    city = a_city(trip_any_of_share=1)
    city.drive(trip_stops=4)
    ((_, _, plan),) = plans_of(city)
    assert {len(stop.points) for stop in plan.stops} <= {2, 3}
    assert all(len(set(stop.points)) == len(stop.points) for stop in plan.stops)
    city = a_city(trip_near_share=1)
    city.drive(trip_stops=2)
    ((_, request, plan),) = plans_of(city)
    assert coordinator_of(plan.stops) is None
    assert request.point_id in city.client.city.node_ids
    near = [stop.near for stop in plan.stops]
    assert all(place is not None and place.radius_m == city.client.scenario.fleet.look_radius_m for place in near)
    assert "near" in city.lines[0]["value"]["stops"][0]


def test_beside_stations_with_their_own_drivers_all_stops_name_points() -> None:
    network = {"nodes": 3, "points_per_node": 4, "stations": {"per_node": 1}}
    spec = scenario(network=network, fleet={"classes": [ON_POINTS | {"trip_near_share": 1}]})
    city = ScriptedCity(lambda _, __: None, spec)
    city.drive(trip_stops=2)
    ((_, _, plan),) = plans_of(city)
    assert [(stop.near, len(stop.points)) for stop in plan.stops] == [(None, 1), (None, 1)]


def test_a_refused_stop_moves_to_the_next_free_window_and_later_stops_follow() -> None:
    """This is another trip, so it has another key."""
    later_ms = 600_000

    def taken(request: Request) -> Response:
        assert isinstance(request.action, PlanTrip)
        stop = request.action.stops[1]
        return problem("window-taken", stop=1, trip_id=TRIP, next_free_start_ms=stop.start_ms + later_ms)

    city = a_city(first_times(taken), trip_drive_s=60)
    lines = city.drive(trip_stops=3, insists=True)
    (_, one, before), (_, other, after) = plans_of(city)
    assert one.key != other.key
    assert after.stops[0] == before.stops[0]
    assert after.stops[1].start_ms == before.stops[1].start_ms + later_ms
    assert after.stops[1].points == before.stops[1].points
    assert after.stops[1].end_ms - after.stops[1].start_ms == before.stops[1].end_ms - before.stops[1].start_ms
    assert after.stops[2].start_ms == after.stops[1].end_ms, "no later than it takes"
    refusal = lines[1]
    assert (refusal["type"], refusal["error"], refusal["trip"]) == ("fail", "window-taken", TRIP)
    assert refusal["value"] == {"stop": 1, "next_free_start_ms": before.stops[1].start_ms + later_ms}
    assert city.fate == "served"


@pytest.mark.parametrize("slug", ["window-taken", "point-unavailable", "no-point-fits"])
def test_a_refused_stop_moves_to_another_point_and_the_others_stay(slug: str) -> None:
    """If the next free window is unknown or too late."""
    far_ms = 10**14
    city = a_city(first_times(lambda _: problem(slug, stop=2, trip_id=TRIP, next_free_start_ms=far_ms), times=6))
    city.drive(trip_stops=3, attempts_max=7)
    plans = [plan for _, _, plan in plans_of(city)]
    assert len(plans) == 7
    assert len({plan.stops[:2] for plan in plans}) == 1
    assert len({(plan.stops[2].start_ms, plan.stops[2].end_ms) for plan in plans}) == 1
    assert len({plan.stops[2].points for plan in plans}) > 1
    assert city.fate == "served"


def test_attempts_are_bounded() -> None:
    city = a_city(first_times(lambda _: problem("trip-aborted", reason="deadline-passed"), times=99))
    city.drive(trip_stops=2, attempts_max=3)
    assert len(plans_of(city)) == 3
    assert city.fate == "gave_up"


def test_without_an_answer_the_same_request_goes_to_another_node() -> None:
    """With the same key, because the trip may have been confirmed."""
    city = a_city(first_times(lambda _: NoResponseError("timeout"), times=2))
    lines = city.drive(trip_stops=2)
    plans = plans_of(city)
    assert [node for node, _, _ in plans] == ["server1", "server2", "server3"]
    assert len({request for _, request, _ in plans}) == 1
    assert [line["type"] for line in lines if line["f"] == "trip"] == 2 * ["invoke", "info"] + ["invoke", "ok"]
    assert not city.client.unknown, "what became of it is known now"
    assert city.fate == "served"


def under_way(request: Request) -> Response:
    """Return the response for a trip that isn't decided yet."""
    assert isinstance(request.action, PlanTrip)
    return trip(TRIP, request.action, 202, "PENDING")


def undecided(*words: str) -> Script:
    """Return a script: the first plan isn't decided at once, and reads of the trip return these statuses in order."""
    told = iter(words)
    asked = []

    def script(_: str, request: Request) -> Response | None:
        if isinstance(request.action, PlanTrip) and not asked:
            asked.append(request.action)
            return under_way(request)
        return trip(TRIP, asked[0], 200, next(told)) if isinstance(request.action, ReadTrip) else None

    return script


def test_an_undecided_trip_is_polled() -> None:
    """A 202 leaves the outcome unknown: the polls have another process number, and the liveness phase repeats the key."""
    city = a_city(undecided("PENDING", "PENDING", "CONFIRMED"))
    lines = city.drive(trip_stops=2)
    told = [(line["f"], line["type"], line.get("error")) for line in lines if line["f"] in ("trip", "read")]
    assert told[:2] == [("trip", "invoke", None), ("trip", "info", "not-decided")]
    assert told[2:] == 3 * [("read", "invoke", None), ("read", "ok", None)]
    assert lines[1]["trip"] == TRIP
    assert {line["trip"] for line in lines if line["f"] == "read"} == {TRIP}
    assert [line["value"]["status"] for line in lines if line["f"] == "read" and line["type"] == "ok"][
        -1
    ] == "CONFIRMED"
    assert {line["process"] for line in lines if line["f"] == "read"} == {14}
    times = [line["time_ns"] for line in lines if line["type"] == "invoke"][:4]
    assert [round((after - before) / 1e9) for before, after in pairwise(times)] == [1, 2, 4]
    assert list(city.client.unknown) == [lines[0]["key"]]
    assert city.fate == "served"


def test_an_aborted_trip_is_planned_again_under_another_key() -> None:
    city = a_city(undecided("PENDING", "ABORTED"))
    city.drive(trip_stops=2)
    (_, one, _), (_, other, _) = plans_of(city)
    assert one.key != other.key
    assert city.fate == "served"


def test_polls_are_bounded() -> None:
    city = a_city(undecided(*["PENDING"] * 99))
    city.drive(trip_stops=1, attempts_max=1)
    assert 2 <= len(city.asked(ReadTrip)) <= 20
    assert city.fate == "gave_up"


def test_a_trip_is_cancelled_as_a_whole_before_it_begins_or_after_its_first_stop() -> None:
    seen = set()
    for vehicle in range(12):
        city = a_city()
        lines = city.drive(trip_stops=3, cancels=True, vehicle=vehicle)
        ((_, request),) = city.asked(CancelTrip)
        assert request.action == CancelTrip(lines[1]["trip"], f"driver-{vehicle}")
        (invoke,) = (line for line in lines if line["f"] == "cancel_trip" and line["type"] == "invoke")
        assert invoke["value"] == {"id": lines[1]["trip"], "driver_id": f"driver-{vehicle}"}
        assert (invoke["trip"], "point" in invoke) == (lines[1]["trip"], False)
        started = len(city.asked(StartReservation))
        assert started <= 1
        seen.add((started, city.fate))
    assert seen == {(0, "canceled"), (1, "served")}


def test_an_undecided_cancellation_is_repeated_under_its_key() -> None:
    going_on = Response(202, b'{"id": "x", "status": "CONFIRMED", "stops": []}', retry_after_s=1)
    city = a_city(first_times(lambda _: going_on, 2, CancelTrip))
    city.drive(trip_stops=2, cancels=True, vehicle=0)
    assert len(city.asked(CancelTrip)) == 3
    assert len({request for _, request in city.asked(CancelTrip)}) == 1
    assert not city.client.unknown


def test_after_cancelling_one_stop_the_driver_uses_the_others() -> None:
    city = a_city(trip_give_back_share=1)
    city.drive(trip_stops=3)
    ((_, request),) = city.asked(Cancel)
    assert isinstance(request.action, Cancel)
    used = [request.action for _, request in city.asked(StartReservation)]
    assert len(used) == 2
    assert request.action.reservation_id not in [action.reservation_id for action in used]  # type: ignore[union-attr]
    assert city.fate == "served"


def test_a_no_show_sends_nothing_more() -> None:
    """For the whole trip, or for every stop of it."""
    city = a_city()
    city.drive(trip_stops=2, shows_up=False)
    assert len(city.target.asked) == 1
    assert city.fate == "no_show"
    city = a_city(no_show_share=1)
    city.drive(trip_stops=2)
    assert len(city.target.asked) == 1
    assert city.fate == "no_show"


def test_after_a_refused_start_the_driver_continues_to_the_next_stop() -> None:
    city = a_city(first_times(lambda _: problem("reservation-over"), 1, StartReservation))
    lines = city.drive(trip_stops=3)
    fate = lines[-1]["value"]
    assert (fate["fate"], fate["stops_served"]) == ("served", 2)
    city = a_city(first_times(lambda _: problem("reservation-over"), 9, StartReservation))
    fate = city.drive(trip_stops=3)[-1]["value"]
    assert (fate["fate"], fate["stops_served"], fate["error"]) == ("refused_at_start", 0, "reservation-over")


def test_the_wanted_energy_includes_stops_without_charging() -> None:
    """Otherwise unserved demand would be missing from the report."""
    wanted_wh = a_city().drive(trip_stops=3)[-1]["value"]["wanted_wh"]
    assert wanted_wh > 0
    driven_past = a_city(first_times(lambda _: problem("reservation-over"), kind=StartReservation))
    in_vain = a_city(
        lambda _, request: problem("reservation-over") if isinstance(request.action, StartReservation) else None
    )
    refused = a_city(lambda _, request: problem("window-taken") if isinstance(request.action, PlanTrip) else None)
    for city, fate in ((driven_past, "served"), (in_vain, "refused_at_start"), (refused, "gave_up")):
        told = city.drive(trip_stops=3)[-1]["value"]
        assert (told["fate"], told["wanted_wh"]) == (fate, wanted_wh)


def test_a_trip_depends_only_on_the_vehicles_number() -> None:

    def stops(vehicle: int) -> tuple[StopWish, ...]:
        city = a_city(trip_any_of_share=0.5, trip_near_share=0.3)
        city.drive(trip_stops=3, vehicle=vehicle)
        return plans_of(city)[0][2].stops

    assert stops(1) == stops(1)
    assert stops(1) != stops(2)
