"""The fleet's client: what it records of each request, and what an answer means to it."""

import orjson
import pytest

from nodes.domain.commands import Reserve
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.fleet.client.request_client import Identity
from sim.fleet.client.request_outcome import RequestOutcome, read_response
from sim.fleet.client.target import NoResponseError, NotSentError, PointSearch
from tests.sim.fleet.scripted_city import Reply, ScriptedCity, problem

POINT = "server1.p1"
REQUEST = Request(POINT, Reserve("ana", 1_000, 2_000), "k1")
VALUE = {"driver_id": "ana"}


def one(reply: Reply | None) -> tuple[ScriptedCity, Identity, RequestOutcome]:
    """Send one request that gets this reply."""
    city = ScriptedCity(lambda _, __: reply)
    caller = Identity(4, "car", 4)
    event = city.client.send_as_event(caller, "reserve", "server2", REQUEST, VALUE)
    city.environment.run(event)
    return city, caller, event.value


def test_a_request_is_two_lines_of_history() -> None:
    """With everything that the audit needs: process, key, point, version, parameters and result."""
    city, caller, outcome = one(None)
    invoke, completion = city.lines
    assert (invoke["type"], completion["type"]) == ("invoke", "ok")
    common = {
        "process": 4,
        "f": "reserve",
        "point": POINT,
        "key": "k1",
        "node": "server2",
        "vehicle": 4,
        "class": "car",
    }
    assert common.items() <= invoke.items()
    assert common.items() <= completion.items()
    assert invoke["value"] == VALUE
    assert (invoke["civil_ms"], invoke["intended_ns"]) == (city.client.start_ms, 0)
    assert (completion["status"], completion["witness"]) == (200, [1, 2])
    assert completion["value"]["status"] == "RESERVED"
    assert (outcome.kind, caller.process) == ("ok", 4)
    assert city.client.counts == {"reserve.ok": 1}


@pytest.mark.parametrize(
    "reply",
    [
        NoResponseError("timeout"),
        NoResponseError("disconnected"),
        problem("owner-timeout", 504),
        problem("deadline-exceeded", 504),
        problem("store-failed", 503),
        problem("internal-error", 500),
        Response(502, b"<html>bad gateway</html>"),
        Response(200, b"<html>please log in</html>"),
    ],
)
def test_an_unknown_outcome_changes_the_process_number(reply: Reply) -> None:
    """The request may still take effect, so its process must not send another one."""
    city, caller, outcome = one(reply)
    assert (outcome.kind, outcome.may_be_retried, outcome.needs_another_node) == ("info", True, True)
    assert [line["type"] for line in city.lines] == ["invoke", "info"]
    assert [line["process"] for line in city.lines] == [4, 4]
    assert caller.process == 14
    caller.renew(10)
    assert caller.process == 24, "of ten vehicles, none ever takes another's process"


@pytest.mark.parametrize(
    ("reply", "error", "may_be_retried", "needs_another_node"),
    [
        (NotSentError("refused"), "unreachable", True, True),
        (problem("window-taken"), "window-taken", False, False),
        (problem("point-busy", 429, 2), "point-busy", True, False),
        (problem("owner-unreachable", 503, 1), "owner-unreachable", True, False),
        (problem("draining", 503, 1), "draining", True, True),
        (problem("unknown-point", 404), "unknown-point", False, False),
        (Response(404, b"nothing here"), "no-problem", False, False),
    ],
)
def test_a_refusal_has_no_effect_and_keeps_the_process_number(
    reply: Reply, error: str, may_be_retried: bool, needs_another_node: bool
) -> None:
    """The problem type decides whether to retry, and whether at another node."""
    city, caller, outcome = one(reply)
    assert (outcome.kind, outcome.error) == ("fail", error)
    assert (outcome.may_be_retried, outcome.needs_another_node) == (may_be_retried, needs_another_node)
    assert city.lines[1]["type"] == "fail"
    assert city.lines[1]["error"] == error
    assert caller.process == 4


def test_retry_after_and_the_next_free_time_are_kept() -> None:
    assert read_response(problem("node-busy", 429, 3)).retry_after_s == 3
    assert read_response(problem("window-taken", 409, next_free_start_ms=77)).body["next_free_start_ms"] == 77


def test_lateness_is_recorded_and_latency_counts_from_the_intended_time() -> None:
    """A generator that falls behind must not make the nodes look fast."""
    city = ScriptedCity()
    city.bridge.behind_ns = 7_000_000
    city.environment.run(city.client.send_as_event(Identity(4, "car", 4), "reserve", "server1", REQUEST, VALUE))
    assert city.client.lateness.max_ms == 7.0
    assert city.client.lateness.percentile_ms(0.5) == 7.0
    invoke = city.lines[0]
    assert invoke["time_ns"] - invoke["intended_ns"] == 7_000_000


def test_requests_of_the_laboratory_after_the_scenario_are_never_late() -> None:
    """Simulated time has ended then, so it says nothing of when they were due."""
    city = ScriptedCity()
    city.bridge.behind_ns = 7_000_000
    reading = city.client.send(Identity(-1, "reader", -1), "read", "server1", REQUEST, VALUE, is_scheduled=False)
    city.environment.run(city.bridge.event_of(reading))
    assert city.client.lateness.max_ms == 0
    assert city.lines[0]["time_ns"] == city.lines[0]["intended_ns"] == 7_000_000


def test_a_search_is_recorded_with_its_number_of_points() -> None:
    city = ScriptedCity()
    city.target.free = ["server1.p1", "server2.p2"]
    search = PointSearch(1.0, 2.0, 500, 50)
    event = city.client.search_points(Identity(4, "car", 4), "server3", search)
    city.environment.run(event)
    assert city.target.searches == [search]
    assert [line["f"] for line in city.lines] == ["read", "read"]
    assert city.lines[1]["value"] == {"count": 2, "stale": 0}
    assert "point" not in city.lines[0]


def test_idempotency_keys_are_unique() -> None:
    """Within a vehicle, between vehicles and between runs."""
    vehicles = [Identity(1, "car", 1), Identity(11, "car", 11)]
    keys = [vehicle.next_key(run) for run in ("a", "b") for vehicle in vehicles for _ in range(12)]
    assert len(set(keys)) == 48


def test_a_vehicles_outcome_is_recorded_by_the_run() -> None:
    """It is not a request: the audit ignores it, the report counts it."""
    city = ScriptedCity()
    city.client.record_vehicle_outcome(Identity(4, "car", 14), "gave_up", attempts=3)
    (line,) = city.lines
    assert (line["process"], line["type"], line["f"], line["vehicle"]) == ("run", "info", "fate", 4)
    assert line["value"] == {"fate": "gave_up", "attempts": 3}
    assert city.client.counts["fate.gave_up"] == 1
    assert orjson.dumps(line)
