"""JSON lists of flat objects, read as tables: a row for each object, a column for each key."""

import json
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import Any

from nodes.util.documents.document import Document, parse_document
from nodes.util.documents.parsing import DEPTH_MAX, fail, json_flaw
from nodes.util.documents.problems import DocumentError, Path, Problem, dotted, one_line
from nodes.util.documents.table_cells import cell_text
from nodes.util.documents.tables import Row, Table, column_name, parse_table, read_content
from nodes.util.documents.text import open_text
from nodes.util.documents.validation import value_at
from nodes.util.documents.workbooks import is_workbook, parse_workbook

_LIST_KEYS = ("_items", "sessions", "data", "items", "results", "result", "cdrs", "transactions")
_KEY_OF_SINGLE = "start_date_time"
"""The key that identifies an OCPI CDR or Session, which servers also send singly, without a list."""
_LOCATED_BYTES = 4 * 1024 * 1024  # finding the positions of all values takes about a second


@dataclass(frozen=True, slots=True)
class JsonTable(Table):
    """A table whose rows are objects in a JSON document. ``Row.line`` is the number of the object, from 1."""

    at: Path = ()
    """The path of the list of objects in the document."""
    objects: list[dict[str, Any]] = field(default_factory=list)
    is_single: bool = False
    """Whether the only object is at ``at``, without a list."""
    nested: tuple[Path, ...] = ()
    """The paths, within an object, of the values of the last columns, which ``with_nested`` adds."""

    def with_nested(self, names: Iterable[str]) -> JsonTable:
        """Return the table with a column for each name such as ``location.evses.0.uid`` that leads to a value in some object."""
        paths = {
            name: tuple(int(key) if key.isdecimal() else key for key in name.split("."))
            for name in names
            if "." in name and name not in self.header
        }
        there = {
            name: path for name, path in paths.items() if any(_cell(value_at(item, path)) for item in self.objects)
        }
        return replace(self, header=[*self.header, *there], nested=(*self.nested, *there.values()))

    def rows(self) -> Iterator[Row]:
        """Yield a row for each object: scalars and lists of texts as text, and all else as empty cells."""
        keys = self.header[: len(self.header) - len(self.nested)]
        for number, item in enumerate(self.objects, 1):
            yield Row(
                number, [_cell(item.get(key)) for key in keys] + [_cell(value_at(item, path)) for path in self.nested]
            )

    def place(self, line: int) -> str:
        """Return an object's place as named in warnings: ``entry 3``."""
        return f"entry {line}"

    def problem(self, line: int, column: int | str | None, message: str) -> Problem:
        """Return a problem with the position of an object's value. The line 0 is the list."""
        name = self.header[column] if isinstance(column, int) else column
        item: Path = (*self.at, line - 1) if line and not self.is_single else self.at
        path = item
        text = dotted(item)
        if name:
            nested = dict(zip(reversed(self.header), reversed(self.nested), strict=False))
            path = (*item, *nested.get(name, (name,)))
            text = f"{text}.{column_name(name)}" if item else column_name(name)
        if len(self._content) <= _LOCATED_BYTES:
            with suppress(DocumentError):  # such as NaN, which isn't JSON
                return replace(_document(self._content, self.path).problem(path, message), path=text)
        return Problem(self.path, 1, 1, text, one_line(message))


def read_records(
    path: str, sheet: str | None = None, fits: Callable[[Table], bool] = bool, sheet_key: str = "sheet"
) -> Table:
    """Read a table from a file. Raises ``DocumentError``.

    The file is CSV, TSV or a JSON list of objects, plain or gzip; or a workbook, whose sheet ``parse_workbook``
    chooses.
    """
    content = read_content(path)
    if is_workbook(content):
        return parse_workbook(content, path, sheet, fits, sheet_key)
    if sheet is not None:
        fail(path, f"{sheet_key}: the file is no workbook, and has no sheets")
    return parse_json_table(content, path, fits) if is_json(content) else parse_table(content, path)


def is_json(content: bytes) -> bool:
    """Whether a file begins as JSON does."""
    return content[:1000].replace(b"\0", b"").lstrip(b"\xef\xbb\xbf\xff\xfe \t\r\n")[:1] in (b"{", b"[")


def parse_json(content: bytes, name: str) -> tuple[str, Any]:
    """Return the text and the data of a JSON file. Raises ``DocumentError``."""
    text = open_text(content, name).read()
    try:
        return text, json.loads(text)
    except json.JSONDecodeError as error:
        fail(name, *json_flaw(error, text))
    except RecursionError:
        fail(name, f"expected at most {DEPTH_MAX} levels of nesting")


def parse_json_table(content: bytes, name: str, fits: Callable[[Table], bool] = bool) -> Table:
    """Parse a list of objects, or an object that holds such a list. Raises ``DocumentError``.

    Of several lists without a usual name, the only one that ``fits`` is taken.
    """
    text, data = parse_json(content, name)
    in_utf8 = text.encode()

    def table_at(at: Path) -> Table:
        rows: Any = value_at(data, at)
        objects = [rows] if _is_single(rows) else rows
        if not isinstance(objects, list) or not all(isinstance(item, dict) for item in objects):
            fail(name, "expected a list of objects; if the rows are lists, save the table as CSV", path=at)
        header = list(dict.fromkeys(key for item in objects for key in item))
        return JsonTable(name, header, 0, "", "utf-8", in_utf8, at, objects, _is_single(rows))

    if not isinstance(data, dict) or _is_single(data):
        return table_at(())
    for key in _LIST_KEYS:
        if isinstance(data.get(key), list) or _is_single(data.get(key)):
            return table_at((key,))
    tables = [table_at(at) for at in lists_in(data)]
    fitting = list(filter(fits, tables)) if tables[1:] else tables
    if len(fitting) != 1:
        usual = " or ".join(_LIST_KEYS)
        fail(
            name, f"expected a list of objects, or a mapping with one such list; of several, one must be named {usual}"
        )
    return fitting[0]


def lists_in(data: object, at: Path = ()) -> Iterator[Path]:
    """Yield the paths of the lists of objects that lie in nested mappings."""
    if isinstance(data, list) and data and isinstance(data[0], dict):
        yield at
    elif isinstance(data, dict) and len(at) < DEPTH_MAX:
        for key, value in data.items():
            yield from lists_in(value, (*at, key))


def _is_single(data: object) -> bool:
    return isinstance(data, dict) and _KEY_OF_SINGLE in data


def _cell(value: object) -> str:
    if isinstance(value, str):
        return cell_text(value)
    if isinstance(value, list) and all(isinstance(item, str) for item in value):
        return cell_text("; ".join(value))
    return "" if value is None or value != value or isinstance(value, (dict, list)) else json.dumps(value)  # noqa: PLR0124 (NaN)


@lru_cache(maxsize=1)
def _document(content: bytes, name: str) -> Document:
    return parse_document(content, name)
