"""Brings a table into the shape of a series: a header, and a row for each interval."""

import re
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import groupby, islice

from nodes.features.series_files.columns import indices_of
from nodes.features.series_files.series_file import SeriesFile
from nodes.features.series_files.times import CLOCK, CLOCKS, TIME
from nodes.features.series_files.units import stated_unit
from nodes.util.documents.table_cells import is_value
from nodes.util.documents.tables import Row, Table

_DATE_AS_NUMBER = re.compile(r"20\d\d[01]\d[0-3]\d")
_UNIX_TIME = re.compile(r"1\d{9}(\d{3})?")
_MIDNIGHT = re.compile(r"[ T]+(00?:00(:00)?|12:00(:00)? ?AM)$")
_DAY_MINUTES = 1_440
_INTERVALS_PER_DAY = (24, 48, 96, 144, 288)
_FIRST_ROWS = 20


def is_time(cell: str) -> bool:
    """Whether a cell begins with a date or a time of day, or is a Unix time."""
    return _is_date(cell) or bool(_UNIX_TIME.fullmatch(cell))


def _is_date(cell: str) -> bool:
    """Whether a cell may be a day. A meter's number of ten digits would pass as a Unix time."""
    return bool(TIME.match(cell) or _DATE_AS_NUMBER.fullmatch(cell))


def numbered_header(rows: list[Row]) -> Row | None:
    """Return a header for a table without a header: the columns' numbers, above the first row with a time."""
    timed = [row for row in rows if len(row.cells) > 1 and any(map(is_time, row.cells))]
    if not timed or 3 * len(timed) < sum(any(row.cells) for row in rows):
        return None
    width, _ = Counter(len(row.cells) for row in timed).most_common(1)[0]
    first = next(row for row in timed if len(row.cells) == width)
    return Row(first.line - 1, [str(number) for number in range(1, width + 1)])


@dataclass(frozen=True, slots=True)
class ReshapedTable(Table):
    """Presents the rows of another table in the shape of a series. Each row keeps its line number."""

    source: Table = field(kw_only=True)
    reshape: Callable[[Table], Iterator[Row]] = field(kw_only=True)

    @classmethod
    def of(cls, source: Table, header: list[str], reshape: Callable[[Table], Iterator[Row]]) -> Table:
        """Return a table with another header, whose rows ``reshape`` makes from the source."""
        place = source.header_line, source.separator, source.encoding
        return cls(source.path, header, *place, b"", titles=source.titles, source=source, reshape=reshape)

    def rows(self) -> Iterator[Row]:
        """Yield the reshaped rows."""
        return self.reshape(replace(self.source, broken=self.broken))


def _intervals(date_column: int, columns: range, days: Table) -> Iterator[Row]:
    """Yield a row for each interval of each day, with the date, the start, the value and a label.

    The label distinguishes days with the same date. The label is the text of the day's other cells, or else of the
    last row without a date, which begins a section.
    """
    starts = range(0, _DAY_MINUTES, _DAY_MINUTES // len(columns))
    clocks = [f"{minute // 60:02}:{minute % 60:02}" for minute in starts]
    section = ""
    for line, cells in replace(days, header_line=0, titles=()).without_broken_rows().rows():
        date = cells[date_column]
        if not is_time(date):
            section = _text_of(cells) if sum(not is_value(cell) for cell in cells if cell) > 2 else section
            continue
        label = _text_of([cell for cell in cells[: columns.start] if cell != date and not is_value(cell)])
        day = f"{date[:4]}-{date[4:6]}-{date[6:]}" if date.isdecimal() else _MIDNIGHT.sub("", date)
        for clock, at in zip(clocks, columns, strict=True):
            yield Row(line, [day, clock, cells[at], label or section])


def _with_headings(sections: Table) -> Iterator[Row]:
    """Yield the rows below headings such as "Phase A", each with its heading as a further cell."""
    heading = ""
    for row in sections.rows():
        if _is_heading(row):
            heading = row.cells[0]
        else:
            yield Row(row.line, [*row.cells, heading])


def _is_heading(row: Row) -> bool:
    return row.cells[0][:1].isalpha() and not is_time(row.cells[0]) and not any(row.cells[1:])


def with_section_column(table: Table) -> Table:
    """Add the column ``section`` to a table that has a heading right below its header."""
    first = next(table.without_broken_rows().rows(), None)
    if first is None or not table.separator or not _is_heading(first):
        return table
    return ReshapedTable.of(table, [*table.header, "section"], _with_headings)


def _text_of(cells: list[str]) -> str:
    return " ".join(filter(None, cells))


def with_row_per_interval(table: Table, file: SeriesFile) -> Table:
    """Convert a table with a row per day to a row per interval.

    Other tables are returned unchanged. Raises ``DocumentError``.
    """
    rows = list(islice(table.without_broken_rows().rows(), _FIRST_ROWS))
    if file.day_columns is None:
        columns = _interval_columns(table, rows)
    else:
        first, last = indices_of(table, file.day_columns)
        columns = range(first, last + 1)
        if len(columns) < min(_INTERVALS_PER_DAY) or _DAY_MINUTES % len(columns):
            message = (
                f"day_columns: expected columns for equal intervals of a day, such as 24 or 96, found {len(columns)}"
            )
            raise table.error(table.header_line, first, message)
    date_column = next((at for row in rows for at in range(columns.start) if _is_date(row.cells[at])), None)
    if date_column is None:
        if file.day_columns is not None:
            raise table.error(table.header_line, None, "day_columns: expected a column with the date before these")
        return table
    unit, doubt = stated_unit([table.header[columns[0]]], is_price=False)
    return replace(
        ReshapedTable.of(table, ["date", "start", "value", "label"], partial(_intervals, date_column, columns)),
        warnings=(*table.warnings, f"each row is read as a day of {len(columns)} intervals"),
        titles=table.titles if unit is None or doubt else (*table.titles, [unit.text]),
    )


def likely_day_columns(table: Table) -> list[int] | None:
    """Return a guess of ``day_columns``: columns for a whole day whose names differ only in numbers, such as ``kWh_1``."""
    stems = [re.sub(r"\d+", "", name) for name in table.header]
    runs = (list(run) for _, run in groupby(range(len(stems)), stems.__getitem__))
    longest = max(runs, key=len, default=[])
    for intervals in _INTERVALS_PER_DAY:
        if len(longest) in (intervals, intervals * 25 // 24):  # some tables have room for the longest day of the year
            return [longest[0] + 1, longest[0] + intervals]
    return None


def _first_clock(row: Row) -> str:
    clock = CLOCK.search(" ".join(row.cells[:3]))
    return "" if clock is None else clock[0]


def _interval_columns(table: Table, rows: list[Row]) -> range:
    """Return the columns of a day's intervals: a run of names that are times of day, or of numbered columns with numbers."""
    if not rows or len({_first_clock(row) for row in rows}) > 1:  # rows with different times of day are no days
        return range(0)

    def is_interval(at: int) -> bool:
        name = table.header[at]
        cell = rows[0].cells[at]
        return bool(CLOCKS.fullmatch(name)) or (name.isdecimal() and is_value(cell) and not is_time(cell))

    runs = (list(run) for is_so, run in groupby(range(len(table.header)), is_interval) if is_so)
    longest = max(runs, key=len, default=[])
    return range(longest[0], longest[-1] + 1) if len(longest) in _INTERVALS_PER_DAY else range(0)
