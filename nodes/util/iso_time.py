"""Reads times in ISO 8601."""

import re
from datetime import datetime

_NUMBER = re.compile(r"\d{9,}(\.\d*)?")
_HOUR_24 = re.compile(r"\d{4}-?(\d\d-?\d\d|W\d\d-?\d)\D24")


def iso_time(text: str) -> datetime:
    """Parse a time with ``datetime.fromisoformat``. Raises ``ValueError``, also for a long number and for 24:00.

    Python takes any character between date and time, and so would read the milliseconds 1730010400000 as a day in 1730.
    A caller that allows 24:00 reads that hour itself.
    """
    if _NUMBER.fullmatch(text):
        raise ValueError(f"expected a time in ISO 8601, found the number {text}")
    if _HOUR_24.match(text):
        raise ValueError(f"expected an hour from 0 to 23, found {text}")
    return datetime.fromisoformat(text)
