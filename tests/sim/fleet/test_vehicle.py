"""One vehicle's behaviour when its requests succeed, are refused or get no answer."""

import asyncio
import time
from collections.abc import Callable
from itertools import count, pairwise
from pathlib import Path
from typing import Any

import pytest
from simpy import Environment

from nodes.domain.commands import Cancel, Meter, PlugIn, Reserve, StartReservation, Stop
from nodes.requests.request import Request
from nodes.util.clocks import ClockRate
from sim.engine.pacing import Pacer
from sim.engine.randomness import Randomness
from sim.fleet.client.fleet_client import FleetClient
from sim.fleet.client.target import NoResponseError, NotSentError
from sim.fleet.fleet import Fleet
from sim.records.history import HistoryWriter, read_history
from sim.worlds.http_target import HttpTarget
from tests.nodes.running import running_node
from tests.sim.fleet.examples import scenario
from tests.sim.fleet.scripted_city import SPEC, Reply, Script, ScriptedCity, problem


def replies(kind: type, *said: Reply | None) -> Script:
    """Return a script: requests of that kind get these replies in order; later ones succeed."""
    serial = count()

    def script(_: str, request: Request) -> Reply | None:
        if not isinstance(request.action, kind):
            return None
        number = next(serial)
        return said[number] if number < len(said) else None

    return script


def always(kind: type, reply: Callable[[], Reply]) -> Script:
    """Return a script: requests of that kind always get this reply."""
    return lambda _, request: reply() if isinstance(request.action, kind) else None


def test_a_charge_without_any_refusal() -> None:
    """Reserve, drive there, plug in, meter, unplug: once each, at the times of the plan."""
    city = ScriptedCity()
    lines = city.drive(power_w=10_000.0, capacity_wh=100_000.0, soc=0.1)
    asked = [request.action for _, request in city.target.asked]
    assert [type(action) for action in asked] == [Reserve, StartReservation, Meter, Meter, Stop]
    reserve = asked[0]
    stop = asked[-1]
    assert isinstance(reserve, Reserve)
    assert isinstance(stop, Stop)
    assert (reserve.start_ms, reserve.end_ms) == (city.client.start_ms + 600_000, city.client.start_ms + 1_500_000)
    starts = [line["civil_ms"] - city.client.start_ms for line in lines if line["f"] == "start" and "civil_ms" in line]
    assert starts == [600_000]
    assert stop.energy_wh == 2_500
    assert city.fate == "served"
    assert len({request.key for _, request in city.target.asked}) == 5, "every request is another one"


def test_without_an_answer_the_same_request_goes_to_another_node() -> None:
    """Under another process number, and with the same key, so that it can't take effect twice."""
    city = ScriptedCity(replies(Reserve, NoResponseError("timeout"), NotSentError("refused"), problem("draining", 503)))
    lines = city.drive()
    sent = city.asked(Reserve)
    assert len(sent) == 4
    assert len({request for _, request in sent}) == 1, "point, window and key are the same"
    assert [node for node, _ in sent] == ["server1", "server2", "server3", "server1"]
    processes = [line["process"] for line in lines if line["type"] == "invoke" and line["f"] == "reserve"]
    assert processes == [4, 14, 14, 14], "only an unknown outcome makes another process"
    assert city.fate == "served"
    check_processes(lines)


def check_processes(lines: list[dict[str, Any]]) -> None:
    """Check that each process waits for its answer, and sends nothing after an ``info``."""
    state: dict[object, str] = {}
    for line in lines:
        process = line["process"]
        kind = line["type"]
        if isinstance(process, int):
            before = state.get(process)
            assert before != "info", f"{process} goes on after an unknown outcome"
            assert (kind == "invoke") == (before != "invoke"), f"{process}: {before} then {kind}"
            state[process] = kind


def test_retries_are_bounded_with_growing_pauses() -> None:
    city = ScriptedCity(always(Reserve, lambda: NoResponseError("timeout")))
    lines = city.drive(attempts_max=2)
    sent = city.asked(Reserve)
    tries = SPEC.client.retries_max + 1
    assert [request.is_given_up for _, request in sent] == 2 * ([False] * tries + [True])
    assert len({request.key for _, request in sent}) == 2
    times = [line["time_ns"] for line in lines if line["type"] == "invoke" and line["f"] == "reserve"][:tries]
    pauses = [after - before for before, after in pairwise(times)]
    for number, pause_ns in enumerate(pauses):
        assert 0.1 * 2**number <= pause_ns / 1e9 <= 0.3 * 2**number + 0.001
    assert city.fate == "gave_up"
    check_processes(lines)


def test_there_is_no_pause_after_the_last_retry() -> None:
    city = ScriptedCity(always(Reserve, lambda: NoResponseError("timeout")))
    *_, response, fate = city.drive(attempts_max=1, station="server1.p1")
    assert (response["type"], fate["f"]) == ("info", "fate")
    assert fate["time_ns"] == response["time_ns"]


def test_retry_after_is_obeyed() -> None:
    """In wall-clock seconds, each of which is a minute of civil time here."""
    city = ScriptedCity(replies(StartReservation, problem("node-busy", 429, 2)))
    lines = city.drive()
    first, second = (line for line in lines if line["f"] == "start" and line["type"] == "invoke")
    assert second["time_ns"] - first["time_ns"] >= 2e9
    assert first["key"] == second["key"]


def test_a_driver_who_insists_tries_the_same_point_when_it_is_free() -> None:
    """The refusal says when."""
    start_ms = int(SPEC.time.start.timestamp() * 1000)
    city = ScriptedCity(replies(Reserve, problem("window-taken", next_free_start_ms=start_ms + 1_200_000)))
    city.drive(insists=True)
    first, second = (request for _, request in city.asked(Reserve))
    assert isinstance(second.action, Reserve)
    assert first.point_id == second.point_id
    assert second.action.start_ms == start_ms + 1_200_000
    assert first.key != second.key, "another window is another request"
    assert city.fate == "served"


def test_a_driver_does_not_wait_longer_than_the_patience() -> None:
    """Other points are tried instead."""
    far_ms = int(SPEC.time.start.timestamp() * 1000) + 86_400_000
    city = ScriptedCity(always(Reserve, lambda: problem("window-taken", next_free_start_ms=far_ms)))
    city.drive(attempts_max=3)
    assert len(city.asked(Reserve)) <= 3
    assert all(request.action.start_ms < far_ms for _, request in city.asked(Reserve))  # type: ignore[union-attr]
    assert city.fate == "gave_up"


def test_a_driver_who_does_not_insist_tries_the_points_of_a_search() -> None:
    city = ScriptedCity(replies(Reserve, problem("window-taken")))
    city.target.free = ["server2.p1", "server3.p2"]
    city.drive(insists=False)
    assert {request.point_id for _, request in city.asked(Reserve)} == {"server2.p1", "server3.p2"}
    assert city.fate == "served"


@pytest.mark.parametrize(
    ("changes", "kinds", "fate"),
    [
        ({"shows_up": False}, [Reserve], "no_show"),
        ({"cancels": True}, [Reserve, Cancel], "canceled"),
        ({"walks_up": True}, [PlugIn, Stop], "served"),
    ],
)
def test_habits(changes: dict[str, object], kinds: list[type], fate: str) -> None:
    """A cancellation comes before the start, a no-show sends nothing more, and a walk-in reserves nothing."""
    city = ScriptedCity()
    city.target.free = ["server2.p1"]
    lines = city.drive(**changes)
    assert [type(request.action) for _, request in city.target.asked if not isinstance(request.action, Meter)] == kinds
    assert city.fate == fate
    for line in lines:
        if line["f"] == "cancel" and line["type"] == "invoke":
            assert line["civil_ms"] <= city.client.start_ms + 600_000


def test_an_overstaying_driver_unplugs_after_the_window() -> None:
    """The next driver finds the point in use."""
    city = ScriptedCity()
    lines = city.drive(overstay_s=300.0)
    (stopped,) = (line for line in lines if line["f"] == "stop" and line["type"] == "invoke")
    assert stopped["civil_ms"] == city.client.start_ms + 1_800_000


def test_a_driver_waits_for_a_point_that_is_still_in_use() -> None:
    free_ms = int(SPEC.time.start.timestamp() * 1000) + 700_000
    city = ScriptedCity(replies(StartReservation, problem("point-in-use", free_from_ms=free_ms)))
    lines = city.drive()
    starts = [line["civil_ms"] for line in lines if line["f"] == "start" and line["type"] == "invoke"]
    assert starts == [city.client.start_ms + 600_000, free_ms]
    assert city.fate == "served"


def test_when_the_run_closes_vehicles_unplug() -> None:
    city = ScriptedCity()

    def close() -> Any:
        yield city.environment.timeout(1_000)
        city.client.closing.succeed()

    city.environment.process(close())
    lines = city.drive(power_w=1_000.0, capacity_wh=100_000.0, soc=0.0)
    (stopped,) = (line for line in lines if line["f"] == "stop" and line["type"] == "invoke")
    assert stopped["civil_ms"] == city.client.start_ms + 1_000_000
    assert city.fate == "served"


@pytest.mark.slow
async def test_a_fleet_on_a_real_node(tmp_path: Path) -> None:
    """All vehicles finish, and the node agrees with their history."""
    classes = [{"lead_s": {"uniform": [0, 200]}, "stay_s": {"uniform": [60, 120]}, "patience_s": 400}]
    spec = scenario(
        time={"duration_s": 300, "drain_s": 900},
        network={"nodes": 1, "points_per_node": 3, "terms": {"cancel_until_s": 0, "min_window_s": 30}},
        fleet={"vehicles": 12, "meter_every_s": 30, "classes": classes},
    )
    scale = 300.0
    fleet = Fleet(spec)
    start_ms = int(spec.time.start.timestamp() * 1000)
    civil = tmp_path / "civil_time.json"
    ClockRate(wall_ms=0, civil_ms=start_ms, factor=0.0).write(civil)
    async with asyncio.timeout(120), running_node(tmp_path, civil_time=civil) as client:
        for point in fleet.city.files["server1"]["points"]:
            assert (await client.post("/v1/points", point)).status == 201
        target = HttpTarget({"server1": client.url}, 8)
        environment = Environment()
        ClockRate(wall_ms=time.time_ns() // 1_000_000, civil_ms=start_ms, factor=scale).write(civil)
        pacer = Pacer(environment, scale, time.monotonic_ns())
        with (tmp_path / "history.jsonl").open("wb") as file:
            fleet_client = FleetClient(
                scenario=spec,
                environment=environment,
                bridge=pacer,
                target=target,
                history=HistoryWriter(file),
                randomness=Randomness(spec.seed),
                city=fleet.city,
                run_id="run",
                closing=environment.event(),
                scale=scale,
                fleet_size=fleet.size,
            )
            await pacer.run(fleet.start(fleet_client))
        pacer.close()
        await target.close()
        points = (await client.get("/v1/points")).body["items"]
        sessions = [
            session
            for point in points
            for session in (await client.get(f"/v1/sessions?point_id={point['id']}")).body["items"]
        ]
        reservations = {
            line["value"]["id"]: await client.get(f"/v1/reservations/{line['value']['id']}")
            for line in read_history(tmp_path / "history.jsonl")
            if line["f"] == "reserve" and line["type"] == "ok"
        }
    lines = list(read_history(tmp_path / "history.jsonl"))
    check_processes(lines)
    fates = [line["value"]["fate"] for line in lines if line["f"] == "fate"]
    assert fleet.departed == len(fates) == 12
    assert "served" in fates
    assert sessions
    assert {session["status"] for session in sessions} == {"COMPLETED"}
    assert reservations
    assert all(reply.status == 200 for reply in reservations.values())
