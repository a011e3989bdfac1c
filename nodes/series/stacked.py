"""Finds stacked tables in a file: several tables below each other, each under a header."""

import re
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
    if not timed or not _repeats_first_time(timed, times):
        return {}
    header_lines = _header_lines(table)
    by_header = groupby(timed, lambda row: header_lines[bisect(header_lines, row.line) - 1])
    tables = {line: list(group) for line, group in by_header}
    beginnings = {time_text(group[0], times) for group in tables.values()}
    values_by_row = zip(*([row.cells[value] for row in group] for group in tables.values()), strict=False)
    disagree = any(len(set(cells)) > 1 for cells in values_by_row)
    return tables if len(beginnings) == 1 and disagree else {}


def without_other_tables(table: Table, rows: list[Row], times: list[int], value: int) -> list[Row]:
    """Leave out the rows below other headers, in a file that repeats its header or its times, such as for each day's import."""
    other_lines = [row.line for row in rows if _is_name(row.cells[value]) and _is_name(time_text(row, times))]
    own_lines = set(_header_lines(table) if other_lines else ())
    begins_again = bool(other_lines) and _repeats_first_time(rows, times)
    if len(own_lines) < 2 and not begins_again:
        return rows
    other_headers = [line for line in other_lines if line - 1 not in own_lines]  # the rest are rows of units
    lines = sorted([*own_lines, *other_headers])
    return [row for row in rows if lines[bisect(lines, row.line) - 1] in own_lines]


def _repeats_first_time(rows: list[Row], times: list[int]) -> bool:
    return time_text(rows[0], times) in (time_text(row, times) for row in rows[1:])


def _header_lines(table: Table) -> list[int]:
    all_rows = replace(table, header=[*table.header, ""], titles=()).without_broken_rows().rows()
    return [table.header_line, *(row.line for row in all_rows if row.cells[:-1] == table.header)]


def _is_name(cell: str) -> bool:
    return re.fullmatch(r"\D+", cell) is not None
