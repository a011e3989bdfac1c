"""Access to the cells of a file of sessions by the meaning of their columns."""

import re
from collections.abc import Iterator

from nodes.util.documents.tables import Row, Table
from sim.city.recordings.session_columns import Meaning, TakenColumns

_NO_VALUE = frozenset(("", "NA", "N/A", "n/a", "#N/A", "NaN", "nan", "null", "NULL", "\\N", "None", "-", "#NA"))
_WHOLE_NUMBER = re.compile(r"(\d+)\.0+")


class Flaw(Exception):
    """Raised for a row that can't be used."""

    def __init__(self, meaning: Meaning, message: str, part: int = 0) -> None:
        super().__init__(message)
        self.meaning: Meaning = meaning
        self.part = part
        """Index of the faulty column, where two columns have the same meaning."""


class SessionCells:
    """Reads a table's cells by the meaning of their columns. Placeholders such as ``N/A`` are read as empty."""

    def __init__(self, table: Table, taken: TakenColumns) -> None:
        self.table = table
        self.indices = taken.indices

    def column(self, meaning: Meaning, part: int = 0) -> int | str:
        """Return the index of the column with that meaning, or the meaning if there is none."""
        indices = self.indices.get(meaning)
        return meaning if indices is None else indices[part]

    def name(self, meaning: Meaning, part: int = 0) -> str:
        """Return the header of the column with this meaning. The column must exist."""
        return self.table.header[self.indices[meaning][part]]

    def text(self, row: Row, meaning: Meaning, part: int = 0) -> str:
        """Return the text of the row's cell with this meaning; empty if there is no such column."""
        indices = self.indices.get(meaning)
        text = "" if indices is None else row.cells[indices[part]]
        return "" if text in _NO_VALUE else text

    def identifier(self, row: Row, meaning: Meaning) -> str:
        """Return a cell as an identifier. A number such as 12.0, which programs make of 12, loses its decimals."""
        text = self.text(row, meaning)
        whole = _WHOLE_NUMBER.fullmatch(text)
        return text if whole is None else whole[1]

    def texts(self, *meanings: Meaning) -> Iterator[str]:
        """Yield the non-empty cells of all rows in the columns with these meanings."""
        indices = [index for meaning in meanings for index in self.indices.get(meaning, ())]
        return (row.cells[index] for row in self.table.rows() for index in indices if row.cells[index])
