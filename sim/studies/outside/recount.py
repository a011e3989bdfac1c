"""Counts the taken places of a point by booking the free places. A recount replaces a list if the adapter has none."""

import time
from collections.abc import Iterable
from http import HTTPStatus

from sim.studies.outside.record import Call, Point, Reading
from sim.studies.outside.trial import Bench


async def recount_stops(trips: Iterable[Call], bench: Bench, within_s: float = 0) -> list[Reading]:
    """Count the taken places of the trips' stops, except of stops that are certainly full."""
    stops = dict.fromkeys(stop for trip in trips for stop in trip.points)
    return [await _recount(stop, bench, within_s) for stop in stops if len(stop.holders()) < stop.room]


async def _recount(point: Point, bench: Bench, within_s: float) -> Reading:
    """Count a point's free places by booking them one after the other, then cancel the bookings.

    A place that should be free is tried again for ``within_s``, because a server may undo a trip after the response.
    """
    servers = bench.servers
    holders = point.holders()
    most = point.most_holders()
    until_s = time.perf_counter() + within_s
    granted: list[Call] = []
    while True:
        call = await servers.book(Call("reserve", point.owner, [point], servers.new_driver()))
        if point.room - len(granted) > most:
            call = await servers.confirm_refusal(call, until_s - call.sent_s)
        if call.is_accepted:
            granted.append(call)
        taken = point.room - len(granted)
        if not call.is_accepted or taken == len(holders):
            break
    await servers.release(granted)

    is_full = call.is_refused and call.last.status != HTTPStatus.UNAUTHORIZED and bench.supply.was_free(point)
    is_counted = (call.is_accepted or is_full) and not servers.chooses_points
    point.is_doubtful |= taken > most
    return Reading(call, point, range(taken, taken + 1) if is_counted else None, holders, most)
