"""The model of a point objects to ends and extensions of reservations that contradict the terms."""

from typing import Any

import pytest

from tests.sim.audit.point_events import anomalies, changed, plugged_in, released, reserved
from tests.sim.audit.scripted_run import MINUTE_MS, at
from tests.sim.audit.simulated_node import TERMS


def extended(minute: float, end: float) -> tuple[float, str, dict[str, Any]]:
    return minute, "reservation.extended", {"reservation_id": "r", "end_ms": at(end)}


def stopped(minute: float) -> tuple[float, str, dict[str, Any]]:
    facts = {"energy_wh": 0, "cost_minor": 0, "reason": "window-over", "end_ms": at(minute)}
    ended = {"status": "COMPLETED", "reservation_status": "FULFILLED"}
    return minute, "session.stopped", {"session_id": "s", "reservation_id": "r", **ended, **facts}


@pytest.mark.parametrize(
    ("start", "minute", "found"),
    [(60, 50, []), (60, 50.1, ["cancelled-late"]), (1, 5, []), (1, 5.1, ["cancelled-late"])],
)
def test_a_reservation_is_cancelled_in_time_or_soon_after_it_was_made(
    start: int, minute: float, found: list[str]
) -> None:
    assert anomalies(reserved(start, 90), released(minute, "driver")) == found


def test_only_a_driver_who_could_have_charged_is_a_no_show() -> None:
    held = reserved(10, 60)
    broken = (changed(5, "no power"), changed(11, None))
    assert anomalies(held, *broken, released(20, "point-unavailable")) == []
    assert anomalies(held, *broken, released(20, "no-show")) == ["no-show-blamed"]
    assert anomalies(held, released(20, "no-show")) == []
    assert anomalies(held, released(20, "point-unavailable")) == ["no-show-excused"]
    assert anomalies(held, released(20, "point-unavailable"), epochs=2) == ["no-show-excused"]


def test_an_unused_reservation_is_not_released_before_its_time() -> None:
    assert anomalies(reserved(10, 60), released(19.99, "no-show")) == ["released-early"]
    assert anomalies(reserved(10, 15), released(15, "no-show")) == []


def test_a_window_is_extended_once_or_without_an_end_by_little_and_often() -> None:
    held = reserved(0, 60)
    begun = plugged_in(0)
    assert anomalies(held, begun, extended(60, 65), stopped(65)) == []
    assert anomalies(held, begun, extended(60, 65), extended(65, 70)) == ["window-stretched"]
    held = reserved(0, 120, open_ended=True)
    assert anomalies(held, begun, extended(120, 125), extended(200, 205)) == []
    assert anomalies(held, begun, extended(120, 126)) == ["window-stretched"]
    assert anomalies(held, begun, stopped(120)) == ["charge-cut-short"]
    longest = TERMS["max_window_s"] * 1000 // MINUTE_MS
    assert anomalies(held, begun, extended(longest - 1, longest), stopped(longest)) == []


def test_reservations_of_older_nodes_are_not_judged_by_newer_rules() -> None:
    """Their journals lack the field, and the audit still reads their runs."""
    _, kind, data = reserved(10, 60)
    del data["open_ended"]
    assert anomalies((0, kind, data), changed(5, "x"), changed(11, None), released(20, "no-show")) == []
