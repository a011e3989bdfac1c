"""Examples of conclusions that must be drawn, or must not be drawn. ``test_oracle`` checks the figures of all others."""

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from sim.report.answers import shortage, unserved_words
from sim.report.build import build_report
from sim.report.challenges import why_untested
from sim.report.html import render
from sim.report.model import Report
from sim.report.routes import outlier_words
from tests.sim.cli.commands import recarga
from tests.sim.measure.made_run import START_MS, MadeRun
from tests.sim.report.page import read_page
from tests.sim.report.sample_runs import KEPT


def report_of(run: MadeRun, folder: Path) -> Report:
    return build_report(run.write(folder / "run"), KEPT)


@pytest.mark.slow
@pytest.mark.parametrize(("at_s", "for_s"), [(8, 12), (13, 3)])
def test_a_slow_disk_is_named_with_its_own_period(at_s: int, for_s: int, tmp_path: Path) -> None:
    scenario = {
        "name": "slow",
        "extends": "short_visits",
        "time": {"duration_s": 24},
        "network": {"nodes": 3, "points_per_node": 40},
        "fleet": {"look_radius_m": 20_000},
        "faults": [{"kind": "disk_slow", "node": "server3", "factor": 100, "at_s": at_s, "for_s": for_s}],
    }
    (tmp_path / "slow.json").write_text(json.dumps(scenario))
    said = recarga("run", tmp_path / "slow.json", "--out", tmp_path / "run").out
    assert f"server3 was slow from {at_s} s to {at_s + for_s} s: " in said
    assert said.count(" was slow ") == 1


def test_a_single_node_is_compared_with_no_other(tmp_path: Path) -> None:
    run = MadeRun(scale=1)
    for second in range(20):
        run.request(second, 2 if second > 10 else 0.01)
    assert outlier_words(report_of(run, tmp_path)) == ""


@pytest.mark.parametrize(
    ("response", "cause"),
    [
        ({"kind": "fail", "error": "point-busy", "status": 429}, "a busy node turned them away"),
        ({"kind": "info", "error": "timeout"}, "no node answered"),
    ],
)
def test_a_response_429_is_an_answer(response: dict[str, Any], cause: str, tmp_path: Path) -> None:
    run = MadeRun(vehicles=1)
    run.request(1, **response)
    run.fate(2, "gave_up", limited_by=["client"])
    assert unserved_words(report_of(run, tmp_path)).endswith(f", 1 gave up because {cause}.")


@pytest.mark.slow
def test_a_strategy_that_refuses_everybody_is_not_said_to_turn_nobody_away(tmp_path: Path) -> None:
    (tmp_path / "closed.py").write_text("async def closed(attempt):\n    attempt.refuse()\n")
    scenario = {
        "name": "closed",
        "extends": "short_visits",
        "time": {"duration_s": 4},
        "network": {"points_per_node": 20, "strategy": "closed.py:closed"},
        "client": {"retries_max": 0},
    }
    (tmp_path / "closed.json").write_text(json.dumps(scenario))
    said = recarga("run", tmp_path / "closed.json", "--out", tmp_path / "run").out
    page = (tmp_path / "run" / "report.html").read_text()
    assert "a busy node turned them away" in page
    for text in (said, page):
        assert "no node answered" not in text
        assert "no node turned" not in text


def test_a_graceful_stop_is_no_crash(tmp_path: Path) -> None:
    run = MadeRun()
    run.request(1.5)
    run.fault("crash", "server1", 2, 3, 4, graceful=True)
    report = report_of(run, tmp_path)
    assert report.faults[0].words == "graceful stop of server1"
    assert why_untested(report.promises["P2"]) == "no node crashed"


def test_the_scarcest_period_counts_every_arrival_and_every_driver_who_got_a_charger(tmp_path: Path) -> None:
    run = MadeRun(vehicles=3)
    run.request(1)
    for fate in ("canceled", "gave_up", "lost"):
        run.fate(2, fate, decided_ms=START_MS)
    report = report_of(run, tmp_path).model_copy(update={"kind": "site"})
    assert shortage(report)[0].endswith("when 1 of 3 arriving drivers got one.")


def test_an_early_arrival_is_no_negative_wait(tmp_path: Path) -> None:
    run = MadeRun(slo=["mean(waited_s) < 60s"])
    run.request(1)
    run.served(2, waited_s=-300)
    run.served(3, waited_s=100)
    report = report_of(run, tmp_path)
    assert report.service is not None
    assert report.service.waiting_mean_s == report.slo[0].figure == 50


def test_a_failed_limit_shows_a_long_time_in_minutes_and_links_to_its_evidence(tmp_path: Path) -> None:
    run = MadeRun(scale=1, duration_s=300, slo=["p99 < 1s", "refused < 1", "accepted > 0"])
    run.request(1, 244.102)
    run.refused(2)
    report = report_of(run, tmp_path)
    html = render(report)
    page = read_page(html)
    (limits,) = (section for section in page.all("section") if section.attributes["id"] == "limits")
    links = {link.attributes["href"]: " ".join(link.text.split()) for link in limits.all("a")}
    assert links == {"#charts": "4 min 4 s", "#requests": "1"}
    assert {f"#{section.attributes['id']}" for section in page.all("section")} >= set(links)
    assert "244,102 ms" not in html.replace("\N{NO-BREAK SPACE}", " ")
    barely = replace(report.slo[0], limit="p99 < 244s", bound=244_000)
    assert "244,102" in render(report.model_copy(update={"slo": [barely]}))
