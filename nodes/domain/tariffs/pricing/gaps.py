"""Finds when a tariff gives energy away because none of its elements applies."""

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from fractions import Fraction
from functools import partial
from itertools import islice, product

from nodes.domain.tariffs.pricing.calendar import day_text, time_text
from nodes.domain.tariffs.pricing.numbers import decimal_text
from nodes.domain.tariffs.pricing.tariff import DAY_S, WEEKDAYS, Bounds, Number, Restrictions, Tariff
from nodes.domain.tariffs.pricing.tariff_input import BOUNDS

_UNITS = {"energy_wh": "kWh", "duration_s": "s after plugging in", "power_w": "kW", "current_a": "A"}
_ABOVE_RATING = Fraction(105, 100)
"""The highest power that a meter may show, as a multiple of the point's rated power."""
_VOLTS = 230
_STEPS_MAX = 5_000
"""Maximum number of combinations tried per quantity.

Bounds the time for a tariff whose many elements all differ in several restrictions. The alert for unpriced energy finds
the gaps that are missed.
"""
_Axis = Iterator[tuple[int, str]]
"""The ranges of one quantity: a bit for each element that allows the range, and the words for its beginning."""


def gap(tariff: Tariff, now_ms: int, max_power_w: int | None = None) -> str | None:
    """Return a warning about the first situation, from now on, in which the tariff has no price for energy.

    If the tariff has no price for energy at all, the price for time is checked instead. A price of 0 is no gap. Powers
    and currents that a point with ``max_power_w`` can't reach are left out.
    """
    for dimension in ("ENERGY", "TIME"):
        of_charges = (element for element in tariff.elements if element.restrictions.reservation is None)
        if priced := [when for parts, when in of_charges if any(part.dimension == dimension for part in parts)]:
            break
    else:
        return None
    # Quantity by quantity, keep each different set of elements that can still apply, with one situation in which it does.
    everyone = (1 << len(priced)) - 1
    situations: dict[int, tuple[str, ...]] = {everyone: ()}
    for axis in map(dict, _axes(priced, now_ms // 1000 // DAY_S, max_power_w)):
        pairs = product(situations.items(), axis.items())
        situations = {}
        for (elements, words), (allowed, word) in islice(pairs, _STEPS_MAX):
            situations.setdefault(elements & allowed, words if elements & allowed == elements else (*words, word))
        if 0 in situations:
            advice = "Give it a price, or 0 if that is meant"
            return f"{dimension.lower()} has no price, and is free, {' and '.join(situations[0])}. {advice}"
    return None


def _axes(priced: Sequence[Restrictions], today: int, max_power_w: int | None) -> Iterator[_Axis]:
    yield _axis([[restrictions.days] for restrictions in priced], today, None, lambda day: f"from {day_text(int(day))}")
    weekdays = [[Bounds(day, day + 1) for day in restrictions.weekdays or range(7)] for restrictions in priced]
    yield _axis(weekdays, 0, 6, lambda day: f"on {WEEKDAYS[int(day)].title()}s")
    # Hours that wrap past midnight are the whole day without the time between their bounds.
    hours = [
        [Bounds(restrictions.from_s, restrictions.until_s), *[Bounds()] * (restrictions.from_s > restrictions.until_s)]
        for restrictions in priced
    ]
    yield _axis(hours, 0, DAY_S - 1, lambda at_s: f"from {time_text(int(at_s))}")
    most_w = max_power_w and max_power_w * _ABOVE_RATING
    for name, (_, size) in BOUNDS.items():
        most = {"power_w": most_w, "current_a": most_w and most_w / _VOLTS}.get(name)
        yield _axis(
            [[getattr(restrictions, name)] for restrictions in priced], 0, most, partial(_from, size, _UNITS[name])
        )


def _from(size: int, unit: str, value: Number) -> str:
    return f"from {decimal_text(Fraction(value, size))} {unit}"


def _axis(ranges: list[list[Bounds]], least: Number, most: Number | None, words: Callable[[Number], str]) -> _Axis:
    """Sweep over the bounds of the elements' ranges: each bound switches its element on or off."""
    switches: dict[Number, int] = defaultdict(int, {least: 0})
    for index, of_element in enumerate(ranges):
        for low, high in of_element:
            for bound in (low or 0,) if high is None else (low or 0, high):
                switches[max(least, bound)] ^= 1 << index
    elements = 0
    seen = set()
    for bound in sorted(switch for switch in switches if most is None or switch <= most):
        elements ^= switches[bound]
        if elements not in seen:
            seen.add(elements)
            yield elements, words(bound)
