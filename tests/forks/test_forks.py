"""Processes are forked only on request, and a fork ends like a started process."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
SUITE = """
import os, pathlib, subprocess, sys, pytest

def is_forked(folder):
    (folder / "sitecustomize.py").write_text("import sys; print('sim.cli' in sys.modules, flush=True)")
    environment = os.environ | {"PYTHONPATH": str(folder)}
    done = subprocess.run([sys.executable, "-m", "sim", "--wrong"], env=environment, capture_output=True, text=True)
    assert (done.returncode, "--wrong" in done.stderr) == (2, True)
    return done.stdout.startswith("True")

def test_a_start(tmp_path, request):
    assert is_forked(tmp_path) == request.config.getoption("--fork")

@pytest.mark.fresh_python
def test_a_fresh_start(tmp_path):
    assert not is_forked(tmp_path)
"""


@pytest.mark.system
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has forks")
@pytest.mark.parametrize("options", [["-k", "a_start"], ["--fork"]])
def test_processes_are_forked_only_on_request(tmp_path, options):
    (tmp_path / "test_suite.py").write_text(SUITE)
    environment = os.environ | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "tests.forks.plugin", *options]
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout
