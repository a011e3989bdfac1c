"""Finds the columns of a table that may hold the times and values of a series, and parses the numbers."""

import re
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import pairwise
from math import isfinite, nan

from nodes.features.series_files.layouts import (
    FEE_WORDS,
    FILLERS,
    LAYOUTS,
    LOAD,
    MONEY_WORDS,
    OTHER_MEDIA,
    PRICE,
    REGISTER_WORDS,
    SUM_WORDS,
    Layout,
    Quantity,
    word_set,
)
from nodes.features.series_files.series_file import Column
from nodes.features.series_files.times import CLOCKS, PERIOD_MINUTES, TIME, weekdays
from nodes.features.series_files.units import UNIT_WORDS, stated_unit, words_of
from nodes.util.documents.columns import named_column
from nodes.util.documents.problems import found
from nodes.util.documents.table_cells import DecimalMark, decimal_mark, number
from nodes.util.documents.tables import Row, Table, simplified

MISSING = ("", "-", "--", "n/e", "N/A", "n/a", "#N/A", "NA", "NaN", "nan", "NAN", "null", "NULL", "None", "No Data",
           "unavailable", "unknown")  # fmt: skip
"""The texts that downloads have in place of a missing value."""
_END_WORDS = word_set("end ende ended ending until bis to tot hasta fim fin til till slut")
_JOINED = r"(delivery|valid|datum|date|time|zeit|interval|period)?({})(time|timestamp|date|datum|(uhr)?zeit)?(utc)?"
"""Pattern of a name in which a word for the start or the end is joined to other words."""
_JOINED_START = ".*(start|beginn|anfang).*|" + _JOINED.format("begin|from|von")
_WEATHER_WORDS = word_set(
    "temperature temperatur temperatura temperatuur buitentemperatuur irradiance irradiation radiation poa ghi"
)
_REACTIVE_WORDS = word_set("react reactive reaktiv reattiva reactiva reativa blindleistung blindarbeit blindenergie")
_DIAGNOSTIC_WORDS = word_set("voltage volts spannung tension tensione tensao frequency frequenz soc")
"""Words for what inverters log besides power. They don't count beside a unit, as in "Medium voltage (kW)"."""
_OTHER_UNIT = re.compile(r"[(\[]([km]?(v|a|va|varh?|\u03a9)|hz|%|°c|\u2103)[)\]]", re.IGNORECASE)
"""Matches the unit of another quantity that inverters and meters log, such as ``(V)``."""
_ID = re.compile(r"[\d ]{7,}")
"""Matches the number of a meter or of an account."""
_CODES_MAX = 60
"""Number of distinct values up to which a column may be a part of the time, a rate or a status."""
_HOUR_WORDS = word_set("hour hours hora ora stunde heure uur")
_PERIOD_NAME = "from|time|tunti|timme|godzina|he|(settlement|trading)?period[oe]?|interval"
"""Pattern of the names of a column that numbers a day's periods, provided that the numbers fill a day."""
_NUMBERED_SHARE_MIN = 0.9
_START_WORDS = word_set(
    "start starts started starting from fra fran von ab van vanaf begin beginn beginning inicio desde debut inizio"
)
_TIME_WORDS = (
    _START_WORDS
    | _END_WORDS
    | word_set(
        "time timestamp datetime date datum data zeit zeitstempel unix epoch starttime startdate startdatum startzeit startuhrzeit"
    )
)
_TIME_AS_NUMBER = re.compile(r"(1\d{9}(\d{3})?|[345]\d{4}|20\d{6})(\.\d+)?")
_WITH_CLOCK = re.compile(r":|\dT\d|^1\d{9}|^\d{5}\.\d")
"""Matches a time that is more than a date. The last two alternatives are Unix times and spreadsheets' serial numbers."""
_NUMBER = re.compile(r"[-+]?[\d.,'\s\u2019]+([eE][-+]?\d+)?")
_TWO_MEANINGS = re.compile(r"-?\d{1,3}[.,]\d{3}")
_CURRENCY_SIGN = re.compile(r"R\$|US\$|[$€£]")
_MAY_BE_FEE = re.compile("fee(?!d)|entgelt|nettarif|nettleie|networkcharge|gridtariff|surcharge|aufschlag")
"""Matches part of a column's name. Unless the whole name is that of a fee, the user is asked whether to add the column."""


def layout_of(table: Table, quantity: Quantity | None = None) -> Layout:
    """Return the layout of the known download that a table matches, or an empty layout for other files.

    For another ``quantity`` than the layout's, the column is found as in any file: markets also publish power.
    """
    names = [simplified(name) for name in table.header]

    def has(pattern: str) -> bool:
        return not pattern or any(re.fullmatch(pattern, name) for name in names)

    fitting = (layout for layout in LAYOUTS.values() if has(layout.mark) and has(layout.value))
    layout = next((layout for layout in fitting if re.search(layout.title, str(table.titles))), Layout())
    if quantity in (None, layout.quantity):
        return layout
    return replace(layout, value="", keys=layout.keys | {"unit": None})


def index_of(table: Table, column: Column) -> int:
    """Return the index of a column that a ``SeriesFile`` names. Raises ``DocumentError``."""
    if isinstance(column, str):
        return table.header.index(column) if table.header.count(column) == 1 else named_column(table, column, "column")
    if column > len(table.header):
        raise table.error(table.header_line, None, f"expected a column up to {len(table.header)}, found {column}")
    return column - 1


def indices_of(table: Table, columns: Column | list[Column]) -> list[int]:
    """Return the indices of one or several columns. Raises ``DocumentError``."""
    return [index_of(table, column) for column in (columns if isinstance(columns, list) else [columns])]


def narrowed(columns: list[int], *conditions: Callable[[int], object]) -> list[int]:
    """Filter the columns by each condition in turn. A condition that no remaining column meets is skipped."""
    for condition in conditions:
        columns = [at for at in columns if condition(at)] or columns
    return columns


class Numbers:
    """Reads the numbers in a column."""

    def __init__(self, table: Table, rows: Sequence[Row], column: int, *, is_watts: bool = False) -> None:
        self._table = table
        self._column = column
        self.notes: list[str] = []
        texts = [row.cells[column] for row in rows]
        self._mark = decimal_mark(texts)
        if self._mark is None:
            ambiguous = next(filter(_TWO_MEANINGS.fullmatch, texts), None)
            if ambiguous:
                mark_of_all_rows = table.without_broken_rows().decimal_mark(column)
                as_decimal = abs(float(ambiguous.replace(",", ".")))
                has_larger_numbers = any(text.isdecimal() and float(text) > 10 * as_decimal for text in texts)
                self._mark = mark_of_all_rows or self._likely_mark(ambiguous, is_watts, has_larger_numbers)

    def of(self, row: Row) -> float:
        """Return a row's number, or ``nan`` if the value is missing. Raises ``DocumentError``."""
        text = row.cells[self._column]
        if text in MISSING:
            return nan
        try:
            value = number(_bare(text), self._mark)
        except ValueError as error:
            hint = "" if re.search(r"\d", text) else "; if that stands for no value, list it in missing beside file"
            if re.search(r"\d ?[kKM]?W", text):
                hint = "; export the column with one unit for all numbers"
            elif re.search(r"[kM]Wh", text):
                hint = "; move the unit from the cells to the column's name"
            message = str(error).replace(found(_bare(text)), found(text))
            raise self._table.error(row.line, self._column, f"{message}{hint}") from None
        if not isfinite(value):
            raise self._table.error(row.line, self._column, f"expected a number, found {found(text)}")
        return value

    def _likely_mark(self, text: str, is_watts: bool, has_larger_numbers: bool) -> DecimalMark | None:
        """Guess the decimal mark of ``1,883`` or ``1.883`` when no other number shows the mark, and add a note.

        Returns None if no rule applies.
        """
        has_comma = "," in text
        # No meter reports thousandths of a watt, and none has three decimals only in its small numbers.
        is_thousands_separator = is_watts or has_larger_numbers
        # Spreadsheets separate cells by semicolons where the comma is the decimal mark.
        is_comma_locale = self._table.separator == ";"
        mark: DecimalMark
        if has_comma and (is_watts or (has_larger_numbers and not is_comma_locale)):
            mark = "."
        elif is_comma_locale and (has_comma or is_thousands_separator):
            mark = ","
        elif is_comma_locale:
            mark = "."
        else:
            return None
        self.notes.append(f"{found(text)} is read as {number(text, mark):g}")
        return mark


class Candidates:
    """Finds the columns that may have values, times and fees, by their names and cells.

    A column is given by its index, ``at``. Lists of columns have the likeliest first.
    """

    def __init__(self, table: Table, rows: Sequence[Row], given_times: Sequence[int] = ()) -> None:
        self._table = table
        self.words = [set(words_of(name)) for name in table.header]
        self.cells = [
            [row.cells[at] for row in rows if row.cells[at] not in MISSING] for at in range(len(table.header))
        ]
        """The cells that have a value, for each column."""
        filled = [at for at, cells in enumerate(self.cells) if cells]
        with_times = [at for at in filled if self._has_times(at)]
        named_as_times = [at for at in filled if self.words[at] & _TIME_WORDS]
        self._times = with_times or named_as_times or filled[:1]
        others = [at for at in filled if at not in self._times and at not in given_times]
        self.numbers = narrowed(
            others,
            lambda at: any(_NUMBER.fullmatch(_bare(cell)) for cell in self.cells[at][:3]),
            lambda at: not self._is_index(at),
        )
        """The columns that have numbers."""

    def values(self, quantity: Quantity, layout: Layout, hints: Iterable[str], *, has_unit: bool) -> list[int]:
        """Return the columns that may hold the values.

        ``hints`` are patterns that choose among the value columns of a known download. ``has_unit`` says whether a
        separate column states the unit of all numbers.
        """
        if layout.value:
            columns = [at for at in self.numbers if self.is_named(at, layout.value)]
            for hint in (*hints, layout.preferred):
                columns = [at for at in columns if self.is_named(at, hint)] or columns
            return columns
        words = quantity.words | quantity.general_words
        # First drop the columns that are about something else, and then prefer those with the most exact name.
        may_be_meant: list[Callable[[int], object]] = [
            lambda at: self.words[at].isdisjoint(_WEATHER_WORDS | OTHER_MEDIA),
            lambda at: not self._has_other_unit(at, quantity),
            lambda at: self.words[at].isdisjoint(_REACTIVE_WORDS | {"rated"}),
            lambda at: self.words[at].isdisjoint(_DIAGNOSTIC_WORDS) or self.has_unit(at, quantity),
            lambda at: self.varies(at) or self.has_unit(at, quantity) or not _ID.fullmatch(self.cells[at][0]),
            lambda at: quantity is PRICE or self.words[at].isdisjoint(MONEY_WORDS),
        ]
        numbers = [at for at in self.numbers if quantity is not PRICE or has_unit or not self._is_demand(at)]
        if numbers != self.numbers:  # a file of demand: its weather is no price either
            numbers = [at for at in numbers if all(condition(at) for condition in may_be_meant)]
        columns = narrowed(
            numbers,
            *may_be_meant,
            lambda at: has_unit or self.words[at] & words or self.has_unit(at, quantity),
            lambda at: self.is_named(at, r"ac\dp"),  # the power of an inverter's phase
            lambda at: not self.words[at] & (quantity.other_words | REGISTER_WORDS),
            lambda at: quantity is not PRICE or not self.is_fee(at),
            lambda at: self.is_named(at, quantity.own_column),
            lambda at: self.words[at] & quantity.words and self._has_only(at, words),
            lambda at: self._has_only(at, words),
        )
        if any("ac" in self.words[at] for at in columns):  # an inverter's input is more than the site gets
            columns = narrowed(columns, lambda at: "dc" not in self.words[at])
        if quantity is not PRICE and all(self._has_only(at, words) for at in columns):  # one amount as energy and power
            columns = narrowed(columns, lambda at: self.words[at] & {"wh", "kwh", "mwh"})
        if not any(map(self.has_values, columns)):  # no name is fitting enough to prefer zeros
            others = (at for at in numbers if self.has_values(at) and self.words[at].isdisjoint(quantity.other_words))
            columns = columns + [at for at in others if all(condition(at) for condition in may_be_meant)]

        def telling_cells(at: int) -> int:
            """Return how many cells aren't zero; 0 for a constant column."""
            return sum(bool(cell.strip("0.,")) for cell in self.cells[at]) if self.varies(at) else 0

        def rank(at: int) -> tuple[bool, bool, bool, int]:
            """Prefer a fitting name, and then measurements to codes, and to a day's total that each row repeats."""
            is_named_so = bool(self.words[at] & quantity.words) and self.varies(at)
            is_measured = len(set(self.cells[at])) > _CODES_MAX and 10 * _changes(self.cells[at]) > telling_cells(at)
            return self.has_values(at), is_named_so, is_measured, telling_cells(at)

        return sorted(columns, key=rank, reverse=True)

    def rivals(self, value: int, quantity: Quantity, layout: Layout) -> list[int]:
        """Return the columns besides ``value`` whose names also fit the quantity."""
        others = [
            at for at in self.numbers if at != value and not self.is_fee(at) and not self._has_other_unit(at, quantity)
        ]
        if layout.value:
            return [at for at in others if self.is_named(at, layout.value)]
        return [at for at in others if self.words[at] & quantity.words or self.has_unit(at, quantity)]

    def fees(self, value: int) -> list[int]:
        """Return the columns that may be fees on top of the price in the column ``value``."""
        mentioning = [at for at in self.numbers if _MAY_BE_FEE.search(simplified(self._table.header[at]))]
        return [at for at in mentioning if at != value and not self.words[at] & (SUM_WORDS | PRICE.other_words)]

    def times(self, value: int) -> tuple[list[list[int]], int | None]:
        """Return the candidates for the time of a value, each a list of one or two columns, and the column of the
        end time.
        """
        header = self._table.header
        # Of tables side by side with the same header, only the value's own counts.
        begins = [at for at in self._times if header[at] == header[self._times[0]] and at - 1 not in self._times]
        begin = max((at for at in begins[1:] if at < value), default=0)
        stop = min((at for at in begins[1:] if at > value), default=len(header))
        columns = [at for at in self._times if begin <= at < stop and at != value]

        # A time is one column with a date and perhaps a time of day (``days``), or needs a second one (``clocks``).
        ends = [at for at in columns if self.is_end(at)]
        starts = [at for at in columns if at not in ends]
        clocks = [at for at in (*starts, *ends) if CLOCKS.fullmatch(self.cells[at][0]) or self.counts_hours(at)]
        days = narrowed(
            [at for at in starts or ends if at not in clocks],
            lambda at: re.search(r"\d", self.cells[at][0]),
            lambda at: self.varies(at) or clocks,
            lambda at: not clocks or not self._is_coarser(at, clocks[0]),
            self._has_clock,
            lambda at: "utc" in self.words[at],
            self.is_start,
            lambda at: self.words[at] & _TIME_WORDS,
        )
        ways = [[day] if self._has_clock(day) else [day, *clocks[:1]] for day in days]
        if not ways and clocks:  # a typical day has no dates
            ways = [[clocks[0]]]

        # An end is of use only if it is as precise as the start. One in the same zone is preferred.
        needs_clock = bool(ways) and (self._has_clock(ways[0][0]) or bool(clocks))
        unused_ends = [at for at in ends if at not in (*days, *clocks) and not self._is_repeated(at)]
        whole_ends = [at for at in unused_ends if self._has_clock(at) or not needs_clock]
        in_utc = bool(ways) and "utc" in self.words[ways[0][0]]
        best_ends = narrowed(whole_ends, lambda at: ("utc" in self.words[at]) == in_utc)
        return ways, best_ends[0] if best_ends else None

    def is_end(self, at: int) -> bool:
        """Whether a column is named as the end of an interval."""
        is_named_so = bool(self.words[at] & _END_WORDS) or self.is_named(at, _JOINED.format("ende?|until|bis|to"))
        return is_named_so and not self.is_start(at)

    def is_start(self, at: int) -> bool:
        """Whether a column is named as the start of an interval."""
        return bool(self.words[at] & _START_WORDS) or self.is_named(at, _JOINED_START)

    def counts_hours(self, at: int) -> bool:
        """Whether a column numbers the hours of a day, or its shorter periods from 1. A few rows may be sums."""
        is_named_as_hours = bool(self.words[at] & _HOUR_WORDS) and self.words[at].isdisjoint(UNIT_WORDS)
        if not is_named_as_hours and not self.is_named(at, _PERIOD_NAME):
            return False
        numbers = [int(cell) for cell in self.cells[at] if cell.isdecimal() and len(cell) <= 3]
        if len(numbers) <= _NUMBERED_SHARE_MIN * len(self.cells[at]):
            return False
        is_whole_day = max(numbers) in PERIOD_MINUTES and set(numbers) == set(range(1, max(numbers) + 1))
        return is_whole_day or set(numbers) == set(range(24)) or (is_named_as_hours and max(numbers) <= 25)

    def is_named(self, at: int, pattern: str) -> bool:
        """Whether a pattern matches the whole name of a column."""
        return re.fullmatch(pattern, simplified(self._table.header[at])) is not None

    def is_fee(self, at: int) -> bool:
        """Whether a column is named as a fee, and as nothing else."""
        return bool(_MAY_BE_FEE.search(simplified(self._table.header[at]))) and self._has_only(at, FEE_WORDS)

    def has_unit(self, at: int, quantity: Quantity) -> bool:
        """Whether a column's name contains a unit of ``quantity``."""
        return stated_unit([self._table.header[at]], is_price=quantity is PRICE).unit is not None

    def varies(self, at: int) -> bool:
        """Whether a column has at least two different values."""
        return any(cell != self.cells[at][0] for cell in self.cells[at])

    def has_values(self, at: int) -> bool:
        """Whether a column has a number other than 0."""
        return any(re.search("[1-9]", cell) for cell in self.cells[at])

    def _is_demand(self, at: int) -> bool:
        """Whether a column is named for the demand of power, and not for a price of energy."""
        if self.has_unit(at, PRICE):
            return False
        is_named_as_price = self.words[at] & (PRICE.words | PRICE.general_words)
        is_named_as_load = self.words[at] & (LOAD.words - {"last"})  # an exchange's last price
        return self.is_named(at, ".*demand.*") or bool(is_named_as_load and not is_named_as_price)

    def _is_index(self, at: int) -> bool:
        """Whether a column is the numbering of the rows that a data frame writes first, without a name."""
        cells = self.cells[at]
        is_numbering = all(map(str.isdecimal, cells)) and len(set(cells)) == len(cells)
        return at == 0 and self.is_named(at, "(unnamed0|index)?") and is_numbering

    def _is_repeated(self, at: int) -> bool:
        """Whether several rows all have the same cell, such as the end of the whole export."""
        return len(self.cells[at]) > 1 and not self.varies(at)

    def _has_other_unit(self, at: int, quantity: Quantity) -> bool:
        return _OTHER_UNIT.search(self._table.header[at]) is not None and not self.has_unit(at, quantity)

    def _has_only(self, at: int, words: frozenset[str]) -> bool:
        return self.words[at] <= words | UNIT_WORDS | FILLERS | {"c", "p"} and bool(self.words[at])

    def _has_clock(self, at: int) -> bool:
        return any(_WITH_CLOCK.search(cell) for cell in self.cells[at][:3])

    def _is_coarser(self, at: int, clock: int) -> bool:
        """Whether a column has whole times that change far more rarely than a time of day, as a time of revision does."""
        return self._has_clock(at) and 2 * _changes(self.cells[at]) < _changes(self.cells[clock])

    def _has_times(self, at: int) -> bool:
        first = self.cells[at][0]
        if _TIME_AS_NUMBER.fullmatch(first):
            return bool(self.words[at] & _TIME_WORDS) and self.words[at].isdisjoint(UNIT_WORDS)
        if self.is_named(at, "(week)?days?|(wochen)?tage?|dias?"):
            with suppress(ValueError):
                return bool(weekdays(first))
        return TIME.match(first) is not None or self.counts_hours(at)


def _changes(cells: list[str]) -> int:
    return sum(before != after for before, after in pairwise(cells))


def _bare(text: str) -> str:
    return _CURRENCY_SIGN.sub("", text.replace("\u2212", "-")).strip()
