"""Rewrites rows that are laid out for people: units behind the numbers, and a date only at the top of each day."""

import re

from nodes.documents.tables import Row
from nodes.series.columns import MISSING
from nodes.series.times import CLOCK

_WITH_UNIT = re.compile(r"-?[\d.,]+\s?(?P<unit>[kKM]?W[hH]?)")
_DATE = re.compile(r"\d{1,4}([-/.])\d\d?\1\d{2,4}")


def split_units(rows: list[Row]) -> tuple[Row | None, list[Row]]:
    """Return a row with the units of cells such as ``0.18 kWh``, if there are any, and the rows without the units.

    A cell with another unit than the column's first remains a text, and becomes an error if the column is read.
    """
    units = [_unit_of(rows, at) for at in range(len(rows[0].cells))]
    if not any(units):
        return None, rows
    bare = [Row(row.line, list(map(_without_unit, row.cells, units))) for row in rows]
    return Row(rows[0].line, units), bare


def _unit_of(rows: list[Row], column: int) -> str:
    first = next((row.cells[column] for row in rows if row.cells[column] not in MISSING), "")
    amount = _WITH_UNIT.fullmatch(first)
    if amount is None or all(row.cells[column] == first for row in rows):  # such as a plant's size
        return ""
    return amount["unit"]


def _without_unit(cell: str, unit: str) -> str:
    amount = _WITH_UNIT.fullmatch(cell)
    return cell.removesuffix(unit).rstrip() if amount and amount["unit"] == unit else cell


def with_dates(rows: list[Row]) -> list[Row]:
    """Put the date before each time of day, if each day begins with a row that has only its date."""
    if len(rows) < 2 or not _is_heading(rows[0]) or not CLOCK.fullmatch(rows[1].cells[0]):
        return rows
    dated = []
    date = ""
    for row in rows:
        first, *others = row.cells
        if _is_heading(row):
            date = first
        else:
            time = f"{date} {first}" if CLOCK.fullmatch(first) else first
            dated.append(Row(row.line, [time, *others]))
    return dated


def _is_heading(row: Row) -> bool:
    return _DATE.fullmatch(row.cells[0]) is not None and not any(row.cells[1:])
