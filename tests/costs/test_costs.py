"""A fork behaves like a started process, and the budget sees the work within forks."""

import json
import os
import subprocess
import sys
from itertools import combinations, product
from pathlib import Path

import pytest

from tests.costs.budget import judge
from tests.support.pairs import all_pairs

ROOT = Path(__file__).parents[2]
SUITE = """
import subprocess, sys, pytest

def test_a_run():
    subprocess.run([sys.executable, "-m", "sim", "run", "smoke", "--vehicles", "1"], check=True)

@pytest.mark.fresh_python
def test_a_fresh_start():
    assert subprocess.run([sys.executable, "-m", "sim", "--wrong"]).returncode == 2
"""


def costs_of_suite(folder, *options):
    (folder / "test_suite.py").write_text(SUITE)
    environment = os.environ | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "tests.costs.plugin", "--costs=costs", *options]
    subprocess.run(command, cwd=folder, env=environment, check=True)
    return map(json.loads, (folder / "costs").read_text().splitlines())


@pytest.mark.system
def test_processes_are_forked_only_on_request_and_always_counted(tmp_path):
    [run] = costs_of_suite(tmp_path, "-k", "a_run")
    assert (run["forks"], run["interpreters"]) == (0, 1)


@pytest.mark.system
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has forks")
def test_work_above_the_budget_fails_and_is_listed(tmp_path, capsys):
    run, fresh = costs_of_suite(tmp_path, "--fork")
    assert (run["forks"], run["nodes"], run["callbacks"] > 100) == (1, 2, True)
    assert (fresh["forks"], fresh["interpreters"]) == (0, 1)
    assert judge(tmp_path / "costs", budget_points=10)
    assert not judge(tmp_path / "costs", budget_points=1)
    assert "test_suite.py::test_a_run" in capsys.readouterr().out


def test_a_choice_of_pairs_has_every_pair():
    choices = ("abcd", "ef", "gh", "ijk")
    rows = all_pairs(*choices)
    assert len(rows) < 16
    for first, second in combinations(range(4), 2):
        assert {(row[first], row[second]) for row in rows} == set(product(choices[first], choices[second]))
