"""Times in OCPP messages."""

from datetime import UTC, datetime

from nodes.ocpp.schemas import CallFailed, ErrorCode

_BEHIND_MS = 366 * 86_400_000
"""A clock that is further behind was never set: it starts at 1970 or 2000."""


class UnreadableTime(CallFailed):
    """A text that should be a time isn't. The schemas' checks leave that to ``read_time``."""


def read_time(text: str, now_ms: int) -> int:
    """Return a time in milliseconds since the Unix epoch. Without a time zone it is UTC, which many stations leave out.

    A time that is still to come, or of a clock that was never set, is replaced by ``now_ms``. Raises ``UnreadableTime``.
    """
    try:
        moment = datetime.fromisoformat(text.strip())
    except ValueError as error:
        raise UnreadableTime(
            ErrorCode.PROPERTY_VIOLATION, f"expected a time such as 2026-12-18T10:00:00Z, got {text[:40]!r}"
        ) from error
    ms = round((moment if moment.tzinfo else moment.replace(tzinfo=UTC)).timestamp() * 1000)
    return ms if now_ms - _BEHIND_MS <= ms <= now_ms else now_ms


def time_text(ms: int) -> str:
    """Return a time as RFC 3339, in UTC."""
    return datetime.fromtimestamp(ms / 1000, UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
