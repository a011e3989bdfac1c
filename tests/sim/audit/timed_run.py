"""The scripted run with true times, and with faults of server2."""

from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import at, scripted_run

YEAR = 365 * 1_440
"""In minutes."""


def virtual_run(end_minute: int) -> RunFolder:
    """Return the scripted run with true times. A window at server2 begins at 110 min, and is a no-show at 120 min."""
    run = scripted_run().copy().run
    run.lines[0]["value"] = {"mode": "virtual", "civil_start_ms": at(0), "scale": 1.0}
    times = {"clocks_ms": {"server2": at(end_minute)}, "true_times_ms": {"server2 1 0": at(0)}}
    run.lines[-1] |= {"time_ns": end_minute * 60 * 10**9, "value": times}
    return run


def add_fault(run: RunFolder, kind: str, minute: float, state: str = "broken", **more: float) -> None:
    run.add_line("nemesis", kind, node="server2", time_ns=int(minute * 60e9), value={"state": state, **more})


def with_leap(minutes: float) -> RunFolder:
    """Return the scripted run, in which the clock of server2 leaps at 107 min."""
    run = virtual_run(130)
    add_fault(run, "clock_jump", 107, by_s=minutes * 60)
    return run


def release(run: RunFolder, name: str, minute: float, **how: object) -> None:
    row = run.row("reservation", name)
    released = {"status": "CANCELED", "released_ms": row["start_ms"], "reason": "point-unavailable"} | how
    epoch, seq = run.add_event(row["point_id"], "reservation.released", at(minute), reservation_id=name, **released)
    row |= released | {"epoch": epoch, "seq": seq}
