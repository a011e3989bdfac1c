"""The units of limits: converts numbers such as ``200ms`` to the figure's unit, and finds limits that compare unlike things."""

import re
from dataclasses import replace
from typing import NamedTuple

from sim.scenario.limit_terms import COUNTS, RATE, Comparison, Figure, Number, Term, Value, figures_in
from sim.scenario.thousands import GROUPED
from sim.wording import numeral


class Unit(NamedTuple):
    """A unit, with its size in the first unit of its dimension."""

    dimension: str
    size: float = 1


SHARE = "a share"
COUNT = "a count"
UNITS = {
    "%": Unit(SHARE),
    "s": Unit("a time"),
    "ms": Unit("a time", 0.001),
    "us": Unit("a time", 0.000_001),
    "m": Unit("a time", 60),
    "min": Unit("a time", 60),
    "h": Unit("a time", 3_600),
    "W": Unit("a power"),
    "kW": Unit("a power", 1_000),
    "/s": Unit("a rate"),
}
"""The units that a number may have."""
_OF_FIGURES = UNITS | {"count": Unit(COUNT), "minor": Unit("money"), "years": Unit("years"), "mean": Unit("a mean")}
_UNIT_OF_ENDING = {"ms": "ms", "s": "s", "w": "W", "share": "%", "minor": "minor", "years": "years"}
"""The unit of a figure, by the last word of the figure's name. Other figures are counts, except those of ``_UNIT_OF_NAME``."""
_UNIT_OF_NAME = {
    "utilisation": "%",
    "jain_fairness": "%",
    "gini": "%",
    "simultaneity": "%",
    "attempts_per_intent": "mean",
}
_WHOLE_OF = dict.fromkeys((*COUNTS.keys() - {"offered"}, "double_bookings"), "offered")
_WHOLE_OF |= dict.fromkeys(("ocpp.refused", "ocpp.errors"), "ocpp.calls")
"""The counts that may stand beside a percentage, each with the count of which it is a share then."""


def unit_of(figure: Figure) -> str:
    """Return the name of a figure's unit."""
    if figure.function == RATE:
        return "/s"
    return _UNIT_OF_NAME.get(figure.name) or _UNIT_OF_ENDING.get(figure.name.rpartition("_")[2], "count")


def with_units_resolved(comparison: Comparison, text: str) -> Comparison:
    """Return a limit whose sides can be compared as plain numbers, or a limit whose ``mismatch`` says why they can't.

    ``text`` is the limit as written.
    """
    figures = comparison.figures
    left = _as_share(_converted(comparison.left, figures), beside=comparison.right)
    right = _as_share(_converted(comparison.right, figures), beside=comparison.left)
    resolved = replace(comparison, left=left, right=right)
    return replace(resolved, mismatch=_mismatch(resolved, text))


def _converted(value: Value, figures: list[Figure]) -> Value:
    """Convert each number to the unit of the limit's first figure of the same dimension."""
    if isinstance(value, Term):
        return replace(value, left=_converted(value.left, figures), right=_converted(value.right, figures))
    if isinstance(value, Number) and value.unit:
        written = UNITS[value.unit]
        for name in () if written.dimension == SHARE else map(unit_of, figures):
            if _OF_FIGURES[name].dimension == written.dimension:
                return replace(value, value=round(value.value * written.size / _OF_FIGURES[name].size, 9), unit=name)
    return value


def _as_share(value: Value, *, beside: Value) -> Value:
    """Divide counts of requests that stand beside a percentage by the requests that were offered."""
    counts = figures_in(value)
    is_beside_percentage = isinstance(beside, Number) and beside.unit == "%"
    if not is_beside_percentage or _dimension(value) != COUNT:
        return value
    wholes = {_WHOLE_OF.get(figure.name) for figure in counts}
    if len(wholes - {None}) != 1 or any(figure.name not in (*_WHOLE_OF, *wholes) for figure in counts):
        return value
    (whole,) = wholes - {None}
    kinds = {figure.kind for figure in counts}
    kind = kinds.pop() if len(kinds) == 1 else None
    return Term("/", value, Figure(str(whole), kind, window_s=counts[0].window_s))


def _dimension(value: Value) -> str | None:
    """Return the dimension of a side. None fits any other: a plain number, or a product, which may convert units by hand."""
    match value:
        case Figure():
            return _OF_FIGURES[unit_of(value)].dimension
        case Number():
            return UNITS[value.unit].dimension if value.unit else None
        case Term("+" | "-", left, right):
            return _dimension(left) or _dimension(right)
        case Term("*", Number(unit="%"), other) | Term("*", other, Number(unit="%")):
            return _dimension(other)
        case Term("/", left, right) if _dimension(left) is not None and _dimension(left) == _dimension(right):
            return SHARE
    return None


def _mismatch(comparison: Comparison, text: str) -> str | None:
    """Return why the sides of a limit can't be compared, with the line that was probably meant; or None."""
    left = comparison.left
    right = comparison.right
    if isinstance(left, Number):
        left, right = right, left
    dimensions = _dimension(left), _dimension(right)
    if not isinstance(right, Number):
        if None not in dimensions and dimensions[0] != dimensions[1]:
            return f"it compares {dimensions[0]} with {dimensions[1]}"
        if isinstance(left, Figure) and isinstance(right, Figure) and unit_of(left) != unit_of(right):
            return f"{left.name} and {right.name} have different units; multiply one side by 1000"
        return None
    meant = _meant_number(left, right, is_lower_bound=(">" in comparison.relation) == (left is comparison.left))
    if meant is None:
        return None
    line = text.replace(right.text, meant, 1) if right is comparison.left else meant.join(_around_bound(text, right))
    return f"it compares {dimensions[0]} with {right.text}; you probably meant '{line}'"


def _around_bound(text: str, bound: Number) -> tuple[str, str]:
    """Return the text of a limit before and after the number on its right side."""
    relation = re.search("[<>=]+", text)
    at = text.index(bound.text, relation.end() if relation else 0)
    return text[:at], text[at + len(bound.text) :]


def _meant_number(side: Value, number: Number, *, is_lower_bound: bool) -> str | None:
    """Return what to write in place of a number that doesn't fit the limit's other side, or None if the number fits."""
    dimension = _dimension(side)
    first = figures_in(side)[0]
    if not number.unit:
        is_error_rate = isinstance(side, Term) and side.is_error_rate
        if dimension == SHARE and (
            number.value >= 1 if is_error_rate else isinstance(side, Figure) and number.value > 1
        ):
            return f"{numeral(number.value)} %"
        if dimension == COUNT and GROUPED.fullmatch(number.text):
            return number.text.replace(".", "")
        if dimension == COUNT and 0 < number.value < 1 and is_lower_bound and first.name in _WHOLE_OF:
            return f"{numeral(number.value * 100)} %"
        return None
    if dimension in (None, UNITS[number.unit].dimension):
        return None
    amount = number.value * 100 if number.unit == "%" else number.value
    unit = "%" if dimension == SHARE else unit_of(first)
    return f"{numeral(amount)} {unit}" if unit in UNITS else numeral(amount)
