"""Limits against what was measured."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from sim.measure.limits.judging import FAIL, INVALID, NO_DATA, PASS, LimitVerdict, Measured, judge_limit
from sim.measure.propagation.lags import Lag, Propagation
from sim.measure.recording import read_recording
from sim.measure.simulated_latency import has_fixed_latency
from sim.scenario.limits.parser import Limit
from sim.scenario.load import scenario_from_data
from tests.sim.measure.made_run import MadeRun

TRIPS = {"fleet": {"classes": [{"trip_share": 0.5}]}}


def _run() -> MadeRun:
    """Ten reservations of 10 to 100 ms, of which two are accepted; a retry; two classes of vehicles."""
    run = MadeRun()
    for number in range(1, 11):
        took_s = number / 100
        way_us = (1_000 * number, 10, 2_000, 0)
        if number <= 2:
            run.request(number, took_s, way_us=way_us)
        else:
            run.refused(number, took_s, way_us=way_us)
    run.request(20, 1.0, kind="info", error="timeout", f="cancel", key="again")
    run.request(22, 0.01, f="cancel", key="again", late_s=0.005)
    for _ in range(3):
        run.served(30, 60.0, class_name="car", energy_wh=5_000)
    run.fate(30, "gave_up", "car", attempts=4, wanted_wh=10_000)
    run.served(30, 600.0, class_name="taxi")
    run.fate(30, "gave_up", "taxi", attempts=3)
    run.fate(30, "no_show", "taxi", attempts=1)
    run.fate(30, "gave_up", "taxi", attempts=3)
    return run


@pytest.fixture(scope="module")
def measured(tmp_path_factory: pytest.TempPathFactory) -> Measured:
    path = _run().write(tmp_path_factory.mktemp("limits") / "run")
    lags = [Lag(0, "server1.p1", (1, 2), "server2", until_s, "gossip") for until_s in (0, 0, 0, 0.04)]
    return Measured(read_recording(path / "history.jsonl"), propagation=Propagation(lags=lags))


def _judge(measured: Measured, text: str, **more: Any) -> LimitVerdict:
    return judge_limit(Limit(limit=text), measured, **more)


@pytest.mark.parametrize(
    ("text", "figure"),
    [
        ("max(reserve.latency_ms) < 1", 100.0),
        ("p50(reserve.latency_ms) < 1", 50.0),
        ("min(reserve.refused.latency_ms) < 1", 30.0),
        ("mean(reserve.accepted.latency_ms) < 1", 15.0),
        ("max(cancel.accepted.latency_ms) < 1", 15.0),
        ("max(cancel.accepted.sent_latency_ms) < 1", 10.0),
        ("max(queue_ms) < 1", 10.0),
        ("max(service_ms) < 1", 2.01),
        ("max(staleness_ms) < 1", 40.0),
        ("staleness_ms_p75 < 1", 0.0),
        ("offered < 1", 12.0),
        ("reserve.offered < 1", 10.0),
        ("reserve.refused < 1", 8.0),
        ("goodput < 1", 11.0),
        ("timed_out < 1", 1.0),
        ("retried < 1", 1.0),
        ("goodput / offered < 1", 11 / 12),
        ("max(waited_s) < 1", 600.0),
        ("attempts_per_intent < 1", 15 / 8),
        ("served_share < 1", 0.5),
        ("no_show_share < 1", 0.125),
        ("energy_share < 1", (3 * 5_000 + 8_000) / (4 * 10_000 + 10_000)),
        ("jain_fairness < 1", (0.75 + 0.5) ** 2 / (2 * (0.75**2 + 0.5**2))),
    ],
)
def test_a_figure_is_what_a_count_by_hand_gives(measured: Measured, text: str, figure: float) -> None:
    assert _judge(measured, text).figure == pytest.approx(figure)


@pytest.mark.parametrize(
    ("text", "verdict", "margin"),
    [
        ("offered < 13", PASS, 1),
        ("offered < 12", FAIL, 0),
        ("offered <= 12", PASS, 0),
        ("offered > 12", FAIL, 0),
        ("offered >= 12", PASS, 0),
        ("offered >= 15", FAIL, -3),
        ("20 > offered", PASS, 8),
        ("goodput >= 0.9 * offered", PASS, 11 - 10.8),
        ("goodput >= 95 % * offered", FAIL, 11 - 11.4),
    ],
)
def test_the_margin_is_how_far_the_figure_is_on_the_right_side(
    measured: Measured, text: str, verdict: str, margin: float
) -> None:
    found = _judge(measured, text)
    assert found.verdict == verdict
    assert found.margin == pytest.approx(margin)


def test_what_cannot_be_measured_fails_the_run(measured: Measured) -> None:
    """A typo in a scenario must not look like success."""
    found = _judge(measured, "p99(trip.latency_ms) < 5")
    assert (found.verdict, found.figure, found.margin) == (NO_DATA, None, None)
    assert found.note == "there is no data for latency_ms, because no trip request was sent"
    assert found.fails_the_run
    assert _judge(measured, "1 / trip.offered < 5").note == "it divides by 0"
    assert not judge_limit(Limit(limit="gini < 1", strict=False), measured).fails_the_run


def test_nothing_is_proven_by_a_load_that_was_not_the_scenarios(measured: Measured) -> None:
    """Also not that a limit fails."""
    assert _judge(measured, "offered < 13", valid=False).verdict == INVALID
    assert _judge(measured, "offered < 12", valid=False).verdict == INVALID
    assert _judge(measured, "gini < 12", valid=False).verdict == INVALID


def test_recovery_is_from_mending_until_all_is_back(tmp_path: Path) -> None:
    run = MadeRun()
    run.fault("crash", "server1", 10.0, 12.0, 13.5)
    run.fault("crash", "server2", 20.0, 22.0, 22.5)
    recording = read_recording(run.write(tmp_path / "one") / "history.jsonl")
    assert Measured(recording).recovery() == 1.5
    run.fault("pause", "server2", 30.0, None, None)
    recording = read_recording(run.write(tmp_path / "two") / "history.jsonl")
    assert Measured(recording).recovery() is None


def test_a_latency_limit_that_no_load_can_break_is_not_tested(measured: Measured) -> None:
    """Its verdict stays, since programs know only these; a limit that fails was tested, and others are."""
    held = _judge(measured, "p99(reserve.latency_ms) < 250", has_fixed_latency=True)
    assert (held.verdict, held.tested) == (PASS, False)
    assert "--mode local" in (held.note or "")
    assert _judge(measured, "p99(reserve.latency_ms) < 1", has_fixed_latency=True).tested
    assert _judge(measured, "offered > 1", has_fixed_latency=True).tested
    assert _judge(measured, "p99(reserve.latency_ms) < 250").tested


@pytest.mark.parametrize(
    ("changes", "is_fixed"),
    [
        ({}, True),
        ({"faults": [{"kind": "crash", "at_s": 1, "node": "server1"}]}, True),
        ({"faults": [{"kind": "crash", "at_s": 1, "node": "server1"}], **TRIPS}, False),
        ({"faults": [{"kind": "delay", "at_s": 1, "delay_ms": 100}]}, False),
        ({"random_faults": {"pause": {"per_hour": 1}}}, False),
        ({"virtual": {"fsync_ms": 20}}, False),
        ({"network": {"strategy": "row_lock"}}, False),
        ({"virtual": {"fsync_ms": 0.1}}, True),
        ({"virtual": {"fsync_ms": {"exponential": 50, "at_most": 1}}}, True),
        ({"virtual": {"latency_ms": 0.1, "read_ms": 0}}, True),
        ({"virtual": {"latency_ms": 30, "fsync_ms": 0.1}}, False),
        ({"virtual": {"links": [{"from": ["vehicles"], "to": ["server1"], "latency_ms": 0}]}}, True),
        ({"virtual": {"links": [{"from": ["vehicles"], "to": ["server1"], "loss_share": 0.1}]}}, False),
        ({"virtual": {"limits": {"segment_records": 9_999, "digest_ms": 100}}}, True),
        ({"virtual": {"limits": {"segment_records": 1}}}, False),
        ({"random_faults": {"pause": {"per_hour": 0}}}, True),
        ({"network": {"strategy": "none"}}, True),
    ],
)
def test_faults_and_slower_disks_can_break_a_latency_limit_in_virtual_time(
    changes: dict[str, Any], is_fixed: bool
) -> None:
    scenario = scenario_from_data({"name": "any", "time": {"duration_s": 60}, **changes}, "test").scenario
    assert has_fixed_latency(scenario, has_cpu=False) == is_fixed
    assert not has_fixed_latency(scenario)


@pytest.mark.parametrize(
    ("text", "figure"),
    [
        ("p80(reserve.latency_ms) < 1", 80.0),
        ("p80.5(reserve.latency_ms) < 1", 90.0),
        ("max(reserve.latency_ms) < 1 until 300 s", 40.0),
        ("min(reserve.latency_ms) < 1 from 300 s", 50.0),
        ("offered < 1 from 120 s until 300 s", 3),
        ("rate(goodput) < 1 from 120 s until 300 s", 1.0),
        ("rate(offered) < 1", 12 / 60),
        ("offered < 1 from 9000 s", None),
    ],
)
def test_percentiles_rates_and_windows(measured: Measured, text: str, figure: float | None) -> None:
    """The run's scale is 60: windows are in civil time, rates by the history's clock."""
    assert _judge(measured, text).figure == figure


def test_a_rate_is_of_the_load_after_the_warm_up_unless_it_has_a_window(measured: Measured) -> None:
    trimmed = Measured(measured.recording, warm_up_s=300, load_s=1_200)
    assert _judge(trimmed, "rate(offered) > 0").figure == 6 / 15
    assert _judge(trimmed, "rate(offered) > 0 until 300 s").figure == 4 / 5


@pytest.mark.parametrize(
    ("holds", "fails"),
    [
        ("offered == 12", "offered == 11"),
        ("goodput >= 91 %", "goodput >= 92 %"),  # 11 of 12
        ("reserve.refused <= 80 %", "reserve.refused < 80 %"),
        ("error_rate < 9 %", "error_rate < 8 %"),
        ("cancel.error_rate <= 50 %", "cancel.errors == 0"),
        ("max(reserve) < 0.11s", "max(reserve) < 99ms"),
        ("max(waited_s) <= 10m", "max(waited_s) < 9m"),
        ("rate(offered) > 0.01/s", "rate(offered) > 5/s"),
        ("served_share >= 50 %", "served_share > 50 %"),
        ("attempts_per_intent < 3", "attempts_per_intent < 1"),
        ("double_bookings == 2", "double_bookings == 0"),
    ],
)
def test_each_kind_of_figure_has_a_limit_that_holds_and_one_that_fails(measured, holds, fails):
    audited = replace(measured, double_bookings=2)
    held = _judge(audited, holds)
    failed = _judge(audited, fails)
    assert (held.verdict, failed.verdict) == (PASS, FAIL)
    assert held.margin >= 0 >= failed.margin


def test_double_bookings_have_no_data_without_an_audit(measured):
    assert _judge(measured, "double_bookings == 0").verdict == NO_DATA


@pytest.mark.parametrize("text", ["served_share <= 60", "goodput >= 0.9"])
def test_a_limit_that_compares_unlike_things_never_holds(measured, text):
    verdict = _judge(measured, text)
    assert verdict.fails_the_run
    assert "you probably meant" in verdict.note
