"""Parses typed times (``18:00``, ``+20m``, ``now``, RFC 3339) and durations (``30m``, ``1h30m``) into ms or s."""

import os
import re
from datetime import UTC, date, datetime, time, timedelta, timezone, tzinfo
from functools import lru_cache
from zoneinfo import ZoneInfo

from nodes.clients.errors import BadInput
from nodes.util.durations import SECONDS_IN, seconds_of
from nodes.util.iso_time import iso_time

_TIME_OF_DAY = re.compile(r"(\d{1,2})(?:[:h](\d{2})|h)(?: ?([+-])(\d{2}):(\d{2}))?", re.ASCII)
"""Matches a time of day. The groups are hour and minute, and the sign, hours and minutes of the offset from UTC."""
_DURATION_S_MAX = 10 * SECONDS_IN["y"]
"""Longest duration, which keeps every date that follows from it printable."""
_GRACE_MS = 60_000
"""How far a typed time may lie in the past.

Nodes accept such a start as now, so 18:00 still means today at 18:00:59.
"""
_DAYS_AHEAD = {"today": 0, "hoje": 0, "tomorrow": 1, "amanhã": 1}
_MS = 1000
_MINUTE_MS = 60_000


def now_ms() -> int:
    """Return this machine's time, in milliseconds since the Unix epoch."""
    return int(datetime.now(UTC).timestamp() * _MS)


# ``zone`` is the local time zone if it is None.


def local_time(ms: int, zone: tzinfo | None = None) -> datetime:
    """Convert milliseconds since the Unix epoch to a ``datetime`` in a time zone."""
    return datetime.fromtimestamp(ms / _MS, UTC).astimezone(zone)


def time_zone_name(ms: int) -> str:
    """Return the local time zone's name if it is UTC, which is often a container's default and not the user's; else ``""``."""
    when = local_time(ms)
    return "" if when.utcoffset() else when.tzname() or "UTC"


@lru_cache(maxsize=256)
def find_zone(name: str) -> ZoneInfo | None:
    """Return a time zone by IANA name, or None if this machine does not know the zone."""
    try:
        return ZoneInfo(name)
    except KeyError, ValueError, OSError:
        return None


def local_zone() -> str | None:
    """Return the IANA name of this machine's time zone, or None if ``TZ`` or ``/etc/localtime`` gives no valid name."""
    name = os.environ.get("TZ", "").removeprefix(":") or os.path.realpath("/etc/localtime").partition("zoneinfo/")[2]
    return name if name[:1].isupper() and find_zone(name) is not None else None


def midnight_ms(ms: int, days: int = 0, zone: tzinfo | None = None) -> int:
    """Return the beginning of the local day, ``days`` later."""
    day = local_time(ms, zone).date() + timedelta(days=days)
    return int(datetime.combine(day, time(), zone).timestamp() * _MS)


def next_minute_ms(ms: int) -> int:
    """Round up to a whole minute. A point that is free from 18:00:40 on is free at 18:01, not at 18:00."""
    return -(-ms // _MINUTE_MS) * _MINUTE_MS


def moments_of(wall: datetime, zone: tzinfo | None = None) -> list[int]:
    """Return the moments at which the clocks show the time ``wall``: none for a skipped time, and two for a
    repeated time.
    """
    found = set()
    for fold in (0, 1):
        ms = round(wall.replace(tzinfo=zone, fold=fold).timestamp() * _MS)
        if local_time(ms, zone).replace(tzinfo=None, fold=0) == wall:
            found.add(ms)
    return sorted(found)


def parse_time_ms(text: str, from_ms: int) -> int:
    """Parse a time. ``from_ms`` is the present, or the earliest time that can be meant. Raises ``BadInput``.

    A time of day means the next occurrence in the local time zone, or at a given offset (``01:30-03:00``). ``+20m``
    counts from ``from_ms``.
    """
    typed = text.strip()
    if typed.lower() in ("now", "agora"):
        return from_ms
    if typed.startswith("+"):
        return from_ms + parse_duration_ms(typed[1:])
    if found := _TIME_OF_DAY.fullmatch(typed.lower()):
        hour = int(found[1])
        minute = int(found[2] or 0)
        if hour > 23 or minute > 59:
            raise _invalid_time(text)
        offset = timedelta(hours=int(found[4] or 0), minutes=int(found[5] or 0))
        if offset >= timedelta(days=1):
            raise _invalid_time(text)
        zone = None if found[3] is None else timezone(-offset if found[3] == "-" else offset)
        return _next_time_of_day(time(hour, minute), from_ms, zone)
    try:
        when = iso_time(typed)
    except ValueError:
        raise _invalid_time(text) from None
    if len(typed) <= 10:  # a date without a time
        raise _invalid_time(text)
    return int(when.timestamp() * _MS) if when.tzinfo is not None else _first_from(when, from_ms)


def _next_time_of_day(wanted: time, from_ms: int, zone: tzinfo | None) -> int:
    now = local_time(from_ms, zone).replace(tzinfo=None, fold=0)
    today = datetime.combine(now.date(), wanted)
    if moments_of(today, zone):
        if (ms := _first_from(today, from_ms, zone)) >= from_ms - _GRACE_MS:
            return ms
    elif today > now:
        raise _skipped_time(today)
    return _first_from(today + timedelta(days=1), from_ms, zone)


def _first_from(wall: datetime, from_ms: int, zone: tzinfo | None = None) -> int:
    """Return the moment at which the clocks show a time.

    For a repeated time, returns the first moment that isn't over. Raises ``BadInput``.
    """
    moments = moments_of(wall, zone)
    if not moments:
        raise _skipped_time(wall)
    return next((ms for ms in moments if ms >= from_ms - _GRACE_MS), moments[-1])


def _skipped_time(wall: datetime) -> BadInput:
    return BadInput("bad.skipped_time", time=f"{wall:%H:%M}", day=f"{wall:%Y-%m-%d}")


def _invalid_time(text: str) -> BadInput:
    return BadInput("bad.time", typed=text[:60])


def day_of(ms: int, zone_name: str | None) -> date:
    """Return the day of a moment in a named time zone, or without a name in this machine's time zone."""
    return local_time(ms, None if zone_name is None else find_zone(zone_name)).date()


def parse_day(text: str, zone_name: str | None = None) -> date:
    """Parse a day: ``2027-04-30``, or ``today`` or ``tomorrow`` in a time zone. Raises ``BadInput``."""
    typed = text.strip().lower()
    if typed in _DAYS_AHEAD:
        return day_of(now_ms(), zone_name) + timedelta(days=_DAYS_AHEAD[typed])
    try:
        return date.fromisoformat(typed)
    except ValueError:
        raise BadInput("bad.date", typed=text[:40]) from None


def parse_duration_ms(text: str) -> int:
    """Parse a duration above zero; a bare number is in minutes. Raises ``BadInput``."""
    total_s = round(seconds_of(f"{text}m" if text.strip().isdecimal() else text) or 0)
    if not 0 < total_s <= _DURATION_S_MAX:
        raise BadInput("bad.duration", typed=text[:40])
    return total_s * _MS


def parse_duration_s(text: str) -> int:
    """Parse a duration in whole seconds that may be zero: ``0``, ``15m``, ``90d``. Raises ``BadInput``."""
    return 0 if text.strip() == "0" or seconds_of(text) == 0 else parse_duration_ms(text) // _MS


def duration_text(seconds: int) -> str:
    """Format a duration in the form that ``parse_duration_s`` reads: 5400 -> 1h30m."""
    text = ""
    left = seconds
    for unit in "dhms":
        count, left = divmod(left, int(SECONDS_IN[unit]))
        text += f"{count}{unit}" if count else ""
    return text or "0"
