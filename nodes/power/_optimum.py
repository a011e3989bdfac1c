"""The best that any scheduler could do if it knew all visits in advance, and could give any rate."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from nodes.power._program import NoOptimum, Stay, changes, solve, value_at

__all__ = ["NoOptimum", "Optimum", "Stay", "optimum"]

_GROUP_COLUMNS_MAX = 300_000
"""Variables of one program. Its time grows faster than its size; this many take a few seconds."""
_COLUMNS_MAX = 4_000_000
"""Variables of all programs together: about ten years of 25 vans, and ten seconds."""
_TIME_LIMIT_S = 60.0


class Optimum(NamedTuple):
    """The most energy that can be delivered, and its least cost in the prices' currency (``None`` without prices)."""

    energy_wh: float
    cost: float | None


def optimum(
    stays: Iterable[Stay],
    limits: Sequence[tuple[float, Sequence[float]]],
    prices: Sequence[tuple[float, float]] = (),
) -> Optimum:
    """Return the optimum under ``limits`` and ``prices``, each a list of times with the value from then on.

    Raises ``NoOptimum`` if highspy is missing or the problem is too large.
    """
    programs = []
    columns = 0
    for group in _overlapping(stay for stay in stays if stay.departure_s > stay.arrival_s and stay.wanted_wh > 0):
        ends = {time_s for stay in group for time_s in (stay.arrival_s, stay.departure_s)}
        span = min(ends), max(ends)
        times_s = sorted(ends.union(changes(limits, *span), changes(prices, *span)))
        size = sum(bisect_left(times_s, stay.departure_s) - bisect_left(times_s, stay.arrival_s) for stay in group)
        columns += size
        if size > _GROUP_COLUMNS_MAX or columns > _COLUMNS_MAX:
            raise NoOptimum("too many visits overlap to compute it in a few seconds; a shorter run has it")
        programs.append((group, times_s))

    energy_wh = cost = 0.0
    for group, times_s in programs:
        costs = [value_at(prices, time_s) if prices else 0.0 for time_s in times_s[:-1]]
        plan = solve(group, times_s, [value_at(limits, time_s) for time_s in times_s[:-1]], costs, _TIME_LIMIT_S)
        for stay, energies in zip(group, plan, strict=True):
            energy_wh += sum(energies)
            cost += sum(wh * costs[slot] for slot, wh in enumerate(energies, bisect_left(times_s, stay.arrival_s)))
    return Optimum(round(energy_wh, 3), round(cost / 1000, 6) if prices else None)


def _overlapping(stays: Iterable[Stay]) -> Iterator[list[Stay]]:
    """Split the stays at the times when the site is empty: what is before doesn't affect what is after."""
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
