"""The units of limits: converts numbers such as ``200ms`` to the figure's unit, and finds limits that compare unlike things."""

import re
from collections import Counter
from dataclasses import replace
from math import isclose
from typing import NamedTuple

from sim.scenario.limits.terms import COUNTS, OF_RUN, RATE, Comparison, Figure, Number, Term, Value, figures_in
from sim.scenario.thousands import GROUPED
from sim.util.wording import numeral


class Unit(NamedTuple):
    """A unit, with its size in the first unit of its dimension."""

    dimension: str
    size: float = 1


SHARE = "a share"
COUNT = "a count"
_MEAN = "a mean"
_PER_TIME = "a rate"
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
    "MB": Unit("an amount of memory"),
    "GB": Unit("an amount of memory", 1_000),
    "/s": Unit(_PER_TIME),
    "/m": Unit(_PER_TIME, 1 / 60),
    "/min": Unit(_PER_TIME, 1 / 60),
    "/h": Unit(_PER_TIME, 1 / 3_600),
}
"""The units that a number may have."""
_OF_FIGURES = UNITS | {"count": Unit(COUNT), "minor": Unit("money"), "years": Unit("years"), "mean": Unit(_MEAN)}
_UNIT_OF_ENDING = {"ms": "ms", "s": "s", "w": "W", "share": "%", "minor": "minor", "years": "years"}
"""The unit of a figure outside ``OF_RUN``, by the last word of the figure's name. Other figures are counts."""
_INDEXES = ("simultaneity", *(name for name, scalar in OF_RUN.items() if scalar.unit == "index"))
"""Figures from 0 to 1 that may be compared with a percentage, but are usually given as plain numbers."""
_UNIT_OF_NAME = {name: scalar.unit for name, scalar in OF_RUN.items()} | dict.fromkeys(_INDEXES, "%")
_WHOLE_OF = dict.fromkeys((*COUNTS.keys() - {"offered"}, "double_bookings"), "offered")
_WHOLE_OF |= dict.fromkeys(("ocpp.refused", "ocpp.errors"), "ocpp.calls")
"""The counts that may stand beside a percentage, each with the count of which it is a share then."""
_EXPONENTS: dict[str, dict[str, int]] = {SHARE: {}, COUNT: {}, _MEAN: {}, _PER_TIME: {"a time": -1}}
"""The dimensions that are pure numbers, or derived from another dimension."""
_PERCENTAGE = Number(1, "%")
_COUNT_NAME = re.compile(rf"\b(?:\w+\.)*(?:errors|{'|'.join(COUNTS)})\b")
_RATE_OF = re.compile(r"\brate\s*\(\s*([\w.]+)\s*\)")


def unit_of(figure: Figure) -> str:
    """Return the name of a figure's unit."""
    if figure.function == RATE:
        return "/s"
    if figure.function == "count":
        return "count"
    plain = "count" if figure.own_name is None else "mean"  # an own figure need not be a whole number
    return _UNIT_OF_NAME.get(figure.name) or _UNIT_OF_ENDING.get(figure.name.rpartition("_")[2], plain)


def with_units_resolved(comparison: Comparison, text: str) -> Comparison:
    """Return a limit whose sides can be compared as plain numbers, or a limit whose ``mismatch`` says why they can't.

    ``text`` is the limit as written.
    """
    units = [unit_of(figure) for figure in comparison.figures]
    if _PER_TIME in map(_dimension, (comparison.left, comparison.right)):
        units += ["s", "/s"]  # for a rate that is computed by hand, as in goodput / 5m
    left = _as_share(_converted(comparison.left, units, comparison.right), beside=comparison.right)
    right = _as_share(_converted(comparison.right, units, comparison.left), beside=comparison.left)
    resolved = replace(comparison, left=left, right=right)
    return replace(resolved, mismatch=_mismatch(resolved, text) or _misfit(resolved))


def _converted(value: Value, units: list[str], beside: Value) -> Value:
    """Convert each number to the first of the figures' ``units`` that has the same dimension.

    ``beside`` is what the value is compared with. If that side converts units by hand, as ``p99 / 1000`` does, the
    number gets the resulting unit.
    """
    if isinstance(value, Term):
        if figures_in(value):  # a summand has its sum's unit, and a factor has no such context
            beside = value if value.operator in "+-" else Number(1)
        return replace(value, left=_converted(value.left, units, beside), right=_converted(value.right, units, beside))
    if not isinstance(value, Number) or not value.unit:
        return value
    written = UNITS[value.unit]
    factor = _factor(beside)
    if written.dimension == SHARE:
        return replace(value, value=round(value.value * 100, 9), unit="") if isclose(factor, 100) else value
    sizes = [unit.size for unit in UNITS.values() if unit.dimension == written.dimension]
    for name in units:
        unit = _OF_FIGURES[name]
        if unit.dimension == written.dimension:
            size = next((size for size in sizes if isclose(size * factor, unit.size)), unit.size)
            return replace(value, value=round(value.value * written.size / size, 9), unit=name)
    return value


def _factor(value: Value) -> float:
    """Return the plain number by which a side multiplies its figures."""
    match value:
        case Number(unit=""):
            return value.value or 1
        case Term("*", left, right):
            return _factor(left) * _factor(right)
        case Term("/", left, right):
            return _factor(left) / (_factor(right) or 1)
        case Term(_, left, right):
            return _factor(left if figures_in(left) else right)
    return 1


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
    tags = tuple(tag for tag in counts[0].tags if all(tag in figure.tags for figure in counts))
    return Term("/", value, Figure(str(whole), kind, tags=tags, window_s=counts[0].window_s))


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
    side, bound = _side_and_bound(comparison)
    dimensions = _dimension(side), _dimension(bound)
    are_unlike = None not in dimensions and dimensions[0] != dimensions[1]
    if not isinstance(bound, Number):
        if are_unlike:
            return f"it compares {dimensions[0]} with {dimensions[1]}"
        if isinstance(side, Figure) and isinstance(bound, Figure) and unit_of(side) != unit_of(bound):
            return f"{side.name} and {bound.name} have different units; multiply one side by 1000"
        return None
    reason = f"it compares {dimensions[0]} with {bound.text}"
    if bound.unit:
        if not are_unlike or dimensions == (_MEAN, SHARE):
            return None
        meant = _with_figure_for(bound.unit, side, text)
    elif (
        dimensions[0] == COUNT and GROUPED.fullmatch(bound.text) and not bound.text.startswith("99.")
    ):  # as in 99.999 %
        meant = _with_bound(comparison, text, bound.text.replace(".", ""))
    elif dimensions[0] == COUNT and _is_misleading_fraction(comparison, side, bound):
        meant = _in_percent(comparison, text, bound) if _has_whole(side) and bound.value < 100 else None
    elif dimensions[0] == SHARE and _lacks_percent_sign(side, bound):
        is_sum = isinstance(side, Term) and side.operator in "+-"  # 100 - error_rate lacks two signs
        meant = None if is_sum else _with_bound(comparison, text, f"{bound.text} %")
    else:
        return None
    return reason if meant is None else f"{reason}; you probably meant '{meant}'"


def _misfit(comparison: Comparison) -> str | None:
    """Return why the units in a limit's sums, products and quotients don't fit, as in ``30 MB/min``; or None."""
    whole = Term("-", comparison.left, comparison.right)
    try:
        _exponents(whole)
    except ValueError:
        if _has_unit(whole):
            first = comparison.figures[0]
            return f"the units of its numbers don't fit: {first.name} is {_dimension(first)}"
    return None


def _has_unit(value: Value) -> bool:
    if isinstance(value, Term):
        return _has_unit(value.left) or _has_unit(value.right)
    return isinstance(value, Number) and bool(value.unit)


def _exponents(value: Value) -> Counter[str] | None:
    """Return the exponent of each dimension in a value, or None if the value fits any unit.

    A plain number fits any unit, and so does a figure or a rate that such a number converts, as in ``goodput / 60``.
    Raises ``ValueError`` for a sum of unlike things.
    """
    if not isinstance(value, Term):
        dimension = _dimension(value)
        return None if dimension is None else Counter(_EXPONENTS.get(dimension, {dimension: 1}))
    left = _exponents(value.left)
    right = _exponents(value.right)
    if value.operator in "+-":
        if None not in (left, right) and left != right:
            raise ValueError("a sum of unlike things")
        return right if left is None else left
    is_convertible = figures_in(value) or _PER_TIME in (_dimension(value.left), _dimension(value.right))
    if (left is None and right is None) or (is_convertible and None in (left, right)):
        return None
    result = Counter(left)
    (result.update if value.operator == "*" else result.subtract)(right)
    return result


def count_warning(comparison: Comparison, text: str) -> str | None:
    """Return a warning about a valid limit on a count of requests whose number looks like a share, or None."""
    side, bound = _side_and_bound(comparison)
    if not isinstance(bound, Number) or bound.unit or not _has_whole(side):
        return None
    is_like_percentage = _is_lower_bound(comparison) and 1 <= bound.value <= 100
    if not is_like_percentage and not 0 < bound.value < 1:
        return None
    return f"this limit counts requests; for a share of the requests, write '{_in_percent(comparison, text, bound)}'"


def demands_a_count(comparison: Comparison, *, or_rate: bool = False) -> bool:
    """Whether a limit is a lower bound on a count, or also on a rate, which a longer run could have raised."""
    side, bound = _side_and_bound(comparison)
    is_amount = _dimension(side) == COUNT or (or_rate and _dimension(side) == _PER_TIME)
    return isinstance(bound, Number) and is_amount and _is_lower_bound(comparison)


def compares_shares(comparison: Comparison) -> bool:
    """Whether a side of a limit is a share. A percentage of a count, such as ``1 % * offered``, is a count."""
    return SHARE in (_dimension(comparison.left), _dimension(comparison.right))


def shown_unit(comparison: Comparison) -> str:
    """Return the unit in which a limit's values are shown, such as ``ms`` or ``%``; empty for counts and plain ratios."""
    side, bound = _side_and_bound(comparison)
    if _factor(side) != 1:  # the side converts its unit by hand
        return ""
    if isinstance(bound, Number) and bound.unit not in ("", "%"):
        return bound.unit
    if isinstance(side, Term) and side.is_error_rate:
        return "%"
    first = figures_in(side)[0] if figures_in(side) else None
    if first is None or first.name in _INDEXES or _dimension(side) != _dimension(first):
        return ""
    return unit_of(first) if unit_of(first) in (*UNITS, "years") else ""


def _side_and_bound(comparison: Comparison) -> tuple[Value, Value]:
    """Return the sides of a limit, with a lone number last."""
    if isinstance(comparison.left, Number):
        return comparison.right, comparison.left
    return comparison.left, comparison.right


def _is_lower_bound(comparison: Comparison) -> bool:
    return ("<" if isinstance(comparison.left, Number) else ">") in comparison.relation


def _has_whole(side: Value) -> bool:
    """Whether a side is a count that a percentage would turn into a share."""
    return _as_share(side, beside=_PERCENTAGE) != side


def _is_misleading_fraction(comparison: Comparison, count: Value, bound: Number) -> bool:
    """Whether a count's bound is a fraction that can give a wrong verdict. An upper bound below 1 only demands zero."""
    could_be_percentage = _has_whole(count) and bound.value > 1
    return bound.value % 1 != 0 and (_is_lower_bound(comparison) or could_be_percentage)


def _lacks_percent_sign(share: Value, bound: Number) -> bool:
    """Whether a bound is too high for a share. Other ratios, such as ``p99 / p50``, may be above 1."""
    if not isinstance(share, Term):
        return bound.value > 1
    if isinstance(share.left, Number):
        return share.operator == "-" and share.left.value > 1
    names = {figure.name for figure in figures_in(share)}
    is_error_rate = names == {"unavailable", "unknown", "offered"} and _has_whole(share.left)
    if is_error_rate:
        return bound.value >= 1
    return bound.value > 1 and _as_share(share.left, beside=_PERCENTAGE) == share


def _with_figure_for(unit: str, side: Value, text: str) -> str | None:
    """Return a limit with the figure that has the unit of its bound, or None if there is no such figure."""
    names = {figure.name for figure in figures_in(side)}
    if unit == "%" and names <= _WHOLE_OF.keys() and _dimension(side) != COUNT:
        return _RATE_OF.sub(r"\1", text)
    is_error_rate = isinstance(side, Term) and side.is_error_rate
    if unit == "/s" and names <= COUNTS.keys() and (_dimension(side) == COUNT or is_error_rate):
        return _COUNT_NAME.sub(r"rate(\g<0>)", text.replace("error_rate", "errors"))
    return None


def _in_percent(comparison: Comparison, text: str, bound: Number) -> str:
    """Return a limit with its bound as a percentage: both 0.9 and 90 become 90 %."""
    percent = bound.value * 100 if bound.value <= 1 else bound.value
    return _with_bound(comparison, text, f"{numeral(percent)} %")


def _with_bound(comparison: Comparison, text: str, new: str) -> str:
    """Return a limit with other text in place of its lone number."""
    if isinstance(comparison.left, Number):
        return text.replace(comparison.left.text, new, 1)
    assert isinstance(comparison.right, Number)
    before, relation, after = text.partition(comparison.relation)
    return before + relation + after.replace(comparison.right.text, new, 1)
