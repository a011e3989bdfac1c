"""P8 after the last fault: requests that never get a decision."""

from pathlib import Path

from sim.audit import Verdict
from tests.sim.audit.mutation import expect
from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import A, at, scripted_run

_STATUS = {"window-taken": 409, "node-busy": 503, "owner-timeout": 504}
HEALED_NS = int(107 * 60e9)
RECOVERED_NS = int(108 * 60e9)
END_NS = int(109 * 60e9)


def healed(*asked: tuple[str, str | None, str | None], at_ns: int = RECOVERED_NS) -> RunFolder:
    """End all faults of the scripted run, then send requests to server2 for a point of server1, with these outcomes,
    errors and keys.
    """
    run = scripted_run().copy().run
    run.lines[0]["value"] = {"mode": "virtual", "civil_start_ms": at(0), "scale": 1.0}
    end = run.lines.pop()
    run.lines.append({"time_ns": HEALED_NS, "process": "run", "type": "info", "f": "heal"})
    run.lines.append(end | {"time_ns": at_ns})
    for outcome, error, key in asked:
        value = {"driver_id": "v50", "start_ms": at(300), "end_ms": at(310)}
        told = {"asked_node": "server2", "error": error, "status": _STATUS.get(error or "")}
        run.add_operation("reserve", A, value, outcome, **told, **({} if key is None else {"key": key}))
    run.lines[-1] = end | {"time_ns": END_NS}
    return run


def checks(run: RunFolder, folder: Path) -> set[str]:
    return {each.check for each in run.audit_in(folder).promises["P8"].violations}


def test_a_node_that_never_answers_for_a_point(tmp_path: Path) -> None:
    """Five different requests time out."""
    run = healed(*(("info", "timeout", None) for _ in range(5)))
    story = expect(run, tmp_path, "P8", "never-answered")
    assert "server2 got 5 requests for server1.a" in story[0]


def test_a_node_that_is_busy_for_ever(tmp_path: Path) -> None:
    """503 is not a decision."""
    expect(healed(*(("fail", "node-busy", None) for _ in range(5))), tmp_path, "P8", "never-answered")


def test_an_outcome_that_stays_unknown(tmp_path: Path) -> None:
    """The point decides other requests, but never the one under this key."""
    run = healed(*(("info", "owner-timeout", "k50") for _ in range(5)), ("fail", "window-taken", "k51"))
    assert checks(run, tmp_path / "run") == {"never-resolved"}
    expect(run, tmp_path / "story", "P8", "never-resolved")


def test_a_decision_after_retries_passes(tmp_path: Path) -> None:
    """A slow network loses some responses."""
    responses = [("info", "timeout", "k50")] * 4 + [("fail", "window-taken", "k50")]
    assert checks(healed(*responses), tmp_path) == set()


def test_a_few_requests_without_a_decision_pass(tmp_path: Path) -> None:
    """Four."""
    assert checks(healed(*[("info", "timeout", "k50")] * 4), tmp_path) == set()


def test_requests_soon_after_the_last_fault_are_not_checked(tmp_path: Path) -> None:
    """Nodes may still be starting."""
    asked = [("info", "timeout", "k50")] * 5
    assert checks(healed(*asked, at_ns=RECOVERED_NS - 1), tmp_path / "before") == set()
    promise = healed(*asked).audit_in(tmp_path / "after").promises["P8"]
    assert promise.verdict is Verdict.FAIL


def test_the_last_booking_must_be_granted(tmp_path: Path) -> None:
    """A refusal is a decision, but the run has asked for time that it knows to be free."""
    run = healed()
    asked = {"driver_id": "aftermath-server1", "start_ms": at(300), "end_ms": at(310), "last": True}
    run.add_operation("reserve", A, asked, "fail", error="window-in-past", status=422)
    assert checks(run, tmp_path) == {"last-booking-refused"}
