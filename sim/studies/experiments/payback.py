"""Ranks the settings of a sweep by payback time.

A run may never pay back, so payback times have no mean. The payback time is computed from the mean margin, and its
interval from the margin's interval.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from math import inf

from sim.measure.site_power.economics import years_to_pay_back
from sim.report.site_power.economics import NOT_GIVEN, amount, years
from sim.report.wording import NOTHING, count, listed, share
from sim.studies.experiments.answers.limits import hold_all, titled
from sim.studies.experiments.measures import INTEREST, INVESTMENT, MARGIN, YEARLY_REVENUE
from sim.studies.experiments.model import AxisRow, CellRow, Interval, Payback


def payback_of(estimates: Mapping[str, Interval]) -> Payback | None:
    """Return the payback of a cell; None if the cell has no investment."""
    if MARGIN not in estimates or INVESTMENT not in estimates:
        return None
    margin = estimates[MARGIN]
    investment = estimates[INVESTMENT].value

    def at(margin_minor: float | None) -> float | None:
        found = years_to_pay_back(investment, margin_minor or 0, _interest(estimates))
        return None if found == inf else found

    return Payback(at(margin.value), at(margin.high), at(margin.low), has_interval=margin.half_width is not None)


def _interest(estimates: Mapping[str, Interval]) -> float:
    return estimates[INTEREST].value if INTEREST in estimates else 0.0


def _after_interest(cell: CellRow) -> float:
    return cell.estimates[MARGIN].value - _interest(cell.estimates)


def payback_columns(payback: Payback) -> list[float | None]:
    """Return value, low and high for a table: infinity is never, None is no interval."""
    value, low, high = (
        inf if payback_years is None else payback_years for payback_years in (payback.years, payback.low, payback.high)
    )
    return [value, low, high] if payback.has_interval else [value, None, None]


def _interval_words(payback: Payback | None) -> str:
    """Format a payback's interval: ``3.9 to 4.6``, ``12.0 to never``; empty without an interval, or if both ends
    are never.
    """
    if payback is None or not payback.has_interval or payback.low is None:
        return ""
    return " to ".join(years(end).removesuffix(" years") for end in (payback.low, payback.high))


def _meets_limits(cell: CellRow) -> bool:
    return hold_all(cell, list(cell.margins))


def _weights(cells: Sequence[CellRow]) -> dict[int, float]:
    """Return the factor on each cell's margin for ranking, by cell number.

    Margin per investment has the same order as payback, and has a mean. If nothing pays back, this ratio would reward
    the larger investment, so plain margins are ranked instead.
    """
    invested = {cell.number: cell.estimates[INVESTMENT].value if cell.payback else 0.0 for cell in cells}
    by_payback = all(invested.values()) and any(cell.estimates[MARGIN].value > 0 for cell in cells)
    return {number: 1 / investment if by_payback else 1.0 for number, investment in invested.items()}


def _comparable(cells: Sequence[CellRow]) -> list[CellRow]:
    """Return the cells with a margin; no cells if the currencies differ."""
    found = [cell for cell in cells if MARGIN in cell.estimates]
    return found if len({cell.currency for cell in found}) == 1 else []


def _ranked(cells: Sequence[CellRow]) -> list[CellRow]:
    """Return the cells, the best first. Cells that never pay back follow in the order of their margin."""
    weights = _weights(cells)

    def merit(cell: CellRow) -> float:
        margin = cell.estimates[MARGIN].value
        return margin * weights[cell.number] if margin > 0 else margin

    return sorted(cells, key=merit, reverse=True)


def _richest(cells: Sequence[CellRow]) -> CellRow | None:
    """Return the cell with the highest margin after interest; None if its lead over the runner-up may be chance."""
    first, *others = sorted(cells, key=_after_interest, reverse=True)
    interest = _interest(first.estimates)
    is_clear = all(first.exceeds(cell, MARGIN, by=interest - _interest(cell.estimates)) for cell in others[:1])
    return first if is_clear else None


def _result(cell: CellRow) -> str:
    margin = f"a margin of {amount(cell.estimates[MARGIN].value, cell.currency or '')} a year"
    if cell.payback is None or cell.payback.years is None:
        return margin
    interval = _interval_words(cell.payback)
    return f"{years(cell.payback.years)}{f' ({interval})' * bool(interval)}, with {margin}"


def payback_answer(axes: Sequence[AxisRow], cells: Sequence[CellRow]) -> str:
    """Return sentences on the best setting that keeps the limits, and on the runner-up; empty without economics."""
    cells = _comparable(cells)
    if not cells:
        return ""
    allowed = [cell for cell in cells if _meets_limits(cell)]
    best, *others = ranked = _ranked(allowed or cells)
    pays_back = best.payback is not None and best.payback.years is not None
    never = best.payback is not None and not pays_back
    if not axes:
        return f"It {'pays back in' if pays_back else 'never pays back, with' if never else 'has'} {_result(best)}."
    is_by_payback = pays_back and all(cell.payback and cell.estimates[INVESTMENT].value for cell in ranked)
    first = "Shortest payback" if is_by_payback else "Highest margin"
    weights = _weights(ranked)
    is_clear = all(
        best.exceeds(cell, MARGIN, factor=weights[cell.number] / weights[best.number]) for cell in others[:1]
    )
    if not is_clear:
        first = f"With {count(len(best.runs), 'replication')} the two leading settings can't be told apart. The result"
    found = [f"{first} with {titled(axes, best.settings)}: {_result(best)}."]
    if any(".power.solar" in axis.path for axis in axes):
        found.append("That is of the chargers alone: it counts neither the roof's price nor what the building saves.")
    if not allowed:
        found.append("No setting keeps the limits on average.")
    elif len(allowed) < len(cells):
        found.append(f"This is among the {len(allowed):,} of {len(cells):,} settings that keep the limits on average.")
    if never:
        found.append("None of them pays back.")
    if others:
        second = others[0]
        found.append(f"Next, with {titled(axes, second.settings)}: {_result(second)}.")
        found += ["The difference is more than chance."] if is_clear else []
    richest = _richest(ranked)
    if richest is best and others and _interest(best.estimates):
        found.append("The first also has the highest margin after interest.")
    elif richest is not None and richest is not best:
        result = "" if richest is others[0] else f": {_result(richest)}"
        what = "the margin less the first year's interest" if _interest(richest.estimates) else "the margin"
        found.append(f"Of these, {what} is highest with {titled(axes, richest.settings)}{result}.")
    if not _meets_limits(top := _ranked(cells)[0]) and allowed:
        missed = listed(limit for limit in top.margins if not hold_all(top, [limit]))
        found.append(f"Better, but missing {missed}, is {titled(axes, top.settings)}: {_result(top)}.")
    return " ".join(found)


@dataclass(frozen=True, slots=True)
class Ranking:
    """The table of the settings, the best first. Each figure is a value and an interval, which may be empty."""

    titles: list[str]
    rows: list[tuple[CellRow, list[tuple[str, str]], bool]]
    """The rows: the cell, the figures, and whether the cell keeps the limits on average."""


def ranking(cells: Sequence[CellRow]) -> Ranking | None:
    """Return the table; None without economics. Settings that miss a limit come last."""
    ranked = sorted(_ranked(_comparable(cells)), key=lambda cell: not _meets_limits(cell))
    if not ranked:
        return None
    currency = ranked[0].currency or ""
    has_interest = any(_interest(cell.estimates) for cell in ranked)

    def money(cell: CellRow, name: str) -> tuple[str, str]:
        if (found := cell.estimates.get(name)) is None:
            return NOT_GIVEN, ""
        width = f"± {amount(found.half_width, currency, is_named=False)}" if found.half_width else ""
        return amount(found.value, currency, is_named=False), width

    def figures(cell: CellRow) -> list[tuple[str, str]]:
        served = cell.estimates.get("served_share")
        return [
            (NOTHING if cell.payback is None else years(cell.payback.years), _interval_words(cell.payback)),
            money(cell, MARGIN),
            *[(amount(_after_interest(cell), currency, is_named=False), "")] * has_interest,
            *(money(cell, name) for name in (INVESTMENT, YEARLY_REVENUE)),
            (NOTHING if served is None else share(served.value, 1), ""),
        ]

    names = "margin per year", *["after interest"] * has_interest, "investment", "revenue per year"
    titles = [f"{name} ({currency})" for name in names]
    return Ranking(["payback", *titles, "charged"], [(cell, figures(cell), _meets_limits(cell)) for cell in ranked])
