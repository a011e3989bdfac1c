"""The local days and months over which figures are compared."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta, tzinfo
from enum import StrEnum
from itertools import pairwise

_HOUR_MS = 3_600_000


class PeriodKind(StrEnum):
    """The length of a period: a day in steps of hours, or a month in steps of days."""

    DAY = "day"
    MONTH = "month"


@dataclass(frozen=True, slots=True)
class Period:
    """A day or month: the edges of the steps, and the moment up to which the total counts."""

    edges_ms: tuple[int, ...]
    total_until_ms: int

    def steps(self, until_ms: int) -> list[tuple[int, int]]:
        """Return the steps that begin before ``until_ms``. The last step ends at ``until_ms`` at the latest."""
        return [(start, min(end, until_ms)) for start, end in pairwise(self.edges_ms) if start < until_ms]


def compared_periods(kind: PeriodKind, day: date | None, now_ms: int, zone: tzinfo) -> tuple[Period, Period]:
    """Return the period containing ``day`` (None: today), and the preceding period.

    While the first period lasts, the total of the preceding period ends at the same time of day, on the same day of the
    month; or at the period's end, if the month has no such day. Raises ``ValueError`` for a period in the future.
    """
    now = datetime.fromtimestamp(now_ms // 1000, zone).replace(microsecond=now_ms % 1000 * 1000)
    first = _first_day(kind, day or now.date())
    if first > now.date():
        raise ValueError(f"expected a day up to today, {now.date()}")
    first_before = _first_day(kind, first - timedelta(days=1))
    edges_ms = _edges_ms(kind, first, zone)
    edges_before_ms = _edges_ms(kind, first_before, zone)
    if now_ms >= edges_ms[-1]:
        return Period(edges_ms, edges_ms[-1]), Period(edges_before_ms, edges_before_ms[-1])
    same_ms = _ms(first_before + (now.date() - first), now.time(), zone)
    return Period(edges_ms, now_ms + 1), Period(edges_before_ms, min(same_ms + 1, edges_before_ms[-1]))


def cuts_ms(current: Period, previous: Period) -> Sequence[int]:
    """Return the edges of the intervals to read, chosen so that every step and both totals are sums of intervals."""
    edges_ms = {*previous.edges_ms, previous.total_until_ms, *current.edges_ms, current.total_until_ms}
    return sorted(edge_ms for edge_ms in edges_ms if edge_ms <= current.total_until_ms)


def _first_day(kind: PeriodKind, day: date) -> date:
    return day if kind is PeriodKind.DAY else day.replace(day=1)


def _edges_ms(kind: PeriodKind, first: date, zone: tzinfo) -> tuple[int, ...]:
    if kind is PeriodKind.DAY:
        start_ms = _ms(first, time(), zone)
        end_ms = _ms(first + timedelta(days=1), time(), zone)
        return *range(start_ms, end_ms, _HOUR_MS), end_ms
    days = (_first_day(kind, first + timedelta(days=31)) - first).days
    return tuple(_ms(first + timedelta(days=number), time(), zone) for number in range(days + 1))


def _ms(day: date, clock: time, zone: tzinfo) -> int:
    """Return the moment of a local time. A time skipped by a clock change is read with the offset before the change."""
    return round(datetime.combine(day, clock, zone).timestamp() * 1000)
