"""Reads NEM12, the format of Australian meters: a record 200 begins a channel, and each record 300 is one of its days."""

import csv
from collections import defaultdict
from datetime import date
from math import gcd

_DIRECTIONS = {"E": "Import", "B": "Export"}
"""The channels of active energy, by the first letter of their suffix."""
_KWH_PER_UNIT = {"wh": 0.001, "kwh": 1, "mwh": 1000}
_DAY_MINUTES = 1_440


def readings_of(text: str) -> list[dict[str, str]]:
    """Return a row for each interval, with a column for each channel, such as ``Import E1 (kWh)``.

    A channel with longer intervals than the others is spread evenly. Raises ``ValueError``, ``LookupError``,
    ``ZeroDivisionError`` or ``csv.Error`` for a damaged file.
    """
    records = list(filter(None, csv.reader(text.splitlines())))
    channels = [record for record in records if record[0] == "200"]
    has_several_meters = len({channel[1] for channel in channels}) > 1
    step = gcd(*(int(channel[8]) for channel in channels))
    rows: dict[str, dict[str, str]] = defaultdict(dict)
    channel = channels[0]
    for record in records:
        if record[0] == "200":
            channel = record
        _, meter, _, _, suffix, _, _, unit, minutes, *_ = channel
        if record[0] != "300" or suffix[0] not in _DIRECTIONS:
            continue
        of_meter = f" NMI{meter}" if has_several_meters else ""
        name = f"{_DIRECTIONS[suffix[0]]} {suffix}{of_meter} (kWh)"
        factor = _KWH_PER_UNIT[unit.lower()] * step / int(minutes)
        day = date.fromisoformat(record[1])
        for minute in range(0, _DAY_MINUTES, step):
            if cell := record[2 + minute // int(minutes)]:
                rows[f"{day} {minute // 60:02}:{minute % 60:02}"][name] = f"{factor * float(cell):.9f}"
    return [{"start": start} | rows[start] for start in sorted(rows)]
