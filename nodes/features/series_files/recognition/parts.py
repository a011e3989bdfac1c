"""Finds the columns that are parts of a single quantity, such as a meter's two rates or three phases."""

import re
from collections.abc import Sequence
from math import fsum, isclose

from nodes.features.series_files.layouts import PART_WORDS, SOLAR
from nodes.features.series_files.recognition.draft import Draft
from nodes.features.series_files.units import words_of
from nodes.util.documents.tables import Table

_OBIS_QUANTITY = re.compile(r"\b[1-4]\.\d+\.(?=\d)")
"""Matches ``1.8.`` of a meter's code ``1.8.2``, whose last number is the rate."""
_SOLAR_FLOW = re.compile("(pv|solar) to ", re.IGNORECASE)
"""Matches the beginning of a name for one of a plant's flows, such as "PV to battery"."""
_INVERTER_NUMBER = re.compile(r"(?<=inv)\d+|(?<=inverter)\d+|(?<=wr)\d+", re.IGNORECASE)
_TOTAL_TOLERANCE = 0.02


def add_parts(draft: Draft, value: int) -> int:
    """Propose adding the columns of further rates or phases.

    Returns the main column, to which the others are added.
    """
    given = draft.given
    parts = parts_with(value, draft.table, draft.candidates.numbers)
    if draft.quantity is SOLAR and len(parts) == 1:
        parts = _inverters_with(draft, value)
    if given.plus is not None or draft.layout.value or len(parts) == 1:
        return value
    # Inverter 1 may happen to give as much as inverters 2 and 3, but a total has no such number.
    are_numbered = len({re.sub(r"[1-9]\d*", "1", draft.table.header[at]) for at in parts}) == 1
    are_distinct = draft.table.header.count(draft.table.header[value]) == 1
    first, *others = parts if are_numbered and are_distinct else _without_double_counting(draft, parts)
    if given.column is not None:
        if others:
            names = [draft.name(at) for at in parts if at != value]
            draft.suggest("plus", names, "only one column is read, without the other rates or phases")
        return value
    draft.listed = list(dict.fromkeys(parts + draft.listed))
    draft.fill("column", draft.name(first))
    if others:
        words = draft.candidates.words
        may_include_another = any(words[one] < words[other] for one in parts for other in parts)  # usage, peak usage
        doubt = "its columns seem to be rates or phases, or inverters, which have to be added"
        draft.fill(
            "plus",
            [draft.name(at) for at in others],
            doubt,
            [[]],
            first,
            is_guess=may_include_another and not are_numbered,
        )
    return first


def _inverters_with(draft: Draft, value: int) -> list[int]:
    """Return the columns that have the name and the unit of ``value``, unless two tables stand side by side."""
    header = draft.table.header
    if header.count(header[0]) > 1:
        return [value]
    units = header if draft.unit_row is None else draft.unit_row.cells
    return [at for at, name in enumerate(header) if name == header[value] and units[at] == units[value]]


def parts_with(value: int, table: Table, columns: Sequence[int]) -> list[int]:
    """Return the columns that are named like ``value`` but for a rate or a phase, in the file's order and with ``value``."""
    stem = _stem(table.header[value])
    if not stem:
        return [value]
    # Columns with the very same name are rather two tables side by side.
    named_once = (at for at in columns if table.header.count(table.header[at]) == 1)
    return sorted({value, *(at for at in named_once if _stem(table.header[at]) == stem)})


def _stem(name: str) -> list[str]:
    if flow := _SOLAR_FLOW.match(name):
        return [flow[0]]
    name = _INVERTER_NUMBER.sub("", name)
    words = [word for word in words_of(_OBIS_QUANTITY.sub("", name)) if word not in PART_WORDS and not word.isdecimal()]
    return [*_OBIS_QUANTITY.findall(name), *words]


def _without_double_counting(draft: Draft, parts: list[int]) -> list[int]:
    """Return only the total column if one of three or more columns is the total of the others.

    Otherwise return all ``parts``.
    """
    totals = {at: fsum(draft.all_numbers(at)) for at in parts}
    half = fsum(totals.values()) / 2
    whole = [at for at, total in totals.items() if isclose(total, half, rel_tol=_TOTAL_TOLERANCE)]
    return whole if len(parts) > 2 and len(whole) == 1 else parts
