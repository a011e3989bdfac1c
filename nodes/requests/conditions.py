"""The headers by which a request is given up, and by which a response says that a version wasn't checked."""

from collections.abc import Mapping

NEVER = '"never"'
"""The last entity tag in ``If-Match`` of a request that is given up.

A node of 0.16.0 refuses this tag as invalid, whereas it would ignore a new header and execute the request.
"""
_AGE_HEADER = "Recarga-Age-S"
"""Header with the seconds since the first attempt of a request that is given up."""
_IGNORED_HEADER = "Recarga-Ignored-Parameters"
_VERSION_PARAMETERS = ('"if_version"', '"if_stop"')


def given_up_headers(if_match: str | None, age_s: int | None) -> dict[str, str]:
    """Return the headers that mark a request as given up. ``if_match`` is the header of the earlier attempts."""
    marked = {"If-Match": NEVER if if_match is None else f"{if_match}, {NEVER}"}
    return marked if age_s is None else marked | {_AGE_HEADER: str(age_s)}


def ignored_versions(headers: Mapping[str, str]) -> str | None:
    """Return the parameters with versions that a response names as ignored, or None."""
    if (value := headers.get(_IGNORED_HEADER)) is None:
        return None
    names = (item.partition(";")[0].strip() for item in value.split(","))
    return ", ".join(name for name in names if name in _VERSION_PARAMETERS) or None
