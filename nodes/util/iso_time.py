"""Reads times in ISO 8601."""

import re
from datetime import datetime

_NUMBER = re.compile(r"\d{9,}(\.\d*)?")


def iso_time(text: str) -> datetime:
    """Parse a time with ``datetime.fromisoformat``. Raises ``ValueError``, also for a long number.

    Python takes any character between date and time, and so would read the milliseconds 1730010400000 as a day in 1730.
    """
    if _NUMBER.fullmatch(text):
        raise ValueError(f"expected a time in ISO 8601, found the number {text}")
    return datetime.fromisoformat(text)
