"""P1 and P8 after a leap of a node's clock, or an outage."""

from pathlib import Path

import pytest

from sim.audit.billing.usage import Stage
from sim.audit.reading.rows import Event, SessionRow
from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import C, at, scripted_run
from tests.sim.audit.timed_run import YEAR, add_fault, release, virtual_run, with_leap


def checks(run: RunFolder, folder: Path) -> set[str]:
    promises = run.audit_in(folder).promises
    return {violation.check for name in ("P1", "P8") for violation in promises[name].violations}


@pytest.mark.parametrize(("is_for_now", "found"), [(True, set()), (None, {"ended-early"})])
def test_only_a_booking_that_a_wrong_clock_has_dated_may_end_by_that_clock(tmp_path: Path, is_for_now, found):
    run = with_leap(YEAR)
    for_now = run.add_reservation(C, at(YEAR + 107), at(YEAR + 107), at(YEAR + 137))
    run.events("reservation.reserved", reservation_id=for_now["id"])[0]["data"]["is_for_now"] = is_for_now
    run.date_last_event("server2", at(107))
    release(run, for_now["id"], YEAR + 117)
    run.date_last_event("server2", at(117))
    assert checks(run, tmp_path) == found


@pytest.mark.parametrize("has_leapt", [False, True])
def test_only_after_a_leap_may_an_acknowledged_window_end_without_a_request(tmp_path: Path, has_leapt: bool):
    run = with_leap(20) if has_leapt else virtual_run(130)
    held = run.row("reservation", scripted_run().ids["elsewhere"])
    release(run, held["id"], 127)
    run.acknowledge(run.add_reservation(C, at(108), held["start_ms"], held["end_ms"]))
    assert ("overlap-acknowledged" in checks(run, tmp_path)) == (not has_leapt)


@pytest.mark.parametrize(("true_minute", "found"), [(107, {"ended-early"}), (120, set())])
def test_a_wrong_clock_must_not_end_a_booking_before_its_true_time(tmp_path: Path, true_minute: int, found: set[str]):
    run = with_leap(YEAR)
    release(run, scripted_run().ids["elsewhere"], YEAR + true_minute)
    run.date_last_event("server2", at(true_minute))
    assert checks(run, tmp_path) == found


@pytest.mark.parametrize("kind", ["pause", "store_lock"])
@pytest.mark.parametrize(
    ("since", "until", "found"), [(107, 112, {"fee-for-outage"}), (107, 109, set()), (112, 112.25, set())]
)
def test_nobody_is_a_no_show_after_a_long_outage_within_the_window(tmp_path: Path, kind, since, until, found):
    run = virtual_run(121)
    add_fault(run, kind, since)
    add_fault(run, kind, until, "mending")
    release(run, scripted_run().ids["elsewhere"], 120, status="NO_SHOW", released_ms=at(120), reason="no-show")
    assert checks(run, tmp_path) == found


@pytest.mark.parametrize(
    ("by_s", "confirmed_minute", "is_held"),
    [(300, 150, True), (-7_200, 150, True), (299, 150, False), (300, 108, False)],
)
def test_a_no_show_may_be_held_only_from_a_leap_to_the_confirmation(tmp_path: Path, by_s, confirmed_minute, is_held):
    run = virtual_run(150)
    add_fault(run, "clock_jump", 107, by_s=by_s)
    run.lines[-1]["value"]["confirmed_ns"] = confirmed_minute * 60 * 10**9
    for minute in (121, 140):
        run.add_reservation(C, at(minute), at(minute + 60), at(minute + 70))
    assert checks(run, tmp_path) == (set() if is_held else {"no-show-held", "no-show-leaked"})


@pytest.mark.parametrize("gives_way", [True, False])
def test_a_held_booking_must_end_when_another_takes_its_time(tmp_path: Path, gives_way: bool):
    run = with_leap(120)
    held = run.add_reservation(C, at(106), at(200), at(260))
    run.add_reservation(C, at(227), at(227), at(250))
    if gives_way:
        release(run, held["id"], 227)
    assert checks(run, tmp_path) == (set() if gives_way else {"overlap-in-journal", "overlap-in-table"})


def test_a_pause_that_began_while_the_node_was_down_is_no_outage_of_the_next_process(tmp_path: Path):
    run = virtual_run(121)
    run.lines[-1]["value"]["true_times_ms"] = {"server2 1 0": at(108)}
    add_fault(run, "pause", 107)
    add_fault(run, "pause", 112, "mending")
    release(run, scripted_run().ids["elsewhere"], 120, status="NO_SHOW", released_ms=at(120), reason="no-show")
    assert checks(run, tmp_path) == set()


def test_no_energy_flows_in_time_that_a_clock_skips_while_the_car_is_idle():
    unset = dict.fromkeys(SessionRow._fields)
    row = SessionRow(**unset | {"started_ms": 0, "ended_ms": 9_000_000, "energy_wh": 1_000, "max_power_w": 22_000})
    stop = Event(1, "server1", 1, "server1.p1", 1, "session.stopped", 9_000_000, {})
    states = [(600_000, "idle"), (900_000, "skipped"), (8_000_000, "timed")]
    usage = Stage(stop, row, [(590_000, 950), (9_000_000, 1_000)], states, None).usage()
    assert usage.paused == usage.skipped == [(900_000, 8_000_000)]
