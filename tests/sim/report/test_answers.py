"""What a report says first."""

from dataclasses import replace
from datetime import UTC, date, datetime, timedelta

import pytest

from sim.measure.drivers.results import Day, Drivers, FullTime, Slot, Visits, WaitingTimes
from sim.measure.limits.judging import NOT_TESTED
from sim.report.answers import day_rows, is_about_servers, reasons, server_figures, shortage
from sim.report.html import render
from sim.report.model import Report
from tests.sim.report.conftest import Reported
from tests.sim.report.page import read_page

pytestmark = pytest.mark.slow

HOUR_MS = 3_600_000


def _with_drivers(report: Report, drivers: Drivers) -> Report:
    return report.model_copy(update={"drivers": drivers})


@pytest.mark.parametrize("name", ["ordinary", "everything_fails", "trips", "virtual"])
def test_the_counts_of_outcomes_add_up(reported: Reported, name: str) -> None:
    """Whoever adds up the numbers at the top gets the number of vehicles."""
    report = reported(name)[0]
    page = read_page(render(report))
    (answer,) = (each for each in page.all("section") if each.attributes["id"] == "served")
    counts = [int(each.text.replace(",", "")) for each in answer.all("b")]
    assert sum(counts) == report.drivers.vehicles >= report.run.vehicles


def test_a_run_on_real_servers_is_about_them(reported: Reported) -> None:
    local = reported("ordinary")[0]
    site = local.model_copy(update={"kind": "site"})
    assert (is_about_servers(local), is_about_servers(site)) == (True, False)
    local_page = render(local)
    site_page = render(site)
    assert local_page.index("Requests by kind") < local_page.index("Were the drivers served?")
    assert site_page.index("Were the drivers served?") < site_page.index("Did the servers hold?")


def test_the_time_and_the_place_of_the_shortage_are_named(reported: Reported) -> None:
    report = reported("ordinary")[0].model_copy(update={"kind": "site"})
    begin_ms = report.timeline.civil_start_ms
    slot = Slot(begin_ms, begin_ms + HOUR_MS, vehicles=30, served=4, unserved=26, waiting_p95_s=60.0)
    full = FullTime("server2", 8, 1_800.0, begin_ms, begin_ms + HOUR_MS // 2)
    found = Drivers(40, {"served": 10, "gave_up": 30}, shortest=slot, full=[full])
    assert shortage(_with_drivers(report, found)) == [
        "Chargers were scarcest from 16:00 to 17:00, when 4 of 30 arriving drivers got one.",
        "All 8 chargers of server2 were taken at once for 30 min in total, longest from 16:00 to 16:30.",
    ]
    all_served = replace(found, outcomes={"served": 40}, shortest=replace(slot, unserved=0), full=[])
    assert shortage(_with_drivers(report, all_served))[0] == (
        "All drivers who wanted to charge did. Waits were longest from 16:00 to 17:00, with a p95 of 60 s."
    )
    nobody_waited = replace(all_served, shortest=None, waiting=WaitingTimes(0, 0, 0, 1, [40]))
    assert shortage(_with_drivers(report, nobody_waited))[0].endswith("did so without waiting.")


def test_of_several_sites_the_worst_is_named(reported: Reported) -> None:
    report = reported("ordinary")[0]
    sites = [Visits("South", 2, 20, 8, 12, 0.0, 60.0), Visits("North", 4, 20, 20, 0, 0.0, 0.0)]
    found = Drivers(40, {"served": 28, "gave_up": 12}, sites=sites, full=[FullTime("South", 2, 3_600.0, 0, HOUR_MS)])
    words = shortage(_with_drivers(report, found))[-1]
    assert words.startswith(
        "Most drivers without a charger came to South: 8 of 20 charged there. Both chargers of South "
    )


def test_long_runs_are_shown_by_weekday(reported: Reported) -> None:
    """Whoever asks about Saturdays wants all of them together."""
    report = reported("ordinary")[0]
    days = [
        Day(date(2026, 5, 4) + timedelta(days=number), 10, 10 - (number % 7 == 5), 0.0, 0.0) for number in range(21)
    ]
    rows = day_rows(_with_drivers(report, Drivers(210, {"served": 207}, days=days)))
    assert [row.name for row in rows][:2] == ["Mondays", "Tuesdays"]
    assert (rows[5].name, rows[5].vehicles, rows[5].served) == ("Saturdays", 30, 27)
    few = day_rows(_with_drivers(report, Drivers(20, {"served": 20}, days=days[:2])))
    assert [row.name for row in few] == ["Mon 04 May", "Tue 05 May"]


def test_what_failed_is_the_first_reason_of_a_verdict(reported: Reported) -> None:
    found = reasons(reported("everything_fails")[0])
    assert next(reason.verdict for reason in found) == "FAIL"
    assert any("does not hold: it was 0" in reason.words for reason in found)
    assert any("has no data" in reason.words for reason in found)


def test_a_limit_that_was_not_tested_is_not_counted_as_held(reported: Reported) -> None:
    """It is shown without a tick, with the reason."""
    report = reported("ordinary")[0]
    limits = [replace(report.slo[0], tested=False, note=NOT_TESTED), *report.slo[1:]]
    changed = report.model_copy(update={"slo": limits})
    words = [reason.words for reason in reasons(changed)]
    assert "2 limits held." in words
    assert "A latency limit was not tested: in virtual time, load doesn't slow requests." in words
    text = " ".join(read_page(render(changed)).text.split())
    assert "Limits held: 2 of 4." in text
    assert "Not tested: in virtual time a request takes as long as the simulated network and disk" in text


def test_undecided_requests_lower_the_share_that_was_answered(reported: Reported) -> None:
    assert [each.value for each in server_figures(reported("everything_fails")[0])[:2]] == ["No", "0 %"]
    assert [figure.words for figure in server_figures(reported("ordinary")[0])] == [
        "of the requests decided",
        "p99 latency",
        "longest recovery",
    ]


@pytest.mark.parametrize(
    ("hours", "period"),
    [
        (2, "on Monday 1 June from 16:00 to 18:00"),
        (8, "on Monday 1 June from 16:00 to 24:00"),
        (20, "from 16:00 on Monday 1 June to 12:00 on Tuesday 2 June"),
        (32, "from 16:00 on Monday 1 June to 00:00 on Wednesday 3 June"),
    ],
)
def test_a_period_that_ends_on_another_day_names_it(reported: Reported, hours: int, period: str) -> None:
    report = reported("ordinary")[0]
    start = datetime(2026, 6, 1, 16, tzinfo=UTC)
    run = report.run.model_copy(update={"civil_start": start, "civil_end": start + timedelta(days=2)})
    from_ms = int(start.timestamp()) * 1000
    full = FullTime("server2", 8, hours * 3_600.0, from_ms, from_ms + hours * HOUR_MS)
    found = report.model_copy(update={"run": run, "drivers": Drivers(1, {"gave_up": 1}, full=[full])})
    assert shortage(found)[-1].endswith(f"longest {period}.")
