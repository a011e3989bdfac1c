"""P5: refusals that depend on time are compared with the owner's clock, whose skew the history's last record has."""

from pathlib import Path

import pytest

from tests.sim.audit.mutation import expect
from tests.sim.audit.refusals import refuse
from tests.sim.audit.run_folder import RunFolder
from tests.sim.audit.scripted_run import MINUTE_MS, A, B, Script, at, scripted_run

NOW = 107
"""Minutes after the start at which the refusals below are asked for."""


def at_its_end(*, skew_ms: int = 0, bent: bool = False) -> Script:
    """Return the run with the time and the skew of server1's clock at its end."""
    script = scripted_run().copy()
    run = script.run
    run.lines[0]["value"] = {"mode": "virtual", "civil_start_ms": at(0), "scale": 1.0}
    if bent:
        run.add_line("nemesis", "clock_jump", node="server1", value={"state": "broken"})
    run.lines[-1] |= {"time_ns": NOW * MINUTE_MS * 1_000_000, "value": {"clocks_ms": {"server1": at(NOW) + skew_ms}}}
    return script


def refused_a_window(run: RunFolder, start_minutes: float) -> None:
    start_ms = at(start_minutes)
    refuse(run, "reserve", B, "window-in-past", driver_id="v9", start_ms=start_ms, end_ms=start_ms + 10 * MINUTE_MS)


def untimely(run: RunFolder, folder: Path) -> list[str]:
    return [each.message for each in run.audit_in(folder).promises["P5"].violations if each.check == "refusal-untimely"]


def test_a_future_window_refused_as_past_is_found(tmp_path: Path) -> None:
    """A node that refuses every request this way breaks no other promise."""
    script = at_its_end()
    refused_a_window(script.run, 200)
    assert "the decision was made at" in expect(script.run, tmp_path, "P5", "refusal-untimely")[0]


@pytest.mark.parametrize(("skew_minutes", "bent"), [(95, False), (0, True)])
def test_a_refusal_that_the_owners_clock_may_explain_passes(tmp_path: Path, skew_minutes: int, bent: bool) -> None:
    """The clock was ahead, or a fault changed it by an unknown amount."""
    script = at_its_end(skew_ms=skew_minutes * MINUTE_MS, bent=bent)
    refused_a_window(script.run, 200)
    assert untimely(script.run, tmp_path) == []


def test_a_past_window_may_be_refused(tmp_path: Path) -> None:
    """Up to the time of the request, with a tolerance."""
    script = at_its_end()
    refused_a_window(script.run, NOW)
    assert untimely(script.run, tmp_path) == []


@pytest.mark.parametrize(("hours", "is_untimely"), [(2, True), (25, False)])
def test_a_window_within_the_horizon_must_not_be_refused(tmp_path: Path, hours: int, is_untimely: bool) -> None:
    """The point's terms set the horizon to a day."""
    script = at_its_end()
    start_ms = at(NOW + 60 * hours)
    asked = {"driver_id": "v9", "start_ms": start_ms, "end_ms": start_ms + 10 * MINUTE_MS}
    refuse(script.run, "reserve", B, "window-beyond-horizon", 422, **asked)
    assert bool(untimely(script.run, tmp_path)) is is_untimely


def test_a_cancellation_refused_too_early_is_found(tmp_path: Path) -> None:
    """Its window begins only in 13 minutes."""
    script = at_its_end()
    refuse(script.run, "cancel", A, "too-late-to-cancel", id=script.ids["retried"])
    expect(script.run, tmp_path, "P5", "refusal-untimely")


def test_a_start_refused_too_long_is_found(tmp_path: Path) -> None:
    """The point's terms allow a start 15 minutes before the window."""
    script = at_its_end()
    refuse(script.run, "start", A, "too-early-to-start", reservation_id=script.ids["retried"])
    expect(script.run, tmp_path, "P5", "refusal-untimely")


@pytest.mark.parametrize(("f", "error"), [("start", "too-early-to-start"), ("cancel", "too-late-to-cancel")])
def test_a_wrong_clock_explains_refusals_by_the_terms(tmp_path: Path, f: str, error: str) -> None:
    """Half an hour behind, a start is too early; half an hour ahead, a cancellation is too late."""
    script = at_its_end(skew_ms=(-30 if f == "start" else 30) * MINUTE_MS)
    refuse(script.run, f, A, error, reservation_id=script.ids["retried"], id=script.ids["retried"])
    assert untimely(script.run, tmp_path) == []
