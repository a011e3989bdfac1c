"""Workbooks of Excel and LibreOffice (.xlsx, .xls, .ods), read by python-calamine. A sheet becomes a table of texts."""

import io
import re
import zipfile
import zlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import date, datetime, time, timedelta
from typing import TYPE_CHECKING, NoReturn

from nodes.util.documents.document import WORKBOOK_BEGINNINGS
from nodes.util.documents.parsing import fail
from nodes.util.documents.problems import Problem, found, suggestion
from nodes.util.documents.table_cells import cell_text, decimal_mark, is_value
from nodes.util.documents.tables import Row, Table
from nodes.util.extras import install_command

if TYPE_CHECKING:
    from python_calamine import CalamineSheet

_UNPACKED_BYTES_MAX = 256 * 1024 * 1024
_CELLS_MAX = 10_000_000  # of a sheet; each takes about 100 bytes of memory
_HEADER_ROWS_MAX = 100
_FILLED_CELL = re.compile(rb'<(?:\w+:)?c [^>]*?\br="([A-Z]{1,3})(\d{1,9})"[^>/]*>')
_DAY_ZERO = datetime(1899, 12, 31)  # noqa: DTZ001 (a spreadsheet's dates have no zone)

_CellRange = tuple[tuple[int, int], tuple[int, int]]
"""The row and column of a range's first cell and of its last cell, counted from 0."""


@dataclass(frozen=True, slots=True)
class _Sheet(Table):
    """A sheet of a workbook. ``Row.line`` is the row's number in the sheet."""

    name: str = ""
    cells: list[list[str]] = field(default_factory=list)
    is_alone: bool = True

    def rows(self) -> Iterator[Row]:
        """Yield the rows below the header, except empty rows and repeated headers."""
        for line, cells in enumerate(self.cells, 1):
            if line > self.header_line and cells != self.header and any(cells):
                yield Row(line, cells)

    def place(self, line: int) -> str:
        """Return a row's place as named in warnings: ``row 3``."""
        return f"row {line}"

    def problem(self, line: int, column: int | str | None, message: str) -> Problem:
        """Return a problem located at a cell, naming the sheet if there are several."""
        problem = Table.problem(self, line, column, message)
        return problem if self.is_alone else replace(problem, file=f"{self.path}[{self.name}]")


def is_workbook(content: bytes) -> bool:
    """Whether a file begins as workbooks do."""
    return content.startswith(WORKBOOK_BEGINNINGS)


def parse_workbook(
    content: bytes,
    name: str,
    sheet: str | None,
    fits: Callable[[Table], bool],
    key: str,
    *,
    prefers: Callable[[Table], bool] = lambda _: True,
    needs_header: bool = True,
) -> Table:
    """Return the table in the named ``sheet``; without a name, in the only visible sheet that ``fits``.

    If no sheet fits, returns the largest table, so that the caller can report the missing columns. ``key`` is the
    setting that names a sheet, for messages. ``prefers`` chooses among several sheets that fit. Without
    ``needs_header``, the columns are numbered if no sheet has names. Raises ``DocumentError``.
    """
    sheets = _tables(content, name, sheet, key)
    tables = [table for table in sheets if table.header_line]
    if not tables and not needs_header:
        tables = sheets
    if not tables:
        fail(name, "expected a sheet with a table: a row with the columns' names, and rows below it")
    if len(tables) == 1:
        return replace(tables[0], is_alone=sheet is None)
    fitting = [table for table in tables if fits(table)]
    fitting = [table for table in fitting if prefers(table)] or fitting
    if len(fitting) > 1:
        fail(name, f"the sheets {_names(fitting)} all have such a table; choose one with {key}")
    taken = fitting[0] if fitting else max(tables, key=lambda table: len(table.cells))
    others = _names([table for table in tables if table is not taken])
    warning = f"the sheet {found(taken.name)} is read, not {others}; {key} chooses another"
    return replace(taken, is_alone=False, warnings=(warning,))


def tables_in(content: bytes, name: str) -> Sequence[_Sheet]:
    """Return the tables of all visible sheets. Raises ``DocumentError``."""
    return [table for table in _tables(content, name, None, "") if table.header_line]


def _names(tables: Sequence[_Sheet]) -> str:
    return ", ".join(found(table.name) for table in tables)


def _tables(content: bytes, name: str, sheet: str | None, key: str) -> list[_Sheet]:
    """Return the table of the named sheet, or else the tables of all visible sheets."""
    try:
        import python_calamine as calamine
    except ImportError:
        fail(name, f"reading Excel workbooks needs python-calamine. Save it as CSV, or run {install_command('excel')}")
    if content.startswith(b"PK"):
        _check_size(content, name)
    try:
        book = calamine.CalamineWorkbook.from_filelike(io.BytesIO(content))
        sheets = [metadata for metadata in book.sheets_metadata if metadata.typ == calamine.SheetTypeEnum.WorkSheet]
        if sheet is None:
            wanted = [metadata.name for metadata in sheets if metadata.visible == calamine.SheetVisibleEnum.Visible]
        elif not (
            wanted := [
                metadata.name for metadata in sheets if metadata.name.strip().casefold() == sheet.strip().casefold()
            ]
        ):
            known = f"{suggestion(sheet, book.sheet_names)}; there are {', '.join(book.sheet_names)}"
            fail(name, f"{key}: there is no sheet {found(sheet)}{known}")
        knows_merged_cells = not _is_ods(content)  # the library can't read the merged cells of an .ods file
        loaded = (book.get_sheet_by_name(sheet_name, load_merged_cells=knows_merged_cells) for sheet_name in wanted)
        tables = (_table(cells, cells.merged_cell_ranges if knows_merged_cells else [], name) for cells in loaded)
        return [table for table in tables if table is not None]
    except calamine.PasswordError:
        fail(name, "the workbook has a password; save it without one, or as CSV")
    except calamine.CalamineError as error:
        _fail_to_read(name, error)


def _is_ods(content: bytes) -> bool:
    """Whether a workbook is an OpenDocument spreadsheet."""
    if not content.startswith(b"PK"):
        return False
    with zipfile.ZipFile(io.BytesIO(content)) as archive:
        return "content.xml" in archive.namelist()


def _check_size(content: bytes, name: str) -> None:
    """Refuse a workbook too large for memory.

    The library reserves a rectangle around all values, and aborts if the allocation fails.
    """
    try:
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            if sum(part.file_size for part in archive.infolist()) > _UNPACKED_BYTES_MAX:
                fail(name, f"expected at most {_UNPACKED_BYTES_MAX // 1024**2} MB unpacked; save the sheet as CSV")
            for part in archive.namelist():
                if part.startswith("xl/worksheets/") and part.endswith(".xml"):
                    _check_cells(*_extent(archive.read(part)), name)
    except (zipfile.BadZipFile, zlib.error, EOFError, ValueError, RuntimeError) as error:  # the last: encrypted
        _fail_to_read(name, error)


def _extent(xml: bytes) -> tuple[int, int]:
    """Return the last row and the last column with a value in a sheet of an .xlsx file, from 1."""
    rows = 0
    columns = set[bytes]()
    for cell in _FILLED_CELL.finditer(xml):
        columns.add(cell[1])
        rows = max(rows, int(cell[2]))
    numbers = (sum((letter - ord("@")) * 26**at for at, letter in enumerate(reversed(column))) for column in columns)
    return rows, max(numbers, default=0)


def _check_cells(rows: int, columns: int, name: str) -> None:
    if rows * columns > _CELLS_MAX:
        size = (
            f"expected at most {_CELLS_MAX:,} cells in a sheet, found values up to row {rows:,} and column {columns:,}"
        )
        fail(name, f"{size}; delete what is outside of the table, or save the sheet as CSV")


def _fail_to_read(name: str, error: Exception) -> NoReturn:
    fail(
        name,
        f"expected an Excel workbook, found a damaged one or another archive ({error}); unpack it, or save it as CSV",
    )


def _table(sheet: CalamineSheet, merged_ranges: Sequence[_CellRange], path: str) -> _Sheet | None:
    """Return the table of a sheet. The header is the fullest of the first rows without numbers or dates.

    A sheet without such a row gets the columns' numbers as its header, in line 0.
    """
    if sheet.end is None:
        return None
    _check_cells(sheet.end[0] + 1, sheet.end[1] + 1, path)
    values = sheet.to_python(skip_empty_area=False)
    for (top, left), (bottom, right) in merged_ranges:
        if left == right < len(values[0]):  # such as a site beside its chargers; a title spans columns
            for row in values[top + 1 : bottom + 1]:
                row[left] = values[top][left]
    cells = [list(row) for row in zip(*map(_texts, zip(*values, strict=True)), strict=True)]
    names = [0 if any(map(is_value, row)) else sum(map(bool, row)) for row in cells[:_HEADER_ROWS_MAX]]
    if max(names, default=0) < 2:
        numbers = [str(number) for number in range(1, sheet.end[1] + 2)]
        return _Sheet(path, numbers, 0, "", "", b"", sheet.name, cells)
    at = names.index(max(names))
    return _Sheet(path, cells[at], at + 1, "", "", b"", sheet.name, cells)


def _texts(column: Sequence[object]) -> list[str]:
    """Return the cells of a column as unambiguous texts. Numbers get the decimal mark of the numbers typed as text."""
    mark = decimal_mark(value.strip() for value in column if isinstance(value, str)) or "."
    has_times = any(isinstance(value, datetime) for value in column)
    return [_text(value, mark, has_times=has_times) for value in column]


def _text(value: object, mark: str, *, has_times: bool) -> str:
    if isinstance(value, float):
        text = f"{value:.15g}"  # the digits that spreadsheets show
        return (f"{text}0" if text[-4:-3] == "." else text).replace(".", mark)  # 1.234 could be thousands, 1.2340 not
    if isinstance(value, time):
        return _clock(datetime.combine(_DAY_ZERO, value) - _DAY_ZERO)
    if isinstance(value, timedelta):
        return _clock(value)
    if not isinstance(value, date):
        return cell_text(str(value))
    moment = value if isinstance(value, datetime) else datetime.combine(value, time())  # midnight comes as a date
    if moment.year == 1900:  # more than 24 hours in a cell that shows the time of day
        return _clock(moment - _DAY_ZERO)
    if moment.microsecond >= 500_000 and moment.year < date.max.year:  # days as floats: 10:59:59.999 is 11:00
        moment += timedelta(seconds=1)
    return moment.isoformat(" ", "seconds") if has_times else value.isoformat()


def _clock(length: timedelta) -> str:
    """Format a duration like ``26:30:00``."""
    minutes, seconds = divmod(round(abs(length).total_seconds()), 60)
    return f"{'-' if length < timedelta(0) else ''}{minutes // 60:02d}:{minutes % 60:02d}:{seconds:02d}"
