"""Whether a step holds, and what ran out."""

from pathlib import Path

import pytest

from sim.measure.columns import Outcome, Way
from sim.measure.recording import Recording
from sim.measure.run_metadata import RunBegin
from sim.runs.run_folder import RunFolder
from sim.scenario.load import load_scenario
from sim.studies.capacity.measuring import measure_step
from sim.studies.capacity.model import Busy, Step
from sim.studies.capacity.plan import limits_of

MS = 1_000_000
IDLE = Busy(0.2, "server1", 0.0, 0.2)


def measured(
    folder: Path,
    *,
    slo: str = "[]",
    busy: Busy = IDLE,
    outcome: Outcome = Outcome.ACCEPTED,
    error: str = "",
    late_ms: int = 0,
    took_ms: int = 2,
    way: Way = (10, 10, 500, 0),
    every_ms: int = 0,
    stall_ms: range = range(0),
) -> Step:
    """A step of 2 s with 200 requests a second. ``every_ms``: responses come no more often. ``stall_ms``: none comes."""
    recording = Recording(RunBegin("made", 1, "local", "", "", 0, 0, 1.0, 1, 1))
    for number in range(700):
        due_ns = number * 5 * MS
        row = recording.operations.send("reserve", "server1", "server1.p1", due_ns, due_ns + late_ms * MS)
        done_ns = max(due_ns + (late_ms + took_ms) * MS, number * every_ms * MS)
        done_ns = stall_ms.stop * MS if done_ns // MS in stall_ms else done_ns
        recording.operations.complete(row, outcome, error, done_ns, way)
    RunFolder(folder).history.touch()
    limits = limits_of(load_scenario(Path("smoke"), [f"slo={slo}"]).scenario)
    return measure_step(RunFolder(folder), recording, 50, 2.0, limits, busy)


def test_refusals_of_taken_points_are_goodput(tmp_path: Path) -> None:
    step = measured(tmp_path, outcome=Outcome.REFUSED, error="window-taken", slo="[served_share > 90 %]")
    assert (step.held, step.offered_per_s, step.goodput_per_s, step.refused_share) == (True, 200, 200, 1)


def test_slow_refusals_are_overload(tmp_path: Path) -> None:
    step = measured(tmp_path, outcome=Outcome.REFUSED, took_ms=300, busy=Busy(0.97, "server1", 0.3, 0.5))
    assert (step.held, step.limited_by) == (False, "node_cpu")
    assert step.evidence == "server1 was busy 97 % of the time"


def test_a_limit_on_refusals_is_not_blamed_on_the_node(tmp_path: Path) -> None:
    step = measured(tmp_path, outcome=Outcome.REFUSED, slo="[refused < 0.5 * offered]", busy=Busy(0.9, "server1"))
    assert step.limited_by == "points_taken"


@pytest.mark.parametrize(("error", "cause"), [("point-busy", "hot_point"), ("too-many-requests", "rate_limit")])
def test_quick_errors_fail_although_the_scenario_limits_only_latency(tmp_path: Path, error: str, cause: str) -> None:
    step = measured(tmp_path, outcome=Outcome.UNAVAILABLE, error=error, slo="[p99(latency_ms) < 50]")
    assert (step.held, step.goodput_per_s, step.limited_by) == (False, 0, cause)


def test_a_growing_backlog_fails_a_step_that_keeps_a_lax_limit(tmp_path: Path) -> None:
    step = measured(tmp_path, every_ms=8, slo="[p99(latency_ms) < 60000]")
    assert (step.failed, step.goodput_per_s) == (["the backlog grew by 74 requests a second"], 125)


def test_a_queue_at_the_end_of_a_step_that_drains_at_once_is_no_backlog(tmp_path: Path) -> None:
    assert measured(tmp_path, stall_ms=range(2_850, 3_050)).held


def test_a_cpu_with_time_to_spare_is_not_blamed(tmp_path: Path) -> None:
    assert measured(tmp_path, took_ms=300, busy=Busy(0.63, "server1")).limited_by == "unknown"


def test_a_slow_step_is_explained_by_where_its_time_went(tmp_path: Path) -> None:
    assert measured(tmp_path, took_ms=300, way=(10, 10, 290_000, 0)).limited_by == "disk"
    assert measured(tmp_path, took_ms=300, way=(290_000, 10, 500, 0)).limited_by == "hot_point"
    assert measured(tmp_path, late_ms=300).limited_by == "generator"
    assert measured(tmp_path, took_ms=300, busy=Busy(0.6, "server1", 0, 0.99)).limited_by == "generator"
    assert measured(tmp_path, took_ms=300).limited_by == "unknown"


def test_waiting_for_connections_to_a_saturated_node_is_not_the_generators_fault(tmp_path: Path) -> None:
    assert measured(tmp_path, late_ms=300, busy=Busy(0.99, "server1", 0, 0.6)).limited_by == "node_cpu"


def test_limits_with_a_rate_or_a_window_do_not_decide_the_capacity(tmp_path: Path) -> None:
    step = measured(tmp_path, slo="[rate(goodput) > 1000, p98(latency_ms) < 9, max(latency_ms) < 1 from 1 s]")
    assert [each.limit for each in step.limits] == ["p98(latency_ms) < 9", "goodput >= 99 % * offered"]
