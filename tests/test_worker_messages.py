"""Filtering the workers' messages hides no result."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.quick_files import QUICK

pytestmark = pytest.mark.slow

TESTS = """
import pytest

@pytest.fixture
def broken_before():
    raise OSError

@pytest.fixture
def broken_after():
    yield
    raise OSError

def test_set_up(broken_before): ...
def test_teardown(broken_after): ...
def test_call(): assert False
@pytest.mark.skip
def test_skipped(): ...
"""
COUNTER = """
def pytest_terminal_summary(terminalreporter):
    print(len(terminalreporter.getreports("")), "unshown reports")
"""


@pytest.mark.parametrize(("option", "unshown"), [("-q", 0), ("--durations=1", 5)])
def test_every_outcome_arrives(tmp_path, option, unshown):
    (tmp_path / "test_outcomes.py").write_text(TESTS)
    (tmp_path / "conftest.py").write_text(COUNTER)
    settings = Path(__file__).parents[1] / "pyproject.toml"
    command = [sys.executable, "-m", "pytest", "-c", settings, "-m", QUICK, "-n", "1", option, tmp_path]
    done = subprocess.run(command, capture_output=True, text=True)
    assert "1 failed, 1 passed, 1 skipped, 2 errors" in done.stdout
    assert f"{unshown} unshown reports" in done.stdout
