"""Kills a server while drivers book, restarts the server, and checks which bookings have survived.

The check includes the run's earlier bookings at up to eight points, so a kill needs no free point.
"""

import asyncio
import random
import time
from itertools import cycle, islice

from sim.errors import TargetError
from sim.studies.outside.containers import ContainerServer
from sim.studies.outside.holding import check_holding
from sim.studies.outside.processes import Process
from sim.studies.outside.races import Racer
from sim.studies.outside.record import Call, Kind, Point, Race, Reading, letter
from sim.studies.outside.recount import recount_stops
from sim.studies.outside.servers import together
from sim.studies.outside.trial import Bench
from sim.studies.outside.trips import TripRacer

BOOKINGS = 24
"""Number of bookings around one kill. Each booking has separate points, so that the lists show the booking's fate."""
_POINTS_MIN = 5
"""Minimum number of an owner's free points that a kill may use, even if later kills then get none: enough for two
trips and a reservation.
"""
_EARLIER_POINTS_MAX = 8
"""Maximum number of points with earlier bookings that a kill checks. Only the newest count: bookings may expire."""


async def play_crash(
    victim: Process | ContainerServer, racer: Racer, trips: TripRacer, bench: Bench, kills_left: int
) -> Race | None:
    """Kill a server while drivers book, restart it, and return the race with what has survived.

    Returns None if the server has neither free points nor earlier bookings.
    """
    # 1. Plan the bookings. If lists don't show what is booked, a spare point must show that the server still books.
    lists_tell = bench.servers.lists_tell
    spare = [] if lists_tell else (await _free_points(victim.url, 1, bench))[:1]
    calls = await _planned(victim.url, trips, bench, spare, kills_left)

    # 2. Check the earlier bookings before the kill, so that the kill isn't blamed for a booking that is already lost.
    before = Race(Kind.PROBE, victim.url)
    checked = await check_holding(before, _earlier_points(victim.url, bench), bench, within_s=0)
    wrong_points = [reading.point for reading in before.in_the_end if not reading.is_right]
    earlier = [point for point in checked if point not in wrong_points]
    if not calls and not earlier:
        return None

    # 3. Book, kill the server meanwhile, and restart it.
    race = racer.begin(Kind.CRASH, victim.url, [point for call in calls for point in call.points])
    race.held_before = [call for point in earlier for call in point.holders()]
    await bench.servers.sign_in(len(calls))
    await _book_and_kill(race, calls, victim, bench)
    await victim.wait_until_gone()
    try:
        await victim.restart()
    except TargetError as error:
        race.restart_error = str(error).removeprefix("race.servers: ")
        return race
    bench.servers.on_restart(victim.url)
    bench.supply.on_restart(victim.url)

    # 4. Find out which bookings have survived: from the lists, or else by booking the same points again.
    points = list(dict.fromkeys([*(point for call in race.attempts for point in call.points), *earlier]))
    if lists_tell:
        await check_holding(race, points, bench, bench.servers.settings.sync_s)
        race.is_finished = all(reading.call.is_accepted for reading in race.in_the_end)
    else:
        await _book_again(race, points, spare, before, bench)
    await racer.release(race.winners)
    return race


def _earlier_points(owner: str, bench: Bench) -> list[Point]:
    """Return the points with the run's newest bookings at a server."""
    points = [point for point in bench.servers.points if point.owner == owner and point.holders()]
    return sorted(points, key=lambda point: point.holders()[-1].done_s)[-_EARLIER_POINTS_MAX:]


async def _free_points(owner: str, count: int, bench: Bench) -> list[Point]:
    """Return certainly unbooked points to choose ``count`` from.

    If the adapter has lists, the points must be listed.
    """
    points = [point for point in await bench.supply.offer(owner, count) if not point.most_holders()]
    if not points or not bench.servers.adapter.has_lists:
        return points
    await bench.servers.watch(owner, points[-1])
    listed = await bench.servers.read_list(owner, points)
    return [point for point in points if Reading.of(listed, point).is_right]


async def _planned(victim: str, trips: TripRacer, bench: Bench, spare: list[Point], kills_left: int) -> list[Call]:
    """Return bookings that involve the victim: trips across servers, or else the victim's own trips, and
    reservations.
    """
    if victim not in bench.owners:
        return []
    pairs = [pair for pair in trips.pairs if victim in pair]
    across_servers = [pair for pair in pairs if len(set(pair)) > 1]
    plans: list[tuple[str, ...]] = [*(across_servers or pairs) * 2, (victim,)]
    stock = {}
    allowance = {}
    all_owners = {owner for owners in plans for owner in owners}
    bench.supply.add_day(all_owners)
    for owner in all_owners:
        stock[owner] = [point for point in await _free_points(owner, BOOKINGS, bench) if point not in spare]
        allowance[owner] = max(_POINTS_MIN, bench.supply.free_count(owner) / kills_left)

    calls: list[Call] = []
    for owners in islice(cycle(plans), BOOKINGS):
        if any(allowance[owner] < owners.count(owner) for owner in owners):
            continue
        is_trip = len(owners) > 1
        points = trips.routes.choose(*(stock[owner] for owner in owners)) if is_trip else stock[victim][-1:]
        if not points:
            continue
        for point in points:
            stock[point.owner].remove(point)
            allowance[point.owner] -= 1
        calls.append(Call("trip" if is_trip else "reserve", owners[0], list(points), letter(len(calls))))
    return calls


async def _book_and_kill(race: Race, calls: list[Call], victim: Process | ContainerServer, bench: Bench) -> None:
    """Send the bookings, a crowd at a time, and kill the victim after a random number of grants, or else at the end."""
    waiting = iter(calls)
    grants = random.randint(1, max(1, len(calls) // 2))  # noqa: S311 - no secret

    def kill() -> None:
        if race.killed_s is None:
            victim.kill()
            race.killed_s = time.perf_counter()

    async def drive() -> None:
        for call in waiting:
            race.attempts.append(call)
            await bench.servers.book(call)
            if len(race.winners) >= grants:
                kill()

    await together(drive() for _ in range(bench.servers.settings.crowd))
    kill()


async def _book_again(race: Race, points: list[Point], spare: list[Point], before: Race, bench: Bench) -> None:
    """Recount the stops of unconfirmed trips, and try to overbook the points that were won.

    A refusal proves something only if nobody else holds a place, and the server still knows its points: a point that
    stayed free is granted, or else the full points are refused with the same statuses as ``before`` the kill.
    """
    won = [point for point in points if point.holders()]
    for point in won:
        point.is_doubtful |= not bench.supply.was_free(point)
    await asyncio.sleep(bench.servers.settings.sync_s)
    unconfirmed = [call for call in race.attempts if call.function == "trip" and not call.is_accepted]
    race.recounts += await recount_stops(unconfirmed, bench)
    sent = len(race.attempts)
    await check_holding(race, won, bench, within_s=0)
    refusals = _refusals(race.attempts[sent:])
    refuses_alike = bool(refusals) and refusals == _refusals(before.attempts)
    controls = [await bench.servers.book(Call("reserve", point.owner, [point], "A")) for point in spare]
    can_tell = not all(point.is_doubtful for point in won)
    knows_points = any(call.is_accepted for call in controls) if spare else refuses_alike
    race.is_finished = (can_tell and knows_points) or bool(race.overbookings())
    await bench.servers.release(controls)


def _refusals(calls: list[Call]) -> set[int]:
    return {call.last.status for call in calls if call.is_refused}
