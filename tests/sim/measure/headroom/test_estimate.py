"""The headroom of made records, whose figures can be computed by hand."""

import pytest

from sim.measure.headroom import headroom
from sim.measure.node_record import BusyTimes


def estimate(requests, seconds, *, events=(), scale=1, left_s=None):
    """Return the headroom of steps of 10 s with these numbers of requests, and these busy seconds by resource."""
    ends_s = [10.0 * (step + 1) for step in range(len(requests))]
    requests_s = [10 * step + 5 for step, number in enumerate(requests) for _ in range(number)]
    return headroom(BusyTimes(ends_s, seconds, left_s), ["a", "b"], requests_s, events, scale)


def test_resources_are_ranked_by_their_room_above_the_idle_share():
    found = estimate([300, 0], {"a": [3, 1], "broker": [2.5, 0], "a writer": [0, 0]})
    assert [(room.name, room.factor) for room in found.resources] == [("broker", 3.4), ("a", pytest.approx(3.75))]
    assert (found.factor, found.unmeasured) == (3.4, [])
    assert found.cpu_per_request_ms == pytest.approx(2_000 / 300)


def test_a_step_with_few_requests_is_judged_together_with_its_neighbours():
    assert estimate([100, 100, 100], {"a": [1, 4, 1]}).factor == pytest.approx(0.85 / 0.2)


def test_a_peak_among_the_last_requests_counts():
    (room,) = estimate([300, 200, 50, 50, 50], {"a": [1, 1, 1, 1, 9]}).resources
    assert (room.busy_share, room.at_s) == (pytest.approx(0.3), 10)


def test_a_faster_clock_gives_the_figure_of_the_scenarios_own_pace():
    (room,) = estimate([300, 0], {"a": [6.5, 0.5]}, scale=60).resources
    assert (room.factor, room.busy_share, room.requests_per_s) == pytest.approx((80, 0.06, 0.5))


def test_events_and_the_final_departure_are_left_out():
    found = estimate([300] * 4, {"a": [1, 9, 1, 9]}, events=[(12, 13)], left_s=30)
    assert found.factor == pytest.approx(8.5)


@pytest.mark.parametrize(
    ("requests", "seconds", "events", "reason"),
    [
        ([299], {"a": [1]}, [], "needs 300 requests, and the run had 299"),
        ([200, 200], {"a": [1, 1]}, [(15, float("inf"))], "outside faults and crowds, and the run had 200"),
        ([300], {"a": [1], "b": [None]}, [], "the CPU time of b was not measured"),
        ([300], {}, [], "no record of the nodes' CPU time"),
        ([300], {"a": [0]}, [], "no CPU time that could be measured"),
    ],
)
def test_a_run_without_a_figure_has_a_reason(requests, seconds, events, reason):
    found = estimate(requests, seconds, events=events)
    assert (found.factor, found.resources) == (None, [])
    assert reason in found.why_none


def test_a_resource_without_readings_is_unmeasured_and_not_idle():
    found = estimate([300], {"a": [1], "a writer": [None]})
    assert (found.factor, found.unmeasured) == (8.5, ["a writer"])


def test_a_resource_that_is_full_without_load_has_no_room():
    (room,) = estimate([300, 0], {"a": [9, 9]}).resources
    assert (room.factor, room.is_saturated) == (0, True)
