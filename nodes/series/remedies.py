"""Proposes keys for a file that can't be read as it is. ``reader`` tries the keys before it offers them."""

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from nodes.documents.problems import DocumentError
from nodes.documents.table_cells import decimal_mark
from nodes.documents.tables import Table
from nodes.series.columns import layout_of
from nodes.series.series_file import SeriesFile
from nodes.series.sources import parts_of, rows_of, table_of
from nodes.series.time_formats import likely_time_keys


def remedies_for(file: SeriesFile) -> Iterator[dict[str, Any]]:
    """Yield sets of further keys with which a refused file may be readable."""
    with suppress(DocumentError):
        yield from parts_of(file)
        table = table_of(file)
        if file.header_line is None and _has_unnamed_columns(table):
            yield {"header_line": 0}
        if not file.time_format and not file.time_column:
            rows = rows_of(table, layout_of(table), file.footer_rows or 0)
            yield from likely_time_keys([row for row in rows if any(map(str.isdecimal, "".join(row.cells)))])


def _has_unnamed_columns(table: Table) -> bool:
    """Whether all rows have more cells than the header, and decimal commas aren't the reason."""
    if any(table.without_broken_rows().rows()):
        return False
    numbered = table_of(SeriesFile(file=table.path, header_line=0))
    return table.separator != "," or decimal_mark(cell for row in numbered.rows() for cell in row.cells) == "."
