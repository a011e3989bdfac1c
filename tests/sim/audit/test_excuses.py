"""The edges of the audit's excuses. Each function builds a run from the one value that decides on which side the run lies."""

import re
from collections import defaultdict
from pathlib import Path
from typing import get_args

import pytest
from rich.console import Console

from nodes.features.drivers.directory.ring import Ring, mark_of
from sim.audit import audit, verdicts
from sim.audit.verdicts import Excuse
from sim.report.terminal.summary import print_promises
from sim.report.verdict import promises_from
from tests.sim.audit.laboratory import Laboratory
from tests.sim.audit.refusals import last_witness
from tests.sim.audit.run_folder import Row, RunFolder
from tests.sim.audit.scripted_run import C, D, at, scripted_run
from tests.sim.audit.timed_run import add_fault, release, virtual_run, with_leap

RING = Ring("", ("server1", "server2", "server3", "server4"))
DRIVER = next(name for name in map(str, range(99)) if RING.directory_nodes(mark_of(name)) == ("server3", "server4"))


def booked(run: RunFolder) -> Row:
    """Return the acknowledged reservation of point C from 110 to 140 min, which is overdue from 120 min."""
    return run.row("reservation", scripted_run().ids["elsewhere"])


def taken_at(minute: float) -> RunFolder:
    run = with_leap(12)
    run.acknowledge(run.add_reservation(C, at(minute), at(125), at(135)))
    run.date_last_event("server2", at(minute - 12))
    release(run, booked(run)["id"], minute)
    run.date_last_event("server2", at(minute - 12))
    return run


def granted_again_after_an_end_at(minute: float) -> RunFolder:
    run = with_leap(12)
    release(run, booked(run)["id"], minute)
    run.acknowledge(run.add_reservation(C, at(109), at(110), at(140)))
    return run


def kept_after_a_step_of(minutes: float) -> RunFolder:
    run = with_leap(minutes)
    for minute in (121, 140):
        run.add_reservation(C, at(minute), at(minute + 60), at(minute + 70))
    release(run, run.add_reservation(D, at(106), at(110), at(120))["id"], 140, reason="no-show")
    add_fault(run, "clock_jump", 108, "mending")
    add_fault(run, "clock_jump", 108, "mended")
    return run


def second_booking_at(minute: float) -> RunFolder:
    run = with_leap(12)
    for event in run.events("point.created"):
        event["data"]["spec"]["terms"] = event["data"]["spec"]["terms"] | {"max_reservations": 1}
    run.add_reservation(D, at(106), at(110), at(140))
    run.add_reservation(D, at(minute), at(200), at(210))
    return run


def empty_calendar_at(minute: float) -> RunFolder:
    run = with_leap(12)
    asked = {"what": "calendar", "from_ms": at(100), "until_ms": at(200), "limit": 10}
    for line in run.add_operation("read", C, asked, "ok", value={"busy": []}, witness=last_witness(run, C)):
        line["time_ns"] = int((minute - 12) * 60e9)
    return run


def ended_after_a_leap_by(minutes: float) -> RunFolder:
    run = with_leap(1_000)
    release(run, run.add_reservation(D, at(106), at(2_000), at(2_030))["id"], 1_107 + minutes)
    run.date_last_event("server2", at(107 + minutes))
    return run


def booking_for_now_ended_after(minutes: float) -> RunFolder:
    run = with_leap(100)
    row = run.add_reservation(D, at(207), at(207), at(237))
    run.events("reservation.reserved")[-1]["data"]["is_for_now"] = True
    run.date_last_event("server2", at(107))
    release(run, row["id"], 207 + minutes, released_ms=at(217))
    run.date_last_event("server2", at(107 + minutes))
    return run


def taken_back(is_for_now: bool) -> RunFolder:
    run = with_leap(100)
    row = run.add_reservation(D, at(207), at(207), at(237))
    run.events("reservation.reserved")[-1]["data"]["is_for_now"] = is_for_now
    run.acknowledge(row)
    release(run, row["id"], 108)
    run.acknowledge(run.add_reservation(D, at(109), at(207), at(237)))
    return run


def ended_early_with_a_clock_ahead_by(minutes: float) -> RunFolder:
    run = with_leap(2)
    release(run, booked(run)["id"], 118 + minutes, released_ms=at(120))
    run.date_last_event("server2", at(118))
    return run


def paused_until(minute: float) -> RunFolder:
    run = virtual_run(130)
    add_fault(run, "pause", 107)
    add_fault(run, "pause", minute, "mended")
    return run


def waived_after_a_pause_until(minute: float) -> RunFolder:
    run = paused_until(minute)
    run.events("reservation.reserved")[-1]["data"]["open_ended"] = False
    release(run, booked(run)["id"], 120)
    return run


def waived_after_a_real_pause_until(minute: float) -> RunFolder:
    run = waived_after_a_pause_until(minute)
    run.lines[0]["value"]["mode"] = "local"
    next(line for line in run.lines if line["f"] == "end")["value"] = {}
    run.add_line("run", "calm", time_ns=130 * 60 * 10**9)
    return run


def waived_after_a_restart_at(minute: float) -> RunFolder:
    run = virtual_run(130)
    run.events("reservation.reserved")[-1]["data"]["open_ended"] = False
    run.add_reservation(D, at(108), at(200), at(210))  # a shorter silence than a time off
    run.nodes["server2"]["node"][0]["epoch"] += 1
    run.add_reservation(D, at(minute), at(210), at(220))
    release(run, booked(run)["id"], 120)
    return run


def late_after_a_pause_until(minute: float) -> RunFolder:
    run = paused_until(minute)
    release(run, booked(run)["id"], 122, released_ms=at(120), reason="no-show")
    return run


def used_time_granted(is_after_leap_back: bool) -> RunFolder:
    run = with_leap(12)
    release(run, booked(run)["id"], 120, released_ms=at(120))
    run.add_reservation(C, at(109 if is_after_leap_back else 120), at(115), at(130))
    run.add_reservation(C, at(109), at(200), at(210))
    return run


def session_before_its_window(has_moved: bool) -> RunFolder:
    run = with_leap(12)
    session = run.add_session(booked(run), at(119))
    witness = last_witness(run, C)
    run.add_operation("start", C, {"reservation_id": booked(run)["id"]}, "ok", value=dict(session), witness=witness)
    session["started_ms"] = at(107)
    if has_moved:
        times = {"started_ms": at(107), "ended_ms": None, "metered_ms": None, "window_ms": None}
        unused = {"reserved_ms": None, "lag_ms": None, "curve": [], "states": []}
        _, session["seq"] = run.add_event(C, "session.moved_back", at(108), session_id=session["id"], **times, **unused)
    return run


def station_with_other_energy(later_events: int) -> RunFolder:
    script = scripted_run().copy()
    session = script.session("charge")
    session |= {"station_id": "s", "energy_wh": 9_001, "seq": session["seq"] + later_events}
    return script.run


def relocated(is_before_grant: bool) -> RunFolder:
    run = virtual_run(130)
    if is_before_grant:
        release(run, booked(run)["id"], 107, reason="relocated")
    run.acknowledge(run.add_reservation(C, at(107), at(110), at(140)))
    if not is_before_grant:
        release(run, booked(run)["id"], 107, reason="relocated")
    return run


def unlisted(cut_off: list[str], waited_ms: int = 300, listed_after_s: int = 1) -> RunFolder:
    laboratory = Laboratory()
    for node_id in RING.nodes:
        laboratory.add_node(node_id, "c")
    run = laboratory.finish()
    run.add_line("nemesis", "partition", value={"state": "broken", "groups": [["server1"], cut_off]})
    row = run.add_reservation(C, at(0), at(10), at(20))
    row["driver_id"] = DRIVER
    _, response = run.acknowledge(row)
    response["time_ns"] += waited_ms * 10**6
    run.lines[-1]["time_ns"] = response["time_ns"] + listed_after_s * 10**9
    asked = {"what": "reservations", "driver_id": DRIVER}
    run.add_operation("read", C, asked, "ok", asked_node="server1", value={"ids": [], "missing": [], "is_whole": True})
    return run


def unlisted_after_a_wait_of(waited_ms: int) -> RunFolder:
    return unlisted(["server3"], waited_ms)


def still_unlisted_after(seconds: int) -> RunFolder:
    return unlisted(["server3"], 1_000, seconds)


def repeated_after(seconds: int) -> RunFolder:
    run = scripted_run().copy().run
    asked = {"driver_id": "v99", "duration_s": 600}
    for after_s, error in ((0, "window-taken"), (seconds, "point-unavailable")):
        run.lines[-1]["time_ns"] += after_s * 10**9
        run.add_operation("reserve", D, asked, "fail", error=error, status=409, key="k")
        run.add_reservation(D, at(106) + after_s * 1000, at(2_000), at(2_010), key="k")
    return run


EDGES = [
    # excuse, promise, check, run, value inside, value outside
    ("gave-way", "P1", "overlap-in-journal", taken_at, 120, 119.99),
    ("gave-way", "P1", "overlap-acknowledged", granted_again_after_an_end_at, 120, 119.99),
    ("gave-way", "P5", "grant-unexplained", taken_at, 120, 119.99),
    ("gave-way", "P8", "ended-early", taken_at, 120, 119.99),
    ("held", "P5", "read-unexplained", empty_calendar_at, 120, 119.9),
    ("held", "P8", "no-show-held", kept_after_a_step_of, 5, 4.99),
    ("held", "P8", "no-show-leaked", kept_after_a_step_of, 5, 4.99),
    ("held", "P8", "ended-late", kept_after_a_step_of, 5, 4.99),
    ("held", "P8", "over-driver-limit", second_booking_at, 120, 119.99),
    ("believed-clock", "P8", "ended-early", ended_after_a_leap_by, 1_440, 1_439.9),
    ("dated-ahead", "P1", "overlap-acknowledged", taken_back, True, False),
    ("dated-ahead", "P8", "ended-early", booking_for_now_ended_after, 10, 9.9),
    ("small-step", "P8", "ended-early", ended_early_with_a_clock_ahead_by, 2, 1.9),
    ("fee-waived", "P8", "no-show-excused", waived_after_a_pause_until, 110, 109.9),
    ("fee-waived", "P8", "no-show-excused", waived_after_a_real_pause_until, 109.5, 109.4),
    ("fee-waived", "P8", "no-show-excused", waived_after_a_restart_at, 110, 109.9),
    ("timer-disturbed", "P8", "ended-late", late_after_a_pause_until, 121.5, 121.4),
    ("left-in-future", "P1", "overlap-in-table", used_time_granted, True, False),
    ("moved-back", "P1", "session-outside-window", session_before_its_window, True, False),
    ("released-unasked", "P1", "overlap-acknowledged", relocated, True, False),
    ("corrected-later", "P2", "session-differs", session_before_its_window, True, False),
    ("corrected-later", "P2", "stop-differs", station_with_other_energy, 1, 0),
    ("unregistered", "P2", "not-listed", unlisted, ["server3", "server4"], ["server3"]),
    ("unregistered", "P2", "not-listed", unlisted_after_a_wait_of, 1_000, 999),
    ("unregistered", "P2", "not-listed", still_unlisted_after, 24, 25),
    ("key-expired", "P4", "two-answers", repeated_after, 86_400, 86_399),
    ("key-expired", "P4", "two-effects", repeated_after, 86_400, 86_399),
]


@pytest.mark.parametrize("edge", EDGES, ids=lambda edge: " ".join(edge[:3]))
def test_a_finding_is_excused_just_inside_the_edge_and_a_violation_just_outside(tmp_path: Path, edge):
    excuse, promise, check, build, inside, outside = edge
    excused = audit(build(inside).write(tmp_path / "inside"), only=promise).promises[promise]
    assert check not in {violation.check for violation in excused.violations}
    assert excuse in excused.excused
    failed = audit(build(outside).write(tmp_path / "outside"), only=promise).promises[promise]
    assert check in {violation.check for violation in failed.violations}
    assert excuse not in failed.excused


def test_a_later_leap_back_excuses_no_overlap(tmp_path: Path):
    run = used_time_granted(is_after_leap_back=True)
    (leap,) = (line for line in run.lines if line["process"] == "nemesis")
    leap["time_ns"] = run.lines[-1]["time_ns"] - 60 * 10**9
    found = audit(run.write(tmp_path), only="P1").promises["P1"]
    assert "overlap-in-table" in {violation.check for violation in found.violations}


def test_the_code_the_edges_and_the_docstring_have_the_same_excuses():
    tested = defaultdict(set)
    for excuse, promise, *_ in EDGES:
        tested[excuse].add(promise)
    source = Path(verdicts.__file__).read_text()
    rows = re.findall(r"^- ``([a-z-]+)`` \((P.*?)\):", source, re.MULTILINE)
    assert {excuse: set(promises.split(", ")) for excuse, promises in rows} == tested
    assert tested.keys() == set(get_args(Excuse))


def test_the_terminal_mentions_excuses_only_for_the_promises_that_have_some(tmp_path: Path):
    result = late_after_a_pause_until(122).audit_in(tmp_path).to_json()
    assert result["P8"]["excused"] == {"timer-disturbed": 1}
    console = Console(record=True)
    print_promises(promises_from(result), console)
    assert re.findall(r"(P\d+) .*; (.*) deviation explained by a fault", console.export_text()) == [("P8", "1")]
