"""Checks names of IANA time zones."""

import re
from zoneinfo import ZoneInfo

from nodes.domain.fields import TIME_ZONE_PATTERN


def is_time_zone(name: str) -> bool:
    """Whether this machine's time zone database has the zone. Without such a database, every well-formed name is valid."""
    return re.search(TIME_ZONE_PATTERN, name) is not None and (_is_known(name) or not _is_known("UTC"))


def checked_time_zone(name: str) -> str:
    """Return the name. Raises ``ValueError`` unless the name is a time zone's."""
    if is_time_zone(name):
        return name
    raise ValueError(f"expected an IANA time zone such as America/Recife, found {name[:64]!r}")


def _is_known(name: str) -> bool:
    try:
        ZoneInfo(name)
    except LookupError, ValueError, OSError:  # OSError: the name of a folder, such as America
        return False
    return True
