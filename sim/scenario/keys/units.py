"""The units at the end of keys, such as ``_ms`` or ``_per_min``, so that a hint can convert a value to another key's unit."""

import re

_SECONDS = {
    "us": 0.000_001,
    "ms|millis": 0.001,
    "s|secs?|seconds?": 1,
    "m|mins?|minutes?": 60,
    "h|hrs?|hours?": 3_600,
    "d|days?": 86_400,
    "weeks?": 604_800,
}
_SIZES: dict[str, dict[str, float]] = {
    "rate": {f"per_(?:{name})": 1 / seconds for name, seconds in _SECONDS.items()},
    "price": {"per_kwh_minor": 1, "per_kwh": 100},
    "consumption": {"wh_per_km": 1, "kwh_per_100_?km": 10, "kwh_per_km|wh_per_m": 1_000},
    "time": _SECONDS,
    "power": {"w": 1, "kw": 1e3, "mw": 1e6},
    "energy": {"wh": 1, "kwh": 1e3, "mwh": 1e6},
    "length": {"m": 1, "km": 1e3, "mi|miles": 1_609.344},
    "share": {"share": 100, "percent|pct": 1},
}
"""The size of each unit by its pattern, for each dimension. ``_m`` is a time or a length, as the other key decides."""
_ANY_UNIT = "|".join(pattern for sizes in _SIZES.values() for pattern in sizes)
_KEY = re.compile(rf"(.*?)(?:(?:^|[_.])({_ANY_UNIT}))?")


def stem_and_unit(key: str) -> tuple[str, str]:
    """Split ``rate_per_min`` into ``rate`` and ``per_min``. The unit is empty if the key has none."""
    match = _KEY.fullmatch(key.lower().replace("-", "_"))
    assert match is not None  # the unit is optional
    return match[1], match[2] or ""


def factor_between(key: str, other_key: str) -> float | None:
    """Return the factor that converts a value of one key to the other key's unit; None unless both units are alike."""
    units = [stem_and_unit(name)[1] for name in (key, other_key)]
    for sizes in _SIZES.values():
        found = [size for unit in units for pattern, size in sizes.items() if re.fullmatch(pattern, unit)]
        if len(found) == 2:
            return found[0] / found[1]
    return None
