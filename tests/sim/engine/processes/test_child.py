"""A worker process answers requests, and neither it nor its parent waits for the other in vain."""

import os
import signal
import sys
from collections.abc import Iterator
from contextlib import closing
from operator import truediv
from pathlib import Path

import pytest

from sim.engine.processes.child import Child
from sim.errors import WorkerError

PATIENCE_S = 60
LARGER_THAN_A_BUFFER = 10_000_000

_WORKER = """
from operator import call
from sim.engine.processes.child import exit_with_parent, serve

def run_worker():
    exit_with_parent()
    serve(call)
"""


@pytest.fixture
def child(tmp_path: Path) -> Iterator[Child]:
    """A worker whose requests are a function and its arguments."""
    (tmp_path / "calling_worker.py").write_text(_WORKER)
    with closing(Child("calling_worker", path=[str(tmp_path)])) as started:
        yield started


def test_a_worker_returns_results_and_errors_and_ignores_ctrl_c_from_its_start(child: Child) -> None:
    child.process.send_signal(signal.SIGINT)
    with pytest.raises(ZeroDivisionError):
        child.call((truediv, 1, 0), PATIENCE_S)
    assert child.call((bytes, LARGER_THAN_A_BUFFER), PATIENCE_S) == bytes(LARGER_THAN_A_BUFFER)
    assert signal.SIGINT not in signal.pthread_sigmask(signal.SIG_BLOCK, []), "the parent still gets it"


def test_a_worker_that_ends_within_a_request_is_an_error_that_says_how(child: Child) -> None:
    with pytest.raises(WorkerError, match="it ended with exit code 7"):
        child.call((sys.exit, 7), PATIENCE_S)


@pytest.mark.parametrize("size", [1, LARGER_THAN_A_BUFFER])
def test_the_time_limit_covers_sending_and_receiving(child: Child, size: int) -> None:
    child.process.send_signal(signal.SIGSTOP)
    with pytest.raises(WorkerError, match=r"it did not answer for 0\.05 s"):
        child.call((len, bytes(size)), 0.05)


def test_a_busy_worker_exits_with_its_parent(child: Child) -> None:
    assert child.call((os.getpid,), PATIENCE_S) == child.process.pid
    child.channel.send((signal.pause,))
    assert child.process.stdin is not None
    child.process.stdin.close()
    assert child.process.wait(PATIENCE_S) == 0
