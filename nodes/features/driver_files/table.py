"""Reads a table of drivers with their staff numbers, addresses, cards and groups."""

import re
from dataclasses import dataclass, field
from pathlib import Path

from nodes.domain.ids import SLUG_PATTERN
from nodes.domain.mail import ADDRESS_CHARS_MAX, ADDRESS_PATTERN, STAFF_NUMBER_CHARS_MAX
from nodes.domain.stations.station import ID_TAG_PATTERN, canonical_tag
from nodes.util.documents import Problem
from nodes.util.documents.problems import quoted
from nodes.util.documents.tables import Row, Table, parse_table, read_content, simplified
from nodes.util.documents.workbooks import is_workbook, parse_workbook

_HEADINGS = {
    "name": "name driver nome motorista fullname employeename nomecompleto",
    "first_name": "firstname givenname forename vorname primeironome",
    "last_name": "lastname surname familyname nachname sobrenome",
    "staff_number": """staffnumber staffno staffnr staffid employeeid employeenumber employeeno personnelnumber
        personnelno payrollnumber payrollid personalnummer personalnr persnr matricula""",
    "email": "email mail emailaddress workemail businessemail companyemail emailadresse emailcorporativo",
    "card": """card cardid rfid idtag cartao cardnumber cardno badge badgeid badgenumber badgeno cracha
        ausweis kartennummer""",
    "group": "group grupo gruppe department departamento abteilung",
}
"""The accepted headings of each column, normalised by ``simplified``.

If a table has several headings for one column, the earliest in the list is used.
"""
_NAME_COLUMNS = ("name", "first_name", "last_name")
_OTHER_COLUMNS = ("email", "card", "group", "staff_number")
NAME_CHARS_MAX = 100
"""Longest driver id that the API accepts."""
_EXPECTED = {
    "name": f"a name of up to {NAME_CHARS_MAX} printable characters",
    "staff_number": f"a staff number of up to {STAFF_NUMBER_CHARS_MAX} printable characters",
    "email": "one address without accents, such as ana@example.com",
    "card": "one card of up to 36 ASCII characters, from a column that is formatted as text",
    "group": "one name with up to 64 Latin letters or digits, such as night-shift",
}
_NO_CARD = re.compile(r"[,;\"]|^[\d.]+E\+\d+$|^\d+\.\d+$")
"""Matches a cell with several cards, or a card that a spreadsheet has turned into a number.

For example, ``0012E100`` becomes ``1.2E+101``.
"""


@dataclass(frozen=True, slots=True)
class DriverRow:
    """A row of the table. Empty and invalid cells are empty texts."""

    line: int
    name: str
    email: str
    card: str
    group: str
    staff_number: str = ""


@dataclass(slots=True)
class DriverTable:
    """A parsed table of drivers: the rows that have a name, and all problems and notes found so far."""

    table: Table
    columns: dict[str, int]
    rows: list[DriverRow] = field(default_factory=list)
    problems: list[Problem] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    """Notes for the operator on data that the import ignores, and on automatic decisions."""

    def refuse(self, line: int, column: str, message: str) -> None:
        """Add a problem of a cell. The table may lack the column."""
        self.problems.append(self.table.problem(line, self.columns.get(column, column), message))

    def note(self, message: str) -> None:
        """Add a note, unless an earlier row has caused the same note."""
        if message not in self.notes:
            self.notes.append(message)

    def cell(self, row: Row, column: str) -> str:
        """Return the text of a cell, or ``""`` if the table lacks the column."""
        return row.cells[self.columns[column]] if column in self.columns else ""


def read_drivers(file: Path) -> DriverTable:
    """Read a CSV file or a workbook. Raises ``DocumentError`` if the file has no table of drivers."""
    return parse_drivers(read_content(str(file)), str(file))


def parse_drivers(content: bytes, file_name: str) -> DriverTable:
    """Parse the bytes of a CSV file or a workbook. Raises ``DocumentError`` if the file has no table of drivers."""
    if is_workbook(content):
        table = parse_workbook(content, file_name, None, lambda sheet: _is_header(sheet.header), "a file of its own")
    else:
        table = parse_table(content, file_name, _find_header).without_broken_rows()
    found = {column: table.find(*headings.split()) for column, headings in _HEADINGS.items()}
    columns = {column: index for column, index in found.items() if index is not None}
    if not _is_header(table.header) or columns.keys().isdisjoint(_OTHER_COLUMNS):
        message = "expected a column 'name' or 'last name', and one of staff number, email, card and group"
        raise table.error(table.header_line, None, message)

    drivers = DriverTable(table, columns, notes=list(table.warnings))
    if ignored := [heading for index, heading in enumerate(table.header) if heading and index not in columns.values()]:
        drivers.note(f"these columns are ignored: {', '.join(ignored)}")
    group_spellings: dict[str, str] = {}
    for row in table.rows():
        name = _read_cell(drivers, row.line, "name", _full_name(drivers, row))
        cells = {column: _read_cell(drivers, row.line, column, drivers.cell(row, column)) for column in _OTHER_COLUMNS}
        if cells["group"]:
            _check_group(drivers, row, cells["group"], group_spellings)
        if name:
            drivers.rows.append(DriverRow(row.line, name, **cells))
    drivers.problems += (table.broken or {}).values()
    return drivers


def _is_header(cells: list[str]) -> bool:
    name_headings = _HEADINGS["name"].split() + _HEADINGS["last_name"].split()
    return any(simplified(cell) in name_headings for cell in cells)


def _find_header(rows: list[Row]) -> Row | None:
    return next((row for row in rows if len(row.cells) > 1 and _is_header(row.cells)), None)


def _full_name(drivers: DriverTable, row: Row) -> str:
    """Return a row's name, which may be spread over two columns.

    If only the first or only the last name is given, the column "name" may hold the rest of the name: "Vorname;Name",
    "Nome;Sobrenome".
    """
    name, first_name, last_name = (drivers.cell(row, column) for column in _NAME_COLUMNS)
    has_both_parts = bool(first_name and last_name)
    repeats_the_part = set(f"{first_name} {last_name}".split()) <= set(name.replace(",", " ").split())
    if name and (has_both_parts or repeats_the_part):
        return name
    return f"{first_name} {name} {last_name}".strip()


def _check_group(drivers: DriverTable, row: Row, group: str, spellings: dict[str, str]) -> None:
    """Note a group name that was derived, and refuse a second text that leads to the same group name."""
    text = drivers.cell(row, "group")
    first_text = spellings.setdefault(group, text)
    if first_text.lower().split() != text.lower().split():
        drivers.refuse(row.line, "group", f"{quoted(first_text)} and {quoted(text)} would both be the group {group}")
    elif group != text.lower():
        drivers.note(f"the group {quoted(first_text)} is called {group}")


def _read_cell(drivers: DriverTable, line: int, column: str, text: str) -> str:
    if not text and column != "name":
        return ""
    value = _checked(column, text)
    if value is None:
        drivers.refuse(line, column, f"expected {_EXPECTED[column]}, found {quoted(text)}")
    return value or ""


def _checked(column: str, text: str) -> str | None:
    """Return a cell as the API takes it, or None if the cell is invalid."""
    match column:
        case "name":
            name = " ".join(text.split())
            return name if 0 < len(name) <= NAME_CHARS_MAX and name.isprintable() else None
        case "staff_number":
            return text if len(text) <= STAFF_NUMBER_CHARS_MAX and text.isprintable() else None
        case "email":
            return text if len(text) <= ADDRESS_CHARS_MAX and re.fullmatch(ADDRESS_PATTERN, text) else None
        case "card":
            card = canonical_tag(text)
            return card if re.fullmatch(ID_TAG_PATTERN, card) and not _NO_CARD.search(card) else None
        case _:
            return _group_name(text)


def _group_name(text: str) -> str | None:
    """Return a valid group name for a text, such as ``r-d`` for "R&D". Returns None if it lists several groups."""
    if re.fullmatch(SLUG_PATTERN, text.lower()):
        return text.lower()
    words = map(simplified, re.findall(r"[^\W_]+", text))
    group = "-".join(words)
    return group if re.fullmatch(SLUG_PATTERN, group) and not re.search("[,;]", text) else None
