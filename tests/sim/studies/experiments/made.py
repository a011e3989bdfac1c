"""Results, cells and pools for tests."""

from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from sim.engine.processes.pool import Death
from sim.studies.experiments.grid import Axis, Cell, cells_of
from sim.studies.experiments.model import SweepReport
from sim.studies.experiments.replication import Result, Task
from sim.studies.experiments.schedule import Schedule, StoppingRule
from sim.studies.experiments.summary import SweepOptions, summarise
from sim.util.statistics.samples import Histogram

QUICK = """\
name: quick
time: {duration_s: 600, drain_s: 600}
network: {nodes: 1, points_per_node: 2, terms: {min_window_s: 30}}
fleet: {rate_per_h: 60, classes: [{lead_s: 0, stay_s: {uniform: [60, 120]}}]}
"""
RATES = (10.0, 20.0)


def scenario_file(folder: Path, text: str = QUICK) -> Path:
    path = folder / "quick.yaml"
    path.write_text(text)
    return path


def cells(folder: Path, *rates: float) -> list[Cell]:
    return cells_of(scenario_file(folder), [Axis("fleet.rate_per_h", list(rates))])


def task_for(cell: Cell, number: int) -> Task:
    return Task(f"{cell.number}-{number}", cell.number, 1 + number, {}, "none", "")


def result_of(
    task: Task, served_share: float = 0.5, waits: tuple[float, ...] = (1.0,), verdict: str = "PASS"
) -> Result:
    waiting = Histogram(waits)
    figures: dict[str, float | None] = {
        "served_share": served_share,
        "waiting_mean_s": waiting.mean,
        "waiting_p90_s": waiting.percentile(0.9),
    }
    histograms = {"waiting_s": waiting, "reserve_ms": Histogram()}
    result = Result(task.key, task.seed, verdict, "as made", "hash", "hash", figures, histograms, 0.0, True, 2.0)
    return replace(result, worst_finding={"FAIL": "failed_limit", "INVALID": "failed_generator"}.get(verdict))


class MadePool:
    """Plays what a function says. The worker of a task dies as often as ``deaths`` names the task's key."""

    def __init__(self, play: Callable[[Task], Result], slots: int = 3, deaths: tuple[str, ...] = ()) -> None:
        self.slots = slots
        self.played: list[str] = []
        self.played_alone: list[str] = []
        self.closed = False
        self._play = play
        self._deaths = list(deaths)
        self._tasks: list[Task] = []

    @property
    def running(self) -> int:
        return len(self._tasks)

    def submit(self, job: Task, _request: object, _wear: float = 0.0) -> None:
        self._tasks.append(job)

    def wait(self, _timeout_s: float | None = None) -> tuple[Task, object]:
        task = self._tasks.pop(0)
        if task.key in self._deaths:
            self._deaths.remove(task.key)
            return task, Death(-9, "was killed by signal 9", "")
        self.played.append(task.key)
        if not self._tasks:
            self.played_alone.append(task.key)
        try:
            return task, self._play(task)
        except Exception as error:  # noqa: BLE001 - as a worker does
            return task, error

    def close(self) -> None:
        self.closed = True


def summed(folder: Path, play: Callable[[Task], Result], count: int = 4) -> SweepReport:
    schedule = Schedule(cells(folder, *RATES), StoppingRule(count), task_for, lambda _: None)
    while (task := schedule.next()) is not None:
        schedule.take(task, play(task))
    asked = SweepOptions(
        "quick.yaml",
        "recarga sweep quick.yaml",
        "local",
        "none",
        [Axis("fleet.rate_per_h", list(RATES))],
        StoppingRule(count),
        datetime(2026, 5, 4, tzinfo=UTC),
        lambda state, seed: f"recarga run --set fleet.rate_per_h={state.cell.number} --seed {seed} <x>",
    )
    return summarise(asked, schedule, lambda result: f"reports/{result.key}.html" if result.seed == 1 else None)


def rising(task: Task) -> Result:
    """A common part per seed, and a cell's own: pairs tell it, cells alone do not."""
    return result_of(task, 0.2 * task.seed + (0.01 + 0.0001 * task.seed if task.cell else 0.0))
