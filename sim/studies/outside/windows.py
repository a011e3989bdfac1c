"""Time windows: what a server books, and whether a request has carried a window unchanged.

Another UTC offset must show in the request as ISO 8601. A free window with two dates must show as ISO 8601 or Unix
time, and a half hour at least as ``10:30``. A window's length may stand for its end.
"""

import re
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, date, datetime, time, timedelta
from itertools import permutations

from nodes.util.iso_time import iso_time

HOUR = timedelta(hours=1)
DAY = timedelta(days=1)
_RACE_HOURS = ((0, 2), (1, 3), (-1, 3))
"""Start and end of the races' free windows, in hours after the usual start. All have an hour in common."""
VARIANTS = range(len(_RACE_HOURS))
_ISO_TIME = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d)?")
_LENGTH_WORDS = "night|days|duration|length|stay|noite|noche|nuit|dias|diarias|naechte|tage"
_NAMED_LENGTH = re.compile(r"(?i)(?:dura|length|hour|hora|min|sec|seg)\w*\W+(\d+(?:\.\d+)?)(?![\w.:-])")
_LENGTH_UNITS = (HOUR, timedelta(minutes=1), timedelta(seconds=1), timedelta(milliseconds=1))
_UNIX_TIME = re.compile(r"\b\d{10}(?:000|\.0)?\b")


@dataclass(frozen=True, slots=True)
class Window:
    """The time of a booking, without the moment ``end``. Both times are aware."""

    start: datetime
    end: datetime

    @property
    def is_local(self) -> bool:
        """Whether the window is written with this machine's UTC offset."""
        return self.start.utcoffset() == self.start.astimezone().utcoffset()

    @property
    def is_within_a_day(self) -> bool:
        """Whether start and end have the same date."""
        return self.start.date() == self.end.date()

    @property
    def words(self) -> str:
        """The window as written in reports: ``Mar 04 10:00 to 12:00``."""
        last_day = "" if self.is_within_a_day else f"{self.end:%b %d} "
        offset = "" if self.is_local else f" {self.start:%Z}"
        return f"{self.start:%b %d %H:%M} to {last_day}{self.end:%H:%M}{offset}"


@dataclass(frozen=True, slots=True)
class Calendar:
    """The kind of period that a server books in all phases of a run: free windows, slots or nights."""

    unit: timedelta = HOUR
    """The distance between the usual starts of bookings."""
    has_slots: bool = False
    """Whether each booking lasts exactly one unit."""

    @property
    def weekdays(self) -> range:
        """The weekdays of races. Stays are a day apart, because some servers count the day of departure as taken."""
        return range(0, 5, 2 if self == NIGHTS else 1)

    def usual_start(self, day: date) -> datetime:
        """Return a day's local time at which most servers are open."""
        return datetime.combine(day, time(12 if self == NIGHTS else 10))

    def window(self, start: datetime, end: datetime) -> Window:
        """Return the window that the server would book for two local times."""
        if self.has_slots:
            end = start + self.unit
        return Window(start.astimezone(), end.astimezone())

    def race_window(self, day: date, variant: int) -> Window:
        """Return a window that conflicts with the day's other variants, and with no window of another day."""
        first, last = _RACE_HOURS[variant] if self == FREE_WINDOWS else (0, 1)
        start = self.usual_start(day)
        return self.window(start + first * self.unit, start + last * self.unit)

    def is_carried(self, window: Window, request: str) -> bool:
        """Whether a request has certainly asked for a window.

        An adapter may drop the offset, the minutes or the end's date, so that the server books another time. Every
        adapter can send its own slots, one night, or whole hours of one day. Other windows must show in the request.
        """
        moments = [window.start] if _shows_length(window, request) else [window.start, window.end]
        sent = times_in(request).values()
        if not window.is_local:
            return {moment.isoformat() for moment in moments} <= {moment.isoformat() for moment in sent}
        if self == NIGHTS:
            return _shows_end_of_stay(window, request)
        if self != FREE_WINDOWS or set(moments) <= set(sent):
            return True
        has_minutes = all(moment.minute == 0 or f"{moment:%H:%M}" in request for moment in moments)
        return moments[0].date() == moments[-1].date() and has_minutes


FREE_WINDOWS = Calendar()
NIGHTS = Calendar(DAY)


def _shows_length(window: Window, request: str) -> bool:
    """Whether a request has a window's length, after a name such as ``minutes`` or ``duration``."""
    lengths = {(window.end - window.start) / unit for unit in _LENGTH_UNITS}
    return not lengths.isdisjoint(map(float, _NAMED_LENGTH.findall(request)))


def _shows_end_of_stay(window: Window, request: str) -> bool:
    """Whether a stay has one night, or the request has its number of nights, its last night or its day of departure."""
    nights = (window.end.date() - window.start.date()).days
    if nights == 1 or re.search(rf"(?i)({_LENGTH_WORDS})\w*\W+{nights}(?![\w./-])", request):
        return True
    return _shows_date(window.end.date(), request) or _shows_date(window.end.date() - DAY, request)


def _shows_date(day: date, request: str) -> bool:
    """Whether a request has a date as a Unix time, or as year, month and day in any order."""
    parts = (f"(20)?{day:%y}", f"(0?{day.month}|{day:%b}[a-z]*)", f"0?{day.day}")
    spellings = "|".join([f"{day:%Y%m%d}", *(r"\W{1,2}".join(order) for order in permutations(parts))])
    is_in_a_time = any(moment.astimezone().date() == day for moment in times_in(request).values())
    return is_in_a_time or re.search(rf"(?i)(?<!\d)({spellings})(?!\d)", request) is not None


def times_in(request: str) -> dict[str, datetime]:
    """Return a request's ISO 8601 times and Unix times, by their text. A time without an offset counts as local."""
    times = {text: datetime.fromtimestamp(int(text[:10]), UTC) for text in _UNIX_TIME.findall(request)}
    for text in _ISO_TIME.findall(request):
        with suppress(ValueError):
            moment = iso_time(text)
            times[text] = moment if moment.tzinfo else moment.astimezone()
    return times
