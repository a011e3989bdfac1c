"""What a report shows without a click."""

from dataclasses import replace

import pytest

from sim.report.charts import first_charts
from sim.report.findings import Facts, decide
from sim.report.html import render
from tests.sim.report.conftest import Reported
from tests.sim.report.page import read_page, visible_text


@pytest.mark.parametrize(
    ("has_faults", "first"),
    [
        (True, ["vehicles", "demand", "percentiles"]),
        (False, ["vehicles", "waiting"]),
    ],
)
def test_the_first_charts_of_a_site_follow_the_question(reported: Reported, has_faults: bool, first: list[str]) -> None:
    report = reported("ordinary")[0]
    run = report.run.model_copy(update={"mode": "virtual"})
    drivers = replace(report.drivers, under_way=[1.0])
    faults = report.faults if has_faults else []
    charts = first_charts(
        report.model_copy(update={"kind": "site", "run": run, "drivers": drivers, "slo": [], "faults": faults})
    )
    assert charts[: len(first)] == first
    assert 3 <= len(charts) <= 4


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["load", "site"])
def test_every_chart_is_shown_once_and_every_section_has_a_key_figure(reported: Reported, kind: str) -> None:
    report = reported("ordinary")[0].model_copy(update={"kind": kind})
    page = read_page(render(report))
    titles = [figure.all("h3")[0].text for figure in page.all("figure")]
    assert len(titles) == len(set(titles))
    assert sum(title in visible_text(page) for title in titles) == (3 if kind == "load" else len(first_charts(report)))
    text = " ".join(visible_text(page).split())
    assert f"Drivers {report.drivers.outcomes['served']:,} of {report.drivers.vehicles:,} charged" in text
    assert f"Reservations {report.bookings.offered:,} requests" in text
    assert "Peak memory" not in text


def test_a_violation_is_told_without_a_click(reported: Reported) -> None:
    text = visible_text(read_page(render(reported("double_booked")[0])))
    assert "driver-3 was told: 201 RESERVED" in text


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["load", "site"])
def test_every_failed_limit_is_named_without_a_click(reported: Reported, kind: str) -> None:
    """A site's verdict names only the first three."""
    report = reported("ordinary")[0].model_copy(update={"kind": kind})
    failed = replace(report.slo[0], verdict="FAIL", strict=True, tested=True)
    for number in (3, 5):
        limits = [replace(failed, limit=f"offered < {bound}") for bound in range(number)]
        findings = decide(Facts(report.run.mode, report.promises, report.generator, limits)).findings
        page = read_page(render(report.model_copy(update={"slo": limits, "findings": findings})))
        text = " ".join(visible_text(page).split())
        assert all(limit.limit in text for limit in limits)
        assert ("Limits of the scenario" in text) == (kind == "site" and number > 3)
