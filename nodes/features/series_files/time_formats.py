"""Derives ``time_column`` and ``time_format`` from the cells of a table whose times have no known spelling.

The numbers of the first cell are given each usual order of year, month, day and time of day. A format fits if the rows
then follow each other as a meter's do.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime, timedelta
from itertools import pairwise
from statistics import median_low
from typing import Any

from nodes.util.documents.table_cells import formatted_time
from nodes.util.documents.tables import Row

_ORDERS = (
    "YmdHMSf",
    "dmYHMSf",
    "mdYHMSf",
    "ymdHMS",
    "dmyHMS",
    "mdyHMS",
    "HMdmY",
    "HMmdY",
    "HMSdmY",
    "HMSmdY",
    "mdHMSY",
)
"""The orders of a time's numbers, as codes of ``strftime``."""
_DIGITS = {"Y": 4, "f": 6}
_OFFSET = r"Z\b|(\+|(?<=:\d\d)-|(?<=\.\d{3})-|(?<= )-)\d\d(:?\d\d)?"
_TOKEN = re.compile(rf"(?P<z>{_OFFSET})|(?P<p>[AaPp][Mm]\b)|(?P<digits>\d+)|[^\W\d_]+|.")
_YEARS = range(1990, 2060)
_MINUTES = [{"", *map(str, range(step, 60, step))} for step in (1, 5, 10, 15, 30)]
"""The cells that a column of minutes may have, without leading zeros."""
_NOON = 12
_ROWS_TRIED = 200
_COLUMNS_TRIED = 12
_PARTS_MAX = 5
_TEXT_CHARS_MAX = 50


def likely_time_keys(rows: list[Row]) -> list[dict[str, Any]]:
    """Return the keys for the first neighbouring columns that can be read as a time, once for each fitting format."""
    width = len(rows[0].cells) if rows else 0
    for first in range(min(width, _COLUMNS_TRIED)):
        for stop in range(first + 1, min(first + _PARTS_MAX, width) + 1):
            if keys := _keys_of(rows, first, stop):
                following = {"".join(row.cells[stop : stop + 1]).lstrip("0") for row in rows}
                if following not in _MINUTES:
                    return keys
    return []


def _keys_of(rows: list[Row], first: int, stop: int) -> list[dict[str, Any]]:
    formats = fitting_formats([" ".join(row.cells[first:stop]) for row in rows])
    return [{"time_column": list(range(first + 1, stop + 1)), "time_format": time_format} for time_format in formats]


def fitting_formats(texts: list[str]) -> list[str]:
    """Return the formats by which texts are times at most an hour apart, and cover the shortest period."""
    distinct = list(dict.fromkeys(texts))
    sample = distinct[:_ROWS_TRIED] + distinct[:: max(1, 2 * len(distinct) // _ROWS_TRIED)]
    ranks: dict[str, tuple[bool, timedelta]] = {}
    for order in _ORDERS:
        with suppress(ValueError, IndexError, OverflowError):
            time_format = "".join(_codes(sample[0][:_TEXT_CHARS_MAX], list(order)))
            if "%p" in time_format:
                time_format = time_format.replace("%H", "%I")
            times = sorted({formatted_time(text, time_format) for text in sample})
            if _are_plausible(times):
                has_short_year = "y" in order  # 201206150000 is in 2012, not in December 2020
                ranks[time_format] = (has_short_year, times[-1] - times[0])
    return [time_format for time_format, rank in ranks.items() if rank == min(ranks.values())]


def _are_plausible(times: list[datetime]) -> bool:
    """Whether sorted times can be the times of a meter. Raises ``ValueError`` for a single time."""
    usual_step = median_low(after - before for before, after in pairwise(times))
    has_noon = any(time.hour == _NOON for time in times)  # and not the numbers of a few meters
    has_few_offsets = len({time.utcoffset() for time in times}) <= 2  # and not the ends of ranges such as 00:30-01:00
    return usual_step <= timedelta(hours=1) and times[0].year in _YEARS and has_noon and has_few_offsets


def _codes(text: str, order: list[str]) -> Iterator[str]:
    """Yield the parts of a text's format, and use up ``order``. Raises ``IndexError`` if the text has more numbers."""
    for token in _TOKEN.finditer(text):
        if digits := token["digits"]:
            while digits:
                code = order.pop(0)
                digits = digits[_DIGITS.get(code, 2) :]
                yield f"%{code}"
        elif token.lastgroup:
            yield f"%{token.lastgroup}"
        else:
            code = _code_of_word(token[0])
            if code == "%B":
                order.pop(0)
            yield code


def _code_of_word(word: str) -> str:
    """Return the code for the name of a month or a weekday, or else the word itself."""
    for code in ("%B", "%a", "%A"):
        with suppress(ValueError):
            formatted_time(word, code)
            return code
    return word
