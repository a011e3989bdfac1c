"""The settings of a shell that is set up for real nodes reach no process of a test run."""

import re
from pathlib import Path

import pytest

import nodes
from sim.engine.processes.python import child_environment
from sim.engine.processes.variables import HARMLESS, ignored_variables, node_variables, variable_warnings
from tests.sim.cli.commands import command

NODES_HARMLESS = {"RECARGA_LOG_LEVEL", "RECARGA_LOG_FORMAT", "RECARGA_WEB_TILES", "RECARGA_WEB_TILES_CREDIT"}


def test_of_all_options_of_a_node_only_the_harmless_are_passed_on(monkeypatch):
    for name in (*node_variables(), "RECARGA_OF_A_LATER_VERSION"):
        monkeypatch.setenv(name, "production")
    assert {name for name, value in child_environment().items() if value == "production"} == NODES_HARMLESS
    assert set(ignored_variables()) == set(node_variables()) - HARMLESS
    (warning,) = variable_warnings()
    assert "RECARGA_DATABASE_URL" in warning
    assert "production" not in warning


def test_every_variable_that_a_nodes_start_reads_is_known():
    source = (Path(nodes.__file__).parent / "runtime/commands.py").read_text()
    assert set(re.findall(r'"(RECARGA_\w+)"', source)) <= set(node_variables())


def test_a_clients_or_an_empty_variable_gets_no_warning(monkeypatch):
    monkeypatch.setenv("RECARGA_TOKEN", "token")
    monkeypatch.setenv("RECARGA_WEBHOOKS", "")
    assert variable_warnings() == []


@pytest.mark.long
def test_a_local_run_passes_in_a_shell_whose_settings_would_stop_its_nodes(tmp_path, monkeypatch):
    (tmp_path / "yard.yaml").write_text(
        "name: yard\ntime: {duration_s: 2m, drain_s: 1m, scale: 30}\nnetwork: {nodes: 1, points_per_node: 3}\n"
        "fleet: {vehicles: 3, classes: [{lead_s: 1m, stay_s: 5m, wanted_wh: 1000}]}\n"
        "generator: {late_ms_p99_max: 60000}\n"
    )
    monkeypatch.setenv("RECARGA_DATABASE_URL", "no address")
    monkeypatch.setenv("RECARGA_AUTH_KEYS", str(tmp_path / "missing.json"))
    with command(tmp_path, "run", "yard.yaml", "--mode", "local", "--out", "run") as running:
        said = running.end()
    assert said.code == 0, said.out + said.err
    assert "ignoring RECARGA_AUTH_KEYS and RECARGA_DATABASE_URL" in said.err
