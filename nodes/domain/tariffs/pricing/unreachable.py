"""Compares the hours of a tariff's elements: which prices can never apply, and which go on until midnight."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf

from nodes.domain.tariffs.pricing.tariff import (
    DAY_S,
    UNRESTRICTED,
    Bounds,
    Component,
    Element,
    Restrictions,
    weekday_of,
)

_DAY_MIN = 24 * 60
_Ranges = tuple[float, ...]


def unreachable(elements: Sequence[Element]) -> Iterator[tuple[int, str]]:
    """Yield the index of each element with a price that can never apply, and the reason."""
    earlier: dict[tuple[str, str | None], dict[_Ranges, int]] = {}
    """The minutes of the week that already have a price, by dimension and reservation, then by combination of
    bounds.
    """
    for index, (components, restrictions) in enumerate(elements):
        minutes = _minutes_of_week(restrictions)
        ranges = _ranges(restrictions)
        if not minutes:
            if restrictions.weekdays and restrictions.from_s != restrictions.until_s:
                yield index, "never applies: none of its weekdays is between its dates"
            continue
        for component in components:
            priced = earlier.setdefault((component.dimension, restrictions.reservation), {})
            covering = [
                other for bounds, other in priced.items() if all(map(float.__le__, bounds, ranges, strict=False))
            ]
            left = minutes
            for other in covering:
                left &= ~other
            # OCPI advises a last element without restrictions, even where the others leave no gap.
            is_fallback = restrictions == UNRESTRICTED and not any(
                other.restrictions == restrictions and _has(other, component.dimension) for other in elements[:index]
            )
            if not left and not is_fallback:
                yield index, f"its {component.dimension} price never applies: an earlier one always matches first"
            elif component.dimension == "PARKING_TIME" and (restrictions.power_w.low or restrictions.current_a.low):
                yield index, "its PARKING_TIME price never applies: an idle vehicle takes no power"
            elif restrictions.reservation and (
                restrictions.energy_wh.low or any((*restrictions.power_w, *restrictions.current_a))
            ):
                yield (
                    index,
                    f"its {component.dimension} price never applies: a reservation has no energy, power or current",
                )
            priced[ranges] = priced.get(ranges, 0) | minutes


def with_last_minute(elements: Sequence[Element]) -> tuple[Element, ...]:
    """Return the elements with an end of ``23:59`` read as midnight, as many operators mean it.

    An element stays unchanged if another element prices the last minute.
    """
    taken: dict[tuple[str, str | None], int] = defaultdict(int)
    for components, restrictions in elements:
        for component in components:
            taken[component.dimension, restrictions.reservation] |= _minutes_of_week(restrictions)

    def extended(components: tuple[Component, ...], restrictions: Restrictions) -> Restrictions:
        minute = _minutes_of_week(replace(restrictions, from_s=restrictions.until_s, until_s=DAY_S))
        is_open = any(minute & ~taken[part.dimension, restrictions.reservation] for part in components)
        return replace(restrictions, until_s=DAY_S) if is_open else restrictions

    return tuple(
        Element(parts, extended(parts, restrictions) if restrictions.until_s == DAY_S - 60 else restrictions)
        for parts, restrictions in elements
    )


def _has(element: Element, dimension: str) -> bool:
    return any(component.dimension == dimension for component in element.components)


def _ranges(restrictions: Restrictions) -> _Ranges:
    """Return lower and negated upper bounds: restrictions contain others if none of these numbers is greater."""
    bounds: tuple[Bounds, ...] = (
        restrictions.days,
        restrictions.energy_wh,
        restrictions.duration_s,
        restrictions.power_w,
        restrictions.current_a,
    )
    return tuple(float(value) for low, high in bounds for value in (low or 0, -inf if high is None else -high))


def _minutes_of_week(restrictions: Restrictions) -> int:
    """Return a bit for each minute of the week in which the restrictions may hold."""
    start = restrictions.from_s // 60
    end = restrictions.until_s // 60
    day = (1 << end) - (1 << start) if start <= end else (1 << _DAY_MIN) - (1 << start) + (1 << end) - 1
    weekdays = set(restrictions.weekdays or range(7))
    if restrictions.days.low is not None and restrictions.days.high is not None:
        weekdays &= {weekday_of(date) for date in range(int(restrictions.days.low), int(restrictions.days.high))[:7]}
    return sum(day << weekday * _DAY_MIN for weekday in weekdays)
