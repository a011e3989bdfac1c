"""What the history keeps of answers about trips."""

from typing import Any

import pytest

from sim.fleet.client.request_outcome import recorded_response, trip_of

STOP = {"id": "server1.p1.r1-2", "point_id": "server1.p1", "status": "RESERVED", "currency": "BRL", "witness": [1, 2]}
TRIP: dict[str, Any] = {
    "id": "server1.trip.t1-1",
    "status": "CONFIRMED",
    "driver_id": "ana",
    "coordinator": "server1",
    "stops": [STOP],
    "reason": None,
    "failed_stop": None,
}
REFUSED = {
    "type": "urn:recarga:problem:window-taken",
    "detail": "stop 2: taken",
    "stop": 2,
    "trip_id": "server1.trip.t1-1",
}


@pytest.mark.parametrize(("f", "asked"), [("trip", {}), ("cancel_trip", {}), ("read", {"what": "trip"})])
@pytest.mark.parametrize("kind", ["ok", "info"])
def test_the_status_and_the_stops_of_a_trip_are_recorded_unchanged(f: str, asked: dict[str, Any], kind: str) -> None:
    """The audit compares them with the response that the node has cached under the key."""
    assert recorded_response(f, kind, TRIP, asked) == {
        "id": "server1.trip.t1-1",
        "status": "CONFIRMED",
        "driver_id": "ana",
        "stops": [STOP],
    }


def test_the_refused_stop_the_reason_and_the_next_free_time_are_recorded() -> None:
    assert recorded_response("trip", "fail", REFUSED, {}) == {"stop": 2}
    assert recorded_response("trip", "fail", REFUSED | {"next_free_start_ms": 7}, {}) == {
        "stop": 2,
        "next_free_start_ms": 7,
    }
    assert recorded_response("trip", "fail", {"type": "x", "stop": 0, "reason": "full"}, {}) == {
        "stop": 0,
        "reason": "full",
    }
    assert recorded_response("trip", "fail", {"type": "x"}, {}) is None
    assert recorded_response("trip", "fail", None, {}) is None


def test_an_answer_to_a_plan_names_its_trip() -> None:
    """Also a refusal: the audit looks for stops that were prepared for that trip."""
    assert trip_of("trip", TRIP) == trip_of("trip", REFUSED) == "server1.trip.t1-1"
    assert trip_of("trip", {"type": "urn:recarga:problem:node-busy"}) is None
    assert trip_of("trip", None) is None
    assert trip_of("reserve", {"id": "server1.p1.r1-2"}) is None
