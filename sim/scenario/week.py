"""Amounts by weekday and clock time, written as ``{Mo-Fr 07:00-09:00: 3, Sa: 5}``.

The notation is that of OpenStreetMap's opening hours, as far as it names weekdays and times.
"""

import re
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import date, datetime, time, timedelta, tzinfo
from functools import lru_cache
from itertools import count, pairwise
from math import ceil
from typing import Annotated

from pydantic import AfterValidator, Field

DAY_MIN = 1_440
WEEK_MIN = 7 * DAY_MIN

_DAYS = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
_WORDS = {"daily": "monday-sunday", "weekdays": "monday-friday", "weekend": "saturday-sunday"}
_TIME = re.compile(r"([0-9]{1,2})(?:[:h]([0-9]{2})|h)?\s*(am|pm)?")
_DAY_LIST = re.compile(r"[a-z]+(?:\s*-\s*[a-z]+)?(?:\s*,\s*[a-z]+(?:\s*-\s*[a-z]+)?)*")
_EXPECTED = "expected weekdays, times or both, such as 'Mo-Fr 07:00-09:00', 'Sa,Su' or '22:00-06:00'"

Step = tuple[float, float]
"""A step of a value over time, as ``(seconds after the start, value)``. The value applies until the next step."""
_Piece = tuple[float, float, float]
"""An interval with a constant value, as ``(begin, end, value)``, with times in seconds after the start."""


def week_minutes(text: str) -> int:
    """Return the minutes of the week that a text names, as a bit set: bit 0 is Monday, 00:00.

    A period past midnight belongs to the day on which it begins. Raises ``ValueError``.
    """
    words = text.strip().lower().replace("\u2013", "-")  # an en dash, as word processors write it
    for word, days_of_word in _WORDS.items():
        words = words.replace(word, days_of_word)
    named = _DAY_LIST.match(words)
    days = _weekdays(named[0]) if named else list(range(7))
    rest = words[named.end() :].strip(" ,") if named else words
    if not rest:
        if named is None:
            raise ValueError(_EXPECTED)
        return sum(_period(day, 0, DAY_MIN) for day in days)
    minutes = 0
    for part in rest.split(","):
        begin, end = _clock_times(part.strip())
        for day in days:
            minutes |= _period(day, begin, end)
    return minutes


def _weekdays(words: str) -> list[int]:
    days: list[int] = []
    for part in words.split(","):
        first, _, last = (word.strip() for word in part.partition("-"))
        begin = _weekday(first)
        days += [(begin + later) % 7 for later in range((_weekday(last or first) - begin) % 7 + 1)]
    return sorted(set(days))


def _weekday(word: str) -> int:
    found = [number for number, name in enumerate(_DAYS) if len(word) > 1 and name.startswith(word)]
    if len(found) != 1:
        raise ValueError(f"{_EXPECTED}; there is no weekday {word!r}")
    return found[0]


def _clock_times(text: str) -> tuple[int, int]:
    """Return begin and end in minutes after midnight; an end after midnight is above ``DAY_MIN``."""
    first, dash, last = text.partition("-")
    if not dash:
        raise ValueError(_EXPECTED)
    begin = _minute_of_day(first)
    end = _minute_of_day(last)
    if begin in (end, DAY_MIN):
        raise ValueError(f"expected two different times, found {text[:64]!r}")
    return begin, end if end > begin else end + DAY_MIN


def _period(day: int, begin: int, end: int) -> int:
    """Return the bit set of a period that begins on ``day``. Minutes after Sunday wrap around to Monday."""
    bits = ((1 << (end - begin)) - 1) << (day * DAY_MIN + begin)
    return (bits & ((1 << WEEK_MIN) - 1)) | (bits >> WEEK_MIN)


def checked_clock_time(text: str) -> str:
    """Validate and return a time of the day, such as ``06:00``. Raises ``ValueError`` for other texts."""
    if _minute_of_day(text.lower()) == DAY_MIN:
        raise ValueError("expected a time from 00:00 to 23:59")
    return text


def _minute_of_day(text: str) -> int:
    """Return the minutes after midnight of ``7``, ``07:00``, ``7h30`` or ``7 pm``."""
    found = _TIME.fullmatch(text.strip())
    if found is None:
        raise ValueError(f"expected a time such as 07:00, found {text[:64]!r}")
    hour = int(found[1])
    minute = int(found[2] or 0)
    half = found[3]
    if half is not None:
        hour = hour % 12 + (12 if half == "pm" else 0) if 1 <= hour <= 12 else 99
    if minute > 59 or 60 * hour + minute > DAY_MIN:
        raise ValueError(f"expected a time from 00:00 to 24:00, found {text[:64]!r}")
    return 60 * hour + minute


def _check_times(text: str) -> str:
    week_minutes(text)
    return text


def _check_days(text: str) -> str:
    if any(char.isdigit() for char in text):
        raise ValueError(f"expected weekdays without times, such as 'Mo-Fr' or 'Sa', found {text[:64]!r}")
    week_minutes(text)
    return text


Amount = Annotated[float, Field(ge=0, le=1_000_000, allow_inf_nan=False)]


def check_overlaps[Number: (int, float)](amounts: dict[str, Number]) -> dict[str, Number]:
    """Reject overlapping periods, unless a period lies wholly within the other and so is an exception to the outer
    period.
    """
    known: list[tuple[str, int]] = []
    for text in amounts:
        minutes = week_minutes(text)
        for other, others in known:
            both = minutes & others
            if minutes == others:
                raise ValueError(f"{other!r} and {text!r} are the same time")
            if both and both not in (minutes, others):
                raise ValueError(f"{other!r} and {text!r} overlap; expected separate times, or one within the other")
        known.append((text, minutes))
    if not any(amounts.values()):
        raise ValueError("expected a number above 0")
    return amounts


WeekTimes = Annotated[str, AfterValidator(_check_times)]
"""Weekdays, clock times or both."""
Weekdays = Annotated[str, AfterValidator(_check_days)]
"""Weekdays without clock times."""
ByTime = Annotated[dict[WeekTimes, Amount], AfterValidator(check_overlaps)]
"""Amounts by weekday and clock time.

Where two periods apply, the inner period counts. Outside all periods the amount is 0.
"""
ByDay = Annotated[dict[Weekdays, Amount], AfterValidator(check_overlaps)]
"""Amounts by weekday."""


def _items(times: str | Mapping[str, str]) -> tuple[tuple[str, str], ...]:
    """Return ``(weekdays, clock times)`` of daily times."""
    if not isinstance(times, str):
        return tuple(times.items())
    days, clock = re.split(r"(?=[0-9])|$", times, maxsplit=1)
    return ((days.strip() or "daily", clock),)


@lru_cache(maxsize=1_000)
def _by_weekday(items: tuple[tuple[str, str], ...]) -> dict[int, tuple[int, int]]:
    """Return begin and end in minutes after midnight, by weekday. Raises ``ValueError``."""
    check_overlaps({days: 1 for days, _ in items})
    found: dict[int, tuple[int, int]] = {}
    for days, text in sorted(items, key=lambda item: -week_minutes(item[0]).bit_count()):  # exceptions come last
        clock = text.lower().replace("\u2013", "-")
        minutes = _clock_times(clock) if "-" in clock else (_minute_of_day(checked_clock_time(clock)),) * 2
        found |= {day: minutes for day in range(7) if week_minutes(days) >> day * DAY_MIN & 1}
    return found


def _check_daily(times: str | dict[str, str]) -> str | dict[str, str]:
    if not times or not all(re.search("[0-9]", clock) for _, clock in _items(times)):
        raise ValueError("expected a time such as 07:00, a range such as 06:00-07:30, or 'Mo-Fr 06:00'")
    _by_weekday(_items(times))
    return times


DailyTimes = Annotated[str | dict[Weekdays, str], AfterValidator(_check_daily)]
"""One clock time or range a day: ``06:00``, ``Mo-Fr 06:00-07:30``, or ``{Mo-Fr: 06:00, Sa: 08:00-09:00}``."""


def next_clock_time(text: str | Mapping[str, str], after: datetime, zone: tzinfo, share: float = 0.0) -> datetime:
    """Return the next moment at which clocks in a zone show any of the daily times in ``text``.

    For a range of times, ``share`` (0 to 1) selects the moment within the range. A time that clocks skip is taken an
    hour later.
    """
    minutes = _by_weekday(_items(text))
    today = after.astimezone(zone).date()
    for later in count(-1):  # yesterday's range may last past midnight
        day = today + timedelta(days=later)
        if day.weekday() in minutes:
            begin, end = minutes[day.weekday()]
            moment = datetime.combine(day, time(), zone) + timedelta(minutes=begin + share * (end - begin))
            for candidate in (moment, moment.replace(fold=1)):  # an hour occurs twice when summer time ends
                if candidate.timestamp() > after.timestamp():
                    return candidate
    raise AssertionError("every week has such a time")


def most_days_between(times: str | Mapping[str, str]) -> int:
    """Return the longest gap between two consecutive daily times, in days, rounded up."""
    begins = [day * DAY_MIN + begin for day, (begin, _) in sorted(_by_weekday(_items(times)).items())]
    ends = [day * DAY_MIN + end for day, (_, end) in sorted(_by_weekday(_items(times)).items())]
    return ceil(max(end - begin for begin, end in zip(begins, [*ends[1:], ends[0] + WEEK_MIN], strict=True)) / DAY_MIN)


def daily_periods(
    times: str | Mapping[str, str], start: datetime, duration_s: float, zone: tzinfo
) -> Iterator[tuple[date, float, float]]:
    """Yield day, begin and end of the daily times that are at least partly in a run, in seconds after its start."""
    minutes = _by_weekday(_items(times))
    first, last = ((start + timedelta(seconds=at_s)).astimezone(zone).date() for at_s in (0, duration_s))
    for later in range(-1, (last - first).days + 1):
        day = first + timedelta(days=later)
        if day.weekday() in minutes:
            begin_s, end_s = (_seconds_after(start, day, minute, zone) for minute in minutes[day.weekday()])
            if begin_s < duration_s and (end_s > 0 or begin_s == 0):
                yield day, begin_s, max(begin_s, end_s)


def steps_by_time(amounts: Mapping[str, float], start: datetime, duration_s: float, zone: tzinfo) -> list[Step]:
    """Return the amounts over a run, as steps from its start on. ``zone`` is that of the clock times."""
    return _steps(_pieces(amounts, start, duration_s, zone), duration_s)


def rates_per_day(
    total: float | Mapping[str, float],
    shape: Mapping[str, float],
    start: datetime,
    duration_s: float,
    zone: tzinfo,
) -> list[Step]:
    """Return rates per second over a run, as steps: ``total`` on each calendar day, distributed according to ``shape``.

    A day that is only partly in the run contributes only the covered part.
    """
    pieces: dict[date, list[_Piece]] = {}
    for begin_s, end_s, value in _pieces(shape, start, duration_s, zone):
        day = (start + timedelta(seconds=begin_s)).astimezone(zone).date()
        pieces.setdefault(day, []).append((begin_s, end_s, value))
    rates: list[_Piece] = []
    for day, parts in pieces.items():
        mass = sum((end_s - begin_s) * value for begin_s, end_s, value in parts)
        wanted = total if isinstance(total, (int, float)) else _value_on(total, day.weekday())
        rates += [(begin_s, end_s, wanted * value / mass if mass else 0.0) for begin_s, end_s, value in parts]
    return _steps(rates, duration_s)


def mean_arrivals(rates: Sequence[Step], duration_s: float) -> float:
    """Return the sum over a run of rates per second, given as steps."""
    ends = [*(from_s for from_s, _ in rates[1:]), duration_s]
    return sum((min(end_s, duration_s) - from_s) * rate for (from_s, rate), end_s in zip(rates, ends, strict=True))


def levels(steps: Sequence[Step], edges: Sequence[float]) -> list[tuple[float, float, float]]:
    """Return the lowest, the mean and the highest value of a step function in each interval.

    The first value also holds before the first step.
    """
    times = [from_s for from_s, _ in steps]
    found = []
    for from_s, until_s in pairwise(edges):
        first = max(0, bisect_right(times, from_s) - 1)
        last = max(first + 1, bisect_left(times, until_s))
        values = [value for _, value in steps[first:last]]
        bounds = [from_s, *times[first + 1 : last], until_s]
        area = sum(value * (bounds[at + 1] - bounds[at]) for at, value in enumerate(values))
        found.append((min(values), area / (until_s - from_s), max(values)))
    return found


def _steps(pieces: Iterable[_Piece], duration_s: float) -> list[Step]:
    """Return the steps of a run from its pieces, which cover at least the run."""
    steps: list[Step] = []
    for begin_s, end_s, value in pieces:
        if end_s > 0 and begin_s < duration_s and (not steps or steps[-1][1] != value):
            steps.append((max(0.0, begin_s), value))
    return steps


def _value_on(amounts: Mapping[str, float], weekday: int) -> float:
    return next(value for begin, end, value in _profile(tuple(amounts.items())) if begin <= weekday * DAY_MIN < end)


def _pieces(amounts: Mapping[str, float], start: datetime, duration_s: float, zone: tzinfo) -> Iterator[_Piece]:
    """Yield the intervals of constant amount for all calendar days of a run.

    Intervals end at midnight. Where clocks are changed, an interval is longer, shorter or missing.
    """
    profile = _profile(tuple(amounts.items()))
    day = start.astimezone(zone).date()
    last = (start + timedelta(seconds=duration_s)).astimezone(zone).date()
    while day <= last:
        monday = day - timedelta(days=day.weekday())
        low = day.weekday() * DAY_MIN
        high = (day.weekday() + 1) * DAY_MIN
        for begin, end, value in profile:
            if begin < high and end > low:
                begin_s, end_s = (
                    _seconds_after(start, monday, minute, zone) for minute in (max(begin, low), min(end, high))
                )
                if begin_s < end_s:
                    yield begin_s, end_s, value
        day += timedelta(days=1)


def _seconds_after(start: datetime, monday: date, minute: int, zone: tzinfo) -> float:
    """Return when a minute of the week that begins on ``monday`` comes, in seconds after the start."""
    midnight = datetime(monday.year, monday.month, monday.day, tzinfo=zone)
    moment = midnight + timedelta(minutes=minute)  # by the clock on the wall, also when clocks are changed
    return moment.timestamp() - start.timestamp()


@lru_cache(maxsize=1_000)
def _profile(amounts: tuple[tuple[str, float], ...]) -> tuple[tuple[int, int, float], ...]:
    """Return the amounts as ``(begin, end, value)`` in minutes of the week, without gaps.

    Among nested periods the innermost applies, which is the period with the fewest minutes.
    """
    periods = sorted(((week_minutes(text), value) for text, value in amounts), key=lambda period: period[0].bit_count())
    pieces: list[tuple[int, int, float]] = []
    for minute in range(WEEK_MIN):
        value = next((value for minutes, value in periods if minutes >> minute & 1), 0.0)
        if pieces and pieces[-1][2] == value:
            pieces[-1] = (pieces[-1][0], minute + 1, value)
        else:
            pieces.append((minute, minute + 1, value))
    return tuple(pieces)
