"""Reads the times of a series, handling time zones, clock changes, and typical days and weeks without dates."""

import re
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta, tzinfo
from functools import lru_cache
from math import inf
from typing import get_args

from nodes.features.series_files.layouts import ZONES
from nodes.features.series_files.series_file import SeriesFile
from nodes.util.documents.problems import DocumentError, found
from nodes.util.documents.table_cells import DateOrder, date_order, formatted_time, time_zone, written_time
from nodes.util.documents.tables import Row, Table, simplified

_HALF_DAY = r"\s?[AaPp]\.?[Mm]\b\.?"
CLOCK = re.compile(rf"(?:\d\d?:\d\d(:\d\d(\.\d+)?)?({_HALF_DAY})?|\d\d?{_HALF_DAY})")
"""Matches a time of day, such as ``13:00``, ``1:00 PM`` or ``1 p.m.``."""
CLOCKS = re.compile(rf"(?P<clock>{CLOCK.pattern})( ?[-\u2013] ?{CLOCK.pattern})?")
"""Matches a time of day, or a range of two times."""
TIME = re.compile(
    r"\d{4}([-/.])\d\d?\1\d|[^\W\d]{2,12}\.?,? [\d./-]{6,10} (?:- )?\d\d?:\d\d|\d\d?([-/.])\d\d?\2\d\d|\d{8}[:T]\d|[^\d(]{0,30}\d\d?:\d\d"
    r"|(\w+\.?,? )?(\d\d?\.?[-/ ](de )?[^\W\d]{3,9}\.?[-/ ](de )?\d\d|[^\W\d]{3,9}\.? \d\d?,? \d{4}\b)"
    rf"|\d\d?{_HALF_DAY}$"
)
"""Matches the beginning of a cell with a date or a time of day."""
MONDAY = datetime(2024, 1, 8)  # noqa: DTZ001 - by the site's clocks
"""The nominal start of a typical day or week. No clocks change in the week that begins on this day."""
PERIOD_MINUTES = {24: 60, 25: 60, 48: 30, 50: 30, 96: 15, 100: 15}
"""Length of a day's numbered periods, by the highest number. The day on which summer time ends has more periods."""
_WEEKDAYS = ("monday montag segunda", "tuesday dienstag terca", "wednesday mittwoch quarta", "thursday donnerstag quinta",
             "friday freitag sexta", "saturday samstag sabado", "sunday sonntag domingo")  # fmt: skip
_TYPICAL = re.compile(rf"(?P<days>[^\d]*){CLOCKS.pattern}")
_OF_PVGIS = re.compile(r"(\d{8}):(\d\d)\d\d")
"""Matches a time of PVGIS, in UTC.

The minutes tell when the satellite's image was taken, but the value is for the whole hour.
"""
_BESIDE_DATE = re.compile(
    r"^[^\W\d]{2,12}\.?,? (?=\d{1,4}[-/.]\d\d?[-/.]\d\d)|(?<=[-/.\d]{8}) (-|[^\W\d]{1,3}\.?)(?= \d\d?:)"
)
"""Matches a weekday before a date; or a dash, a weekday or a word such as "kl." between a date and a time of day."""
_remembered = lru_cache(maxsize=2**16)
"""Lets all readings of a file parse each time once. The other readings of a larger file are tried on a sample."""
_SECOND = timedelta(seconds=1)
_TYPICAL_YEAR = 2023
"""The year assumed for times that have only a month, a day and an hour. Like such files, the year has no leap day."""


def weekdays(text: str) -> list[int]:
    """Return the days that ``Mo-Fr``, ``Sat, Sun`` or ``Montag`` name, from 0 for Monday. Raises ``ValueError``."""

    def number(word: str) -> int:
        word = simplified(word)
        fitting = [day for day, names in enumerate(_WEEKDAYS) if len(word) > 1 and f" {word}" in f" {names}"]
        if len(fitting) != 1:
            raise ValueError(f"expected weekdays such as Mo-Fr or Sa, found {found(text)}")
        return fitting[0]

    days: set[int] = set()
    for part in re.split("[,;]", text.strip(" ,")):
        ends = [number(word) for word in re.split("[-\u2013]", part)]
        length = (ends[-1] - ends[0]) % 7 + 1  # a range may wrap, as Sa-Mo does
        days.update((ends[0] + later) % 7 for later in range(length))
    return sorted(days)


class Times:
    """Reads the times in some columns of a table. Methods raise ``DocumentError``."""

    def __init__(self, table: Table, first: Row, columns: list[int], file: SeriesFile, zone: tzinfo) -> None:
        self.table = table
        self._columns = columns
        self._site_zone = zone
        typical = _TYPICAL.fullmatch(time_text(first, columns))
        self.typical_days = 0
        """Length of the typical day or week; 0 if the file has dates."""
        if typical is not None and not file.time_format:
            self.typical_days = 7 if typical["days"].strip() else 1
        self.zone = time_zone(file.time_zone) if file.time_zone else zone
        self._is_zone_assumed = not file.time_zone and not self.typical_days
        self._order = file.date_order
        self._format = file.time_format
        self._counts_hours = file.time_is == "end" and len(columns) == 2 and first.cells[columns[1]].isdecimal()
        """Whether hours are numbered from 1, up to 23 or 25 on the days on which clocks change."""
        self._period = _period_of(table, columns[1]) if self._counts_hours else timedelta()
        self._local: Counter[datetime] = Counter()
        """How often each time without an offset was read as a start."""
        self.has_local = False
        """Whether a time without an offset was read."""
        self._offsets: dict[str, int] = {}
        """The offsets that are neither the site's nor UTC, each with the line of the first occurrence."""
        self.irregular_lines: list[int] = []
        """The lines that were left out because they don't fit a change of the clocks."""

    @property
    def notes(self) -> Iterator[str]:
        """Notes for the user about assumptions and conversions."""
        if self.has_local and self._is_zone_assumed:
            yield f"its times name no time zone, and are read as {self.zone}; for another, set time_zone beside file"
        if lines := self.irregular_lines:
            yield (
                f"its times don't follow the clock changes of {self.zone}, and are read by the wall clock, without "
                f"{len(lines):,} of its values, the first in {self.table.place(min(lines))}"
            )
        for offset, line in list(self._offsets.items())[:1]:
            yield f"its times have the offset {offset} ({self.table.place(line)}), and are converted to {self._site_zone}"

    def error(self, message: str, line: int | None = None) -> DocumentError:
        """Return an error at the time in a line, or else at the name of the column of times."""
        return self.table.error(line or self.table.header_line, self._columns[0], message)

    def written(self, row: Row, columns: list[int] | None = None) -> list[datetime]:
        """Return a row's time as written.

        The list has a single time, or in a typical week a time for each of the row's weekdays.
        """
        columns = columns or self._columns
        text = time_text(row, columns)
        typical = _TYPICAL.fullmatch(text) if self.typical_days else None
        if self.typical_days and typical is None:
            message = f"expected a time of day without a date, as in the first row, found {found(text)}"
            raise self.table.error(row.line, columns[0], message)
        try:
            if typical is not None:
                days = weekdays(typical["days"]) if self.typical_days > 1 else [0]
                return [written_time(f"{MONDAY + timedelta(days=day):%Y-%m-%d} {typical['clock']}") for day in days]
            if self._format:
                return [formatted_time(" ".join(row.cells[at] for at in columns), self._format)]
            if self._counts_hours:
                self.has_local = True
                midnight = _written(row.cells[columns[0]], self._order).replace(tzinfo=self.zone)
                return [midnight.astimezone(UTC) + int(row.cells[columns[1]]) * self._period]
            return [_rounded(_written(text, self._order))]
        except (ValueError, OverflowError) as error:
            advice = (
                "see time_format and time_column" if text else "fill in the time of each such row, or delete the rows"
            )
            raise self.table.error(row.line, columns[0], f"{error}; {advice}") from None

    def is_skipped(self, time: datetime) -> bool:
        """Whether a local time is skipped when summer time begins."""
        return time.tzinfo is None and self._seconds(time, 1) < self._seconds(time, 0)

    def is_repeated(self, time: datetime) -> bool:
        """Whether a local time occurs twice, as a start or an end, when summer time ends."""
        if time.tzinfo is not None:
            return False
        return any(self._seconds(moment, 1) > self._seconds(moment, 0) for moment in (time, time - _SECOND))

    def is_near_change(self, time_s: float) -> bool:
        """Whether local times are read, and the clocks change within two hours of a time."""
        before, after = (datetime.fromtimestamp(time_s + away_s, self.zone) for away_s in (-7_200, 7_200))
        return self.has_local and before.utcoffset() != after.utcoffset()

    def start_s(self, row: Row, time: datetime) -> float:
        """Return the start of a row in seconds since 1970. When summer time ends, an hour occurs twice."""
        if time.tzinfo is not None:
            if time.utcoffset() not in (time.astimezone(self._site_zone).utcoffset(), timedelta()):
                self._offsets.setdefault(f"{time:%z}", row.line)
            return time.timestamp()
        if self.is_skipped(time):
            message = (
                f"{found(time_text(row, self._columns))} doesn't exist in {self.zone}, where summer time begins; if the "
                "file has another time zone, set time_zone beside file"
            )
            raise self.error(message, row.line)
        self.has_local = True
        self._local[time] += 1
        is_repeated = self._local[time] > 1
        return self._seconds(time, fold=is_repeated)

    def end_s(self, time: datetime, after_s: float = -inf) -> float:
        """Return the earliest moment after ``after_s`` that a written end can mean.

        When clocks change, an end is ambiguous: the offset before the change or the offset after the change may apply.
        """
        if time.tzinfo is not None:
            return time.timestamp()
        self.has_local = True
        moments_s = [self._seconds(time, 0)]
        if not self.is_skipped(time - _SECOND):
            moments_s.append(self._seconds(time - _SECOND, 0) + 1)
        if not self.is_skipped(time):
            moments_s.append(self._seconds(time, 1))
        return min((moment_s for moment_s in moments_s if moment_s > after_s), default=max(moments_s))

    def _seconds(self, time: datetime, fold: int) -> float:
        return _timestamps(time, self.zone)[fold]


@_remembered
def _timestamps(local: datetime, zone: tzinfo) -> tuple[float, ...]:
    """Return a local time in seconds since 1970, by the offsets before and after a change of the clocks."""
    return tuple(local.replace(tzinfo=zone, fold=fold).timestamp() for fold in (0, 1))


def _period_of(table: Table, column: int) -> timedelta:
    """Return the length of the periods that a column numbers from 1."""
    cells = table.without_broken_rows().column(column)
    highest = max((int(cell) for cell in cells if cell.isdecimal() and len(cell) <= 3), default=0)
    return timedelta(minutes=PERIOD_MINUTES.get(highest, 60))


def time_text(row: Row, columns: list[int]) -> str:
    """Return a row's time as text. ``SeriesFile.time_column`` says what ``columns`` may hold."""
    cells = [row.cells[at] for at in columns]
    if len(cells) > 3:
        year, month, day, hour, *minute = cells
        return f"{year}-{month}-{day} {hour}:{''.join(minute):0>2}"
    if len(cells) == 3 and TIME.match(cells[0]):
        return f"{cells[0]} {cells[1]}:{cells[2]:0>2}"
    if len(cells) == 3:
        return f"{_TYPICAL_YEAR}-{cells[0]}-{cells[1]} {cells[2]}:00"
    if len(cells) == 2 and (clocks := CLOCKS.fullmatch(cells[1])):  # its end would be taken for an offset
        return f"{cells[0]} {clocks['clock']}"
    if len(cells) == 2 and cells[1].isdecimal():
        return f"{cells[0]} {cells[1]}:00"
    return _without_weekday(" ".join(cells))


@_remembered
def _without_weekday(text: str) -> str:
    return _BESIDE_DATE.sub("", text)


def _rounded(time: datetime) -> datetime:
    """Round up a time such as 00:14:59.999, which spreadsheets make of 00:15."""
    return time.replace(microsecond=0) + _SECOND if time.microsecond >= 999_000 else time


@_remembered
def _written(text: str, order: DateOrder | None) -> datetime:
    if of_pvgis := _OF_PVGIS.fullmatch(text):
        return datetime.strptime(of_pvgis[1] + of_pvgis[2], "%Y%m%d%H").replace(tzinfo=UTC)
    start = re.split(r"\s(?:-|\u2013|to|bis)\s", text)[0]  # as in "start (CEST) - end"
    start = start.removesuffix(" DST")  # marks summer time, and names no zone
    start = re.sub(r" [A-Z]{3,4}(?=[-+]\d{4}$)", " ", start)  # of "CEST+0200", the offset says it all
    return written_time(re.sub(r"(?<=:\d\d) \(([A-Z]+)\)$", r" \1", start), order)


def zone_in(header: str) -> str | None:
    """Return the zone that a header names, such as ``MTU (CET/CEST)``, ``time_utc``, ``HourUTC`` or ``Date (GMT+1)``."""
    for name in re.findall(r"\b[A-Z][a-z]+/[A-Z][\w/]+", header):
        with suppress(ValueError):  # such as Date/Time
            time_zone(name)
            return str(name)
    words = re.sub(r"(?<=[a-z])(?=[A-Z])|_", " ", header).upper()
    if offset := re.search(r"\b(?:UTC|GMT) ?([-+][01]?\d)(?::([0-5]\d))?\b(?![.,:]\d)", words):
        return f"{offset[1][0]}{offset[1][1:]:0>2}:{offset[2] or '00'}"
    return next((name for pattern, name in ZONES.items() if re.search(rf"\b({pattern})\b", words)), None)


def consecutive_order(texts: list[str]) -> DateOrder | None:
    """Return the order of day and month, if only one order makes the days consecutive.

    The first days of consecutive months would look consecutive too, so this rule needs several rows a day.
    """
    if date_order(texts) or not re.match(r"\d\d?[-/]", texts[0]):
        return None
    fitting = []
    for order in get_args(DateOrder):
        with suppress(ValueError):
            days = {_written(text, order).toordinal() for text in texts}
            are_consecutive = max(days) - min(days) + 1 == len(days)
            if are_consecutive and 1 < len(days) <= len(texts) / 3:
                fitting.append(order)
    return fitting[0] if len(fitting) == 1 else None
