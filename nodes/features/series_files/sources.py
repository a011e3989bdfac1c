"""Reads the file of a series as a table.

CSV files and workbooks are tables already. JSON and the known ``formats`` are converted to a row for each value.
"""

import re
from collections.abc import Callable
from dataclasses import replace
from itertools import groupby, islice
from typing import Any

from nodes.features.series_files import json_rows
from nodes.features.series_files.formats import rows_in_format
from nodes.features.series_files.layouts import Layout
from nodes.features.series_files.series_file import SeriesFile
from nodes.features.series_files.shapes import numbered_header, with_row_per_interval, with_section_column
from nodes.features.series_files.times import CLOCK, CLOCKS, TIME
from nodes.util.documents.parsing import fail
from nodes.util.documents.problems import DocumentError, Path
from nodes.util.documents.table_cells import is_total, is_value
from nodes.util.documents.table_json import JsonTable, is_json, parse_json
from nodes.util.documents.tables import Row, Table, parse_table, read_content
from nodes.util.documents.validation import value_at
from nodes.util.documents.workbooks import is_workbook, parse_workbook, tables_in

_Object = dict[str, Any]
_FindHeader = Callable[[list[Row]], Row | None]
_FOR_ALL_ROWS = ("unit", "currency")
_BYTES_MAX = 32 * 1024 * 1024
"""Maximum unpacked size of a file of prices, load or solar power. Reading takes up to 37 times the size in memory."""
_ROWS_MAX = 600_000
"""Maximum number of rows: a year in minutes, or 17 years in quarters of an hour.

Each row takes about 1 kB of memory.
"""
_FIRST_ROWS = 2_000
_HOURS = 24
_NUMBERED_HOURS = " ".join(map(str, range(1, _HOURS)))
_CLOCKS_IN_TITLES_MAX = 3
"""Number of different times of day that a sheet of days or months may have, such as the time of the export."""
_METER_ID_CHARS_MIN = 22
"""Number of characters from which a number counts as a column's name, such as a meter's id. No value is so long."""
_TIME_FORMAT = re.compile(r"\W*($|dd|yy|mm\W|tt\W|hh|[\w/]+ \([-+]\d\d:\d\d\)$)", re.IGNORECASE)
"""Matches the cell that a row of units has in the column of times: nothing, a format such as ``dd.mm.yyyy``, or a zone."""


def table_of(given: SeriesFile) -> Table:
    """Read a file as a table with a row for each interval. Raises ``DocumentError``."""
    table = _parsed(given)
    if given.header_line:
        # A row that equals a title is skipped, so the readings of an earlier table must not be titles.
        table = replace(table, titles=tuple(cells for cells in table.titles if not _is_reading(cells)))
    table = with_row_per_interval(table, given)
    has_chosen_table = given.header_line is not None and "section" not in (given.rows or {})
    return table if has_chosen_table else with_section_column(table)


def parts_of(file: SeriesFile) -> list[dict[str, str]]:
    """Return the key for each of a file's several sheets or lists, unless one is chosen. Raises ``DocumentError``."""
    content = read_content(file.file, _BYTES_MAX)
    parts = []
    if is_workbook(content) and file.sheet is None:
        parts = [{"sheet": sheet.name} for sheet in tables_in(content, file.file)]
    elif is_json(content) and file.records is None:
        _, data = parse_json(content, file.file)
        parts = [{"records": ".".join(map(str, at))} for at, _ in json_rows.lists_in(data, (), lambda _: True)]
    return parts if parts[1:] else []


def _is_reading(cells: list[str]) -> bool:
    return any(map(TIME.match, cells)) and any(is_value(cell) and not TIME.match(cell) for cell in cells)


def _parsed(file: SeriesFile) -> Table:
    path = file.file
    content = read_content(path, _BYTES_MAX)
    if is_workbook(content):
        return _from_workbook(content, file)
    if rows := rows_in_format(content, file, _ROWS_MAX + 1):  # rows_of refuses a longer file
        return _as_table(path, b"", (), rows)
    if is_json(content):
        return _from_json(content, path, file)
    try:
        return parse_table(content, path, _header_finder(file))
    except DocumentError:
        return parse_table(content, path, numbered_header)  # raises the same error if the rows have no times


def _header_finder(file: SeriesFile) -> _FindHeader:
    if file.header_line is None:
        return _header_above_times
    if file.header_line == 0:
        return numbered_header
    return lambda rows: next((row for row in rows if row.line == file.header_line), None)


def rows_of(table: Table, layout: Layout, footer_rows: int = 0) -> list[Row]:
    """Return the rows without totals, a footer, and a market's second auction. Raises ``DocumentError``."""
    readable = table.without_broken_rows() if layout.has_footer else table
    rows = list(islice(readable.rows(), _ROWS_MAX + 1))
    if len(rows) > _ROWS_MAX:
        raise table.error(rows[-1].line, None, f"expected at most {_ROWS_MAX:,} rows")
    rows = rows[: max(0, len(rows) - footer_rows)]
    if layout.has_footer:
        return [row for row in rows if row.cells[0][:1].isdigit()]
    if layout.auction_column and (sequence := table.find(layout.auction_column)) is not None:
        rows = [row for row in rows if not row.cells[sequence].endswith("2")] or rows
    return [row for row in rows if not any(map(is_total, row.cells[:2]))]


def _header_above_times(rows: list[Row]) -> Row | None:
    """Return the row of names above the longest run of rows with a time; None if there is no such run."""

    def has_time(row: Row) -> bool:
        return any(map(TIME.match, row.cells)) and not _names_intervals(row)

    def has_names(row: Row) -> bool:
        has_values = any(is_value(cell) and len(cell) < _METER_ID_CHARS_MIN for cell in row.cells)
        has_unnamed_index = len(row.cells) == 2 and bool(row.cells[1])  # as pandas writes a series
        is_filled = has_unnamed_index or sum(map(bool, row.cells)) > 1
        return _names_intervals(row) or (is_filled and not has_time(row) and not has_values)

    rows = [row for row in rows[:_FIRST_ROWS] if any(row.cells)]
    timed_runs = (list(run) for is_timed, run in groupby(rows, has_time) if is_timed)
    longest = max(timed_runs, key=len, default=[])
    if not longest:
        return next(filter(_names_intervals, rows), None)  # the days may be numbers, such as 20260615
    rows_from_run = rows[rows.index(longest[0]) :]
    if 3 * sum(map(has_time, rows_from_run)) < len(rows_from_run):  # a date in a title
        return None
    above = [row for row in rows if row.line < longest[0].line and has_names(row)]
    if above[1:] and _is_row_of_units(above[-1], longest[0]):
        above.pop()
        while above[1:] and 2 * len(set(above[-1].cells)) < len(above[-1].cells):  # a row of the columns' types
            above.pop()
    return next((row for row in above if row.cells == above[-1].cells), None)  # joined exports repeat their header


def _is_row_of_units(row: Row, reading: Row) -> bool:
    """Whether a row of names has units, and stands below the header. A table may have empty columns to its left."""
    first = next(at for at, cell in enumerate(reading.cells) if cell)
    return _TIME_FORMAT.match("".join(row.cells[first : first + 1])) is not None


def _names_intervals(row: Row) -> bool:
    """Whether a row is the header of a table that has a column for each interval of a day."""
    numbers_hours = _NUMBERED_HOURS in " ".join(row.cells) and not any(map(TIME.match, row.cells))
    return numbers_hours or sum(bool(CLOCKS.fullmatch(cell)) for cell in row.cells) >= _HOURS


def _from_workbook(content: bytes, file: SeriesFile) -> Table:
    def first_rows(sheet: Table) -> list[Row]:
        return list(islice(replace(sheet, header=[], header_line=0).rows(), _FIRST_ROWS))

    def has_series(sheet: Table) -> bool:
        return _header_above_times(first_rows(sheet)) is not None

    def has_hours(sheet: Table) -> bool:
        clocks = {clock[0] for row in first_rows(sheet) for clock in map(CLOCK.search, row.cells) if clock}
        return len(clocks) > _CLOCKS_IN_TITLES_MAX

    table = parse_workbook(content, file.file, file.sheet, has_series, "sheet", prefers=has_hours, needs_header=False)
    rows = first_rows(table)
    header = _header_finder(file)(rows) or Row(table.header_line, table.header)
    titles = tuple(row.cells for row in rows if row.line < header.line)
    return replace(table, header=header.cells, header_line=header.line, titles=titles)


def _as_table(path: str, content: bytes, at: Path, objects: list[_Object]) -> Table:
    header = list(dict.fromkeys(key for row in objects for key in row))
    return JsonTable(path, header, 0, "", "utf-8", content, at, objects)


def _from_json(content: bytes, path: str, file: SeriesFile) -> Table:
    text, data = parse_json(content, path)
    members = data if isinstance(data, dict) else {}
    lists = json_rows.lists_of_rows(data, path, file.records)
    objects = [item for _, items in lists for item in json_rows.unnested(items)]
    has_numbered_cells = objects and "2" in objects[0]  # as the rows of ``[time, value]`` have
    if "columns" in members and has_numbered_cells and file.unit is None:
        fail(path, "its rows are lists, so the names and units in columns aren't read; save the table as CSV")
    if not lists:  # a list for each column
        columns = {key: value for key, value in members.items() if isinstance(value, list)}
        if len(set(map(len, columns.values()))) != 1:
            fail(
                path,
                "expected a list of objects with a time and a value, or two lists of equal length; or export the values as CSV",
            )
        objects = [dict(zip(columns, row, strict=True)) for row in zip(*columns.values(), strict=True)]
    rows_at = lists[0][0] if lists else ()
    parents = (value_at(data, rows_at[:depth]) for depth in range(max(1, len(rows_at))))
    shared = {
        key: parent[key] for parent in parents for key in _FOR_ALL_ROWS if isinstance(parent, dict) and key in parent
    }
    table = _as_table(
        path, text.encode(), rows_at, [shared | json_rows.flattened(item) for item in objects[: _ROWS_MAX + 1]]
    )
    if len({at[:-1] for at, _ in lists}) > 1:  # unlike today and tomorrow, these may be different meters
        table = replace(table, warnings=(f"its {len(lists)} lists are joined; records chooses one",))
    size = re.search(r'"peak_power": *([\d.]+)', text[:10_000])  # of PVGIS
    return table if size is None else replace(table, titles=(["(kWp)", size[1]],))
