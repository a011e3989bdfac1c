"""A sweep that compares the concurrency strategies: its answer, its verdict and its page."""

from collections.abc import Mapping
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest

from sim.studies.experiments.answers.strategy import strategy_answer
from sim.studies.experiments.grid import Axis, cells_of
from sim.studies.experiments.model import AxisRow, Interval, SweepReport
from sim.studies.experiments.page import render
from sim.studies.experiments.schedule import Schedule, StoppingRule
from sim.studies.experiments.summary import SweepOptions, summarise
from sim.util.statistics.samples import Histogram
from tests.sim.studies.experiments.made import result_of, rising, scenario_file, summed, task_for

RATES = Axis("fleet.rate_per_h", [10, 20])
USUAL = {"mailbox": (0, 90), "row_lock": (0, 40), "none": (3, 95)}


def swept(folder: Path, outcomes: Mapping[str, tuple[int, int]]) -> SweepReport:
    """Return a sweep in which each strategy has these double bookings, and this goodput per arriving vehicle."""
    axes = [RATES, Axis("network.strategy", list(outcomes))]
    cells = cells_of(scenario_file(folder), axes)
    rule = StoppingRule(2)
    schedule = Schedule(cells, rule, task_for, lambda _: None)
    while (task := schedule.next()) is not None:
        settings = cells[task.cell].settings
        double_bookings, goodput = outcomes[settings["network.strategy"]]
        result = result_of(task, verdict="FAIL" if double_bookings else "PASS")
        result.figures["double_bookings"] = double_bookings
        result.figures["goodput_per_h"] = goodput * settings[RATES.path]
        result.figures["reserve_p99_ms"] = 20.0
        result.histograms["reserve_ms"] = Histogram([20.0])
        schedule.take(task, result)
    options = SweepOptions("quick.yaml", "", "local", "none", axes, rule, datetime.now(UTC), lambda *_: "")
    return summarise(options, schedule, lambda _: None)


def test_the_answer_compares_the_safe_strategies_in_the_busiest_setting(tmp_path: Path) -> None:
    """``none`` has the highest goodput here, and must not win."""
    gist, figures = swept(tmp_path, USUAL).answer.split(". ")
    assert gist == "Only “none” booked a point twice; of the other strategies, mailbox decided the most reservations"
    assert " 20: mailbox 0.5 per s, " in figures
    assert "; row_lock 0.222 per s, " in figures


@pytest.mark.parametrize(
    ("outcomes", "start"),
    [
        ({"mailbox": (0, 9), "optimistic": (0, 9)}, "No strategy booked a point twice; mailbox and optimistic can't"),
        (
            USUAL | {"mailbox": (1, 90)},
            "Only “mailbox” and “none” booked a point twice. Decided reservations",
        ),
        ({"mailbox": (1, 9), "none": (1, 9)}, "Every strategy booked a point twice."),
    ],
)
def test_the_answer_follows_the_figures(tmp_path: Path, outcomes: dict[str, tuple[int, int]], start: str) -> None:
    assert swept(tmp_path, outcomes).answer.startswith(start)


def test_p99_decides_between_strategies_whose_goodput_is_nearly_the_same(tmp_path: Path) -> None:
    report = swept(tmp_path, {"optimistic": (0, 91), "mailbox": (0, 90)})
    optimistic = report.cells[2]
    optimistic.estimates["reserve_p99_ms"] = Interval(250, 240, 260, 10, 2)
    answer = strategy_answer(report.axes, report.cells)
    assert (
        "mailbox and optimistic can't be told apart by their decided reservations, and mailbox had the lowest p99."
        in answer
    )


def test_no_strategy_wins_within_the_noise(tmp_path: Path) -> None:
    report = swept(tmp_path, {"optimistic": (0, 50), "mailbox": (0, 90)})
    optimistic = report.cells[2]
    for run, goodput in zip(optimistic.runs, (100, 1_900), strict=True):
        run.figures["goodput_per_h"] = goodput
    optimistic.estimates["reserve_p99_ms"] = Interval(30, 10, 50, 20, 2)
    assert "mailbox and optimistic can't be told apart by their decided reservations." in strategy_answer(
        report.axes, report.cells
    )


def test_only_a_failure_of_none_is_called_expected(tmp_path: Path) -> None:
    usual = swept(tmp_path, USUAL)
    assert usual.verdict == "FAIL"
    assert usual.scope.startswith("4 of the 12 runs failed, all with the strategy “none”. That is expected")
    broken = swept(tmp_path, USUAL | {"row_lock": (1, 40)})
    assert broken.scope == ""
    assert '<p class="word">FAIL</p>' in render(broken)


def test_the_page_leads_with_double_bookings_goodput_and_p99(tmp_path: Path) -> None:
    page = render(swept(tmp_path, USUAL))
    titles = ("Double bookings", "Decided reservations", "Reserve p99 with errors", "Share that charged")
    for markup in ('class="number">{}</th>', "<h3>{}</h3>"):
        places = [page.index(markup.format(title)) for title in titles]
        assert places == sorted(places)
    assert page.index('id="contention"') < page.index('id="charts"')


def test_crowds_make_a_sweep_one_about_contention_and_arrivals_do_not(tmp_path: Path) -> None:
    report = summed(tmp_path, rising)
    assert not report.is_about_contention
    assert replace(report, axes=[AxisRow("virtual.crowd_size", [4, 8])]).is_about_contention
