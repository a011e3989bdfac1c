"""Reads a table of drivers with their addresses, cards and groups."""

import re
import unicodedata
from dataclasses import dataclass, field
from pathlib import Path

from pydantic import TypeAdapter, ValidationError

from nodes.documents import Problem
from nodes.documents.problems import quoted
from nodes.documents.tables import Row, Table, parse_table, read_content, simplified
from nodes.documents.workbooks import is_workbook, parse_workbook
from nodes.domain.ids import SLUG_PATTERN
from nodes.domain.stations.station import ID_TAG_PATTERN, canonical_tag
from nodes.mail.schemas import Email

_HEADINGS = {
    "name": ("name", "driver", "nome", "motorista"),
    "email": ("email", "mail", "emailaddress"),
    "card": ("card", "cardid", "rfid", "idtag", "cartao"),
    "group": ("group", "grupo"),
}
_NAME_CHARS_MAX = 100
"""As in the API."""
_EXPECTED = {
    "name": f"a name of up to {_NAME_CHARS_MAX} printable characters",
    "email": "one address without accents, such as ana@example.com",
    "card": "one card of up to 36 ASCII characters, from a column that is formatted as text",
    "group": "a name of letters without accents, digits and hyphens, such as night-shift",
}
_NO_CARD = re.compile(r"[,;\"]|^[\d.]+E\+\d+$|^\d+\.\d+$")
"""Several cards, or one that a spreadsheet has turned into a number: ``0012E100`` becomes ``1.2E+101``."""
_EMAIL: TypeAdapter[str] = TypeAdapter(Email)


@dataclass(frozen=True, slots=True)
class DriverRow:
    """One row. Cells that are empty or invalid are ``""``."""

    line: int
    name: str
    email: str
    card: str
    group: str


@dataclass(slots=True)
class DriverTable:
    """The rows that have a name, and all problems that have been found so far."""

    table: Table
    columns: dict[str, int]
    rows: list[DriverRow] = field(default_factory=list)
    problems: list[Problem] = field(default_factory=list)

    def refuse(self, line: int, column: str, message: str) -> None:
        """Add a problem of a cell."""
        self.problems.append(self.table.problem(line, self.columns[column], message))

    def unread_headings(self) -> list[str]:
        """Return the headings of the columns that are ignored."""
        headings = enumerate(self.table.header)
        return [heading for index, heading in headings if heading and index not in self.columns.values()]


def read_drivers(file: Path) -> DriverTable:
    """Read a CSV file or a workbook. Raises ``DocumentError`` if it has no such table."""
    content = read_content(str(file))
    if is_workbook(content):
        table = parse_workbook(content, str(file), None, lambda sheet: _is_header(sheet.header), "a file of its own")
    else:
        table = parse_table(content, str(file), _find_header).without_broken_rows()
    columns = {key: index for key, headings in _HEADINGS.items() if (index := table.find(*headings)) is not None}
    if "name" not in columns or len(columns) == 1:
        raise table.error(table.header_line, None, "expected a column 'name', and one of email, card and group")
    drivers = DriverTable(table, columns)
    for row in table.rows():
        cells = {column: _read_cell(drivers, row, column) for column in _HEADINGS}
        if cells["name"]:
            drivers.rows.append(DriverRow(row.line, **cells))
    drivers.problems += (table.broken or {}).values()
    return drivers


def _is_header(cells: list[str]) -> bool:
    return any(simplified(cell) in _HEADINGS["name"] for cell in cells)


def _find_header(rows: list[Row]) -> Row | None:
    return next((row for row in rows if len(row.cells) > 1 and _is_header(row.cells)), None)


def _read_cell(drivers: DriverTable, row: Row, column: str) -> str:
    text = row.cells[drivers.columns[column]] if column in drivers.columns else ""
    if not text and column != "name":
        return ""
    value = _checked(column, text)
    if value is None:
        drivers.refuse(row.line, column, f"expected {_EXPECTED[column]}, found {quoted(text)}")
    return value or ""


def _checked(column: str, text: str) -> str | None:
    """Return a cell as the API takes it; None: it is invalid."""
    match column:
        case "name":
            name = " ".join(unicodedata.normalize("NFC", text).split())
            return name if 0 < len(name) <= _NAME_CHARS_MAX and name.isprintable() else None
        case "email":
            return text if _is_address(text) else None
        case "card":
            card = canonical_tag(text)
            return card if re.fullmatch(ID_TAG_PATTERN, card) and not _NO_CARD.search(card) else None
        case _:
            return text.lower() if re.fullmatch(SLUG_PATTERN, text.lower()) else None


def _is_address(text: str) -> bool:
    try:
        _EMAIL.validate_python(text)
    except ValidationError:
        return False
    return True
