"""The headroom of made records, whose figures can be computed by hand."""

import pytest

from sim.measure.headroom.estimate import headroom
from sim.measure.headroom.load import Load, Period
from sim.measure.node_record import BusyTimes


def spread(count, from_s, until_s):
    return [from_s + (until_s - from_s) * at / count for at in range(count)]


def estimate(
    requests, seconds, *, faults=(), scale=1, left_s=None, more=(), crowd=(), of_a=(), arrivals=(), users=None
):
    """Return the headroom of steps of 10 s with these numbers of requests, and these busy seconds by resource."""
    ends_s = [10.0 * (step + 1) for step in range(len(requests))]
    load = Load(users=users or {})
    for step, count in enumerate(requests):
        more = [*more, *spread(count, 10 * step, 10 * step + 10)]
    for demand, times_s in ((load.whole, more), (load.by_resource["a"], of_a), (load.arrivals, arrivals)):
        for at_s in times_s:
            demand.add(at_s, at_s)
    for at_s in crowd:
        load.whole.add(at_s, at_s, is_of_crowd=True)
    for demand in (load.whole, load.by_resource["a"], load.arrivals):
        demand.sort()
    if not of_a:
        del load.by_resource["a"]
    load.recorded_s = list(load.whole.due_s)
    return headroom(BusyTimes(ends_s, seconds, left_s), load, ["a", "b"], [Period(*fault) for fault in faults], scale)


def test_resources_are_ranked_by_their_room_above_the_idle_share():
    found = estimate([300, 0], {"a": [3, 1], "broker": [2.5, 0], "a writer": [0, 0]})
    assert [(room.name, room.factor) for room in found.resources] == [("broker", 3.4), ("a", pytest.approx(3.75))]
    assert (found.factor, found.unmeasured) == (3.4, [])
    assert found.cpu_per_request_ms == pytest.approx(2_000 / 300)


def test_a_step_with_few_requests_is_judged_together_with_its_neighbours():
    assert estimate([100, 100, 100], {"a": [1, 4, 1]}).factor == pytest.approx(0.85 / 0.2)


def test_dear_requests_at_the_end_count():
    (room,) = estimate([300, 100, 100, 100], {"a": [1, 1, 1, 7]}).resources
    assert (room.busy_share, room.at_s, room.until_s, room.is_estimated) == (pytest.approx(0.3), 10, 40, False)


def test_a_faster_clock_gives_the_figure_of_the_scenarios_own_pace():
    (room,) = estimate([300, 0], {"a": [6.5, 0.5]}, scale=60).resources
    assert (room.factor, room.busy_share, room.requests_per_s) == pytest.approx((80, 0.06, 0.5))


def test_the_work_of_a_fault_and_after_the_departure_is_left_out():
    found = estimate([300] * 4, {"a": [1, 9, 1, 9]}, faults=[(12, 13)], left_s=30)
    assert found.factor == pytest.approx(8.5)


def test_the_step_in_which_the_last_driver_leaves_counts():
    assert estimate([300, 300], {"a": [1, 5]}, left_s=19.9).factor == pytest.approx(1.7)


def test_a_peak_during_a_fault_counts_at_the_cost_of_the_other_requests():
    (room,) = estimate([300, 3_000], {"a": [1, 0]}, faults=[(11, 19)]).resources
    assert (room.busy_share, room.requests_per_s) == pytest.approx((1, 300), rel=0.01)
    assert (room.at_s >= 10, room.is_estimated, room.is_saturated) == (True, True, False)


def test_a_fault_hides_no_peak_at_one_node():
    of_a = spread(100, 0, 10) + spread(300, 10, 20)
    found = estimate([300, 300], {"a": [1, 0], "b": [2, 0]}, faults=[(11, 19)], of_a=of_a)
    assert [(room.name, room.busy_share) for room in found.resources] == [("a", pytest.approx(0.3)), ("b", 0.2)]


@pytest.mark.parametrize(
    "drivers",
    [
        {"arrivals": spread(300, 0, 10) + spread(1_200, 10, 20)},
        {"arrivals": [0], "users": {Period(0, 10): 5, Period(10, 20): 20}},
    ],
)
def test_drivers_whom_a_fault_keeps_from_sending_requests_count(drivers):
    found = estimate([300, 300], {"a": [1, 0]}, faults=[(11, 19)], **drivers)
    assert found.factor == pytest.approx(0.85 / 0.4, rel=0.01)


def test_a_peak_that_is_shorter_than_a_step_counts_with_a_margin():
    (room,) = estimate([0], {"a": [0.4]}, more=[5.5] * 400).resources
    assert (room.at_s, room.until_s, room.requests_per_s, room.busy_share) == (5.5, 6.5, 400, pytest.approx(0.4))
    (room,) = estimate([400], {"a": [0.8]}, more=[5.5] * 400).resources
    assert room.busy_share == pytest.approx(0.44 * 1.1)


def test_the_step_of_a_small_crowd_counts_if_its_requests_are_dear():
    (room,) = estimate([10, 250, 250], {"a": [9, 1, 1]}, crowd=[5.5] * 20).resources
    assert (room.busy_share, room.at_s, room.until_s, room.is_estimated) == (0.9, 0, 10, False)


def test_the_work_of_a_crowd_counts_if_it_spills_into_the_next_step():
    (room,) = estimate([0, 0, 0], {"a": [0.4, 0.4, 0]}, crowd=[9.9] * 400).resources
    assert (room.at_s, room.busy_share) == (9.9, pytest.approx(0.8))


def test_a_few_requests_at_once_are_chance_unless_a_crowd_sends_them():
    assert estimate([100] * 3, {"a": [1.1] * 3}, more=[5.5] * 20).resources[0].busy_share == pytest.approx(0.11)
    assert estimate([100] * 3, {"a": [1.1] * 3}, crowd=[5.5] * 20).resources[0].busy_share == pytest.approx(
        0.34, rel=0.01
    )


@pytest.mark.parametrize(
    ("requests", "seconds", "faults", "reason"),
    [
        ([299], {"a": [1]}, [], "needs 300 requests, and the run had 299"),
        ([200, 200], {"a": [1, 1]}, [(15, float("inf"))], "outside faults and their recovery, and the run had 200"),
        ([300], {"a": [1], "b": [None]}, [], "the CPU time of b was not measured"),
        ([300], {"a": [0]}, [], "no CPU time that could be measured"),
    ],
)
def test_a_run_without_a_figure_has_a_reason(requests, seconds, faults, reason):
    found = estimate(requests, seconds, faults=faults)
    assert (found.factor, found.resources) == (None, [])
    assert reason in found.why_none


def test_a_resource_without_readings_is_unmeasured_and_not_idle():
    found = estimate([300], {"a": [1], "a writer": [None]})
    assert (found.factor, found.unmeasured) == (8.5, ["a writer"])


def test_a_resource_that_is_full_without_load_has_no_room():
    (room,) = estimate([300, 0], {"a": [9, 9]}).resources
    assert (room.factor, room.is_saturated) == (0, True)
