"""Durations and rates with units in scenarios, such as ``10m``, ``1h30m`` and ``20/s``.

The last word of a key names the unit of the key's numbers. The loader converts every duration to that unit, so that
the models, the scenario's hash and a run's ``scenario.yaml`` have only numbers.
"""

import re
from fractions import Fraction

from nodes.documents import Plain

_SECONDS_IN = {
    "us": Fraction(1, 1_000_000),
    "ms": Fraction(1, 1_000),
    "s": Fraction(1),
    "min": Fraction(60),
    "m": Fraction(60),
    "h": Fraction(3_600),
    "d": Fraction(86_400),
}
"""Length of each unit of a duration, in seconds."""
_PART = rf"([0-9]{{1,9}}(?:\.[0-9]{{1,9}})?) ?({'|'.join(_SECONDS_IN)})"
DURATION_PATTERN = rf"^-?(?:{_PART} ?){{1,4}}$"
"""Regular expression of a duration, for the loader and for the JSON Schema."""
RATE_PATTERN = r"^([0-9]{1,9}(?:\.[0-9]{1,9})?) ?/ ?(s|min|m|h|d)$"
RATE_KEY = re.compile(r".*_per_(s|h)(?:our)?")
"""Matches the keys that want a rate. The group is the unit of time."""

_KEY_WITH_UNIT = re.compile(r".*(?<!per)(?<!zipf)_(us|ms|s|min|h)(?:_p99_max|_max)?")
"""Matches the keys that want a duration. Rates, such as ``rate_per_s``, and the exponent of Zipf's law are left out."""


def unit_of_key(key: str) -> str | None:
    """Return the unit of time in which a key or a dotted path wants its numbers; None if the key wants no duration."""
    if key.rpartition(".")[2] == "warm_up":
        return "s"
    match = _KEY_WITH_UNIT.fullmatch(key)
    return match[1] if match else None


def with_plain_durations(data: Plain, unit: str | None = None) -> Plain:
    """Return the data with every duration and rate converted to a number in the unit of its key.

    ``unit`` is the unit of the enclosing key, which also applies to the parameters of a distribution. Text that is no
    duration is left for the schema to reject.
    """
    if isinstance(data, dict):
        return {
            key: with_plain_durations(_plain_rate(key, value), unit_of_key(key) or unit) for key, value in data.items()
        }
    if isinstance(data, list):
        return [with_plain_durations(item, unit) for item in data]
    if isinstance(data, str) and unit is not None and re.fullmatch(DURATION_PATTERN, data):
        return _in_unit(data, unit)
    return data


def _plain_rate(key: str, value: Plain) -> Plain:
    """Return a rate such as ``20/s`` as a number in the key's unit, and any other value unchanged."""
    wanted = RATE_KEY.fullmatch(key)
    written = re.fullmatch(RATE_PATTERN, value) if isinstance(value, str) else None
    if wanted is None or written is None:
        return value
    return _as_number(Fraction(written[1]) / _SECONDS_IN[written[2]] * _SECONDS_IN[wanted[1]])


def _in_unit(duration: str, unit: str) -> int | float:
    """Return a duration as a number of ``unit``."""
    seconds = sum(Fraction(number) * _SECONDS_IN[part_unit] for number, part_unit in re.findall(_PART, duration))
    amount = seconds / _SECONDS_IN[unit]
    return _as_number(-amount if duration.startswith("-") else amount)


def _as_number(amount: Fraction) -> int | float:
    """Return a whole amount as an ``int``, because some keys accept no fractions."""
    return int(amount) if amount.denominator == 1 else float(amount)
