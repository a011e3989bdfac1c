"""The periods of a demand charge within a run.

A demand charge is paid once for a whole month or year. A run that covers a week of that month has only a week's energy to set
against it. So every decision that weighs a peak against energy takes only the run's share of the charge.
"""

from datetime import datetime
from typing import NamedTuple

from sim.scenario.time import Time

_YEAR_S = 365 * 86_400


class BillingPeriod(NamedTuple):
    """The part of a billing period that a run covers."""

    until_s: float
    """End of the covered part, in seconds after the scenario's start."""
    share: float
    """Length of the covered part, divided by the length of the whole month or year."""


def billing_periods(time: Time, length: str, from_s: float = 0.0) -> list[BillingPeriod]:
    """Return the periods from ``from_s`` until ``time.duration_s``, at least one. ``length`` is ``month`` or ``year``."""
    if length == "year":
        return [BillingPeriod(time.duration_s, min(1.0, max(0.0, time.duration_s - from_s) / _YEAR_S))]
    start_s = time.start.timestamp()
    periods: list[BillingPeriod] = []
    while not periods or from_s < time.duration_s:
        day = datetime.fromtimestamp(start_s + from_s, time.zone)
        month_from = datetime(day.year, day.month, 1, tzinfo=time.zone)
        month_until = datetime(day.year + day.month // 12, day.month % 12 + 1, 1, tzinfo=time.zone)
        until_s = min(time.duration_s, month_until.timestamp() - start_s)
        month_s = month_until.timestamp() - month_from.timestamp()
        periods.append(BillingPeriod(until_s, max(0.0, until_s - from_s) / month_s))
        from_s = until_s
    return periods
