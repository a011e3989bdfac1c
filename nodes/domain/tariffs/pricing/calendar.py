"""Local time and the text of dates. The only module of the domain that imports ``datetime``; it reads no clock."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from datetime import UTC, date, datetime, timedelta
from functools import lru_cache
from zoneinfo import ZoneInfo

from nodes.domain.tariffs.pricing.tariff import DAY_S, Tariff

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_SECOND = timedelta(seconds=1)


def local_seconds(tariff: Tariff, at_s: int, zone: str | None) -> int:
    """Return the seconds since 1970 on the clock that the tariff's times refer to."""
    if not tariff.needs_time_zone:
        return at_s
    if zone is None:
        raise ValueError("the tariff has local times or dates, and needs a time zone")
    day_s = at_s - at_s % DAY_S
    offset_s = _offset_s(day_s, zone)
    return at_s + (offset_s if offset_s == _offset_s(day_s + DAY_S, zone) else _offset_s(at_s, zone))


@lru_cache(maxsize=4_096)
def _offset_s(at_s: int, zone: str) -> int:
    return (datetime.fromtimestamp(at_s, ZoneInfo(zone)).utcoffset() or timedelta()) // _SECOND


def clock_cuts(tariff: Tariff, from_s: int, until_s: int, zone: str | None) -> Iterator[int]:
    """Yield the times from ``from_s`` to ``until_s`` at which a restriction of local time or date may begin or end."""
    if not tariff.needs_time_zone:
        return
    times_s = sorted(
        {
            DAY_S,
            *(time_s for _, restrictions in tariff.elements for time_s in (restrictions.from_s, restrictions.until_s)),
        }
    )

    def offset_s(at_s: int) -> int:
        return local_seconds(tariff, at_s, zone) - at_s

    def next_cut(at_s: int) -> int:
        offset = offset_s(at_s)
        time_s = (at_s + offset) % DAY_S
        next_s = at_s + times_s[bisect_right(times_s, time_s)] - time_s
        if offset_s(next_s) == offset:
            return next_s
        # The clock is changed before that, and may jump over a bound or back before one.
        return at_s + bisect_left(range(at_s, next_s), True, key=lambda each_s: offset_s(each_s) != offset)

    while (from_s := next_cut(from_s)) < until_s:
        yield from_s


def parse_instant(text: str) -> int:
    """Return the seconds since 1970 of an OCPI DateTime, which is UTC unless it has an offset. Raises ``ValueError``."""
    written = datetime.fromisoformat(text.upper())
    if not 1970 <= written.year < 9999:
        raise ValueError(text)
    return (written.replace(tzinfo=written.tzinfo or UTC) - _EPOCH) // _SECOND


def instant_text(at_s: int) -> str:
    """Return an OCPI DateTime."""
    return f"{_EPOCH + at_s * _SECOND:%Y-%m-%dT%H:%M:%SZ}"


def parse_day(text: str) -> int:
    """Return the days since 1970 of a date. Raises ``ValueError``."""
    return (date.fromisoformat(text) - _EPOCH.date()).days


def day_text(day: int) -> str:
    """Return the date of a day since 1970."""
    return (_EPOCH.date() + timedelta(days=day)).isoformat()


def time_text(time_s: int) -> str:
    """Format a time of day as ``HH:MM``. The end of the day is ``00:00``."""
    return f"{time_s // 3600 % 24:02}:{time_s // 60 % 60:02}"


def local_day(at_ms: int, zone: str) -> int:
    """Return the number of a time's date in a time zone, counted in days from 1 January 1970."""
    at_s = at_ms // 1000
    return (at_s + _offset_s(at_s, zone)) // DAY_S
