"""The times of a series: their zone, the hours in which clocks change, and typical days and weeks without dates."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta, timezone, tzinfo
from math import inf
from typing import get_args

from nodes.documents.problems import found
from nodes.documents.table_cells import DateOrder, date_order, time_zone, written_time
from nodes.documents.tables import Row, Table, simplified
from nodes.series.columns import CLOCK
from nodes.series.layouts import ZONES, Layout

MONDAY = datetime(2024, 1, 8)  # noqa: DTZ001 - by the site's clocks
"""A typical day or week is read as if it began then. No clocks change in that week."""
_WEEKDAYS = ("monday montag segunda", "tuesday dienstag terca", "wednesday mittwoch quarta", "thursday donnerstag quinta",
             "friday freitag sexta", "saturday samstag sabado", "sunday sonntag domingo")  # fmt: skip
_TYPICAL = re.compile(rf"(?P<days>[^\d]*)(?P<clock>{CLOCK.pattern})( ?- ?{CLOCK.pattern})?")
_OF_PVGIS = re.compile(r"(\d{8}):(\d\d)\d\d")
"""In UTC. The minutes are those of the satellite's image, and the value stands for its hour."""
_SECOND = timedelta(seconds=1)


def weekdays(text: str) -> list[int]:
    """Return the days that ``Mo-Fr``, ``Sat, Sun`` or ``Montag`` name, from 0 for Monday. Raises ``ValueError``."""

    def number(word: str) -> int:
        word = simplified(word)
        fitting = [day for day, names in enumerate(_WEEKDAYS) if len(word) > 1 and f" {word}" in f" {names}"]
        if len(fitting) != 1:
            raise ValueError(f"expected weekdays such as Mo-Fr or Sa, found {found(text)}")
        return fitting[0]

    ranges = ([number(word) for word in re.split("[-\u2013]", part)] for part in re.split("[,;]", text.strip(" ,")))
    return sorted({(days[0] + later) % 7 for days in ranges for later in range((days[-1] - days[0]) % 7 + 1)})


class Times:
    """Reads the times in some columns of a table. Methods raise ``DocumentError``."""

    def __init__(self, table: Table, rows: Sequence[Row], columns: list[int], layout: Layout, zone: tzinfo) -> None:
        self._table = table
        self._columns = columns
        self._site_zone = zone
        texts = [self._text(row, columns) for row in rows]
        typical = _TYPICAL.fullmatch(texts[0])
        self.typical_days = 0 if typical is None else 7 if typical["days"].strip() else 1
        """Length of the typical day or week; 0 if the file has dates."""
        named = _zone_in(" ".join(table.header[at] for at in columns)) or (layout.zone and time_zone(layout.zone))
        self.zone: tzinfo = named or zone
        self._is_zone_assumed = not named and not self.typical_days
        self._order = layout.order or _date_order(texts)
        self._local: Counter[datetime] = Counter()
        self._has_local = False
        self._offsets: dict[str, int] = {}

    @property
    def notes(self) -> Iterator[str]:
        """What was assumed or converted."""
        if self._has_local and self._is_zone_assumed:
            yield f"its times name no time zone, and are read as {self.zone}; if they are UTC, name the column time_utc"
        for offset, line in list(self._offsets.items())[:1]:
            yield f"its times have the offset {offset} ({self._table.place(line)}), and are converted to {self._site_zone}"

    def written(self, row: Row, columns: list[int] | None = None) -> list[datetime]:
        """Return a row's time as it is written: one, or in a typical week one for each of its weekdays."""
        columns = columns or self._columns
        text = self._text(row, columns)
        typical = _TYPICAL.fullmatch(text) if self.typical_days else None
        if self.typical_days and typical is None:
            message = f"expected a time of day without a date, as in the first row, found {found(text)}"
            raise self._table.error(row.line, columns[0], message)
        try:
            if typical is not None:
                days = weekdays(typical["days"]) if self.typical_days > 1 else [0]
                return [written_time(f"{MONDAY + timedelta(days=day):%Y-%m-%d} {typical['clock']}") for day in days]
            return [_written(text, self._order)]
        except ValueError as error:
            raise self._table.error(row.line, columns[0], str(error)) from None

    def is_skipped(self, time: datetime) -> bool:
        """Whether clocks leave that time out when summer time begins."""
        return time.tzinfo is None and self._seconds(time, 1) < self._seconds(time, 0)

    def start_s(self, row: Row, time: datetime) -> float:
        """Return the start of a row in seconds since 1970. When summer time ends, an hour occurs twice."""
        if time.tzinfo is not None:
            if time.utcoffset() not in (time.astimezone(self._site_zone).utcoffset(), timedelta()):
                self._offsets.setdefault(f"{time:%z}", row.line)
            return time.timestamp()
        if self.is_skipped(time):
            message = (
                f"{found(self._text(row, self._columns))} doesn't exist in {self.zone}, where summer time begins; if the "
                "file has another time zone, add the offset to its times, or name the column time_utc"
            )
            raise self._table.error(row.line, self._columns[0], message)
        self._has_local = True
        self._local[time] += 1
        return self._seconds(time, self._local[time] > 1)

    def end_s(self, time: datetime, after_s: float = -inf) -> float:
        """Return the first moment after another that an end can mean. When clocks change, it may be by the old time."""
        if time.tzinfo is not None:
            return time.timestamp()
        self._has_local = True
        moments_s = self._seconds(time - _SECOND, 0) + 1, self._seconds(time, 0), self._seconds(time, 1)
        return min(
            (each for each in moments_s[: 2 if self.is_skipped(time) else 3] if each > after_s), default=max(moments_s)
        )

    def _seconds(self, time: datetime, fold: int) -> float:
        return time.replace(tzinfo=self.zone, fold=int(fold)).timestamp()

    @staticmethod
    def _text(row: Row, columns: list[int]) -> str:
        return " ".join(row.cells[at] for at in columns)


def _written(text: str, order: DateOrder | None) -> datetime:
    if of_pvgis := _OF_PVGIS.fullmatch(text):
        return datetime.strptime(of_pvgis[1] + of_pvgis[2], "%Y%m%d%H").replace(tzinfo=UTC)
    start = text.partition(" - ")[0]  # ENTSO-E writes "start (CEST) - end"
    return written_time(re.sub(r"(?<=:\d\d) \(([A-Z]+)\)$", r" \1", start), order)


def _zone_in(header: str) -> tzinfo | None:
    """Return the zone that a header names, such as ``MTU (CET/CEST)``, ``HourUTC`` or ``Date (GMT+1)``."""
    words = re.sub(r"(?<=[a-z])(?=[A-Z])|_", " ", header).upper()
    if offset := re.search(r"\b(?:UTC|GMT) ?([-+][01]?\d)(?::([0-5]\d))?\b", words):
        return timezone(timedelta(hours=int(offset[1]), minutes=int(offset[1][0] + (offset[2] or "0"))))
    return next((time_zone(name) for pattern, name in ZONES.items() if re.search(rf"\b({pattern})\b", words)), None)


def _date_order(texts: list[str]) -> DateOrder | None:
    """Return the order of day and month that a date shows, or else the only one in which the days are consecutive.

    The first days of consecutive months would look like that too, so it takes several rows a day.
    """
    if (shown := date_order(texts)) or not re.match(r"\d\d?[-/]", texts[0]):
        return shown
    fitting = []
    for order in get_args(DateOrder):
        with suppress(ValueError):
            days = {_written(text, order).toordinal() for text in texts}
            if max(days) - min(days) + 1 == len(days) and 1 < len(days) <= len(texts) / 3:
                fitting.append(order)
    return fitting[0] if len(fitting) == 1 else None
