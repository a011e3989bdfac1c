"""The local pool's processes may end at any moment, and nothing waits for them in vain."""

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.engine.processes.pool import Death, LocalPool, Program
from sim.errors import WorkerError
from sim.studies.experiments.running import PROGRAM
from tests.sim.studies.experiments.worker_tasks import stop_within_the_result, task_that_calls

pytestmark = pytest.mark.long

PATIENCE_S = 60


def note_pid(path: Path) -> None:
    path.write_text(str(os.getpid()))


@pytest.fixture
def pool() -> Iterator[LocalPool]:
    with closing(LocalPool(PROGRAM)) as made:
        yield made


def pid_of_next_task(pool: LocalPool, noted: Path, wear: float = 0.0) -> int:
    pool.submit("job", (task_that_calls(note_pid, noted),), wear)
    assert isinstance(pool.wait(PATIENCE_S)[1], DocumentError), "the task's own error"
    return int(noted.read_text())


def test_a_worker_that_is_killed_within_its_result_fails_only_its_task(pool: LocalPool, tmp_path: Path) -> None:
    pool.submit("endless", (task_that_calls(signal.pause),))
    pool.submit("cut", (task_that_calls(stop_within_the_result, None, signal.SIGKILL),))
    assert pool.wait(PATIENCE_S) == ("cut", Death(-9, "was killed by signal 9", ""))
    assert (pool.wait(0.01), pool.running) == (None, 1)
    assert pid_of_next_task(pool, tmp_path / "pid")


_INTERRUPTED = """
import os, signal
from sim.engine.processes.pool import LocalPool
from sim.studies.experiments.running import PROGRAM
from tests.sim.studies.experiments.worker_tasks import stop_within_the_result, task_that_calls

pool = LocalPool(PROGRAM)
try:
    pool.submit("job", (task_that_calls(stop_within_the_result, os.getpid(), signal.SIGINT),))
    pool.wait()
except KeyboardInterrupt:
    pool.close()
"""


def test_ctrl_c_while_a_worker_writes_its_result_ends_the_program() -> None:
    """Its output ends only when the worker has ended, too."""
    words = [sys.executable, "-c", _INTERRUPTED]
    ended = subprocess.run(words, cwd=Path(__file__).parents[4], capture_output=True, timeout=PATIENCE_S, check=False)
    assert (ended.returncode, ended.stderr) == (0, b"")


def test_a_worker_that_was_killed_while_idle_fails_no_task(pool: LocalPool, tmp_path: Path) -> None:
    """And a worker ignores Ctrl-C, which a terminal sends to all processes."""
    noted = tmp_path / "pid"
    first = pid_of_next_task(pool, noted)
    os.kill(first, signal.SIGINT)
    assert pid_of_next_task(pool, noted) == first
    os.kill(first, signal.SIGKILL)
    os.waitid(os.P_PID, first, os.WEXITED | os.WNOWAIT)
    second = pid_of_next_task(pool, noted)
    assert second != first
    pool.close()
    with pytest.raises(ProcessLookupError):
        os.kill(second, 0)


def test_a_worn_worker_is_replaced(pool: LocalPool, tmp_path: Path) -> None:
    first, second, third = (pid_of_next_task(pool, tmp_path / "pid", wear=0.5) for _ in range(3))
    assert first == second != third


def test_a_program_that_cannot_be_started_is_named(tmp_path: Path) -> None:
    with (
        closing(LocalPool(Program("any", str(tmp_path)))) as pool,
        pytest.raises(WorkerError, match="cannot be started"),
    ):
        pool.submit("job", ())
