"""Tells apart rows with the same time, such as import and export: by a column of labels, or by the tables that they stand in."""

import re
from bisect import bisect
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import groupby, pairwise
from typing import NamedTuple

from nodes.features.series_files.columns import narrowed
from nodes.features.series_files.layouts import OTHER_MEDIA, PRICE, SOLAR, Quantity, word_set
from nodes.features.series_files.times import TIME, time_text
from nodes.features.series_files.units import is_unit, words_of
from nodes.util.documents.table_cells import is_value
from nodes.util.documents.tables import Row, Table

_OBIS_IMPORT = re.compile(r"\b1\.(8|9|29)\.\d")
_OBIS_EXPORT = re.compile(r"\b2\.(8|9|29)\.\d")
_ODD_SECOND = re.compile(r":\d\d:(?!00|59)\d\d")
"""Matches a time whose second is neither the start nor the end of a minute."""
_NO_PART_WORDS = word_set("net total reactive kvar kvarh kva kw received")
"""Words of labels whose rows repeat the other rows, or measure something else."""
_FRACTION = re.compile(r"0[.,]0*[1-9]\d*")
_DEVICES_MAX = 20
_KINDS_MAX = 200
_LABEL_WORDS = (1, 2, 3, None)
"""How many of a cell's words may be its label, or None for all. "Meter 7 day" and "Meter 7 night" take turns."""
_REPEATS_MIN = 30
_REPEATED_SHARE = 0.02
"""Share of repeated times that the end of summer time can explain.

Up to ``_REPEATS_MIN`` repeats are explained, too.
"""


class Labels(NamedTuple):
    """A column with a few texts that tell rows apart."""

    column: int
    kinds: list[str]
    """The column's distinct texts, or the first words of the texts, in the order of the file."""
    distinct_rows: int
    """Number of different pairs of a time and a label."""

    def addable(self, quantity: Quantity) -> list[str]:
        """Return the labels whose rows may be parts of a quantity, such as inverters, or a controlled load."""
        other_words = quantity.other_words | OTHER_MEDIA | _NO_PART_WORDS
        other_code = _OBIS_IMPORT if quantity is SOLAR else _OBIS_EXPORT
        return [kind for kind in self.kinds if other_words.isdisjoint(words_of(kind)) and not other_code.search(kind)]

    def fitting(self, quantity: Quantity) -> list[str]:
        """Return the labels that fit a quantity best, units first. For a load, "Export" and "m³" name other quantities."""
        other_words = quantity.other_words | OTHER_MEDIA
        best = narrowed(
            list(range(len(self.kinds))),
            lambda at: other_words.isdisjoint(words_of(self.kinds[at])),
            lambda at: quantity.words.intersection(words_of(self.kinds[at])),
            lambda at: quantity.general_words.intersection(words_of(self.kinds[at])),
            lambda at: (_OBIS_EXPORT if quantity is SOLAR else _OBIS_IMPORT).search(self.kinds[at]),
        )
        best.sort(key=lambda at: not is_unit(self.kinds[at], is_price=quantity is PRICE))
        return [self.kinds[at] for at in best]


def telling_labels(rows: Sequence[Row], times: Sequence[str], value: int) -> Labels | None:
    """Return the column that best distinguishes rows with the same time, or with nearly the same time.

    None if few times repeat, or no column helps.
    """
    distinct_times = len(set(times))
    repeats = len(times) - distinct_times
    if repeats < min(0.4 * len(times), max(_REPEATS_MIN, _REPEATED_SHARE * len(times))):
        return _polled_devices(rows, times)
    helping = [
        labels for labels in _all_labels(rows, times, value) if labels.distinct_rows - distinct_times > repeats / 4
    ]
    complete = (labels for labels in helping if len(times) - labels.distinct_rows < repeats / 5)
    return next(complete, None) or min(helping, key=lambda labels: len(labels.kinds), default=None)


def _polled_devices(rows: Sequence[Row], times: Sequence[str]) -> Labels | None:
    """Return a column of names that take turns, in the file of a logger that asks its devices some seconds apart."""
    if sum(bool(_ODD_SECOND.search(time)) for time in times) < max(_REPEATS_MIN, len(times) / 3):
        return None
    by_time = [row for _, row in sorted(zip(times, rows, strict=True))]
    for at in range(len(rows[0].cells)):
        cells = [row.cells[at] for row in by_time]
        kinds = list(dict.fromkeys(cells))
        take_turns = sum(before != after for before, after in pairwise(cells)) > 0.9 * len(cells)
        if take_turns and len(kinds) <= _DEVICES_MAX and not any(map(is_value, kinds)):
            return Labels(at, kinds, len(rows))
    return None


def _all_labels(rows: Sequence[Row], times: Sequence[str], value: int) -> Iterator[Labels]:
    for at in range(len(rows[0].cells)):
        cells = [row.cells[at] for row in rows]
        distinct = set(cells)
        if any(map(_FRACTION.fullmatch, distinct)):  # a measurement, such as an export that is mostly 0
            continue
        for words in _LABEL_WORDS:
            beginnings = {cell: " ".join(cell.split(" ")[:words]) for cell in distinct}
            labels = [beginnings[cell] for cell in cells]
            kinds = list(dict.fromkeys(labels))
            if at != value and len(kinds) <= min(_KINDS_MAX, len(times) / 2):
                yield Labels(at, kinds, len(set(zip(times, labels, strict=True))))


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
