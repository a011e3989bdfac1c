"""Tells a hung server from a slow server, and from a server that doesn't answer losers.

A server has *hung* if bookings go unanswered, and a further booking is still unanswered after the server was left alone
for ``race.timeout_ms``, or for up to 30 s if the server is slow.
"""

import asyncio

from sim.measure.columns import Outcome
from sim.studies.outside.races import Racer
from sim.studies.outside.record import Call, Kind, Race, letter
from sim.studies.outside.trial import Bench

_PATIENCE = 2
"""Number of timeouts that the last booking may take."""
_REST_MAX_S = 30
"""Longest time for which a stalled server is left alone.

A server gets twice the time of its backlog; if the backlog needs more, no hang can be proved.
"""
_SPARE_DRIVERS = 2


async def stall_after(race: Race, bench: Bench) -> list[Call] | None:
    """Detect a stall: a race left calls unanswered, and a further booking is unanswered too.

    Return the first unanswered call of each kind and the further booking; None if there is no stall.
    """
    calls = [call for attempt in race.attempts for call in (attempt, *attempt.cancellations.values())]
    lost = [call for call in (*calls, *race.pair, *race.rebookings) if call.is_unanswered]
    if not lost or _may_ignore_losers(lost[0], bench):
        return None
    again = await bench.servers.book(_like(lost[0], bench, 0))
    await bench.servers.release([again])
    first_of_each = {call.function: call for call in reversed(lost)}
    return [*first_of_each.values(), again] if again.is_unanswered else None


async def check_alone(stall: list[Call], racer: Racer, bench: Bench) -> None:
    """Leave a stalled server alone, then send a single booking. If the result proves a hang, record a separate race."""
    servers = bench.servers
    needed_s = 2 * _backlog_s(bench)
    rest_s = needed_s if needed_s <= _REST_MAX_S else 0
    await asyncio.sleep(max(servers.timeout_s, rest_s))
    last = await servers.book(_like(stall[-1], bench, 1), _PATIENCE * servers.timeout_s)
    has_had_time = needed_s < last.done_s - stall[-1].sent_s
    if last.found_no_server or (last.is_unanswered and has_had_time):
        race = racer.begin(Kind.ALONE, last.target, last.points)
        race.attempts += [*stall[:-1], last]
        race.is_finished = True
    else:
        bench.warnings.append(f"{last.target} was too slow for race.timeout_ms, so the load ended early")


def _backlog_s(bench: Bench) -> float:
    """Return how long a server may need for all unanswered requests, one by one. A refusal may take longer than a grant."""
    history = bench.servers.history
    bookings = [call for call in history if call.function == "reserve"]
    quickest_s = (
        min((call.done_s - call.sent_s for call in bookings if call.outcome is outcome), default=0)
        for outcome in (Outcome.ACCEPTED, Outcome.REFUSED)
    )
    return max(quickest_s) * sum(call.is_unanswered for call in history)


def _like(lost: Call, bench: Bench, number: int) -> Call:
    """Return a booking of the same points, by a driver who took no part in the race."""
    driver = letter(bench.servers.settings.crowd + lost.points[0].room + _SPARE_DRIVERS + number)
    return Call("trip" if lost.function == "trip" else "reserve", lost.target, lost.points, driver)


def _may_ignore_losers(lost: Call, bench: Bench) -> bool:
    """Whether silence may be the server's way to refuse: a requested point is full, and no booking was ever refused."""
    is_full = any(len(point.holders()) >= point.room for point in lost.points)
    bookings = (call for call in bench.servers.history if call.function == "reserve")
    return is_full and not any(call.is_refused or call.is_crashed for call in bookings)
