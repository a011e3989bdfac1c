"""A site's prices, load and solar power over a run, from files that cover it or whose days are repeated."""

from bisect import bisect_left, bisect_right
from datetime import UTC, date, datetime, timedelta, tzinfo
from itertools import pairwise
from math import ceil, inf
from statistics import fmean
from typing import NamedTuple

from nodes.features.series_files.layouts import LOAD, PRICE, SOLAR
from nodes.features.series_files.reader import read_series
from nodes.features.series_files.reading import Series
from nodes.features.site_power.prices import prices_of
from sim.records.history import Json
from sim.scenario.schema import Time
from sim.scenario.site_power.power import Power
from sim.scenario.week import Step, levels
from sim.util.wording import count, duration, numeral

_DAY_S = 86_400
_WEEK_S = 7 * _DAY_S
_YEAR_S = 365 * _DAY_S
_YEAR_DAYS = 364
"""Number of whole days from which a file counts as a year: the file's time zone may cut off one day."""


class RunSeries(NamedTuple):
    """The values of one file. Times are seconds after the scenario's start."""

    steps: list[Step]
    until_s: float = inf
    """Where the file ends. The last value holds from then on."""
    warnings: tuple[str, ...] = ()
    currency: str | None = None
    hours: Json | None = None
    """Hourly figures that show whether the run is typical: from ``from_s`` on, the file's mean ``values`` and its highest
    quarters of an hour (``peaks``); and the means ``in_run``.
    """


def run_prices(power: Power, time: Time, end_s: float, currency: str) -> RunSeries:
    """Return the prices of a site that has some. ``end_s``: when the run ends at the latest. Raises ``DocumentError``."""
    if power.prices is None or isinstance(power.prices, int | float):
        return RunSeries([(0.0, power.prices or 0.0)])
    series = read_series(power.prices, time.zone, PRICE, currency)
    prices = prices_of(series)
    start_s = time.start.timestamp()
    until_s = inf
    repeats = bool(series.typical_days) or "prices" in power.repeats
    if repeats:
        steps = _repeated(series, prices.until_s, time, end_s)
    else:
        prices.check_covers(start_s, start_s + time.duration_s)
        steps = _within(prices.steps, start_s, end_s)
        until_s = prices.until_s - start_s
    hours = _hours(series, prices.until_s, time, steps, repeats=repeats)
    return RunSeries(steps, until_s, prices.notes, prices.currency, hours)


def run_curve(power: Power, key: str, time: Time, end_s: float) -> RunSeries:
    """Return the watts in the file of ``load`` or ``solar``. Raises ``DocumentError``."""
    series = read_series(getattr(power, key), time.zone, SOLAR if key == "solar" else LOAD)
    entries = series.entries
    start_s = time.start.timestamp()
    notes = list(series.notes)
    _check_watts(series)
    first = entries[0]
    last = entries[-1]
    # Without an end, the last value lasts as long as the one before.
    until_s = last.until_s if last.until_s < inf else 2 * last.from_s - entries[-2:][0].from_s
    covers = first.from_s <= start_s and until_s >= start_s + time.duration_s
    has_year = until_s - first.from_s >= (_YEAR_DAYS + 1) * _DAY_S - 3_600
    repeats = series.typical_days or has_year or key in power.repeats
    has = f"from {_local(time, first.from_s)} to {_local(time, until_s)}"
    if not covers and not repeats:
        run = f"from {_local(time, start_s)} to {_local(time, start_s + time.duration_s)}"
        message = f"the run is {run}, but the file is {has}; change time.start, or set power.repeats: [{key}]"
        raise series.error(first if first.from_s > start_s else last, message)
    if has_year and not covers:
        notes.append(f"it is {has}; a day outside of that gets the values of its time of year")
    notes += _about_gaps(series, time, (start_s, start_s + time.duration_s) if covers else (-inf, inf))
    warnings = tuple(f"{series.table.path}: {note}" for note in notes)
    if repeats:
        steps = _repeated(series, until_s, time, end_s, is_solar=key == "solar")
    else:
        steps = _within([(entry.from_s, entry.value) for entry in entries], start_s, end_s)
    hours = _hours(series, until_s, time, steps, repeats=bool(repeats))
    return RunSeries(steps, inf if repeats else until_s - start_s, warnings, hours=hours)


def _hours(series: Series, until_s: float, time: Time, in_run: list[Step], *, repeats: bool) -> Json | None:
    """Return ``RunSeries.hours`` for up to a year of a file that ends at ``until_s``; None if the run is a year."""
    if time.duration_s >= _YEAR_S:
        return None
    start_s = time.start.timestamp()
    steps = [(entry.from_s - start_s, entry.value) for entry in series.entries]
    from_s = max(steps[0][0], min(0, until_s - start_s - _YEAR_S))
    length_s = min(_YEAR_S, until_s - start_s - from_s)
    if repeats and (length_s < _WEEK_S or until_s == inf):
        from_s = 0
        length_s = _WEEK_S
        steps = _repeated(series, until_s, time, _WEEK_S)
    hours = _quarters_by_hour(steps, from_s, length_s)
    return {
        "from_s": from_s,
        "values": list(map(fmean, hours)),
        "peaks": list(map(max, hours)),
        "in_run": list(map(fmean, _quarters_by_hour(in_run, 0, time.duration_s))),
    }


def _quarters_by_hour(steps: list[Step], from_s: float, length_s: float) -> list[list[float]]:
    """Return the means of the four quarters of each whole hour."""
    quarters = [
        round(mean, 5) for _, mean, _ in levels(steps, [from_s + at_s for at_s in range(0, int(length_s) + 1, 900)])
    ]
    return [quarters[at : at + 4] for at in range(0, len(quarters) - 3, 4)]


def _check_watts(series: Series) -> None:
    table = series.table
    column = series.columns.value
    negative = next((entry for entry in series.entries if entry.value < 0), None)
    if negative is not None and not series.file.signed:
        advice = "set signed: true beside file" if series.file.minus else "what is generated goes into solar"
        message = f"expected 0 or more, found {numeral(negative.value)} W; {advice}"
        raise table.error(negative.line, column, message)


def _about_gaps(series: Series, time: Time, used_s: tuple[float, float]) -> list[str]:
    """Return a warning about missing rows in the time that is used.

    Raises ``DocumentError`` at a gap that is longer than a day, than 24 usual steps and than ``gap_s_max``.
    """
    entries = series.entries
    steps_s = [(after.from_s - before.from_s, before, after) for before, after in pairwise(entries)]
    usual_s = sorted(step_s for step_s, _, _ in steps_s)[(len(steps_s) - 1) // 2] if steps_s else inf
    for step_s, before, after in steps_s:
        if (
            not series.typical_days
            and step_s > max(24 * usual_s, _DAY_S, series.file.gap_s_max or 0)
            and after.from_s > used_s[0]
            and before.from_s < used_s[1]
        ):
            longest_s = ceil(max(length_s for length_s, _, _ in steps_s))
            advice = f"with gap_s_max: {longest_s} beside file, the value before each gap holds"
            raise series.error(after, f"rows are missing since {_local(time, before.from_s)}; {advice}")
    gaps = [
        (before.until_s, after.from_s, before.value)
        for before, after in series.gaps()
        if before.value or after.from_s - before.until_s > _DAY_S  # inverters write no rows at night
    ]
    if not (gaps := [gap for gap in gaps if gap[1] > used_s[0] and gap[0] < used_s[1]]):
        return []
    missing = duration(sum(until_s - from_s for from_s, until_s, _ in gaps))
    added_kwh = sum((until_s - from_s) * watts for from_s, until_s, watts in gaps) / 3_600_000
    where = f"{count(len(gaps), 'gap')} of {missing} in all, the first at {_local(time, gaps[0][0])}"
    return [f"it has {where}; the value before holds, which adds {numeral(added_kwh, 1)} kWh"]


def _within(steps: list[Step], start_s: float, end_s: float) -> list[Step]:
    """Return the steps that a run uses, in seconds after its start."""
    first, last = (bisect_right(steps, (start_s + at_s, inf)) for at_s in (0, end_s))
    return [(from_s - start_s, value) for from_s, value in steps[max(0, first - 1) : last]]


def _repeated(series: Series, until_s: float, time: Time, end_s: float, *, is_solar: bool = False) -> list[Step]:
    """Give each day of the run the values of one of the file's whole days, by the clock.

    Solar power doesn't depend on weekdays or summer time, so a year of it is divided into days of UTC.
    """
    steps = [(entry.from_s, entry.value) for entry in series.entries]
    start_s = time.start.timestamp()
    if until_s == inf:  # a tariff that lists its changes
        until_s = steps[-1][0] + _DAY_S
    zone = UTC if is_solar and until_s - steps[0][0] >= _YEAR_DAYS * _DAY_S else time.zone
    days = [
        day
        for day in _days(steps[0][0], until_s, zone)
        if steps[0][0] <= _midnight_s(day, zone) and _midnight_s(day, zone, 1) <= until_s
    ]
    if not days:
        raise series.error(
            series.entries[0], "expected at least one day from midnight to midnight, which can be repeated"
        )
    found: list[Step] = []
    for day in _days(start_s, start_s + end_s, zone):
        source = _like(day, days, by_weekday=not is_solar)
        begin_s = _midnight_s(source, zone)
        first = bisect_right(steps, (begin_s, inf)) - 1
        last = bisect_left(steps, (_midnight_s(source, zone, 1), -inf))
        for from_s, value in steps[first:last]:
            at_s = max(from_s, begin_s)
            if source != day:
                at_s = (datetime.fromtimestamp(at_s, zone) + (day - source)).timestamp()
            while found and found[-1][0] >= at_s:  # an hour that only one of the two days has
                found.pop()
            found.append((at_s, value))
    return _within(found, start_s, end_s)


def _like(day: date, days: list[date], *, by_weekday: bool) -> date:
    """Return the day of the consecutive ``days`` whose values stand in for ``day``.

    The result is ``day`` itself, a day of the same season, or the next day in rotation.
    """
    if days[0] <= day <= days[-1]:
        return day
    if len(days) < _YEAR_DAYS:
        period = len(days) - len(days) % 7 if by_weekday and len(days) >= 7 else len(days)
        return days[(day - days[0]).days % period]
    fitting = (candidate for candidate in days[-366:] if not by_weekday or candidate.weekday() == day.weekday())
    return min(fitting, key=lambda candidate: abs(((candidate - day).days + 182) % 365.2425 - 182))


def _days(from_s: float, until_s: float, zone: tzinfo) -> list[date]:
    first, last = (datetime.fromtimestamp(at_s, zone).date() for at_s in (from_s, until_s))
    return [first + timedelta(days=later) for later in range((last - first).days + 1)]


def _midnight_s(day: date, zone: tzinfo, later: int = 0) -> float:
    return datetime.combine(day + timedelta(days=later), datetime.min.time(), zone).timestamp()


def _local(time: Time, at_s: float) -> str:
    return f"{datetime.fromtimestamp(at_s, time.zone):%Y-%m-%d %H:%M}"
