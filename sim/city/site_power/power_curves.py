"""Converts a scenario's power curves and schedules of limits to the weekly form that nodes accept."""

from collections.abc import Mapping
from datetime import UTC, datetime, tzinfo
from itertools import groupby, pairwise
from math import ceil, floor

from nodes.domain.sites.site import Weekday
from sim.records.history import Json
from sim.scenario.schema import Time
from sim.scenario.week import DAY_MIN, WEEK_MIN, Step, steps_by_time

_MONDAY = datetime(2024, 1, 1, tzinfo=UTC)
_DAYS = [day.value for day in Weekday]
_PEAK_W_MIN = 1_000
"""Lowest peak of a curve that nodes accept.

Nodes refuse a lower peak as a mistake of the unit, so such a curve is rounded to the safe side.
"""
_QUARTER_S = 900
"""Resolution of a curve at the nodes: a quarter of an hour."""
_QUARTERS = WEEK_MIN * 60 // _QUARTER_S


def zone_for_nodes(time: Time) -> str:
    """Return the time zone of a site's weeks. Nodes take no plain offset, so its times are converted to UTC."""
    return time.time_zone or "UTC"


def weekly_limits(schedule: Mapping[str, int], key: str, limit: int, time: Time) -> list[Json]:
    """Return a schedule in the nodes' format. ``key`` names the unit of the schedule and of the connection's
    ``limit``.
    """
    zone = UTC if time.time_zone else time.zone
    steps = steps_by_time({**schedule, "00:00-24:00": schedule.get("00:00-24:00", limit)}, _MONDAY, WEEK_MIN * 60, zone)
    days: dict[tuple[int, int, float], list[str]] = {}
    for (from_s, value), (until_s, _) in pairwise([*steps, (WEEK_MIN * 60, 0)]):
        for day in range(7):
            begin, end = (min(DAY_MIN, max(0, round(at_s / 60) - day * DAY_MIN)) for at_s in (from_s, until_s))
            if begin < end and value < limit:
                days.setdefault((begin, end, value), []).append(_DAYS[day])
    return [
        {"days": names, "start": _clock(begin), "end": _clock(end), key: int(value)}
        for (begin, end, value), names in days.items()
    ]


def weekly_curve(steps: list[Step], time: Time, end_s: float, *, is_load: bool) -> list[Json]:
    """Return the week that is safe for all of a run: in each quarter of an hour the highest load, or the least solar power."""
    zone: tzinfo = time.zone if time.time_zone else UTC
    start_s = time.start.timestamp()
    safest = max if is_load else min
    week: dict[int, float] = {}
    for (from_s, watts), (until_s, _) in pairwise([*steps, (max(end_s, steps[-1][0]), 0)]):
        first = start_s + max(0, from_s)
        last = start_s + min(end_s, until_s)
        for quarter in range(floor(first / _QUARTER_S), ceil(last / _QUARTER_S)) if first < last else ():
            at = datetime.fromtimestamp(quarter * _QUARTER_S, zone)
            place = (at.weekday() * DAY_MIN + at.hour * 60 + at.minute) * 60 // _QUARTER_S
            week[place] = safest(week.get(place, watts), watts)
    if 0 < max(week.values(), default=0) < _PEAK_W_MIN:
        week = dict.fromkeys(week, _PEAK_W_MIN if is_load else 0)
    changes = (next(same) for _, same in groupby(sorted(week.items()), key=lambda item: item[1]))
    return [
        {
            "days": [_DAYS[place * 7 // _QUARTERS]],
            "start": _clock(place * _QUARTER_S // 60 % DAY_MIN),
            "power_w": ceil(watts) if is_load else floor(watts),
        }
        for place, watts in changes
    ]


def _clock(minutes: int) -> str:
    return f"{minutes // 60:02d}:{minutes % 60:02d}"
