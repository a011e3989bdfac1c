"""A table as a document, so that problems name the line and the column."""

from nodes.util.documents import Document, Mark, Path, Positions, Problem
from nodes.util.documents.tables import Table


class TableDocument(Document):
    """A table as a ``Document``. A path is a line and a column's index, or the name of a missing column.

    All other paths belong to ``base``, the document with the file's defaults.
    """

    def __init__(self, table: Table, base: Document | None = None) -> None:
        super().__init__(table.path, None, Positions(Mark(1, 1)), base)
        self.table = table

    def locate(self, path: Path, *, on_key: bool = False) -> tuple[str, Mark]:
        """Return the file, and line and column of a cell."""
        if path and isinstance(path[0], str) and self.base is not None:
            return self.base.locate(path, on_key=on_key)
        line, column = self._cell(path)
        return self.path, Mark(line, column + 1 if isinstance(column, int) else 1)

    def problem(self, path: Path, message: str, *, on_key: bool = False) -> Problem:
        """Return a problem with the place of a cell."""
        if path and isinstance(path[0], str) and self.base is not None:
            return self.base.problem(path, message, on_key=on_key)
        return self.table.problem(*self._cell(path), message)

    def _cell(self, path: Path) -> tuple[int, int | str | None]:
        line = path[0] if path and isinstance(path[0], int) else self.table.header_line
        return line, path[1] if len(path) > 1 else None
