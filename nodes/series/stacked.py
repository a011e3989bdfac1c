"""Finds stacked tables in a file: several tables below each other, each under the same header."""

from bisect import bisect
from collections.abc import Sequence
from dataclasses import replace
from itertools import groupby

from nodes.documents.tables import Row, Table
from nodes.series.times import TIME, time_text


def rival_tables(table: Table, rows: Sequence[Row], times: list[int], value: int) -> dict[int, list[Row]]:
    """Return the rows of each table by the line of its header, if the tables have other values for the same times.

    An export has such tables for import and export, for example. The result is empty for a file with one table, and for
    joined exports, whose tables continue each other.
    """
    timed = [row for row in rows if TIME.match(time_text(row, times))]
    if not timed or sum(time_text(row, times) == time_text(timed[0], times) for row in timed) == 1:
        return {}
    all_rows = replace(table, header=[*table.header, ""], titles=()).without_broken_rows().rows()
    header_lines = [table.header_line, *(row.line for row in all_rows if row.cells[:-1] == table.header)]
    by_header = groupby(timed, lambda row: header_lines[bisect(header_lines, row.line) - 1])
    tables = {line: list(group) for line, group in by_header}
    beginnings = {time_text(group[0], times) for group in tables.values()}
    values_by_row = zip(*([row.cells[value] for row in group] for group in tables.values()), strict=False)
    disagree = any(len(set(cells)) > 1 for cells in values_by_row)
    return tables if len(beginnings) == 1 and disagree else {}
