"""Finds out whether acknowledged bookings still hold: after a crowd over different points, and around a kill."""

import asyncio
import time
from collections.abc import Sequence

from sim.studies.outside.checks import half_trips
from sim.studies.outside.record import Point, Race, Reading
from sim.studies.outside.servers import together
from sim.studies.outside.trial import Bench

_POLL_S = 0.5


async def check_holding(race: Race, points: Sequence[Point], bench: Bench, within_s: float) -> list[Point]:
    """Return the points whose bookings seem to hold, and record the evidence in the race.

    Lists get ``within_s`` to show the bookings. Where no list shows a point's bookings, other drivers try to book one
    place more than should be free.
    """
    if bench.servers.lists_tell:
        await _watch_lists(race, points, bench, within_s)
    holding = [reading.point for reading in race.in_the_end if reading.is_right]
    # A holder's letter would name two drivers in a report.
    busy = {call.driver for point in points for call in point.holders()}
    for point in points:
        if point.holders() and point not in holding:
            race.attempts += await bench.overfill(point, point.owner, busy)
            last = race.attempts[-1]
            if last.is_unanswered:
                break
            if last.is_refused or last.is_crashed:
                holding.append(point)
    return holding


async def _watch_lists(race: Race, points: Sequence[Point], bench: Bench, within_s: float) -> None:
    """Read the owners' lists until all bookings are shown correctly, or the time has passed."""
    owners = list(dict.fromkeys(point.owner for point in points))
    until_s = time.perf_counter() + within_s
    while True:
        is_last = time.perf_counter() >= until_s
        lists = await together(bench.servers.read_list(owner, points) for owner in owners)
        race.in_the_end = [Reading.of(lists[owners.index(point.owner)], point) for point in points]
        is_settled = all(reading.is_right for reading in race.in_the_end) and not any(half_trips(race))
        if is_last or is_settled:
            return
        await asyncio.sleep(_POLL_S)
