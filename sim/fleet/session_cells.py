"""The cells of a file of sessions, by what they mean."""

import re
from collections.abc import Iterator

from nodes.documents.tables import Row, Table
from sim.fleet.session_columns import Meaning, TakenColumns

_NO_VALUE = frozenset(("", "NA", "N/A", "n/a", "#N/A", "NaN", "nan", "null", "NULL", "\\N", "None", "-", "#NA"))
_WHOLE_NUMBER = re.compile(r"(\d+)\.0+")


class Flaw(Exception):
    """A row can't be used."""

    def __init__(self, meaning: Meaning, message: str, part: int = 0) -> None:
        super().__init__(message)
        self.meaning: Meaning = meaning
        self.part = part
        """Which of the two columns with that meaning is wrong."""


class SessionCells:
    """Reads a table's cells by the meaning of their columns. What stands for nothing, such as ``N/A``, is empty."""

    def __init__(self, table: Table, taken: TakenColumns) -> None:
        self.table = table
        self.indices = taken.indices

    def column(self, meaning: Meaning, part: int = 0) -> int | str:
        """Return the index of the column with that meaning, or the meaning if there is none."""
        indices = self.indices.get(meaning)
        return meaning if indices is None else indices[part]

    def name(self, meaning: Meaning, part: int = 0) -> str:
        """Return the name of a column that there is."""
        return self.table.header[self.indices[meaning][part]]

    def text(self, row: Row, meaning: Meaning, part: int = 0) -> str:
        """Return what the row says; empty if there is no such column."""
        indices = self.indices.get(meaning)
        text = "" if indices is None else row.cells[indices[part]]
        return "" if text in _NO_VALUE else text

    def identifier(self, row: Row, meaning: Meaning) -> str:
        """Return what the row says; of a number such as 12.0, which programs make of 12, the whole part."""
        text = self.text(row, meaning)
        whole = _WHOLE_NUMBER.fullmatch(text)
        return text if whole is None else whole[1]

    def texts(self, *meanings: Meaning) -> Iterator[str]:
        """Yield what all rows say in the columns with these meanings."""
        indices = [index for meaning in meanings for index in self.indices.get(meaning, ())]
        return (row.cells[index] for row in self.table.rows() for index in indices if row.cells[index])
