"""A signal ends a program while the program still imports its libraries."""

import os
import shutil
import signal
import subprocess
import sys

import pytest

pytestmark = [pytest.mark.system, pytest.mark.fresh_python]

_AS_PROCESS_1 = ["unshare", "--map-root-user", "--pid", "--fork"]


def signalled_at_import(folder, package, number, wrapper=()):
    """Run a program whose first library sends a signal to its own process. Return the exit code and the errors."""
    (folder / "typer.py").write_text(f"import signal\nsignal.raise_signal({number})\nraise SystemExit('it goes on')")
    done = subprocess.run(
        [*wrapper, sys.executable, "-m", package, "node"],
        env=os.environ | {"PYTHONPATH": str(folder)},
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # a job in the background ignores it
        capture_output=True,
        text=True,
    )
    return done.returncode, done.stderr


@pytest.mark.parametrize("package", ["sim", "nodes"])
def test_ctrl_c_prints_no_traceback(tmp_path, package):
    assert signalled_at_import(tmp_path, package, signal.SIGINT) == (130, "")


def test_sigterm_ends_process_1(tmp_path):
    if not shutil.which("unshare") or subprocess.run([*_AS_PROCESS_1, "true"], capture_output=True).returncode:
        pytest.skip("does not apply: only Linux's namespaces make a process 1")
    assert signalled_at_import(tmp_path, "sim", signal.SIGTERM, _AS_PROCESS_1) == (143, "")
