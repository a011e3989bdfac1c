"""P1, P8 and P9 after a leap of a node's clock."""

from pathlib import Path

import pytest

from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import C, at, scripted_run

YEAR = 365 * 1_440
"""In minutes."""


def with_leap(minutes: int) -> RunFolder:
    """Return the scripted run, in which the clock of server2 has been wrong for a while."""
    run = scripted_run().copy().run
    run.lines[0]["value"] = {"mode": "virtual", "civil_start_ms": at(0), "scale": 1.0}
    run.add_line("nemesis", "clock_jump", node="server2", value={"state": "broken", "by_s": minutes * 60})
    run.lines[-1] |= {"time_ns": 107 * 60 * 10**9, "value": {"clocks_ms": {"server2": at(107)}}}
    return run


def release(run: RunFolder, name: str, minute: float) -> None:
    row = run.row("reservation", name)
    released = {"status": "CANCELED", "released_ms": row["start_ms"], "reason": "point-unavailable"}
    epoch, seq = run.add_event(row["point_id"], "reservation.released", at(minute), reservation_id=name, **released)
    row |= released | {"epoch": epoch, "seq": seq}


def checks(run: RunFolder, folder: Path) -> set[str]:
    promises = run.audit_in(folder).promises
    return {violation.check for name in ("P1", "P8") for violation in promises[name].violations}


def test_a_booking_that_a_wrong_clock_has_dated_passes_beside_a_held_one(tmp_path: Path):
    run = with_leap(YEAR)
    release(run, run.add_reservation(C, at(YEAR), at(YEAR), at(YEAR + 30))["id"], YEAR + 20)
    assert checks(run, tmp_path) == set()


def test_an_earlier_booking_that_a_wrong_clock_has_ended_is_found(tmp_path: Path):
    run = with_leap(YEAR)
    release(run, scripted_run().ids["elsewhere"], YEAR)
    assert checks(run, tmp_path) == {"leap-believed"}


def test_an_event_that_a_leap_back_has_dated_is_found(tmp_path: Path):
    run = with_leap(-YEAR)
    run.add_reservation(C, at(-YEAR), at(300), at(330))
    assert "leap-believed" in checks(run, tmp_path)


@pytest.mark.parametrize("gives_way", [True, False])
def test_a_held_booking_must_end_when_another_takes_its_time(tmp_path: Path, gives_way: bool):
    run = with_leap(120)
    held = run.add_reservation(C, at(106), at(200), at(260))
    run.add_reservation(C, at(226), at(226), at(250))
    if gives_way:
        release(run, held["id"], 226)
    assert checks(run, tmp_path) == (set() if gives_way else {"overlap-in-journal", "overlap-in-table"})
