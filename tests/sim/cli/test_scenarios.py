"""Shipped scenarios on the command line: listed, and taken by name."""

from pathlib import Path

import pytest

from tests.sim.cli.commands import recarga


@pytest.fixture(autouse=True)
def elsewhere(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Outside of the checkout."""
    monkeypatch.chdir(tmp_path)


def test_every_shipped_scenario_has_a_line_that_fits_a_terminal() -> None:
    said = recarga("scenarios")
    lines = said.out.splitlines()
    assert said.code == 0
    assert "smoke               The smallest run with all parts, in seconds." in lines
    assert all(20 < len(line) <= 80 for line in lines if line)
    events = recarga("scenarios", "--json").events
    assert [event["name"] for event in events] == [line.split()[0] for line in lines[: len(events)]]
    assert all(Path(event["path"]).is_file() for event in events)


def test_commands_take_the_name_of_a_shipped_scenario() -> None:
    assert recarga("validate", "smoke").out == "smoke: valid (60 vehicles, 8 points on 2 nodes)\n"
    assert recarga("show", "smoke", "--json").events[0]["scenario"]["name"] == "smoke"


def test_a_run_without_a_scenario_says_how_to_begin() -> None:
    said = recarga("run")
    assert (said.code, said.out) == (2, "")
    assert "recarga run rush_hour" in said.err
