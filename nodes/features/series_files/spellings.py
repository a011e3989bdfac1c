"""Rewrites rows that are laid out for people: units behind numbers, odd times, and dates only at the top of a day."""

import re
from collections.abc import Iterable, Sequence
from itertools import accumulate

from nodes.features.series_files.columns import MISSING
from nodes.features.series_files.times import CLOCK
from nodes.util.documents.tables import Row

_WITH_UNIT = re.compile(r"-?[\d.,]+\s?(?P<unit>[kKM]?W[hH]?)")
_DATE = re.compile(r"\d{1,4}([-/.])\d\d?\1\d{2,4}|\d\d?\.? [^\W\d]{3,9} \d{4}")
_SPELLINGS = (
    (r"(?:=\"|')(.*?)[\"']?", r"\1"),  # keeps a spreadsheet from converting the text
    (r"[^\W\d]{2,12}\.?,? (\d{1,4}[-/.]\d\d?[-/.]\d{2,4})", r"\1"),  # a weekday before a date
    (r"1899-12-3[01] (.+)", r"\1"),  # a spreadsheet's time of day
    (r"(.*:\d\d) Uhr", r"\1"),
    (r"([\d:]{4,8}) ?(?:~|to|bis) ?([\d:]{4,8})", r"\1-\2"),
    (r"(.*:\d\d)[-/]([\d./-]{8,10}[ T]\d.*)", r"\1 - \2"),  # a start and an end, each with a date
    (r"(\d\d?)h(\d\d)", r"\1:\2"),
    (r"([\d./-]{8,10})[ T]00?:00(?::00)?", r"\1"),  # a date, whose time of day is in another column
)
"""Patterns of whole cells, each with its usual spelling."""
_HOUR_RANGE = (r"([012]?\d) ?- ?[012]?\d ?h?", r"\1:00")
_CLOCK_RANGE = (r"(.+ \d\d?:\d\d)-(\d\d?:\d\d)", r"\1 - \2")
_HOURS = 24
_OFFSETS_MAX = 2


def with_usual_spellings(rows: list[Row]) -> list[Row]:
    """Respell the columns of times whose cells all have one unusual spelling."""
    columns = [_respelled(cells) for cells in zip(*(row.cells for row in rows), strict=True)]
    return [Row(row.line, cells) for row, *cells in zip(rows, *columns, strict=True)]


def _respelled(cells: Sequence[str]) -> Sequence[str]:
    spellings = list(_SPELLINGS)
    if len(set(cells)) == _HOURS:
        spellings.append(_HOUR_RANGE)
    # The end of "00:30-01:00" looks like an offset from UTC, but an offset changes only with summer time.
    if len({cell.rpartition("-")[2] for cell in cells[:_HOURS]}) > _OFFSETS_MAX:
        spellings.append(_CLOCK_RANGE)
    for pattern, usual in spellings:
        whole = re.compile(f"^{pattern}$")
        if all(map(whole.match, filter(None, cells))):
            cells = [whole.sub(usual, cell) for cell in cells]
    if 2 * cells.count("") > len(cells) and all(map(_DATE.fullmatch, filter(None, cells))):
        # Only the first row of each day has the date.
        dates: Iterable[str] = accumulate(cells, lambda above, cell: cell or above)
        return list(dates)
    return cells


def split_units(rows: list[Row]) -> tuple[Row | None, list[Row]]:
    """Return a row with the units of cells such as ``0.18 kWh``, if there are any, and the rows without the units.

    A cell with another unit than the column's first remains a text, and becomes an error if the column is read.
    """
    units = [_unit_of(rows, at) for at in range(len(rows[0].cells))]
    if not any(units):
        return None, rows
    bare = [Row(row.line, list(map(_without_unit, row.cells, units, strict=False))) for row in rows]
    return Row(rows[0].line, units), bare


def _unit_of(rows: list[Row], column: int) -> str:
    first = next((row.cells[column] for row in rows if row.cells[column] not in MISSING), "")
    amount = _WITH_UNIT.fullmatch(first)
    return "" if amount is None else amount["unit"]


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
