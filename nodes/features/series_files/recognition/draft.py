"""The state that the steps of a recognition share, and the order in which evidence counts (``Draft.settle``)."""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import tzinfo
from math import isnan
from typing import Any, NamedTuple

from nodes.features.series_files.columns import Candidates, Numbers, index_of, indices_of, layout_of
from nodes.features.series_files.layouts import PRICE, Quantity
from nodes.features.series_files.series_file import Column, SeriesFile
from nodes.features.series_files.sources import rows_of
from nodes.features.series_files.spellings import split_units, with_dates, with_usual_spellings
from nodes.features.series_files.times import TIME
from nodes.features.series_files.units import Unit, given_unit, is_unit
from nodes.util.documents.problems import DocumentError, found
from nodes.util.documents.table_cells import is_value
from nodes.util.documents.tables import Row, Table


class Doubt(NamedTuple):
    """A key whose value the user has to confirm, the reason, and the column concerned."""

    key: str
    reason: str
    column: int | None
    is_guess: bool
    """Whether nothing in the file makes the proposed value likelier than another."""


class Draft:
    """A table, its ``SeriesFile`` as far as it is filled in, and the doubts so far. Methods raise ``DocumentError``."""

    def __init__(self, table: Table, given: SeriesFile, quantity: Quantity, zone: tzinfo) -> None:
        self.table = table
        self.given = given
        self.file = given
        self.quantity = quantity
        self.is_price = quantity is PRICE
        self.zone = zone
        self.layout = layout_of(table, quantity)
        self.titles = [cell for cells in table.titles for cell in cells if cell]
        self.doubts: list[Doubt] = []
        self.alternatives: dict[str, list[object]] = {}
        """Other values that the filled keys may have."""
        self.notes = list(table.warnings)
        """Notes for the user about assumptions."""
        self.rows = with_dates(rows_of(table, self.layout, given.footer_rows or 0))
        """The rows that are to be read."""
        self.row_count = len(self.rows)
        self.empty_cells(given.missing or [])
        self.unit_row: Row | None = None
        while self.rows[1:] and has_no_values(self.rows[0]):
            self.unit_row = self.rows.pop(0)
        self.listed: list[int] = []
        """The columns that may be meant."""
        self.currency = ""
        if not self.rows:
            raise self.error(f"the file has no {'prices' if self.is_price else 'values'}")
        if not given.time_format:
            self.rows = with_usual_spellings(self.rows)
        self.keep_rows(given.rows or {})
        if self.unit_row is None and not self.is_price:
            self.unit_row, self.rows = split_units(self.rows)
        self.candidates = Candidates(table, self.rows, indices_of(table, given.time_column or []))
        self.unit_columns = [at for at in range(len(table.header)) if self._has_units(at)]

    def answers(self) -> dict[str, Any]:
        """Return the given keys, the column and the unit, and the likeliest answer to each doubt."""
        keys = {"column", "unit", *self.given.model_fields_set, *(doubt.key for doubt in self.doubts)}
        return self.file.model_dump(include=keys, exclude_none=True)

    def settle(self, key: str, stated: Any, by_shape: Any = None) -> Any:
        """Set a member of the record by the strongest evidence, and return the member.

        The user's key comes first, then what the file has ``stated`` in its names and units, then the layout of a known
        source, and last what follows ``by_shape`` of the data. None is no evidence.
        """
        self.fill(key, stated or self.layout.keys.get(key) or by_shape)
        return getattr(self.file, key)

    def fill(
        self,
        key: str,
        best: object,
        doubt: str = "",
        alternatives: Sequence[object] = (),
        column: int | None = None,
        *,
        is_guess: bool = False,
    ) -> None:
        """Set a member of the record, unless the user has set it.

        A ``doubt`` causes the file to be refused in the end.
        """
        if getattr(self.given, key) is None:
            self.file = self.file.model_copy(update={key: best})
            if doubt:
                self.doubts.append(Doubt(key, doubt, column, is_guess))
                self.alternatives[key] = [other for other in alternatives if other != best]

    def suggest(self, key: str, value: object, reason: str) -> None:
        """Note that a key which the user has left out may need another value, which ``recarga show`` tries."""
        if getattr(self.given, key) is None:
            self.alternatives[key] = [value]
            self.notes.append(f"{reason}; recarga show prints what {key} would change")

    def empty_cells(self, texts: list[str]) -> None:
        """Empty the cells that have one of the texts."""
        if texts:
            self.rows = [Row(line, ["" if cell in texts else cell for cell in cells]) for line, cells in self.rows]

    def all_numbers(self, column: int) -> list[float]:
        """Return a column's numbers for a comparison, or ``[0]`` if a cell is not a number."""
        with suppress(DocumentError):
            return self.numbers(column)
        return [0]

    def keep_rows(self, texts: Mapping[str, str | list[str]]) -> None:
        """Keep the rows whose cells equal or begin with the texts, which are given by column."""
        self.rows = [row for rows in self.rows_by_label(texts) for row in rows]

    def rows_by_label(self, texts: Mapping[str, str | list[str]]) -> list[list[Row]]:
        """Return the rows for each of the labels that ``SeriesFile.rows`` lists. No row is returned twice."""
        groups = [self.rows]
        for name, text in texts.items():
            at = index_of(self.table, name)
            longest_first = [text] if isinstance(text, str) else sorted(text, key=len, reverse=True)
            groups = [part for rows in groups for part in self._split(rows, at, longest_first)]
        return groups

    def rows_of_labels(self) -> list[list[Row]]:
        """Return the rows of each label that is read, the label with the most rows first."""
        return sorted(self.rows_by_label(self.file.rows or {}), key=len, reverse=True)

    def _split(self, rows: list[Row], column: int, labels: list[str]) -> Iterable[list[Row]]:
        parts: dict[str, list[Row]] = {label: [] for label in labels}
        for row in rows:
            label = next((label for label in labels if f"{row.cells[column]} ".startswith(f"{label} ")), None)
            if label is not None:
                parts[label].append(row)
        for label, part in parts.items():
            if not part:
                raise self.error(f"rows: no row has {found(label)} in this column", column)
        return parts.values()

    def _has_units(self, at: int) -> bool:
        """Whether a column holds units, judging by the column's name or first cell."""
        first = "".join(self.candidates.cells[at][:1])
        if not first:
            return False
        if self.candidates.is_named(at, "units?|(mass)?einheit|unidade?|uom"):
            return True
        may_be_status = len(first) == 1 and "unit" not in self.candidates.words[at]  # German meters mark true values W
        return not may_be_status and is_unit(first, is_price=self.is_price)

    def numbers(self, column: int, rows: list[Row] | None = None) -> list[float]:
        """Return a column's numbers in some rows or in all, or ``[0]`` if there are none."""
        rows = self.rows if rows is None else rows
        numbers = Numbers(self.table, rows, column, is_watts=not self.candidates.words[column].isdisjoint({"w", "wh"}))
        return [number for number in map(numbers.of, rows) if not isnan(number)] or [0]

    def unit(self) -> Unit:
        """Return the unit that the record names."""
        return given_unit(self.table, self.file.unit or "", is_price=self.is_price)

    def name(self, at: int) -> Column:
        """Return a column as a ``SeriesFile`` names it: by name if the name is unique, otherwise by number."""
        name = self.table.header[at]
        return name if name and not name.isdecimal() and self.table.header.count(name) == 1 else at + 1

    def error(self, message: str, column: int | None = None) -> DocumentError:
        """Return an error at the header."""
        return self.table.error(self.table.header_line, column, message)


def has_no_values(row: Row) -> bool:
    """Whether a row has neither a number nor a time, like a header or a row of units."""
    return not any(is_value(cell.strip("=\"'")) or TIME.match(cell) for cell in row.cells)
