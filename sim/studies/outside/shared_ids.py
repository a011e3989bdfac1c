"""Probes of booking ids: whether two live bookings get one id, and whether the drivers' accounts tell such bookings apart.

A server may rightly number each account's bookings from 1. But if a driver's cancellation ends another driver's booking, the
id alone names the booking, and must be unique.

Two live bookings with one id fail if their cancellations are the same request. If only the drivers' cookies or tokens
differ, a new driver tries to cancel another's booking: the run fails if that works, and warns otherwise.
"""

import time
from contextlib import suppress

from sim.errors import TargetError
from sim.studies.outside.races import Racer
from sim.studies.outside.record import Call, Kind, Race, letter
from sim.studies.outside.sequences.booking_ids import plain_reservations, sharing_an_id
from sim.studies.outside.trial import Bench
from sim.util.wording import count


async def book_after_cancelling(racer: Racer, bench: Bench, owner: str) -> None:
    """Book two points, cancel the first booking, and book a third point. An id that counts the live bookings then repeats."""
    points = await bench.supply.take(owner, 3)
    if len(points) < 3:
        return
    race = racer.begin(Kind.SPREAD, owner, points)
    if await racer.are_listed(race):
        for number, point in enumerate(points):
            if point is points[-1]:
                await racer.release(race.attempts[:1])
            race.attempts.append(await bench.servers.book(Call("reserve", owner, [point], letter(number))))
        await racer.release(race.winners)
    race.is_finished = True


async def try_accounts(racer: Racer, bench: Bench) -> None:
    """Try a stranger's cancellation if two live bookings have had one id. Warn unless that cancellation works."""
    pairs = list(sharing_an_id(plain_reservations(racer.races), ignores_accounts=True))
    if not pairs:
        return
    owner = pairs[0][0].points[0].owner
    if points := await bench.supply.take(owner):
        race = racer.begin(Kind.PROBE, owner, points)
        race.attempts += await bench.overfill(points[0], owner)
        if race.winners and race.attempts[-1].is_refused:
            race.ignores_accounts = await _can_stranger_cancel(race, racer, bench)
        await racer.release(race.winners)
        race.is_finished = True
        if race.ignores_accounts:
            return
    bench.warnings.append(
        f"{count(len(pairs), 'booking')} got the id of another driver's live booking, which is safe only if the server "
        "looks an id up within each account"
    )


async def _can_stranger_cancel(race: Race, racer: Racer, bench: Bench) -> bool:
    """Whether a new driver frees a place at a race's full point by sending a holder's cancellation."""
    servers = bench.servers
    won = race.winners[0]
    point = won.points[0]
    won.given_up_s = time.perf_counter()
    cancellation = Call("cancel", won.target, [point], servers.new_driver(), name=servers.new_name(), booking=won)
    with suppress(TargetError):  # the adapter may look for the booking in the driver's own list
        await servers.change(cancellation)
    is_freed = cancellation.is_accepted and (await racer.rebook(point)).is_accepted
    if is_freed:
        won.cancellations[point] = cancellation
    return is_freed
