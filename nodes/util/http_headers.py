"""Reads HTTP headers that several servers or clients here use (RFC 9110)."""

import re
from collections.abc import Mapping
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from math import ceil

_REFUSES_GZIP = re.compile(r"gzip\s*;\s*q=0(?:\.0*)?\s*(?:,|$)")


def accepts_gzip(accept_encoding: str) -> bool:
    """Whether a client with the given ``Accept-Encoding`` can read gzip."""
    return "gzip" in accept_encoding and _REFUSES_GZIP.search(accept_encoding) is None


def is_unmodified(etag: str, if_none_match: str) -> bool:
    """Whether a client with the given ``If-None-Match`` has the representation with the given ETag (section 13.1.2)."""
    known = [tag.strip().removeprefix("W/") for tag in if_none_match.split(",")]
    return etag.removeprefix("W/") in known or known == ["*"]


def retry_after_s(headers: Mapping[str, str]) -> int | None:
    """Return the seconds of a response's ``Retry-After``, which may be a date (section 10.2.3); None if absent or
    invalid.

    A date counts from the response's ``Date``, if present, because the two clocks may differ.
    """
    text = headers.get("Retry-After", "")
    if re.fullmatch("[0-9]{1,9}", text):
        return int(text)
    if (until := _date(text)) is None:
        return None
    return max(0, ceil((until - (_date(headers.get("Date", "")) or datetime.now(UTC))).total_seconds()))


def _date(text: str) -> datetime | None:
    try:
        found = parsedate_to_datetime(text)
    except ValueError, OverflowError:
        return None
    return found.replace(tzinfo=found.tzinfo or UTC)
