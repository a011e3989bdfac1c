"""The option ``--check-cpu-times`` names the tests that take long, and fails only if they add up."""

import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.system

SUITE = """
import time
import pytest

def spin(cpu_s):
    until_s = time.process_time() + cpu_s
    while time.process_time() < until_s:
        pass

@pytest.mark.parametrize("number", range(60))
def test_quick(number):
    spin(0.01)

def test_waiting():
    time.sleep(0.5)

def test_long():
    spin({long_s})
"""


def check(folder, long_s):
    (folder / "test_suite.py").write_text(SUITE.format(long_s=long_s))
    environment = {"PYTHONPATH": str(Path(__file__).parents[1]), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "tests.cpu_times", "-p", "xdist", "-n", "1", "--check-cpu-times"]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)


def test_a_test_that_computes_for_long_is_named_and_fails_the_run(tmp_path):
    done = check(tmp_path, long_s=1)
    assert (done.returncode, "62 passed" in done.stdout) == (1, True), done.stdout
    assert "s test_suite.py::test_long" in done.stdout
    assert "test_waiting" not in done.stdout


def test_waiting_is_not_counted(tmp_path):
    done = check(tmp_path, long_s=0)
    assert (done.returncode, "take 0% of the CPU time" in done.stdout) == (0, True), done.stdout
