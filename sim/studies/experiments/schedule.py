"""The schedule of a sweep: which replication is next, and the sequential stopping rule.

A cell is judged only when all its replications have ended. So the number of replications depends on the results alone,
not on the order in which replications end.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from math import ceil, inf
from statistics import fmean

from sim.scenario.site_power.economics import is_yearly
from sim.studies.experiments.grid import Cell
from sim.studies.experiments.measures import MEASURES, Measure, further_measures
from sim.studies.experiments.replication import Result, Task
from sim.util.statistics.estimate import Estimate, estimate, pooled
from sim.util.statistics.samples import ACCURACY, Histogram


def estimates_of(results: Sequence[Result]) -> dict[str, Estimate]:
    """Estimate every measure from the replications that have a value for the measure."""
    found = ((measure, _estimate(measure, results)) for measure in measures_of(results).values())
    return {measure.name: estimated.within(*measure.bounds) for measure, estimated in found if estimated is not None}


def measures_of(results: Sequence[Result]) -> dict[str, Measure]:
    """Return the measures whose values can be combined over these results: money only within one currency."""
    has_one = currency_of(results) is not None
    further = further_measures(name for result in results for name in result.figures)
    return {measure.name: measure for measure in (*MEASURES.values(), *further) if has_one or not measure.is_money}


def currency_of(results: Sequence[Result]) -> str | None:
    """Return the common currency of the results with a revenue; None if there are none, or if the currencies differ."""
    found = {result.currency for result in results} - {None}
    return found.pop() if len(found) == 1 else None


def _estimate(measure: Measure, results: Sequence[Result]) -> Estimate | None:
    pairs = [(result, value) for result in results if (value := result.figures.get(measure.name)) is not None]
    values = [value for _, value in pairs]
    if is_yearly(measure.name) and any(measure.name not in result.figures for result in results):
        return None  # crowded replications may give no year, and the mean of the others would be too low
    if measure.name == "energy_share" and len(pairs) < sum(bool(run.figures.get("offered_per_h")) for run in results):
        # A behaviour that gives up doesn't say what it wanted, and the mean of the other runs would be too high.
        return None
    if measure.percentile is None:
        return estimate(values)
    value = pooled_percentile(measure, results)
    if value is None:
        return None
    rounding = min(ACCURACY * value, max(values) - min(values))
    return pooled(value, values).at_least(rounding)


def pooled_percentile(measure: Measure, results: Sequence[Result]) -> float | None:
    """Return a measure's percentile over the values of all these replications together.

    Histograms round the percentile. The true value lies among the exact percentiles of the replications.
    """
    assert measure.percentile is not None
    histogram, share = measure.percentile
    known = [(result, value) for result in results if (value := result.figures.get(measure.name)) is not None]
    exact = [value for _, value in known]
    rounded = Histogram.merged(result.histograms[histogram] for result, _ in known).percentile(share)
    return None if rounded is None else min(max(rounded, min(exact)), max(exact))


REPLICATIONS_MIN = 5
"""Minimum number of replications before the stopping rule may stop: two or three replications often agree by chance.

In simulations with normal values that vary by 5 to 40 %, the intervals of a rule that stops at ±5 % contained the mean
in 87 to 93 % of cases with a minimum of two replications, and in 93 to 96 % with a minimum of five.
"""


def max_relative_half_width(results: Sequence[Result], measures: Sequence[str]) -> float:
    """Return the largest relative half width of these measures; infinity if there is too little data."""
    found = estimates_of(results)
    widths = [found[name].relative_half_width for name in measures if name in found]
    return max(widths, default=inf if not results else 0.0)


def replications_needed(count: int, half_width: float, target: float, most: int) -> int:
    """Return the total number of replications to run, if after ``count`` the relative half width exceeds the target.

    The width falls with the square root of the number. The result is at most twice ``count``, because the first widths
    are imprecise.
    """
    needed = inf if half_width == inf else ceil(count * (half_width / target) ** 2)
    return int(min(most, max(count + 1, min(2 * count, needed))))


MakeTask = Callable[[Cell, int], Task]
"""Makes the task of a cell's replication, numbered from 0."""
Find = Callable[[Task], Result | None]
"""Returns the cached result of a task, or None."""


@dataclass(frozen=True, slots=True)
class StoppingRule:
    """The rule for when a cell has enough replications: a fixed number, or confidence intervals of a given width."""

    replications: int
    until_half_width: float | None = None
    """Target for the relative half width of the ``measures``; None: ``replications`` is the number."""
    replications_max: int = 50
    measures: tuple[str, ...] = ()


@dataclass(slots=True)
class CellState:
    """Progress of one cell."""

    cell: Cell
    wanted: int
    """Number of replications to run, as far as known."""
    results: dict[int, Result] = field(default_factory=dict)
    """Results by number of the replication."""
    lost: dict[int, str] = field(default_factory=dict)
    """The reason for each replication that could not be run, by number."""
    playing: int = 0
    """Number of replications in flight."""
    begun: int = 0
    """Number of replications that were started or found in the cache."""

    @property
    def in_order(self) -> list[Result]:
        """The results, by number of the replication."""
        return [self.results[number] for number in sorted(self.results)]

    @property
    def left(self) -> int:
        """Number of replications that are wanted and not done."""
        return self.wanted - len(self.results) - len(self.lost)


class Schedule:
    """Decides which replication runs next, and collects the results."""

    def __init__(self, cells: Sequence[Cell], stopping_rule: StoppingRule, make_task: MakeTask, find: Find) -> None:
        """``find`` looks up each task in the cache before the task is handed out; ``reused`` counts the hits."""
        self.cells = [CellState(cell, stopping_rule.replications) for cell in cells]
        self.reused = 0
        self._stopping_rule = stopping_rule
        self._make_task = make_task
        self._find = find
        self._numbers: dict[tuple[int, int], int] = {}
        self._played_cpu_s = 0.0

    def next(self) -> Task | None:
        """Return the next task, from the cell with the fewest started replications; None if there is no task at
        present.
        """
        while True:
            for state in self.cells:
                self._extend_if_imprecise(state)
            open_cells = [state for state in self.cells if state.begun < state.wanted]
            if not open_cells:
                return None
            state = min(open_cells, key=lambda cell_state: cell_state.begun)
            task = self._make_task(state.cell, state.begun)
            number = state.begun
            state.begun = state.begun + 1
            found = self._find(task)
            if found is None:
                state.playing += 1
                self._numbers[task.cell, task.seed] = number
                return task
            self.reused += 1
            state.results[number] = found

    def take(self, task: Task, result: Result) -> None:
        """Record the result of a task."""
        state = self.cells[task.cell]
        state.playing -= 1
        self._played_cpu_s += result.cpu_s
        state.results[self._numbers.pop((task.cell, task.seed))] = result

    def lose(self, task: Task, why: str) -> None:
        """Record that a task could not be run."""
        state = self.cells[task.cell]
        state.playing -= 1
        state.lost[self._numbers.pop((task.cell, task.seed))] = why

    def is_precise(self, state: CellState) -> bool | None:
        """Whether a cell's intervals are as narrow as requested; None: no precision was requested."""
        target = self._stopping_rule.until_half_width
        if target is None:
            return None
        least = min(REPLICATIONS_MIN, self._stopping_rule.replications_max)
        return (
            len(state.results) >= least
            and max_relative_half_width(state.in_order, self._stopping_rule.measures) <= target
        )

    @property
    def lost(self) -> list[tuple[Cell, int, str]]:
        """Replications that could not be run: cell, number, reason."""
        return [(state.cell, number, why) for state in self.cells for number, why in sorted(state.lost.items())]

    @property
    def done(self) -> int:
        """Number of results."""
        return sum(len(state.results) for state in self.cells)

    @property
    def wanted(self) -> int:
        """Number of replications to run, as far as known."""
        return sum(state.wanted for state in self.cells)

    def left_s(self, elapsed_s: float, slots: int) -> float | None:
        """Estimate the remaining time; None if nothing has ended yet.

        The remaining work is counted in CPU seconds, from the mean cost of a cell's replications. The speed is the mean
        since the start: fewer CPU seconds per second than there are slots, if the machine is busy with other work.
        Tasks in flight count as half done.
        """
        known = {state.cell.number: fmean(_costs(state)) for state in self.cells if state.results}
        if not known:
            return None
        usual = fmean(known.values())
        costs = [known.get(state.cell.number, usual) for state in self.cells]
        left_cpu_s = sum(state.left * cost for state, cost in zip(self.cells, costs, strict=True))
        begun = sum(state.playing * cost / 2 for state, cost in zip(self.cells, costs, strict=True))
        pace = max(1.0, elapsed_s * slots / max(1e-9, self._played_cpu_s + begun)) if self._played_cpu_s else 1.0
        return max(0.0, left_cpu_s - begun) * pace / slots

    def _extend_if_imprecise(self, state: CellState) -> None:
        """Raise a cell's wanted number of replications if all have ended and the intervals are too wide."""
        stopping_rule = self._stopping_rule
        if stopping_rule.until_half_width is None or state.playing or state.begun < state.wanted:
            return
        if state.wanted < stopping_rule.replications_max and not self.is_precise(state):
            width = max_relative_half_width(state.in_order, stopping_rule.measures)
            next_count = replications_needed(
                state.wanted, width, stopping_rule.until_half_width, stopping_rule.replications_max
            )
            state.wanted = min(stopping_rule.replications_max, max(next_count, REPLICATIONS_MIN))


def _costs(state: CellState) -> Iterator[float]:
    return (result.cpu_s for result in state.results.values())
