"""P5: the search for an order of requests finds contradictions without versions, and reports no correct run."""

from collections.abc import Callable
from pathlib import Path

import pytest

from sim.audit import Verdict
from tests.sim.audit.laboratory import Laboratory, Pending, Vehicle
from tests.sim.audit.mutation import expect
from tests.sim.audit.run_folder import POINT, RunFolder
from tests.sim.audit.scripted_run import MINUTE_MS, at

P = "server1.p"


class Crowd:
    """Vehicles that send requests to one point at the same time."""

    def __init__(self, cars: int = 8) -> None:
        self.laboratory = Laboratory()
        self.node = self.laboratory.add_node("server1", "p")
        self.cars = [self.laboratory.add_vehicle() for _ in range(cars)]

    def ask(self, car: int, start: float, end: float) -> Pending:
        vehicle = self.cars[car]
        asked = {"driver_id": vehicle.driver_id, "start_ms": at(start), "end_ms": at(end)}
        return self.laboratory.invoke(vehicle, "reserve", P, asked, vehicle.new_key())

    def cancel(self, vehicle: Vehicle, name: str) -> Pending:
        return self.laboratory.invoke(vehicle, "cancel", P, {"id": name}, vehicle.new_key())

    def respond(self, *pending: Pending) -> None:
        for each in pending:
            self.laboratory.execute(each)
        for each in pending:
            self.laboratory.deliver(each)

    def one(self, car: int, start: float, end: float) -> str:
        """Send one request and wait for its response. Return the reservation's id, or an empty text if it was
        refused.
        """
        pending = self.ask(car, start, end)
        self.respond(pending)
        assert pending.reply is not None
        return str(pending.reply.body.get("id", ""))


def note_of(run: RunFolder, folder: Path) -> str:
    result = run.audit_in(folder)
    assert result.verdict is Verdict.PASS, result.to_json()
    return result.promises["P5"].note or ""


def crowded() -> RunFolder:
    """Six vehicles request overlapping windows at once. The one that gets its window cancels it, and a seventh
    vehicle reserves it.
    """
    crowd = Crowd()
    pending = [crowd.ask(car, 60 + car, 80 + car) for car in range(6)]
    crowd.respond(*reversed(pending))
    reply = pending[5].reply
    assert reply is not None
    crowd.respond(crowd.cancel(crowd.cars[5], reply.body["id"]))
    assert crowd.one(6, 62, 70)
    assert not crowd.one(7, 65, 75)
    return crowd.laboratory.finish()


def test_correct_responses_to_a_crowd_pass(tmp_path: Path):
    """One group of nine requests."""
    assert note_of(crowded(), tmp_path).endswith("black box: 1 group of overlapping windows searched")


def blind(run: RunFolder) -> None:
    """Remove the versions from all responses, so that no other check can find anything."""
    for line in run.lines:
        line.pop("witness", None)


def refused_for_nothing(run: RunFolder) -> None:
    """A window is refused before anything was reserved."""
    refused = run.completions("reserve", "fail")[-1]
    asked = run.invoke_of(refused)["value"]
    asked["start_ms"] = at(40)
    asked["end_ms"] = at(63)
    granted = run.completions("reserve")[0]
    run.lines.remove(refused)
    run.lines.insert(run.lines.index(granted), refused)
    invoke = next(line for line in run.lines if line.get("value") is asked)
    run.lines.remove(invoke)
    run.lines.insert(1, invoke)


def granted_twice(run: RunFolder) -> None:
    """Two overlapping windows are both granted."""
    refused = run.completions("reserve", "fail")[0]
    granted = run.completions("reserve")[0]
    asked = run.invoke_of(refused)["value"]
    told = granted["value"] | asked | {"id": f"{P}.r1-77"}
    refused |= {"type": "ok", "value": told, "status": 201}
    refused.pop("error")


def granted_before_it_was_given_back(run: RunFolder) -> None:
    """The second driver gets the window before the first one sends the cancellation."""
    cancel = run.completions("cancel")[0]
    invoke = run.invoke_of(cancel)
    for line in (invoke, cancel):
        run.lines.remove(line)
    run.lines[-1:-1] = [invoke, cancel]


@pytest.mark.parametrize("mutation", [granted_twice, granted_before_it_was_given_back, refused_for_nothing])
def test_answers_that_no_order_explains(tmp_path: Path, mutation: Callable[[RunFolder], None]):
    """Found from the responses alone."""
    run = crowded()
    mutation(run)
    blind(run)
    for index, line in enumerate(run.lines):
        line["time_ns"] = index
    story = expect(run, tmp_path, "P5", "black-box")
    assert "even if versions are ignored" in story[0]


def test_a_reservation_without_a_response_explains_a_refusal(tmp_path: Path):
    """The response was lost, but the journal has the reservation."""
    crowd = Crowd()
    lost = crowd.ask(0, 60, 80)
    crowd.laboratory.execute(lost)
    crowd.laboratory.lose(lost)
    assert not crowd.one(1, 70, 90)
    run = crowd.laboratory.finish()
    assert "1 group of" in note_of(run, tmp_path / "there")
    run.row(POINT, P)
    for table in ("reservation", "idempotency_key"):
        (row,) = (row for row in run.rows(table) if lost.key in row.values())
        run.nodes["server1"][table].remove(row)
    expect(run, tmp_path / "gone", "P2", "row-lost")


def test_a_group_is_searched_up_to_the_first_no_show(tmp_path: Path):
    """No request causes a no-show, so the search cannot order it."""
    crowd = Crowd()
    assert crowd.one(0, 10, 40)
    crowd.laboratory.wait(25 * MINUTE_MS)
    crowd.node.points[P].tick(crowd.laboratory.now_ms)
    assert crowd.one(1, 26, 39)
    assert note_of(crowd.laboratory.finish(), tmp_path).endswith(
        "1 skipped: other events may have changed its windows first"
    )


def test_a_group_is_searched_up_to_the_first_session(tmp_path: Path):
    """The search doesn't model how sessions change windows."""
    crowd = Crowd()
    name = crowd.one(0, 1, 40)
    crowd.laboratory.wait(2 * MINUTE_MS)
    session = crowd.laboratory.ask(crowd.cars[0], "start", P, reservation_id=name).body["id"]
    crowd.laboratory.wait(2 * MINUTE_MS)
    crowd.laboratory.ask(crowd.cars[0], "stop", P, id=session, energy_wh=0)
    assert crowd.one(1, 10, 30)
    assert note_of(crowd.laboratory.finish(), tmp_path).endswith(
        "1 skipped: other events may have changed its windows first"
    )


def test_windows_that_only_touch_are_two_groups(tmp_path: Path):
    """Windows are half-open. Small groups are searched faster."""
    crowd = Crowd()
    for start in (60, 80):
        assert crowd.one(0, start, start + 20)
        assert not crowd.one(1, start, start + 20)
    assert "black box: 2 groups" in note_of(crowd.laboratory.finish(), tmp_path)


def test_many_requests_are_searched_from_the_first_on(tmp_path: Path):
    """The search is limited to a part of them, and still finds a contradiction at the beginning."""
    crowd = Crowd(cars=200)
    pending = [crowd.ask(car, 60, 80) for car in range(200)]
    crowd.respond(*pending)
    run = crowd.laboratory.finish()
    assert "black box: 1 group" in note_of(run, tmp_path / "good")
    granted_twice(run)
    blind(run)
    expect(run, tmp_path / "bad", "P5", "black-box")


def test_a_lost_response_without_a_key_ends_the_search(tmp_path: Path):
    """Nothing shows whether such a request took effect."""
    crowd = Crowd()
    asked = {"driver_id": "v0", "start_ms": at(60), "end_ms": at(80)}
    lost = crowd.laboratory.invoke(crowd.cars[0], "reserve", P, asked, None)
    crowd.laboratory.execute(lost)
    crowd.laboratory.lose(lost)
    assert not crowd.one(1, 70, 90)
    assert note_of(crowd.laboratory.finish(), tmp_path).endswith(
        "1 skipped: other events may have changed its windows first"
    )
