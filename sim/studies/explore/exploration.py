"""Explores a range of seeds: in order up to the first failure, or every seed twice to find nondeterminism."""

import sys
from collections import Counter
from collections.abc import Generator, Iterable, Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from sim.engine.processes.pool import LocalPool, NewPool
from sim.records.history import Json
from sim.studies.explore.outcome import SeedOutcome
from sim.studies.explore.task import Task
from sim.studies.explore.workers import Interpreter, Workers
from sim.util.statistics.samples import percentile


@dataclass(slots=True)
class Tally:
    """Totals of an exploration."""

    seeds: int = 0
    failed: list[int] = field(default_factory=list)
    """Seeds with a violation or an exception, in ascending order."""
    virtual_s: float = 0.0
    cpu_s: float = 0.0
    audit_cpu_s: float = 0.0
    figures: Counter[str] = field(default_factory=Counter)
    agreed_ms: Counter[int] = field(default_factory=Counter)
    """Number of views by convergence time in ms, counted from the end of all faults and requests."""
    unchecked: Counter[str] = field(default_factory=Counter)
    """Number of seeds in which each promise had ``NO DATA``."""

    def add(self, outcome: SeedOutcome) -> None:
        """Add a seed's outcome."""
        self.seeds += 1
        if outcome.failed:
            self.failed = sorted([*self.failed, outcome.seed])
        self.virtual_s += outcome.virtual_s
        self.cpu_s += outcome.cpu_s
        self.audit_cpu_s += outcome.audit_cpu_s
        self.figures.update(outcome.figures)
        self.agreed_ms.update(outcome.agreed_ms)
        self.unchecked.update(outcome.unchecked)

    @property
    def times_the_clock(self) -> float:
        """Simulation speed: virtual seconds per CPU-second, including the audit."""
        return self.virtual_s / self.cpu_s if self.cpu_s else 0.0

    @property
    def times_the_clock_without_audit(self) -> float:
        """Simulation speed: virtual seconds per CPU-second, without the audit."""
        played_s = self.cpu_s - self.audit_cpu_s
        return self.virtual_s / played_s if played_s > 0 else 0.0

    @property
    def convergence_ms(self) -> dict[str, int]:
        """Number of views, and the median, 99th percentile and maximum of the convergence times; empty without
        views.
        """
        ordered = sorted(self.agreed_ms.elements())
        if not ordered:
            return {}
        shares = {"p50": 0.5, "p99": 0.99, "max": 1.0}
        return {"views": len(ordered)} | {name: int(percentile(ordered, share)) for name, share in shares.items()}

    def to_json(self) -> dict[str, Any]:
        """Return the totals as JSON data."""
        return {
            "seeds": self.seeds,
            "failed_seeds": self.failed,
            "virtual_s": round(self.virtual_s, 3),
            "cpu_s": round(self.cpu_s, 3),
            "audit_cpu_s": round(self.audit_cpu_s, 3),
            "times_the_clock": round(self.times_the_clock, 1),
            "times_the_clock_without_audit": round(self.times_the_clock_without_audit, 1),
            "convergence_ms": self.convergence_ms,
            "figures": dict(sorted(self.figures.items())),
        }


@dataclass(frozen=True, slots=True)
class Plan:
    """The plan of an exploration: a scenario and the seeds."""

    data: Json
    """The scenario as plain data. Every seed draws additional faults and settings."""
    seeds: range
    keep_going: bool = False
    """Whether to explore all seeds, even after a failure."""
    through_api_share: float | None = None
    """Share of seeds whose requests go through the HTTP API; None: drawn with the other settings."""

    def task(self, seed: int) -> Task:
        """Return the task of one seed."""
        return Task(seed, self.data, through_api_share=self.through_api_share)


def explore_seeds(plan: Plan, workers: Workers) -> Iterator[SeedOutcome]:
    """Run the seeds, and yield each outcome on arrival. Raises ``WorkerDied``.

    Seeds start in order. After a failure no more seeds are started, unless ``plan.keep_going``. Outcomes of seeds above
    the failing seed are then dropped, so that the lowest failing seed is always yielded, however many workers there
    are.
    """
    lowest_failed: list[int] = []

    def tasks() -> Iterable[Task]:
        for seed in plan.seeds:
            if lowest_failed and not plan.keep_going:
                return
            yield plan.task(seed)

    for task, outcome in workers.play(tasks()):
        if lowest_failed and not plan.keep_going and task.seed > lowest_failed[0]:
            continue
        if outcome.failed:
            lowest_failed[:] = [min([task.seed, *lowest_failed])]
        yield outcome


_HASH_SEEDS = ("1", "4242")
"""``PYTHONHASHSEED`` of the two rounds. Different orders of sets must not change a run."""


@dataclass(frozen=True, slots=True)
class RepeatedSeed:
    """One run of a seed that is run twice."""

    round: int
    """0 for the first run, 1 for the second."""
    outcome: SeedOutcome
    same: bool
    """Whether the outcome equals the first run's outcome; always true for the first run."""


def explore_twice(
    plan: Plan, workers: int, python: str | None, planted: str | None, new_pool: NewPool = LocalPool
) -> Generator[RepeatedSeed]:
    """Run all seeds, then all again with another hash seed and optionally another interpreter (``python``).

    Yield the result of every run on arrival.
    """
    first: dict[int, SeedOutcome] = {}
    everything = replace(plan, keep_going=True)
    with Workers(workers, Interpreter(planted=planted, hash_seed=_HASH_SEEDS[0]), new_pool) as one:
        for outcome in explore_seeds(everything, one):
            first[outcome.seed] = outcome
            yield RepeatedSeed(0, outcome, same=True)
    with Workers(workers, Interpreter(python or sys.executable, planted, _HASH_SEEDS[1]), new_pool) as other:
        for outcome in explore_seeds(everything, other):
            yield RepeatedSeed(1, outcome, same=outcome.same_as(first[outcome.seed]))
