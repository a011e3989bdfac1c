"""Answers which concurrency strategy decides the most requests without booking a point twice."""

from collections.abc import Sequence

from sim.studies.experiments.answers.limits import titled
from sim.studies.experiments.figures import format_value
from sim.studies.experiments.measures import DOUBLE_BOOKINGS, GOODPUT, MEASURES, OF_CONTENTION, P99
from sim.studies.experiments.model import AxisRow, CellRow
from sim.studies.experiments.setting_names import STRATEGY
from sim.util.wording import listed

_ALL_SAFE = "No strategy booked a point twice;"
_SAME_GOODPUT_SHARE = 0.98
"""Share of the highest rate of decided reservations from which a strategy counts as equally good."""


def strategy_answer(axes: Sequence[AxisRow], cells: Sequence[CellRow]) -> str:
    """Return sentences on the strategies that booked twice, and on the other strategies' decided reservations.

    Their rate is compared in the busiest setting. The result is empty if the strategy doesn't vary, or if a figure is
    missing.
    """
    other_axes = [axis for axis in axes if axis.path != STRATEGY]
    has_figures = all(name in cell.estimates for cell in cells for name in OF_CONTENTION)
    if len(other_axes) == len(axes) or not has_figures:
        return ""
    unsafe = dict.fromkeys(cell.settings[STRATEGY] for cell in cells if cell.estimates[DOUBLE_BOOKINGS].value)
    safe_cells = [cell for cell in cells if cell.settings[STRATEGY] not in unsafe]
    if not safe_cells:
        return "Every strategy booked a point twice."
    safe_cells.sort(key=lambda cell: -cell.estimates[GOODPUT].value)
    busiest = {axis.path: safe_cells[0].settings[axis.path] for axis in other_axes}
    rivals = [cell for cell in safe_cells if busiest.items() <= cell.settings.items()]
    culprits = listed(f"“{name}”" for name in unsafe)  # without quotes, "none" would read as "no strategy"
    safety = f"Only {culprits} booked a point twice; of the other strategies," if unsafe else _ALL_SAFE
    where = f" with {titled(other_axes, busiest)}" if busiest else ""
    figures = "; ".join(map(_figures, rivals))
    is_only_one_left = unsafe and len(rivals) == 1
    outcome = f"Only {culprits} booked a point twice" if is_only_one_left else f"{safety} {_leaders(rivals)}"
    return f"{outcome}. Decided reservations and p99{where}: {figures}."


def _leaders(rivals: Sequence[CellRow]) -> str:
    """Return a clause that names the strategies that decided about the most reservations, and the quickest of them.

    ``rivals`` are sorted by their decided reservations, the highest first. A lead counts only beyond chance.
    """
    first = rivals[0]
    leaders = []
    for cell in rivals:
        is_close = cell.estimates[GOODPUT].value >= _SAME_GOODPUT_SHARE * first.estimates[GOODPUT].value
        if is_close or not first.exceeds(cell, GOODPUT):
            leaders.append(cell)
    leaders.sort(key=lambda cell: cell.estimates[P99].value)
    names = [cell.settings[STRATEGY] for cell in leaders]
    quickest, *others = (cell.estimates[P99] for cell in leaders)
    if not others:
        return f"{names[0]} decided the most reservations"
    clause = f"{listed(names)} can't be told apart by their decided reservations"
    if not all(map(quickest.is_below, others)):
        return clause
    among = "" if len(leaders) == len(rivals) else " of these"
    return f"{clause}, and{among} {names[0]} had the lowest p99"


def _figures(cell: CellRow) -> str:
    """Return a strategy with its decided reservations and p99: ``mailbox 167 per s, 18 ms``."""
    values = (format_value(cell.shown(MEASURES[name]), cell.estimates[name].value) for name in (GOODPUT, P99))
    return f"{cell.settings[STRATEGY]} {', '.join(values)}"
