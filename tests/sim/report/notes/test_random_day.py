"""A run is one random day: the report says so, and how to see others."""

from datetime import UTC, datetime, timedelta
from io import StringIO
from typing import Any

import pytest
from rich.console import Console

from sim.report.html import render
from sim.report.notes.random_day import random_day, sweep_command, vehicles_expected
from sim.report.terminal.summary import print_report
from sim.scenario.schema import Scenario
from tests.sim.report.conftest import Reported

SITE = {"name": "Shop", "chargers": 2, "vehicles_per_day": {"Sa": 60, "Su": 20}, "arrivals": {"08:00-22:00": 1}}
SATURDAY = {"start": "2026-05-09T08:00:00Z", "duration_s": 50_400}


def scenario(**sections: Any) -> Scenario:
    return Scenario.model_validate({"name": "shop", "time": SATURDAY, "network": {"sites": [SITE]}} | sections)


def test_the_expected_number_is_that_of_all_random_demand() -> None:
    assert vehicles_expected(scenario()) == pytest.approx(60)
    assert vehicles_expected(scenario(fleet={"rate_per_h": 2})) == pytest.approx(60 + 28)
    assert vehicles_expected(scenario(network={}, fleet={"vehicles": 40})) is None, "a given number"
    assert vehicles_expected(scenario(network={}, fleet={"replay": {"path": "sessions.csv"}})) is None


def test_the_sweep_has_the_runs_scenario_and_changes_but_not_its_seed() -> None:
    command = "recarga run 'my site.yaml' --set network.nodes=1 --set 'a=[1, 2]' --seed 7 --mode model"
    expected = "recarga sweep 'my site.yaml' --set network.nodes=1 --set 'a=[1, 2]' --mode model"
    assert sweep_command(scenario(), "virtual", command) == expected


@pytest.mark.parametrize(
    ("mode", "sections"),
    [
        ("local", {}),
        ("virtual", {"faults": [{"kind": "crash", "node": "server1", "at_s": 60}]}),
        ("model", {"network": {}, "fleet": {"replay": {"path": "sessions.csv"}}}),
    ],
)
def test_replayed_sessions_and_runs_about_servers_have_none(mode: str, sections: dict[str, Any]) -> None:
    assert sweep_command(scenario(**sections), mode, "recarga run shop.yaml") is None


def test_page_and_terminal_say_it_beside_the_answer(reported: Reported) -> None:
    report, folder = reported("ordinary")
    start = datetime(2026, 5, 9, 8, tzinfo=UTC)
    changes = {
        "vehicles": 46,
        "vehicles_expected": 70.0,
        "civil_start": start,
        "civil_end": start + timedelta(hours=16),
        "sweep_command": "recarga sweep <shop>.yaml --mode model",
    }
    run = report.run.model_copy(update=changes)
    changed = report.model_copy(update={"run": run})
    summary = StringIO()
    words = "This is one random day with 46 vehicles (70 expected on average); see how much days differ with:"
    assert random_day(run) == (words, "recarga sweep <shop>.yaml --mode model")
    assert f"{words} <code>recarga sweep &lt;shop&gt;.yaml --mode model</code>" in render(changed)
    print_report(changed, folder, Console(file=summary, width=1000))
    assert f"{words} recarga sweep <shop>.yaml --mode model\n" in summary.getvalue()
    other = run.model_copy(update={"sweep_command": None})
    assert "one random" not in render(report.model_copy(update={"run": other}))
