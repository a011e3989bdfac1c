"""The commands' help, and the options of ``recarga run`` that change a scenario's size."""

import json

import pytest

from sim.cli import app
from tests.support.cli_runner import CliRunner


@pytest.mark.parametrize("command", [[], ["run"], ["node"], ["client", "point"], ["keys"]])
@pytest.mark.slow
def test_the_short_option_prints_the_help(command):
    short, long = (CliRunner().invoke(app, [*command, option]) for option in ("-h", "--help"))
    assert short.exit_code == 0
    assert short.output == long.output


def test_the_help_of_run_begins_with_examples_and_groups_the_options():
    output = CliRunner().invoke(app, ["run", "-h"]).output
    places = [output.index(text) for text in ("recarga run contention", "Exit code", "--json", "In virtual time")]
    assert places == sorted(places)


@pytest.mark.slow
def test_duration_and_vehicles_change_the_scenario_and_are_repeated(tmp_path):
    options = ["--duration", "10m", "--vehicles", "3", "--mode", "model", "--out", str(tmp_path / "run")]
    CliRunner().invoke(app, ["run", "smoke", *options])
    begin = json.loads((tmp_path / "run" / "history.jsonl").read_text().partition("\n")[0])["value"]
    assert begin["vehicles"] == 3
    assert "--set time.duration_s=10m --set fleet.vehicles=3" in begin["command"]
