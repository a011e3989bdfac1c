"""The local engine's processes may end at any moment, and nothing waits for them in vain."""

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import BrokenExecutor
from contextlib import closing
from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.studies.experiments.engines import LocalEngine
from tests.sim.studies.experiments.worker_tasks import stop_within_the_result, task_that_calls

pytestmark = pytest.mark.long

PATIENCE_S = 60


def note_pid(path: Path) -> None:
    path.write_text(str(os.getpid()))


@pytest.fixture
def engine() -> Iterator[LocalEngine]:
    with closing(LocalEngine(2)) as made:
        yield made


def test_a_worker_that_is_killed_within_its_result_fails_all_tasks_until_a_restart(engine: LocalEngine) -> None:
    endless = engine.submit(task_that_calls(signal.pause))
    cut = engine.submit(task_that_calls(stop_within_the_result, None, signal.SIGKILL))
    assert isinstance(cut.exception(PATIENCE_S), BrokenExecutor)
    assert isinstance(endless.exception(PATIENCE_S), BrokenExecutor)
    with pytest.raises(BrokenExecutor):
        engine.submit(task_that_calls(int))
    engine.restart()
    assert isinstance(engine.submit(task_that_calls(int)).exception(PATIENCE_S), DocumentError), "the task's own error"


_INTERRUPTED = """
import os, signal
from sim.studies.experiments.engines import LocalEngine
from tests.sim.studies.experiments.worker_tasks import stop_within_the_result, task_that_calls

engine = LocalEngine(1)
try:
    future = engine.submit(task_that_calls(stop_within_the_result, os.getpid(), signal.SIGINT))
    future._condition.acquire()  # Ctrl-C within concurrent.futures.wait() can leave this lock held
    while True:
        signal.sigtimedwait([], 0.01)
except KeyboardInterrupt:
    engine.close()
"""


def test_ctrl_c_while_a_worker_writes_its_result_ends_the_program() -> None:
    """Its output ends only when the worker has ended, too."""
    words = [sys.executable, "-c", _INTERRUPTED]
    ended = subprocess.run(words, cwd=Path(__file__).parents[4], capture_output=True, timeout=PATIENCE_S, check=False)
    assert (ended.returncode, ended.stderr) == (0, b"")


def test_a_worker_that_was_killed_while_idle_fails_no_task(engine: LocalEngine, tmp_path: Path) -> None:
    """And a worker ignores Ctrl-C, which a terminal sends to all processes."""
    noted = tmp_path / "pid"

    def pid_of_next_task() -> int:
        assert isinstance(engine.submit(task_that_calls(note_pid, noted)).exception(PATIENCE_S), DocumentError)
        return int(noted.read_text())

    first = pid_of_next_task()
    os.kill(first, signal.SIGINT)
    assert pid_of_next_task() == first
    os.kill(first, signal.SIGKILL)
    os.waitid(os.P_PID, first, os.WEXITED | os.WNOWAIT)
    second = pid_of_next_task()
    assert second != first
    engine.close()
    with pytest.raises(ProcessLookupError):
        os.kill(second, 0)
