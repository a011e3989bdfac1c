"""Worker processes: results, time limits, crashes, and their end."""

import os
import signal
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import pytest

from sim.errors import ExploreError, WorkerDied
from sim.studies.explore.exploration import Plan, explore_seeds
from sim.studies.explore.task import Task
from sim.studies.explore.workers import Interpreter, Workers
from tests.sim.cli.commands import running
from tests.sim.studies.explore.scenarios import FAULTS, TINY
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.long]


def tasks(count: int) -> list[Task]:
    return [Task(1, TINY | {"seed": 1}, swarm=False, number=number) for number in range(count)]


@pytest.fixture(scope="module")
def shared_pool() -> Iterator[Workers]:
    """Two workers for the tests that end none."""
    with Workers(2) as workers:
        yield workers


def test_every_worker_gets_the_same_result(shared_pool: Workers) -> None:
    """Also a worker that has run other tasks before."""
    data = TINY | {"faults": FAULTS}
    played = [outcome for _, outcome in shared_pool.play(Task(5, data, swarm=False, number=n) for n in range(5))]
    assert len(played) == 5
    assert all(outcome.same_as(played[0]) for outcome in played)
    assert (played[0].verdict, played[0].violations, played[0].mistake) == ("PASS", [], None)
    assert played[0].figures["requests"] > 10
    assert len(played[0].history_hash) == 32


def test_a_worker_that_is_killed_is_an_error_that_names_its_seed() -> None:
    """For example by the kernel, when memory runs out."""

    def one_task_then_kill() -> Iterator[Task]:
        yield Task(77, TINY)
        os.kill(pids_of(workers)[0], signal.SIGKILL)

    message = "seed 77: its worker process was killed by signal 9"
    with Workers(2) as workers, pytest.raises(WorkerDied, match=message) as raised:
        list(workers.play(one_task_then_kill()))
    assert raised.value.seed == 77


@pytest.mark.parametrize(
    ("task", "limit"),
    [
        (Task(77, TINY, cpu_limit_s=0.02), "0.02 s of CPU time"),
        (Task(77, TINY, wall_limit_s=0.01), "0.01 s"),
    ],
)
def test_a_seed_that_exceeds_a_time_limit_is_an_error_that_says_what_to_do(task: Task, limit: str) -> None:
    """It names seed and limit, and shows the stack, which an endless loop would be in."""
    with Workers(1) as workers, pytest.raises(WorkerDied) as raised:
        list(workers.play([task]))
    first, *stack = str(raised.value).splitlines()
    assert first.startswith(f"seed 77: its worker process reached the limit of {limit} for one seed. ")
    assert "time.duration_s" in first
    assert "most recent call first" in stack[0]
    assert "File" in stack[1]


def test_time_limits_count_for_each_seed_alone() -> None:
    """A worker runs thousands of seeds."""
    with Workers(1) as workers:
        playing = workers.play(Task(1, TINY, cpu_limit_s=60, wall_limit_s=None) for _ in range(2))
        assert [outcome.verdict for _, outcome in playing] == ["PASS", "PASS"]


def test_a_worker_that_is_ended_while_it_plays_leaves_no_run_behind(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Ctrl-C ends workers in the middle of a run; its databases must be removed."""
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    monkeypatch.setattr(tempfile, "tempdir", None)

    def one_task_then_ctrl_c() -> Iterator[Task]:
        yield Task(1, TINY | {"fleet": {"vehicles": 5_000}}, swarm=False)
        wait_until(lambda: any(tmp_path.rglob("*.db")))
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt), Workers(2) as workers:
        list(workers.play(one_task_then_ctrl_c()))
    assert list(tmp_path.iterdir()) == []


def test_an_invalid_scenario_is_an_error_that_names_its_seed(shared_pool: Workers) -> None:
    """Not a failure of the nodes."""
    with pytest.raises(ExploreError, match="seed 3: DocumentError: seed 3:1:1: fleat: unknown"):
        list(shared_pool.play([Task(3, TINY | {"fleat": {}}, swarm=False)]))


def pids_of(workers: Workers) -> list[int]:
    return [worker.process.pid for worker in workers._pool._workers]


def test_no_worker_outlives_its_pool() -> None:
    """Also if the results of its task are not needed any more."""
    with Workers(2) as workers:
        playing = workers.play(tasks(4))
        next(playing)
        playing.close()
        pids = pids_of(workers)
        assert len(pids) == 2
    assert running(pids) == []


def test_a_worker_whose_parent_is_gone_ends_by_itself() -> None:
    """Its channel is closed then."""
    with Workers(1) as workers:
        list(workers.play(tasks(1)))
        (worker,) = workers._pool._workers
        worker.channel.close()
        assert worker.process.wait(60) == 0


def test_results_of_abandoned_tasks_are_discarded(shared_pool: Workers) -> None:
    """The shrinker abandons tasks as soon as it knows which candidate fails."""
    abandoned = shared_pool.play(tasks(3))
    next(abandoned)
    abandoned.close()
    numbers = sorted(task.number for task, _ in shared_pool.play(tasks(3)))
    assert numbers == [0, 1, 2]


def test_tasks_wait_for_a_worker_if_all_workers_have_abandoned_tasks() -> None:
    def one_task_then_an_error() -> Iterator[Task]:
        yield from tasks(1)
        raise LookupError

    with Workers(2) as workers:
        for _ in range(2):
            with suppress(LookupError):
                list(workers.play(one_task_then_an_error()))
        assert len(list(workers.play(tasks(1)))) == 1


def test_a_worker_killed_from_another_thread_raises_worker_died() -> None:
    """Ctrl-C ends a search for planted bugs this way."""
    with Workers(1) as workers:
        next(workers.play(tasks(1)))
        workers.kill()
        wait_until(lambda: not running(pids_of(workers)))
        with pytest.raises(WorkerDied):
            list(workers.play(tasks(1)))


@pytest.mark.parametrize("workers", [1, 3])
@pytest.mark.nightly_for("1")
def test_the_lowest_failing_seed_is_always_yielded(workers: int) -> None:
    """For any number of workers. Outcomes of higher seeds may be missing."""
    plan = Plan(TINY, range(1, 40))
    with Workers(workers, Interpreter(planted="cost-off-by-one")) as pool:
        outcomes = list(explore_seeds(plan, pool))
    failed = min(outcome.seed for outcome in outcomes if outcome.failed)
    assert sorted(outcome.seed for outcome in outcomes if outcome.seed <= failed) == list(range(1, failed + 1))
    assert failed == 1


def test_with_keep_going_all_seeds_are_yielded() -> None:
    """Failed or not."""
    with Workers(2, Interpreter(planted="cost-off-by-one")) as pool:
        outcomes = list(explore_seeds(Plan(TINY, range(3, 7), keep_going=True), pool))
    assert sorted(outcome.seed for outcome in outcomes) == [3, 4, 5, 6]
    assert any(outcome.failed for outcome in outcomes)


def test_the_share_of_seeds_through_the_api_can_be_set(shared_pool: Workers) -> None:
    """A run through the API has another trace hash, unless no request ever waits there."""
    plans = [Plan(TINY, range(1, 2), through_api_share=share) for share in (0.0, 1.0)]
    hashes = [[outcome.trace_hash for outcome in explore_seeds(plan, shared_pool)] for plan in plans]
    assert hashes[0] != hashes[1]


def test_an_optional_task_that_costs_too_much_has_no_data_and_the_pool_goes_on():
    costly = Task(1, TINY, cpu_limit_s=0.001, is_optional=True)
    with Workers(1) as workers:
        assert [outcome.verdict for _, outcome in workers.play([costly, Task(2, TINY)])] == ["NO DATA", "PASS"]
