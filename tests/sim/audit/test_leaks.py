"""P8: reservations, sessions and trips that should have ended after the last fault."""

from pathlib import Path

import pytest

from sim.audit import Verdict
from tests.sim.audit.mutation import expect
from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import C, at, scripted_run


def healed(at_minute: float, end_minute: float) -> RunFolder:
    """Extend the scripted run in virtual time: all faults end at one minute, the run at another."""
    run = scripted_run().copy().run
    run.lines[0]["value"] = {"mode": "virtual", "civil_start_ms": at(0), "scale": 1.0}
    end = run.lines.pop()
    run.lines.append({"time_ns": nanoseconds(at_minute), "process": "run", "type": "info", "f": "heal"})
    run.lines.append(end | {"time_ns": nanoseconds(end_minute)})
    return run


def nanoseconds(minutes: float) -> int:
    return int(minutes * 60e9)


def test_what_is_not_due_yet_is_no_leak(tmp_path: Path):
    """In the scripted run a window begins at 110 min and is a no-show at 120 min. A session may last until 145 min."""
    promise = healed(107, 121).audit_in(tmp_path).promises["P8"]
    assert (promise.verdict, promise.note) == (Verdict.PASS, None)


def test_a_no_show_that_is_left(tmp_path: Path):
    """It was due at 120 min."""
    story = expect(healed(107, 122), tmp_path, "P8", "no-show-leaked")
    assert "still RESERVED at the end" in story[0]


def test_a_session_that_is_left(tmp_path: Path):
    """Its window ends at 140 min, and it may last five minutes longer."""
    run = healed(107, 147)
    expect(run, tmp_path, "P8", "session-leaked")


def test_a_session_that_may_still_be_extended_is_no_leak(tmp_path: Path):
    """Until five minutes after its window."""
    checks = {each.check for each in healed(107, 144).audit_in(tmp_path).promises["P8"].violations}
    assert checks == {"no-show-leaked"}


def test_a_stop_in_doubt_that_is_left(tmp_path: Path):
    """After the last fault its coordinator can be asked."""
    run = healed(107, 115)
    row = run.add_reservation(C, at(106), at(200), at(220))
    row["status"] = "PENDING"
    expect(run, tmp_path, "P8", "in-doubt-leaked")


def test_due_times_are_compared_with_the_nodes_own_clocks(tmp_path: Path):
    """If the history has these at its end."""
    run = healed(107, 122)
    run.lines[0]["value"] |= {"mode": "local"}  # the script's nodes end their bookings minutes late
    run.lines[-1]["value"] = {"clocks_ms": {"server1": at(121), "server2": at(121)}}
    assert run.audit_in(tmp_path).promises["P8"].verdict is Verdict.PASS
    run.lines[-1]["value"] = {"clocks_ms": {"server1": at(122), "server2": at(122)}}
    expect(run, tmp_path / "late", "P8", "no-show-leaked")


def test_a_run_that_ends_soon_after_its_last_fault_is_not_checked(tmp_path: Path):
    """A node may still be starting."""
    promise = healed(149, 150).audit_in(tmp_path).promises["P8"]
    assert promise.verdict is Verdict.PASS
    assert promise.note is not None
    assert "too soon" in promise.note


def released_at(run: RunFolder, name: str, minute: float) -> None:
    """Release a no-show of server2 at some minute."""
    (row,) = (row for row in run.rows("reservation") if row["id"] == name)
    released = {"status": "NO_SHOW", "released_ms": at(120), "reason": "no-show"}
    epoch, seq = run.add_event(
        row["point_id"], "reservation.released", at(minute), reservation_id=row["id"], **released
    )
    row |= released | {"epoch": epoch, "seq": seq}


def test_a_no_show_that_is_released_too_late(tmp_path: Path):
    """Released only when the point was read, long after it was due."""
    name = scripted_run().ids["elsewhere"]
    for minute, check in ((121, None), (122, "ended-late")):
        run = healed(107, 130)
        released_at(run, name, minute)
        if check is None:
            violations = run.audit_in(tmp_path / "in time").promises["P8"].violations
            assert [each for each in violations if each.point == C] == []
        else:
            expect(run, tmp_path / "late", "P8", check)


@pytest.mark.parametrize(("true_minute", "is_late"), [(120, False), (122, True)])
def test_after_a_clock_fault_the_true_time_says_whether_a_release_was_late(tmp_path: Path, true_minute, is_late):
    run = healed(107, 130)
    released_at(run, scripted_run().ids["elsewhere"], 122)
    run.add_line(
        "nemesis", "clock_jump", node="server2", time_ns=nanoseconds(107), value={"state": "broken", "by_s": 120}
    )
    run.lines[-1]["value"] = {"clocks_ms": {"server2": at(130)}}
    run.date_last_event("server2", at(true_minute))
    violations = run.audit_in(tmp_path).promises["P8"].violations
    assert [violation.check for violation in violations if violation.point == C] == ["ended-late"] * is_late


def test_a_trip_that_stays_undecided(tmp_path: Path):
    """It would keep its stops reserved for ever."""
    run = healed(107, 121)
    run.add_trip("server1.trip.t1-1", "k", at(106), "PENDING", [])
    expect(run, tmp_path, "P8", "trip-leaked")


@pytest.mark.parametrize(
    ("minute", "paused", "expected"), [(120.4, None, []), (121, None, ["ended-late"]), (121, "server2", [])]
)
def test_in_virtual_time_a_node_without_faults_keeps_its_timers(tmp_path, minute, paused, expected):
    run = healed(125, 130)
    run.lines[0]["value"] |= {"mode": "virtual"}
    run.lines[-1]["value"] = {"clocks_ms": {"server2": at(130)}}
    released_at(run, scripted_run().ids["elsewhere"], minute)
    run.add_line("nemesis", "pause", node=paused or "server1", value={"state": "broken"})
    run.lines[-2]["time_ns"] = nanoseconds(119)
    run.lines.insert(-2, run.lines.pop(-2))
    violations = run.audit_in(tmp_path).promises["P8"].violations
    assert [violation.check for violation in violations if violation.point == C] == expected
