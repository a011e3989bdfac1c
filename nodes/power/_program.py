"""The linear program behind ``cheapest`` and the optimum: the most energy, and for that the least cost."""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from importlib.util import find_spec
from math import inf
from operator import itemgetter
from typing import NamedTuple, TypeVar

INSTALL_SOLVER = "needs the solver HiGHS: pip install 'recarga[optimize]'"
_ENERGY_WEIGHT = 20.0
"""The worth of energy, with costs between 0 and 1. Any weight above 1 is exact for one limit; phases need a margin."""

_Value = TypeVar("_Value")


class Stay(NamedTuple):
    """A visit of which everything is known. ``loads`` are those of ``Car``."""

    arrival_s: float
    departure_s: float
    wanted_wh: float
    max_w: float
    loads: tuple[tuple[int, float], ...] = ((0, 1.0),)


class NoOptimum(Exception):
    """The linear program was not solved. The text says why."""


def has_solver() -> bool:
    """Whether highspy is installed. This doesn't import it."""
    return find_spec("highspy") is not None


def value_at(steps: Sequence[tuple[float, _Value]], time_s: float) -> _Value:
    """Return the value of a step function; before its first step, that of the first."""
    return steps[max(0, bisect_right(steps, time_s, key=itemgetter(0)) - 1)][1]


def changes(steps: Sequence[tuple[float, object]], from_s: float, until_s: float) -> list[float]:
    """Return the times between these two at which a step function changes its value."""
    first = max(1, bisect_right(steps, from_s, key=itemgetter(0)))
    end = bisect_left(steps, until_s, key=itemgetter(0))
    return [steps[at][0] for at in range(first, end) if steps[at][1] != steps[at - 1][1]]


def solve(
    stays: Sequence[Stay],
    times_s: Sequence[float],
    limits_w: Sequence[Sequence[float]],
    costs: Sequence[float],
    time_limit_s: float,
    certainties: Sequence[float] = (),
) -> list[list[float]]:
    """Return the watt-hours of each stay in each interval, from that of its arrival. Raises ``NoOptimum``.

    ``times_s`` bound the intervals, and include all arrivals and departures. Each interval has limits and a cost.
    ``certainties`` says for each stay how much its savings count, from 0 (it only needs room) to 1, the default.
    """
    try:
        import highspy
    except ImportError:
        raise NoOptimum(f"it {INSTALL_SOLVER}") from None

    # A column is the kWh of one stay in one interval. The first rows are the stays, then come the intervals' limits.
    hours = [(times_s[slot + 1] - times_s[slot]) / 3600 for slot in range(len(costs))]
    least = min(costs)
    spread = max(costs) - least or 1.0
    savings = [1 - (cost - least) / spread for cost in costs]
    width = len(limits_w[0])
    row_upper = [stay.wanted_wh / 1000 for stay in stays]
    for length, limits in zip(hours, limits_w, strict=True):
        row_upper += [max(limit, 0.0) * length / 1000 for limit in limits]
    objective: list[float] = []
    upper: list[float] = []
    starts, rows, values, bounds = [0], [], [], [0]
    for number, stay in enumerate(stays):
        first, end = bisect_left(times_s, stay.arrival_s), bisect_left(times_s, stay.departure_s)
        certainty = certainties[number] if certainties else 1.0
        objective += [-_ENERGY_WEIGHT - certainty * saving for saving in savings[first:end]]
        upper += [stay.max_w * length / 1000 for length in hours[first:end]]
        values += [1.0, *(share for _, share in stay.loads)] * (end - first)
        for base in range(len(stays) + first * width, len(stays) + end * width, width):
            rows.append(number)
            for index, _ in stay.loads:
                rows.append(base + index)
            starts.append(len(rows))
        bounds.append(len(upper))

    program = highspy.HighsLp()
    program.num_col_, program.num_row_ = len(upper), len(row_upper)
    program.col_cost_, program.col_lower_, program.col_upper_ = objective, [0.0] * len(upper), upper
    program.row_lower_, program.row_upper_ = [-inf] * len(row_upper), row_upper
    program.a_matrix_.start_, program.a_matrix_.index_, program.a_matrix_.value_ = starts, rows, values
    solver = highspy.Highs()  # type: ignore[no-untyped-call] # highspy has no annotations here
    solver.setOptionValue("output_flag", False)
    solver.setOptionValue("threads", 1)
    solver.setOptionValue("presolve", "off")  # it takes longer than it saves
    solver.setOptionValue("time_limit", time_limit_s)
    solver.passModel(program)
    solver.run()
    if solver.getModelStatus() == highspy.HighsModelStatus.kUnknown:
        # The dual simplex method sometimes stalls on costs that are nearly equal. The primal one then gets through.
        solver.clearSolver()
        solver.setOptionValue("simplex_strategy", 4)
        solver.run()
    if (status := solver.getModelStatus()) != highspy.HighsModelStatus.kOptimal:
        raise NoOptimum(f"the solver ended with: {solver.modelStatusToString(status)}")
    energies = [energy * 1000 for energy in solver.getSolution().col_value]
    return [energies[bounds[number] : bounds[number + 1]] for number in range(len(stays))]
