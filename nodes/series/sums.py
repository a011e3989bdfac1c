"""Finds the columns that are parts of a single quantity, such as a meter's two rates or three phases."""

import re
from collections.abc import Callable, Sequence
from math import fsum, isclose

from nodes.documents.tables import Table
from nodes.series.layouts import PART_WORDS
from nodes.series.units import words_of

NumbersOf = Callable[[int], list[float]]
"""Returns the numbers in a column."""
_OBIS_QUANTITY = re.compile(r"\b[1-4]\.\d+\.(?=\d)")
"""Matches ``1.8.`` of a meter's code ``1.8.2``, whose last number is the rate."""
_SOLAR_FLOW = re.compile("(pv|solar) to ", re.IGNORECASE)
"""Matches the beginning of a name for one of a plant's flows, such as "PV to battery"."""
_INVERTER_NUMBER = re.compile(r"(?<=inv)\d+|(?<=inverter)\d+|(?<=wr)\d+", re.IGNORECASE)
_TOTAL_TOLERANCE = 0.02


def parts_with(value: int, table: Table, columns: Sequence[int]) -> list[int]:
    """Return the columns that are named like ``value`` but for a rate or a phase, in the file's order and with ``value``."""
    stem = _stem(table.header[value])
    if not stem:
        return [value]
    # Columns with the very same name are rather two tables side by side.
    named_once = (at for at in columns if table.header.count(table.header[at]) == 1)
    return sorted({value, *(at for at in named_once if _stem(table.header[at]) == stem)})


def namesakes(value: int, table: Table) -> list[int]:
    """Return the columns with the same name as ``value``, unless the header is that of two tables side by side."""
    if table.header.count(table.header[0]) > 1:
        return [value]
    return [at for at, name in enumerate(table.header) if name == table.header[value]]


def _stem(name: str) -> list[str]:
    if flow := _SOLAR_FLOW.match(name):
        return [flow[0]]
    name = _INVERTER_NUMBER.sub("", name)
    words = [word for word in words_of(_OBIS_QUANTITY.sub("", name)) if word not in PART_WORDS and not word.isdecimal()]
    return [*_OBIS_QUANTITY.findall(name), *words]


def without_double_counting(parts: list[int], numbers_of: NumbersOf) -> list[int]:
    """Return only the total column if one of three or more columns is the total of the others.

    Otherwise return all ``parts``.
    """
    totals = {at: fsum(numbers_of(at)) for at in parts}
    half = fsum(totals.values()) / 2
    whole = [at for at, total in totals.items() if isclose(total, half, rel_tol=_TOTAL_TOLERANCE)]
    return whole if len(parts) > 2 and len(whole) == 1 else parts
