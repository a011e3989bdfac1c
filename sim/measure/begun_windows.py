"""Share of reservation requests whose window had begun on arrival at the point's owner, because a run's time is
faster than the wall clock.
"""

from sim.measure.columns import BOOKINGS, Outcome
from sim.measure.recording import Recording
from sim.measure.run_metadata import MODEL, VIRTUAL

_WINDOW_IN_PAST = "window-in-past"


def begun_share(recording: Recording) -> float | None:
    """Return the share of the reservation requests that were refused because the window had begun.

    Drivers never ask for the past, and nodes tolerate 60 s. So such a request took longer than 60 s in the scenario's
    time, which is ``scale`` times the wall-clock time. Requests under way during a fault are left out, because the
    fault may have delayed them. Returns None if no requests remain, or if ``scale`` has no effect, as in virtual runs
    and runs without nodes.
    """
    if recording.begin.mode in (VIRTUAL, MODEL):
        return None
    operations = recording.operations
    held_up = recording.faults.rows_meanwhile(operations)
    rows = [row for row in operations.rows_of(*BOOKINGS) if row not in held_up]
    errors = list(operations.errors)
    begun = sum(
        operations.outcome[row] == Outcome.REFUSED and errors[operations.error[row]] == _WINDOW_IN_PAST for row in rows
    )
    return begun / len(rows) if rows else None
