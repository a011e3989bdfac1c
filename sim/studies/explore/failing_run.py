"""The run folders of a failing seed: the original run, and the smallest run with the same failure."""

import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from sim.audit import audit
from sim.errors import LaboratoryError
from sim.records.history import Json
from sim.report.build import build_report
from sim.report.files import write_report
from sim.runs.run_folder import RunFolder
from sim.studies.explore.outcome import OUTCOME_FILE, SeedOutcome, Signature
from sim.studies.explore.shrink import TRIES_MAX, OutOfTries, Shrinker
from sim.studies.explore.simplify import size_of
from sim.studies.explore.story import failure_story
from sim.studies.explore.task import Task
from sim.studies.explore.workers import Workers

_COST_FACTOR = 2
_COST_MARGIN_S = 2.0
"""A try may take ``_COST_FACTOR`` times the CPU time of the original run, plus this margin for a new worker's caches."""


class WorkersOracle:
    """Test function of the shrinker: runs candidates on all workers.

    The result depends neither on the number of workers nor on their speed, unless a try is near its limit of CPU time.
    """

    def __init__(self, workers: Workers, failed: SeedOutcome, signature: Signature, until_s: float) -> None:
        """``failed``: the outcome to shrink; ``until_s``: deadline on the monotonic clock."""
        self._workers = workers
        self._last = failed
        self._cpu_limit_s = _COST_FACTOR * failed.cpu_s + _COST_MARGIN_S
        self._signature = signature
        self._until_s = until_s

    def suspects(self) -> list[list[int]]:
        """Return groups of vehicles that may suffice to reproduce the last failure, the likeliest first."""
        return self._last.suspects(self._signature)

    def __call__(self, candidates: Sequence[Json]) -> int | None:
        """Return the index of the first candidate that fails; None if all pass. Raises ``OutOfTries`` at the deadline,
        and ``WorkerDied``.
        """
        if not candidates:
            return None
        failed: dict[int, SeedOutcome] = {}
        done: set[int] = set()
        playing = self._workers.play(
            Task(self._last.seed, data, swarm=False, number=place, cpu_limit_s=self._cpu_limit_s, is_optional=True)
            for place, data in enumerate(candidates)
        )
        try:
            for task, outcome in playing:
                done.add(task.number)
                if self._signature in outcome.signatures:
                    failed[task.number] = outcome
                # the lowest failing index is final only when all candidates before it have passed
                if failed and all(before in done for before in range(min(failed))):
                    self._last = failed[min(failed)]
                    return min(failed)
                if time.monotonic() > self._until_s:
                    raise OutOfTries
        finally:
            playing.close()
        return None


@dataclass(frozen=True, slots=True)
class KeptRun:
    """A run that was saved in a folder."""

    folder: Path
    data: Json
    """The scenario as plain data."""
    outcome: SeedOutcome

    def sizes(self) -> dict[str, float]:
        """Return the run's size: vehicles, faults, settings, seconds, requests."""
        return size_of(self.data) | {"requests": self.outcome.figures.get("requests", 0)}


@dataclass(frozen=True, slots=True)
class Shrunk:
    """The result of shrinking: the smallest run that fails in the same way."""

    run: KeptRun
    tries: int
    """Number of scenarios that were run during shrinking."""
    story: list[str]
    """Timeline of the failure, in lines."""
    is_cut_short: bool = False
    """Whether the tries or the time ran out, so that a smaller run may exist."""


def keep_run(workers: Workers, seed: int, data: Json, folder: Path, command: str) -> KeptRun:
    """Run a scenario once more and save the run in ``folder``, with the outcome and a report."""
    task = Task(seed, data, swarm=False, folder=str(folder), command=command)
    ((_, outcome),) = workers.play([task])
    (folder / OUTCOME_FILE).write_bytes(outcome.to_line())
    with suppress(LaboratoryError):  # a run that ended with an exception may be too incomplete for a report
        write_report(build_report(folder, audit(folder).to_json()), folder)
    return KeptRun(folder, data, outcome)


def shrink(
    workers: Workers, run: KeptRun, signature: Signature, command: str, for_s: float, tries_max: int = TRIES_MAX
) -> Shrunk:
    """Shrink a failing run. Save the smallest run in ``shrunk/``, with a timeline in ``story.txt``.

    ``signature``: the failure to preserve; ``for_s``: wall-clock time limit. Raises ``WorkerDied``.
    """
    oracle = WorkersOracle(workers, run.outcome, signature, time.monotonic() + for_s)
    shrinker = Shrinker(run.data, oracle, tries_max)
    smallest = shrinker.shrink(oracle.suspects)
    kept = keep_run(workers, run.outcome.seed, smallest, run.folder / "shrunk", command)
    story = failure_story(kept.outcome, signature, RunFolder(kept.folder).history)
    (kept.folder / "story.txt").write_text("\n".join([*story, ""]), encoding="utf-8")
    return Shrunk(kept, shrinker.tries, story, shrinker.is_cut_short)
