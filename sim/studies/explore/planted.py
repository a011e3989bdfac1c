"""Tests the exploration itself: each planted bug must be found within the bug's budget of seeds."""

from collections.abc import Generator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import asdict, dataclass
from queue import SimpleQueue
from threading import Lock
from typing import Any

from sim.engine.processes.pool import LocalPool, NewPool
from sim.errors import ExploreError
from sim.records.history import Json
from sim.studies.explore.exploration import Plan, explore_seeds
from sim.studies.explore.outcome import SeedOutcome
from sim.studies.explore.workers import Interpreter, Workers
from sim.studies.planted_bugs import PlantedBug


@dataclass(frozen=True, slots=True)
class BugResult:
    """Result of the search for one planted bug."""

    name: str
    promise: str
    """The promise that the bug breaks, according to the catalogue."""
    budget_seeds: int
    found: bool
    """Whether a violation of the bug's promise was found within the budget."""
    seeds: int
    """Number of seeds run until the bug was found, or the search ended."""
    cpu_s: float
    broke: list[str]
    """Promise and check of each violation in the seed that found the bug, the catalogue's promise first.

    Violations of other promises and exceptions in earlier seeds don't count.
    """
    error: str | None = None
    """The reason why the search ended early, or None."""

    def to_json(self) -> dict[str, Any]:
        """Return the result as JSON data."""
        return asdict(self)


class BugSearch:
    """Searches for several planted bugs at once. Each bug has a worker process, which runs the seeds in order."""

    def __init__(
        self,
        data: Json,
        seeds: range | None,
        through_api_share: float | None,
        workers: int,
        new_pool: NewPool = LocalPool,
    ) -> None:
        """``seeds``, if given, replaces the budgets of all bugs. ``workers`` is the number of parallel searches."""
        self._data = data
        self._seeds = seeds
        self._through_api_share = through_api_share
        self._count = workers
        self._new_pool = new_pool
        self._searching: list[Workers] = []
        self._lock = Lock()
        self._stopped = False

    def run(self, bugs: Sequence[PlantedBug]) -> Generator[BugResult]:
        """Yield each bug's result when the search ends. Closing the generator ends all searches."""
        executor = ThreadPoolExecutor(self._count)
        # Not ``concurrent.futures.wait``: Ctrl-C within it can leave a future locked, and its thread would never end.
        ended: SimpleQueue[Future[BugResult]] = SimpleQueue()
        try:
            for bug in bugs:
                executor.submit(self._search, bug).add_done_callback(ended.put)
            for _ in bugs:
                yield ended.get().result()
        finally:
            self._stop()
            executor.shutdown(cancel_futures=True)

    def _stop(self) -> None:
        with self._lock:
            self._stopped = True
            for workers in self._searching:
                workers.kill()

    def _search(self, bug: PlantedBug) -> BugResult:
        seeds = range(1, bug.budget_seeds + 1) if self._seeds is None else self._seeds
        plan = Plan(bug.provoked_in(self._data), seeds, keep_going=True, through_api_share=self._through_api_share)
        workers = Workers(1, Interpreter(planted=bug.name), self._new_pool)
        with self._lock:
            if self._stopped:
                return _result(bug, 0, 0.0, None, "stopped")
            self._searching.append(workers)
        played = 0
        cpu_s = 0.0
        try:
            with workers:
                for outcome in explore_seeds(plan, workers):
                    played = played + 1
                    cpu_s = cpu_s + outcome.cpu_s
                    if any(violation.promise == bug.promise for violation in outcome.violations) or self._stopped:
                        return _result(bug, played, cpu_s, outcome, None)
        except ExploreError as error:
            return _result(bug, played, cpu_s, None, str(error))
        finally:
            with self._lock:
                self._searching.remove(workers)
        return _result(bug, played, cpu_s, None, None)


def _result(bug: PlantedBug, played: int, cpu_s: float, outcome: SeedOutcome | None, error: str | None) -> BugResult:
    signatures = [] if outcome is None else outcome.signatures
    expected = f"{bug.promise} "
    broke = sorted(
        (f"{promise} {check}".strip() for promise, check in signatures), key=lambda text: not text.startswith(expected)
    )
    is_expected = any(text.startswith(expected) for text in broke)
    found = is_expected and played <= bug.budget_seeds
    return BugResult(bug.name, bug.promise, bug.budget_seeds, found, played, round(cpu_s, 2), broke, error)
