"""Invented exports of a few quarters of an hour."""

from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

BERLIN = ZoneInfo("Europe/Berlin")
START = datetime(2026, 6, 1, tzinfo=BERLIN)


def quarters(header, row, values=(2, 3, 2, 4)):
    """Return a table. In ``row``, ``a`` and ``b`` are a quarter's start and end, ``v`` its value, ``n`` its number, ``t`` and ``s`` its start as a time and in seconds."""
    edges = [START + timedelta(minutes=15 * n) for n in range(len(values) + 1)]
    rows = (
        row.format(
            a=f"{edges[n]:%d.%m.%Y %H:%M}",
            b=f"{edges[n + 1]:%d.%m.%Y %H:%M}",
            v=value,
            n=n + 1,
            t=edges[n],
            s=int(edges[n].timestamp()),
        )
        for n, value in enumerate(values)
    )
    return "\n".join([header, *rows])


def values_of(series):
    return [entry.value for entry in series.entries]


QUARTERS = [
    (START.timestamp() + 900 * n, START.timestamp() + 900 * (n + 1), 4_000 * kwh) for n, kwh in enumerate((2, 3, 2, 4))
]


def spans_of(series):
    return [(entry.from_s, entry.until_s, entry.value) for entry in series.entries]


def export(header, row, first_hour=0):
    """Return 47 hourly rows. ``{n}`` is 5 in the rows of 13:00, and otherwise 1."""
    times = (datetime.fromisoformat("2026-06-15") + timedelta(hours=first_hour + hour) for hour in range(47))
    return "\n".join([header, *(row.format(at=at, n=5 if at.hour == 13 else 1) for at in times)])


def total_and_peak_hour(series):
    peak = max(series.entries, key=lambda entry: entry.value)
    total_kwh = sum(entry.value * (entry.until_s - entry.from_s) for entry in series.entries) / 3_600_000
    return total_kwh, datetime.fromtimestamp(peak.from_s, BERLIN).hour
