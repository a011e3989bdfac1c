"""Reads CSV and TSV files as saved by programs, spreadsheets and people."""

import csv
import gzip
import io
import os
import re
import unicodedata
import zlib
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import lru_cache
from itertools import islice
from typing import NamedTuple, NoReturn, Self

from nodes.util.documents.opened_files import open_file
from nodes.util.documents.problems import WHOLE_DOCUMENT, DocumentError, Problem, one_line
from nodes.util.documents.table_cells import (
    DateOrder,
    DateOrderUnknownError,
    DecimalMark,
    TimeZoneUnknownError,
    cell_text,
    date_order,
    decimal_mark,
    is_value,
    moment,
    number,
    time_zone,
)
from nodes.util.documents.text import open_text

__all__ = [
    "TABLE_BYTES_MAX",
    "DateOrder",
    "DateOrderUnknownError",
    "DecimalMark",
    "Row",
    "Table",
    "TimeZoneUnknownError",
    "column_name",
    "date_order",
    "decimal_mark",
    "moment",
    "number",
    "parse_table",
    "read_content",
    "read_table",
    "simplified",
    "time_zone",
]

TABLE_BYTES_MAX = 512 * 1024 * 1024  # unpacked; two million sessions with every column of an export
_BLOCK_BYTES = 1024 * 1024  # a read allocates all that it asks for, however small the file is
_SEPARATORS = ",;\t|"
_SAMPLE_CHARS = 100_000  # enough for title rows, the header and some hundred rows
_ROWS_COMPARED = 1_000
_NAME_CHARS_MAX = 60
_COMMENT_LINES_MAX = 3
"""Number of first lines that may be a comment in JSON, as in Renewables.ninja's files. JSON's quotes are invalid CSV."""
_NOT_TEXT = {
    b"PK\x03\x04": "an Excel workbook or a ZIP archive; save the sheet as CSV",
    b"\xd0\xcf\x11\xe0": "an old Excel workbook; save the sheet as CSV",
    b"%PDF": "a PDF",
    b"PAR1": "a Parquet file; save it as CSV",
}


class Row(NamedTuple):
    """A row: the first line, from 1, and as many trimmed cells as the header has."""

    line: int
    cells: list[str]


_FindHeader = Callable[[list[Row]], Row | None]


@dataclass(frozen=True, slots=True)
class Table:
    """A table with a header. The rows are read from memory again for each loop over ``rows()``."""

    path: str
    header: list[str]
    header_line: int
    separator: str
    encoding: str
    _content: bytes
    warnings: tuple[str, ...] = field(default=(), kw_only=True)
    """Warnings about parts of the file that aren't in the table, such as other sheets."""
    titles: tuple[list[str], ...] = field(default=(), kw_only=True, compare=False)
    """The cells of the rows above the header."""
    broken: dict[int, Problem] | None = field(default=None, kw_only=True, compare=False)
    """The problems of skipped rows of invalid CSV, by line. None unless ``without_broken_rows`` made the table."""

    def without_broken_rows(self) -> Self:
        """Return a table whose ``rows()`` skips invalid CSV, and collects the problems in ``broken``, by line."""
        return replace(self, broken={})

    def rows(self) -> Iterator[Row]:
        """Yield the rows below the header, except empty rows and repeated headers or titles.

        Raises ``DocumentError``.
        """
        width = len(self.header)
        for line, cells in _parse(self.path, self._text(), self.separator, self.broken):
            if line <= self.header_line or cells == self.header or cells in self.titles or not any(cells):
                continue
            if len(cells) > width and any(cells[width:]):
                message = f"the row has {len(cells)} cells, the header {width}; a cell with {self.separator!r} in it needs quotes"
                if self.broken is None:
                    raise self.error(line, None, message)
                self.broken[line] = self.problem(line, None, message)
                continue
            yield Row(line, cells[:width] + [""] * (width - len(cells)))

    def column(self, index: int) -> Iterator[str]:
        """Yield the non-empty cells of a column."""
        return (row.cells[index] for row in self.rows() if row.cells[index])

    def find(self, *names: str) -> int | None:
        """Return the index of the column with the first of ``names`` that occurs, or None.

        Case, accents, spaces and punctuation don't matter. Raises ``DocumentError`` if two columns have the name.
        """
        header = [simplified(cell) for cell in self.header]
        for name in map(simplified, names):
            if name in header:
                index = header.index(name)
                if name in header[index + 1 :]:
                    raise self.error(self.header_line, header.index(name, index + 1), "two columns have this name")
                return index
        return None

    def decimal_mark(self, index: int) -> DecimalMark | None:
        """Return the decimal mark of a column, or else the mark on which the table's other columns agree.

        Returns None if no cell reveals the mark.
        """
        own = decimal_mark(self.column(index))
        if own is not None:
            return own
        cells = (cell for row in islice(self.rows(), _ROWS_COMPARED) for cell in row.cells)
        marks = {mark for cell in cells if (mark := decimal_mark([cell]))}
        if len(marks) != 1 or marks == {self.separator}:  # between commas, 1,2 is a list
            return None
        return marks.pop()

    def place(self, line: int) -> str:
        """Return a row's place as named in warnings: ``line 3``."""
        return f"line {line}"

    def problem(self, line: int, column: int | str | None, message: str) -> Problem:
        """Return a problem located at a cell. ``column`` is an index, or the name of a missing column."""
        if isinstance(column, int):
            name = "".join(self.header[column : column + 1]) or f"column {column + 1}"
            return Problem(self.path, max(1, line), column + 1, column_name(name), one_line(message))
        return Problem(self.path, max(1, line), 1, column_name(column or WHOLE_DOCUMENT), one_line(message))

    def error(self, line: int, column: int | str | None, message: str) -> DocumentError:
        """Return an error with a single problem at a cell."""
        return DocumentError([self.problem(line, column, message)])

    def _text(self) -> io.TextIOWrapper:
        return io.TextIOWrapper(io.BytesIO(self._content), encoding=self.encoding, newline="")


def column_name(name: str) -> str:
    """Return a column's name for a message: as written, but on one line, printable and short."""
    text = "".join(char if char.isprintable() else "?" for char in one_line(name))
    return text if len(text) <= _NAME_CHARS_MAX else f"{text[:_NAME_CHARS_MAX]}…"


@lru_cache(maxsize=1024)  # each name in a header is compared with hundreds of known names
def simplified(name: str) -> str:
    """Return a column's name without case, accents, spaces and punctuation."""
    return re.sub(r"[\W_]+", "", unicodedata.normalize("NFKD", name).casefold())


def read_table(path: str | os.PathLike[str]) -> Table:
    """Read a CSV or TSV file, plain or gzip, of at most 512 MB unpacked.

    Encoded in UTF-8 or UTF-16, separated by commas, semicolons, tabs or bars. Rows above the header, such as a
    title, are skipped. Raises ``DocumentError`` for any problem, such as a missing file.
    """
    name = os.fspath(path)
    return parse_table(read_content(name), name)


def parse_table(content: bytes, name: str, find_header: _FindHeader = lambda _: None) -> Table:
    """Parse a file's unpacked content as ``read_table`` does. ``name`` is the file's name for messages.

    ``find_header`` may choose the header among the first rows.
    """
    for beginning, what in _NOT_TEXT.items():
        if content.startswith(beginning):
            _fail(name, f"expected a table as CSV, found {what}")
    if content[:500].lstrip().lower().startswith((b"<!doctype", b"<html", b"<?xml")):
        _fail(name, "expected a table as CSV, found a page in HTML or XML")
    text = open_text(content, name)
    sample = text.read(_SAMPLE_CHARS)
    separator, header_line, header, titles = _layout(name, sample, find_header)
    return Table(name, header, header_line, separator, text.encoding, content, titles=titles)


def read_content(name: str, max_bytes: int | None = None) -> bytes:
    """Return the bytes of a file, unpacked if gzip; by default at most 512 MB. Raises ``DocumentError``."""
    max_bytes = max_bytes or TABLE_BYTES_MAX
    content = io.BytesIO()
    try:
        with open_file(name) as file:
            packed = file.read(2) == b"\x1f\x8b"
            file.seek(0)
            source = gzip.GzipFile(fileobj=file) if packed else file
            while content.tell() <= max_bytes and (block := source.read(_BLOCK_BYTES)):
                content.write(block)
    except (OSError, EOFError, zlib.error) as error:
        reason = (error.strerror if isinstance(error, OSError) else None) or error
        _fail(name, f"cannot be read: {reason}")
    except ValueError as error:  # NUL in the name
        _fail(ascii(name), f"cannot be read: {error}")
    if content.tell() > max_bytes:
        _fail(name, f"expected at most {max_bytes // 1024**2} MB")
    return content.getvalue()


def _layout(name: str, sample: str, find_header: _FindHeader) -> tuple[str, int, list[str], tuple[list[str], ...]]:
    """Return the separator, the line and cells of the header, and the rows above the header.

    The best separator splits the header and most rows below into the same number of cells, the more the better.
    """
    if sample.lower().startswith("sep=") and sample[4:5] in _SEPARATORS:  # Excel's own line for that
        separators = sample[4:5]
        skipped = 1
    else:
        separators = _SEPARATORS
        skipped = 0
    best: tuple[int, str, int, list[str], tuple[list[str], ...]] = (0, "", 0, [], ())
    for separator in separators:
        rows: list[Row] = []
        with suppress(DocumentError):  # the sample ends within quotes, or this isn't the separator
            rows.extend(row for row in _parse(name, io.StringIO(sample, newline=""), separator) if row.line > skipped)
        header = find_header(rows) or _header(rows)
        if header is not None:
            same = sum(_fits(row, len(header.cells)) for row in rows if row.line >= header.line)
            # A header of numbers, which the file doesn't have, takes the line of the last title.
            titles = tuple(row.cells for row in rows if row.line <= header.line and row != header)
            best = max(best, (same * (len(header.cells) - 1), separator, header.line, header.cells, titles))
    if not best[0]:
        _fail(
            name,
            "expected a table: a header with the columns' names, and rows separated by comma, semicolon, tab or bar",
        )
    return best[1:]


def _fits(row: Row, width: int) -> bool:
    """Whether a row has ``width`` cells. Further empty cells don't count."""
    return len(row.cells) >= width and not any(row.cells[width:])


def _header(rows: list[Row]) -> Row | None:
    """Return the first row that is as long as most, is more than half filled, and holds no numbers or dates."""
    lengths = Counter(len(row.cells) for row in rows if len(row.cells) > 1)
    usual = lengths.most_common(1)[0][0] if lengths else 0
    for row in rows:
        filled = [cell for cell in row.cells if cell]
        if len(row.cells) >= usual < 2 * len(filled) and len(filled) > 1 and not any(map(is_value, filled)):
            return row
    return None


def _parse(name: str, text: Iterable[str], separator: str, broken: dict[int, Problem] | None = None) -> Iterator[Row]:
    """Yield all rows, including empty rows.

    A broken row raises ``DocumentError`` with the row's first line. If ``broken`` is given, the problem is added there
    instead, and parsing goes on in the next line.
    """
    lines = iter(text)
    of_row: list[str] = []
    again: list[str] = []  # what an open quotation mark has taken into a broken row, the last line first

    def next_line() -> str:
        of_row.append(again.pop() if again else next(lines, ""))
        is_comment = line <= _COMMENT_LINES_MAX and of_row[0].startswith('# {"')
        return "\n" if is_comment else of_row[-1]

    line = 1
    while True:
        try:
            for cells in csv.reader(iter(next_line, ""), delimiter=separator, skipinitialspace=True, strict=True):
                yield Row(line, list(map(cell_text, cells)))
                line += len(of_row)
                of_row.clear()
        except csv.Error as error:
            message = f"no CSV: {error}; mostly a quotation mark isn't closed"
            if broken is None:
                _fail(name, message, line)
            broken[line] = Problem(name, line, 1, WHOLE_DOCUMENT, message)
            again += reversed(of_row[1:])
            of_row.clear()
            line += 1
        else:
            return


def _fail(name: str, message: str, line: int = 1) -> NoReturn:
    raise DocumentError.of(name, line, 1, (), message)
