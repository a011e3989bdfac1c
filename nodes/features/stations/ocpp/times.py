"""Times in OCPP messages."""

import re
from datetime import UTC, datetime, timedelta

from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode
from nodes.util.iso_time import iso_time

NEVER_SET_MS = 366 * 86_400_000
"""A clock that is further behind than this was never set: it starts at 1970 or 2000."""
_CHARS_MAX = 64
_LEAP_SECOND = re.compile(r"(?<=[T ]\d\d:\d\d:)60")
_END_OF_DAY = re.compile(r"(?<=[T ])24(?=:00)")
_ZONE = re.compile(r" ?(?:Z|UTC|GMT)?([+-]\d\d(?::?\d\d)?)Z?$")
_UTC = re.compile(r" ?(?:Z|UTC|GMT)$")


class UnreadableTime(CallFailed):
    """A text that should be a time can't be parsed. The schema checks leave that check to ``read_time``."""


def read_time(text: str, now_ms: int, *, is_past: bool = True) -> int:
    """Parse a time into milliseconds since the Unix epoch. Raises ``UnreadableTime``.

    A time without a zone is UTC; many stations omit the zone. With ``is_past``, a time in the future, or from a clock
    that was never set, is replaced by ``now_ms``.
    """
    try:
        moment = _moment(text.strip())
    except (ValueError, OverflowError) as error:
        raise UnreadableTime(
            ErrorCode.PROPERTY_VIOLATION, f"expected a time such as 2026-12-18T10:00:00Z, got {text[:40]!r}"
        ) from error
    ms = round((moment if moment.tzinfo else moment.replace(tzinfo=UTC)).timestamp() * 1000)
    return ms if not is_past or now_ms - NEVER_SET_MS <= ms <= now_ms else now_ms


def _moment(text: str) -> datetime:
    """Parse a time, including forms that ``fromisoformat`` refuses.

    These forms are lower case and a leap second (RFC 3339), 24:00 (ISO 8601), and ``UTC`` or an offset in addition to
    ``Z``.
    """
    if len(text) > _CHARS_MAX:
        raise ValueError("too long")
    try:
        return iso_time(text)
    except ValueError:
        text = _UTC.sub("Z", _ZONE.sub(r"\1", text.upper()))
    text, leap_seconds = _LEAP_SECOND.subn("59", text)
    text, days = _END_OF_DAY.subn("00", text)
    return iso_time(text) + timedelta(days=days, seconds=leap_seconds)


def time_text(ms: int) -> str:
    """Return a time as RFC 3339, in UTC."""
    return datetime.fromtimestamp(ms / 1000, UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
