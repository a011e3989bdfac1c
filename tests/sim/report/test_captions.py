"""Titles of charts: a fixed name, and figures that claim no more than the chart shows."""

from dataclasses import replace
from pathlib import Path

import pytest

from sim.report import captions
from sim.report.build import build_report
from sim.report.model import Report
from tests.sim.measure.made_run import MadeRun
from tests.sim.report.conftest import Reported
from tests.sim.report.sample_runs import KEPT


@pytest.fixture(scope="module")
def ordinary(reported: Reported) -> Report:
    return reported("ordinary")[0]


def test_of_few_requests_there_is_no_99th_percentile(reported: Reported, ordinary: Report) -> None:
    """99 of 100 of two requests are two requests."""
    assert "p99" not in captions.latency_caption(reported("one_second")[0])
    assert captions.latency_caption(ordinary).startswith("Latency by operation (reserve, p50 ")
    assert ", p99 " in captions.latency_caption(ordinary)


def test_demand_has_its_peak_and_what_was_accepted(reported: Reported, ordinary: Report) -> None:
    assert captions.demand_caption(reported("one_second")[0]).startswith(
        "Booking requests over time (peak 2 per second at "
    )
    accepted = f"{100 * ordinary.bookings.accepted / ordinary.bookings.offered:.1f} % accepted)"
    assert captions.demand_caption(ordinary).endswith(accepted)


def test_outcomes_have_the_most_frequent_reason(tmp_path: Path) -> None:
    run = MadeRun()
    run.request(1.0, f="trip", point=None)
    for at_s in (2.0, 3.0, 4.0):
        run.request(at_s, f="trip", point=None, kind="fail", error="no-point-fits", status=409)
    report = build_report(run.write(tmp_path / "run"), KEPT)
    assert (
        captions.reasons_caption(report, "trip") == "Outcomes of trip requests (25.0 % accepted, 75.0 % no-point-fits)"
    )


def test_the_latency_breakdown_has_its_largest_part(ordinary: Report) -> None:
    assert captions.ways_caption(ordinary).startswith("Latency breakdown (reserve, network ")


def test_faults_are_listed_with_their_times(ordinary: Report) -> None:
    assert captions.faults_caption(ordinary) == "Faults of the scenario (2)"
    assert captions.first_faults(ordinary) == "crash of server2 at 16:25, pause of the broker at 16:40"


def test_views_that_did_not_agree_are_counted(reported: Reported) -> None:
    words = captions.agreed_words(reported("virtual")[0])
    assert words == "Views equal to their owner's state at the end: 3 of 4."


def test_without_data_the_title_says_so(reported: Reported) -> None:
    report = reported("nothing_asked")[0]
    for caption in (
        captions.demand_caption,
        captions.concentration_caption,
        captions.views_caption,
        captions.staleness_caption,
        captions.attempts_caption,
        captions.queues_caption,
    ):
        assert caption(report).endswith(" (no data)")
    assert captions.fairness_words(report) == ""


def test_a_mean_of_active_vehicles_is_not_called_a_peak(ordinary: Report) -> None:
    drivers = replace(ordinary.drivers, under_way=[1.0, 3.24])
    series = replace(ordinary.timeline, civil_bucket_ms=12 * 3_600_000)
    caption = captions.vehicles_caption(ordinary.model_copy(update={"drivers": drivers, "timeline": series}))
    assert caption.startswith("Active vehicles over time (highest mean over 12 h: 3.2, from ")
