"""A building's load and solar power over a run, and how they and schedules become the weeks that nodes know."""

from collections.abc import Iterator, Mapping
from datetime import UTC, datetime, tzinfo
from itertools import groupby, pairwise
from math import ceil, floor, inf

from nodes.documents.table_cells import date_order, moment, number
from nodes.documents.tables import Table, read_table
from nodes.domain.sites.site import Weekday
from sim.history import Json
from sim.scenario.schema import Time
from sim.scenario.week import DAY_MIN, WEEK_MIN, Step, steps_by_time
from sim.wording import numeral

_MONDAY = datetime(2024, 1, 1, tzinfo=UTC)
_DAYS = [day.value for day in Weekday]
_QUARTER_S = 900
"""Nodes take a curve in quarters of an hour."""
_QUARTERS = WEEK_MIN * 60 // _QUARTER_S
_WATTS = {"power_w": 1, "w": 1, "watts": 1, "power_kw": 1_000, "kw": 1_000}
"""Names of the column, with the watts of its unit."""
_LEAST_PEAK_W = 1_000


def read_curve(path: str, time: Time) -> list[Step]:
    """Return the watts of a file of ``time,power_w``, in seconds after the scenario's start. Raises ``DocumentError``.

    A value holds until the next row; the last for as long as the one before it. They have to cover ``time.duration_s``.
    """
    table = read_table(path)
    times = table.find("time", "timestamp", "start", "datetime")
    name = next((name for name in _WATTS if table.find(name) is not None), "")
    if times is None or (powers := table.find(name or "power_w")) is None:
        message = f"expected the columns time, and power_w or power_kw; found {', '.join(table.header)}"
        raise table.error(table.header_line, None, message)
    lines, steps = [table.header_line], []
    for line, step in _rows(table, times, powers, time):
        lines.append(line)
        steps.append((step[0], step[1] * _WATTS[name]))
    peak_w = max((watts for _, watts in steps), default=0)
    if 0 < peak_w < _LEAST_PEAK_W and _WATTS[name] == 1:
        raise table.error(
            table.header_line, powers, f"the peak is {numeral(peak_w)} W; for kilowatts name the column power_kw"
        )
    if len(steps) < 2 or steps[0][0] > 0 or 2 * steps[-1][0] - steps[-2][0] < time.duration_s:
        first, last = (_local(time, at_s) for at_s in (0, time.duration_s))
        found = f"rows from {_local(time, steps[0][0])} to {_local(time, steps[-1][0])}" if steps else "no rows"
        line = lines[1] if steps and steps[0][0] > 0 else lines[-1]
        raise table.error(line, times, f"the run is from {first} to {last}, but the file has {found}")
    usual_s = sorted(after[0] - before[0] for before, after in pairwise(steps))[(len(steps) - 1) // 2]
    for line, (before, after) in zip(lines[2:], pairwise(steps), strict=True):
        if after[0] - before[0] > 24 * max(usual_s, 3_600) and after[0] > 0 and before[0] < time.duration_s:
            raise table.error(line, times, f"rows are missing since {_local(time, before[0])}")
    return steps


def _rows(table: Table, times: int, powers: int, time: Time) -> Iterator[tuple[int, Step]]:
    order, mark, last_s = date_order(table.column(times)), table.decimal_mark(powers), -inf
    for line, cells in table.rows():
        column = times
        try:
            at = moment(cells[times], time.zone, order)
            column = powers
            watts = number(cells[powers], mark)
        except ValueError as error:
            raise table.error(line, column, str(error)) from error
        at_s = at.timestamp() if at.timestamp() > last_s else at.replace(fold=1).timestamp()  # clocks went back
        if at_s <= last_s:
            raise table.error(line, times, "expected a later time than in the row before")
        if watts < 0:
            raise table.error(
                line, powers, f"expected 0 or more, found {numeral(watts)}; what is generated goes into solar"
            )
        last_s = at_s
        yield line, (at_s - time.start.timestamp(), watts)


def _local(time: Time, at_s: float) -> str:
    return f"{datetime.fromtimestamp(time.start.timestamp() + at_s, time.zone):%Y-%m-%d %H:%M}"


def zone_for_nodes(time: Time) -> str:
    """Return the time zone of a site's weeks. Nodes take no plain offset, so its times are converted to UTC."""
    return time.time_zone or "UTC"


def weekly_limits(schedule: Mapping[str, int], key: str, limit: int, time: Time) -> list[Json]:
    """Return a schedule as nodes take it. ``key`` names the unit of it and of the connection's ``limit``."""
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
    start_s, safest = time.start.timestamp(), max if is_load else min
    week: dict[int, float] = {}
    for (from_s, watts), (until_s, _) in pairwise([*steps, (max(end_s, steps[-1][0]), 0)]):
        first, last = start_s + max(0, from_s), start_s + min(end_s, until_s)
        for quarter in range(floor(first / _QUARTER_S), ceil(last / _QUARTER_S)) if first < last else ():
            at = datetime.fromtimestamp(quarter * _QUARTER_S, zone)
            place = (at.weekday() * DAY_MIN + at.hour * 60 + at.minute) * 60 // _QUARTER_S
            week[place] = safest(week.get(place, watts), watts)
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
