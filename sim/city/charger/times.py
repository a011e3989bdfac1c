"""Conversion between milliseconds and OCPP's timestamps."""

from datetime import UTC, datetime

from nodes.util.iso_time import iso_time


def to_text(time_ms: int) -> str:
    """Return a time in milliseconds since the Unix epoch as RFC 3339 text in UTC."""
    return datetime.fromtimestamp(time_ms / 1000, UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def to_ms(text: str) -> int:
    """Return the time of an RFC 3339 text. A text without a time zone is read as UTC. Raises ``ValueError``."""
    time = iso_time(text)
    return round((time if time.tzinfo else time.replace(tzinfo=UTC)).timestamp() * 1000)
