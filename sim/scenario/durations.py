"""Durations, rates and shares with units in scenarios, such as ``1h30m``, ``20/s`` and ``10 %``.

The last word of a key names the unit of the key's numbers. The loader converts every duration to that unit, so that
the models, the scenario's hash and a run's ``scenario.yaml`` have only numbers.
"""

import re
from fractions import Fraction

from nodes.util.documents import Path, Plain
from nodes.util.durations import DURATION, SECONDS_IN, seconds_of

DURATION_PATTERN = rf"^-?{DURATION}$"
"""Regular expression of a duration, for the JSON Schema."""
RATE_PATTERN = r"^([0-9]{1,9}(?:\.[0-9]{1,9})?) ?/ ?(s|min|m|h|d)$"
RATE_KEY = re.compile(r".*_per_(s|h)(?:our)?")
"""Matches the keys that want a rate. The group is the unit of time."""
PERCENT_PATTERN = r"^([0-9]{1,9}(?:\.[0-9]{1,9})?) ?%$"
SHARE_KEY = re.compile(r"(?:.*_)?share(?:_max)?")
"""Matches the keys that want a share."""

_KEY_WITH_UNIT = re.compile(r".*(?<!per)(?<!zipf)_(us|ms|s|min|h)(?:_p99_max|_max)?")
"""Matches the keys that want a duration. Rates, such as ``rate_per_s``, and the exponent of Zipf's law are left out."""


def unit_of_key(key: str) -> str | None:
    """Return the unit of time in which a key or a dotted path wants its numbers; None if the key wants no duration."""
    if key.rpartition(".")[2] == "warm_up":
        return "s"
    match = _KEY_WITH_UNIT.fullmatch(key)
    return match[1] if match else None


def with_plain_durations(data: Plain, unit: str | None = None) -> Plain:
    """Return the data with every duration, rate and share converted to a number in the unit of its key.

    ``unit`` is the unit of the enclosing key, which also applies to the parameters of a distribution. Text that is no
    duration is left for the schema to reject.
    """
    if isinstance(data, dict):
        return {
            key: with_plain_durations(_plain_ratio(key, value), unit_of_key(key) or unit) for key, value in data.items()
        }
    if isinstance(data, list):
        return [with_plain_durations(item, unit) for item in data]
    if isinstance(data, str) and unit is not None:
        return _in_unit(data, unit)
    return data


def paths_with_units(data: Plain, path: Path = ()) -> frozenset[Path]:
    """Return the paths of all durations that are written with a unit, and of the mappings and lists that contain them."""
    if isinstance(data, str) and seconds_of(data) is not None:
        return frozenset(path[: length + 1] for length in range(len(path)))
    if not isinstance(data, dict | list):
        return frozenset()
    members = data.items() if isinstance(data, dict) else enumerate(data)
    return frozenset(found for key, value in members for found in paths_with_units(value, (*path, key)))


def _plain_ratio(key: str, value: Plain) -> Plain:
    """Return a rate such as ``20/s`` or a share such as ``10 %`` as the key's number, and any other value unchanged."""
    if isinstance(value, str) and SHARE_KEY.fullmatch(key) and (percent := re.fullmatch(PERCENT_PATTERN, value)):
        return float(Fraction(percent[1]) / 100)
    wanted = RATE_KEY.fullmatch(key)
    written = re.fullmatch(RATE_PATTERN, value) if isinstance(value, str) else None
    if wanted is None or written is None:
        return value
    return _as_number(Fraction(written[1]) / SECONDS_IN[written[2]] * SECONDS_IN[wanted[1]])


def _in_unit(text: str, unit: str) -> int | float | str:
    """Return a duration as a number of ``unit``, and any other text unchanged."""
    seconds = seconds_of(text.removeprefix("-"))
    if seconds is None:
        return text
    amount = seconds / SECONDS_IN[unit]
    return _as_number(-amount if text.startswith("-") else amount)


def _as_number(amount: Fraction) -> int | float:
    """Return a whole amount as an ``int``, because some keys accept no fractions."""
    return int(amount) if amount.denominator == 1 else float(amount)
