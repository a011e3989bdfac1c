"""P8 without a phase after all faults: no-shows that keep their window."""

from pathlib import Path

from sim.audit import Verdict
from tests.sim.audit.mutation import expect
from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import A, D, at, scripted_run


def played_on(minutes: list[float]) -> RunFolder:
    """Add events on another point of server2, which show that the node was running."""
    run = scripted_run().copy().run
    for minute in minutes:
        run.add_reservation(D, at(minute), at(minute + 60), at(minute + 61))
    return run


def test_a_no_show_that_still_holds_its_window_when_another_is_granted(tmp_path: Path):
    """A point must release overdue no-shows before it executes a request."""
    script = scripted_run().copy()
    (event,) = script.run.events("reservation.released", reservation_id=script.ids["missed"])
    script.run.drop_event(event)
    story = expect(script.run, tmp_path, "P8", "no-show-held")
    assert any(script.ids["missed"] in line and "journal" in line for line in story)


def test_a_no_show_that_is_never_released(tmp_path: Path):
    """Without requests to the point, its own timer must release it."""
    run = played_on([121, 140])
    expect(run, tmp_path, "P8", "no-show-leaked")


def test_a_clock_that_jumps_over_the_time_proves_nothing(tmp_path: Path):
    """No event shows that the node was running when the release was due."""
    assert played_on([126, 140]).audit_in(tmp_path).promises["P8"].verdict is Verdict.PASS


def test_a_run_that_ends_soon_after_proves_nothing(tmp_path: Path):
    """The timer may be late."""
    assert played_on([121, 124]).audit_in(tmp_path).promises["P8"].verdict is Verdict.PASS


def test_a_reservation_in_the_future_is_no_leak(tmp_path: Path):
    """The run may end before the window begins."""
    result = scripted_run().run.audit_in(tmp_path)
    assert result.promises["P8"].verdict is Verdict.PASS
    assert A in {row["point_id"] for row in scripted_run().run.rows("reservation") if row["status"] == "RESERVED"}
