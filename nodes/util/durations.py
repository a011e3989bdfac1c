"""The grammar of typed durations, such as ``90s``, ``1h30m``, ``1h30``, ``1,5 h`` and ``400d``.

Options, forms, scenarios and limits all read this grammar. Each caller has its own bounds, and its own unit for a bare number.
"""

import re
from fractions import Fraction
from math import isnan

SECONDS_IN = {
    "us": Fraction(1, 1_000_000),
    "ms": Fraction(1, 1_000),
    "s": Fraction(1),
    "min": Fraction(60),
    "m": Fraction(60),
    "h": Fraction(3_600),
    "d": Fraction(86_400),
    "w": Fraction(7 * 86_400),
    "y": Fraction(365 * 86_400),
}
"""Length of each unit, in seconds. ``m`` means minutes, never months."""
_NUMBER = r"[0-9]{1,12}(?:\.[0-9]{1,20}|,[0-9]{1,2})?"
"""A comma before three digits may separate thousands, and so is not read."""
_UNIT = "|".join(SECONDS_IN)
DURATION = rf"(?:{_NUMBER} *(?:{_UNIT}|h *[0-9]{{2}}\b) *){{1,4}}"
"""Regular expression of a duration in lower case. It is also valid in JSON Schema."""


def seconds_of(text: str) -> Fraction | None:
    """Return the seconds of a duration, or None if the text is no duration."""
    typed = " ".join(text.lower().split())
    if not re.fullmatch(DURATION, typed):
        return None
    parts = re.findall(rf"({_NUMBER}) *({_UNIT})?", typed)
    # Only the minutes of 1h30 lack their unit.
    return sum((Fraction(number.replace(",", ".")) * SECONDS_IN[unit or "m"] for number, unit in parts), Fraction())


def typed_seconds(text: str) -> float | None:
    """Return the seconds of a duration or of a bare number of seconds, or None if the text is neither."""
    try:
        number = float(text)
    except ValueError:
        seconds = seconds_of(text)
        return None if seconds is None else float(seconds)
    return None if isnan(number) else number
