"""A fork behaves like a started process, and the budget sees the work within forks."""

import json
import os
import subprocess
import sys
from itertools import combinations, product

import pytest

from tests.costs.budget import judge
from tests.costs.forking import ROOT
from tests.support.pairs import all_pairs

SUITE = """
import subprocess, sys, pytest

def test_a_run():
    subprocess.run([sys.executable, "-m", "sim", "run", "smoke", "--vehicles", "1"], check=True)

@pytest.mark.fresh_python
def test_a_fresh_start():
    assert subprocess.run([sys.executable, "-m", "sim", "--wrong"]).returncode == 2
"""


@pytest.mark.system
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has forks and a budget")
def test_work_above_the_budget_fails_and_is_listed(tmp_path, capsys):
    (tmp_path / "test_suite.py").write_text(SUITE)
    environment = os.environ | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "tests.costs.plugin", "--costs=costs"]
    subprocess.run(command, cwd=tmp_path, env=environment, check=True)
    run, fresh = map(json.loads, (tmp_path / "costs").read_text().splitlines())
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
