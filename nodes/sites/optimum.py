"""The linear program behind ``cheapest``, which maximises energy and then minimises cost.

With all visits known in advance, the program gives the best result that any scheduler could achieve.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Mapping, Sequence
from importlib.util import find_spec
from itertools import pairwise
from math import inf
from operator import itemgetter
from typing import NamedTuple

from nodes.util.extras import install_command

_ENERGY_WEIGHT = 20.0
"""Weight of energy in the objective, with costs scaled to between 0 and 1.

Any weight above 1 is exact for one limit; phases need a margin.
"""
_PEAK_WEIGHT_MAX = 100.0
"""Maximum cost of a kW of peak on the same scale, however little the prices differ.

More would only strain the solver.
"""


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


def value_at[Value](steps: Sequence[tuple[float, Value]], time_s: float) -> Value:
    """Return the value of a step function at a time. Before the first step, the first step's value holds."""
    return steps[max(0, bisect_right(steps, time_s, key=itemgetter(0)) - 1)][1]


def changes(steps: Sequence[tuple[float, object]], from_s: float, until_s: float) -> list[float]:
    """Return the times between ``from_s`` and ``until_s`` at which a step function changes its value."""
    first = max(1, bisect_right(steps, from_s, key=itemgetter(0)))
    end = bisect_left(steps, until_s, key=itemgetter(0))
    return [steps[at][0] for at in range(first, end) if steps[at][1] != steps[at - 1][1]]


class Tiers(NamedTuple):
    """The two-tier price of energy in an interval: ``cost`` up to ``surplus_w``, and ``premium`` more for the rest."""

    cost: float
    surplus_w: float = 0.0
    premium: float = 0.0

    @classmethod
    def of(cls, price: float, surplus_w: float, surplus_price: float) -> Tiers:
        """Return the tiers of a price, and of solar power where that is cheaper."""
        is_cheaper = surplus_w > 0 and surplus_price < price
        return cls(surplus_price, surplus_w, price - surplus_price) if is_cheaper else cls(price)


class Peak(NamedTuple):
    """A demand charge in a program: the highest power from the grid costs ``per_kw`` above ``free_w``."""

    per_kw: float
    free_w: float
    others_w: Sequence[float]
    """The site's load besides the stays, in each interval."""


class LinearProgram:
    """A linear program for HiGHS, built by rows and then by columns."""

    def __init__(self) -> None:
        self.objective: list[float] = []
        self.lower: list[float] = []
        self.upper: list[float] = []
        self.row_lower: list[float] = []
        self.row_upper: list[float] = []
        # The coefficients by column: where each column starts, their rows, and their values.
        self._starts = [0]
        self._rows: list[int] = []
        self._values: list[float] = []

    def row(self, upper: float, *, is_equation: bool = False) -> int:
        """Add a constraint row whose sum is at most ``upper``, or equal with ``is_equation``.

        Returns the row's number.
        """
        self.row_lower.append(upper if is_equation else -inf)
        self.row_upper.append(upper)
        return len(self.row_upper) - 1

    def column(self, cost: float, upper: float, coefficients: Mapping[int, float], lower: float = 0.0) -> int:
        """Add a variable with coefficients by row, and return the variable's number."""
        self.objective.append(cost)
        self.lower.append(lower)
        self.upper.append(upper)
        self._rows += coefficients
        self._values += coefficients.values()
        self._starts.append(len(self._rows))
        return len(self.upper) - 1

    def minimize(self, time_limit_s: float) -> list[float]:
        """Return the variables' values with the least cost. Raises ``NoOptimum``."""
        try:
            import highspy
        except ImportError:
            raise NoOptimum(f"it needs the solver HiGHS: {install_command('optimize')}") from None

        program = highspy.HighsLp()
        program.num_col_ = len(self.upper)
        program.num_row_ = len(self.row_upper)
        program.col_cost_ = self.objective
        program.col_lower_ = self.lower
        program.col_upper_ = self.upper
        program.row_lower_ = self.row_lower
        program.row_upper_ = self.row_upper
        matrix = program.a_matrix_
        matrix.start_ = self._starts
        matrix.index_ = self._rows
        matrix.value_ = self._values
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
        return list(solver.getSolution().col_value)


def solve(
    stays: Sequence[Stay],
    times_s: Sequence[float],
    limits_w: Sequence[Sequence[float]],
    costs: Sequence[float],
    time_limit_s: float,
    certainties: Sequence[float] = (),
    tiers: Sequence[Tiers] = (),
    peak: Peak | None = None,
) -> tuple[list[list[float]], float]:
    """Return the watt-hours of each stay in each interval, from that of its arrival, and the planned peak in watts.

    ``times_s`` bound the intervals, and include all arrivals and departures. Each interval has limits and a cost.
    ``certainties`` says for each stay how much its savings count, from 0 (it only needs room) to 1, the default.
    ``tiers`` has for each interval what the energy beyond its solar power costs in addition.
    Without ``peak``, the planned peak is infinite. Raises ``NoOptimum``.
    """
    hours = [(times_s[slot + 1] - times_s[slot]) / 3600 for slot in range(len(costs))]
    least = min(costs)
    spread = max(costs) + max((tier.premium for tier in tiers), default=0.0) - least
    spread = max(spread, 0.0 if peak is None else peak.per_kw / _PEAK_WEIGHT_MAX) or 1.0
    savings = [1 - (cost - least) / spread for cost in costs]

    # The rows are in kWh: what each stay wants, each interval's limits, and what it may take below the peak.
    program = LinearProgram()
    stay_rows = [program.row(stay.wanted_wh / 1000) for stay in stays]
    limit_rows = [
        [program.row(max(limit, 0.0) * length / 1000) for limit in limits]
        for length, limits in zip(hours, limits_w, strict=True)
    ]
    peak_rows = []
    energy_weight = _ENERGY_WEIGHT
    if peak is not None:
        peak_rows = [program.row(-watts * length / 1000) for watts, length in zip(peak.others_w, hours, strict=True)]
        # Energy comes first, even if a higher peak serves for only one interval like the first.
        energy_weight += 2 * peak.per_kw / spread / hours[0]

    # A column is the kWh of one stay in one interval.
    bounds = [0]
    for number, stay in enumerate(stays):
        certainty = certainties[number] if certainties else 1.0
        for slot in range(bisect_left(times_s, stay.arrival_s), bisect_left(times_s, stay.departure_s)):
            coefficients = {stay_rows[number]: 1.0}
            for index, share in stay.loads:
                coefficients[limit_rows[slot][index]] = share
            if peak_rows:
                coefficients[peak_rows[slot]] = 1.0
            program.column(-energy_weight - certainty * savings[slot], stay.max_w * hours[slot] / 1000, coefficients)
        bounds.append(len(program.upper))

    # Where there is solar power, the connection's row has only that, and one more column buys the rest.
    for slot, tier in enumerate(tiers):
        row = limit_rows[slot][0]
        surplus_kwh = tier.surplus_w * hours[slot] / 1000
        if tier.premium and surplus_kwh < program.row_upper[row]:
            program.column(tier.premium / spread, program.row_upper[row] - surplus_kwh, {row: -1.0})
            program.row_upper[row] = surplus_kwh
    if peak is not None:
        coefficients = {row: -length for row, length in zip(peak_rows, hours, strict=True)}
        program.column(peak.per_kw / spread, inf, coefficients, peak.free_w / 1000)

    values = [value * 1000 for value in program.minimize(time_limit_s)]
    return [values[first:end] for first, end in pairwise(bounds)], inf if peak is None else values[-1]


_GROUP_COLUMNS_MAX = 300_000
"""Maximum number of variables in one program. Solving time grows faster than size; this many take a few seconds."""
_COLUMNS_MAX = 4_000_000
"""Maximum number of variables in all programs together: about ten years of 25 vans, solved in ten seconds."""
_TIME_LIMIT_S = 60.0


class Optimum(NamedTuple):
    """The most energy that can be delivered, and its least cost in the prices' currency (``None`` without prices)."""

    energy_wh: float
    cost: float | None


def optimum(
    stays: Iterable[Stay],
    limits: Sequence[tuple[float, Sequence[float]]],
    prices: Sequence[tuple[float, float]] = (),
    surplus: Sequence[tuple[float, float]] = (),
    surplus_price: float = 0.0,
) -> Optimum:
    """Return the optimum under ``limits`` and ``prices``, each a list of times with the value from then on.

    ``surplus`` and ``surplus_price`` are as in ``Situation``. Raises ``NoOptimum`` if highspy is missing or the problem is too large.
    """
    programs = []
    columns = 0
    for group in _overlapping(stay for stay in stays if stay.departure_s > stay.arrival_s and stay.wanted_wh > 0):
        ends = {time_s for stay in group for time_s in (stay.arrival_s, stay.departure_s)}
        span = min(ends), max(ends)
        times_s = sorted(ends.union(changes(limits, *span), changes(prices, *span), changes(surplus, *span)))
        size = sum(bisect_left(times_s, stay.departure_s) - bisect_left(times_s, stay.arrival_s) for stay in group)
        columns += size
        if size > _GROUP_COLUMNS_MAX or columns > _COLUMNS_MAX:
            raise NoOptimum("too many visits overlap to compute it in a few seconds; a shorter run has it")
        programs.append((group, times_s))

    energy_wh = cost = 0.0
    for group, times_s in programs:
        tiers = [
            Tiers.of(value_at(prices or [(0, 0.0)], time_s), value_at(surplus or [(0, 0.0)], time_s), surplus_price)
            for time_s in times_s[:-1]
        ]
        limits_w = [value_at(limits, time_s) for time_s in times_s[:-1]]
        plan, _ = solve(group, times_s, limits_w, [tier.cost for tier in tiers], _TIME_LIMIT_S, tiers=tiers)
        slots_wh = [0.0] * len(tiers)
        for stay, energies in zip(group, plan, strict=True):
            for slot, wh in enumerate(energies, bisect_left(times_s, stay.arrival_s)):
                slots_wh[slot] += wh
        for wh, tier, (from_s, until_s) in zip(slots_wh, tiers, pairwise(times_s), strict=True):
            energy_wh += wh
            cost += wh * tier.cost + max(0.0, wh - tier.surplus_w * (until_s - from_s) / 3600) * tier.premium
    return Optimum(round(energy_wh, 3), round(cost / 1000, 6) if prices else None)


def _overlapping(stays: Iterable[Stay]) -> Iterator[list[Stay]]:
    """Split the stays into independent groups, at the times when the site is empty."""
    group: list[Stay] = []
    until_s = 0.0
    for stay in sorted(stays):
        if group and stay.arrival_s >= until_s:
            yield group
            group = []
        until_s = max(until_s, stay.departure_s) if group else stay.departure_s
        group.append(stay)
    if group:
        yield group
