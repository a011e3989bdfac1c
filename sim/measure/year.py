"""Scaling of a run's figures to a year."""

from collections.abc import Iterator
from datetime import timedelta
from math import fsum

from sim.scenario.power import Power
from sim.scenario.schema import Scenario
from sim.scenario.sites import Site
from sim.scenario.week import mean_arrivals

YEAR_DAYS = 365
YEAR_S = YEAR_DAYS * 86_400
WEEK_S = 7 * 86_400
_SEASONAL = {"prices": "prices", "load": "load", "solar": "sun"}


def expected_vehicles(
    scenario: Scenario, site: Site | None, from_s: float, until_s: float
) -> tuple[float, float] | None:
    """Return the mean number of vehicles that come to a site from ``from_s`` to ``until_s``, and in a week.

    Returns None if the run is scaled by time alone: the span is whole weeks or at least a year, the site has a
    timetable, or other vehicles come besides the site's own demand.
    """
    time = scenario.time
    length_s = until_s - from_s
    is_whole = length_s % WEEK_S == 0 or length_s >= YEAR_S
    if site is None or site.duties or is_whole or scenario.fleet.mean_vehicles(time.duration_s):
        return None
    start = time.start + timedelta(seconds=from_s)

    def within(duration_s: float) -> Iterator[float]:
        yield mean_arrivals(site.arrival_rates(start, duration_s, time.zone), duration_s)
        if (own := site.own_vehicles) is not None:
            for _, begin_s, end_s in own.periods(start, duration_s, time.zone):
                part = (min(end_s, duration_s) - max(begin_s, 0)) / (end_s - begin_s) if end_s > begin_s else 1
                yield (own.count or 0) * part

    in_time = fsum(within(length_s))
    in_week = fsum(within(WEEK_S))
    return (in_time, in_week) if in_time else None


def year_factor(scenario: Scenario, site: Site | None, from_s: float, until_s: float) -> float:
    """Return the factor that scales figures of the time from ``from_s`` to ``until_s`` to a year.

    A part of a week counts by its share of the week's vehicles: neither a Saturday nor a rush hour is typical.
    """
    expected = expected_vehicles(scenario, site, from_s, until_s)
    weeks = (until_s - from_s) / WEEK_S if expected is None else expected[0] / expected[1]
    return YEAR_DAYS / 7 / weeks


def seasonal_inputs(scenario: Scenario, power: Power | None) -> list[str]:
    """Return the names of the inputs from files that stand for all seasons in yearly figures, although the run is
    shorter.
    """
    if power is None or scenario.time.duration_s >= YEAR_S:
        return []
    return [_SEASONAL[key] for key, _ in power.files() if key in _SEASONAL]
