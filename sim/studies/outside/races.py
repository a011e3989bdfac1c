"""Plays the load: probes with one request at a time, crowds, handovers and churn."""

import asyncio
import random
import time
from collections.abc import Awaitable, Callable, Sequence
from http import HTTPStatus
from itertools import count, cycle, islice
from math import inf

from sim.studies.outside.holding import check_holding
from sim.studies.outside.record import Call, Kind, Point, Race, Reading, letter
from sim.studies.outside.recount import recount_stops
from sim.studies.outside.servers import together
from sim.studies.outside.trial import Bench
from sim.studies.outside.windows import VARIANTS

_CHURN_POINTS = 3
_CHURN_CALLS_MAX = 3_000
_HANDOVER_PAUSE_S = 0.01
"""Pause between the tries of the driver who waits for a cancelled place."""
_HANDOVER_CHECKS = 10

Play = Callable[[], Awaitable[Race | None]]
"""A function that plays a race. A function that may run beside others returns its race."""


class Racer:
    """Plays races. Races wait for lists side by side, but only one race writes at a time, so that each crowd arrives
    together.

    A race is added to ``races`` before being played, so the record of a cancelled race has the calls made until then.
    """

    def __init__(self, bench: Bench) -> None:
        self.races: list[Race] = []
        self.turn = asyncio.Lock()
        """The lock held by the race that is writing."""
        self._bench = bench
        self._servers = bench.servers
        self._supply = bench.supply
        self._adapter = bench.servers.adapter

    def begin(self, kind: Kind, owner: str, points: Sequence[Point] = (), through: Sequence[str] = ()) -> Race:
        """Return a new race."""
        self.races.append(Race(kind, owner, list(through), list(points)))
        return self.races[-1]

    # One request at a time

    async def probe(self, owner: str) -> None:
        """Fill a point, and try to book the point once more, and again after the cancellation."""
        points = self._scarce_point_to_probe(owner) if self._supply.is_scarce else await self._supply.take(owner)
        if not points:
            return
        race = self.begin(Kind.PROBE, owner, points)
        race.attempts += await self._bench.overfill(points[0], owner)
        await self._cancel_all(race, rebooks=True)
        race.is_finished = True

    def _scarce_point_to_probe(self, owner: str) -> list[Point]:
        """Return a point that isn't overbooked, if there is any. A point that no crowd has raced for is preferred."""
        known = [self._bench.tried[owner], *self._supply.existing[owner]]
        intact = [point for point in known if not any(point.overbookings())]
        return sorted(intact, key=lambda point: point.was_contested)[:1]

    # Crowds

    async def crowd(self, owner: str, through: Sequence[str], size: int) -> Race | None:
        """Let drivers race for a point, ``size`` drivers for the last place.

        Return None if the owner has no point left.
        """
        async with self.turn:
            points = await self._supply.take(owner)
        return await self.crowd_at(points[0], through, size) if points else None

    async def crowd_at(self, point: Point, through: Sequence[str], size: int) -> Race:
        """Let drivers race for a given point, ``size`` drivers for the last place."""
        size += point.room - len(point.holders()) - 1
        race = self.begin(Kind.CROWD, point.owner, [point], list(islice(cycle(through), size)))
        variants = cycle(VARIANTS)
        calls = [Call("reserve", target, [point], variant=next(variants)) for target in race.through]
        await self.play_crowd(race, calls)
        return race

    async def spread(self, owner: str, size: int) -> None:
        """Let up to ``size`` drivers book different points at the same moment, and check that all bookings hold."""
        points = await self._supply.take(owner, size)
        if len(points) > 1:
            await self.spread_over(points)

    async def spread_over(self, points: Sequence[Point]) -> Race:
        """Let a driver book each of an owner's points at the same moment, and check that all bookings hold."""
        owner = points[0].owner
        race = self.begin(Kind.SPREAD, owner, points)
        if await self.are_listed(race):
            calls = [Call("reserve", owner, [point], letter(number)) for number, point in enumerate(points)]
            await self._release_crowd(race, calls)
            sync_s = self._servers.settings.sync_s
            holding = await check_holding(race, points, self._bench, sync_s)
            if self._adapter.cancel is not None and len(holding) == len(points):
                # Bookings that were made together may have got the same id.
                await self.release(calls[1::2])
                # A cancellation that names only the point may rightly free the point's other days.
                freed_ids = {point.id for point in points[1::2]}
                await check_holding(race, [point for point in points if point.id not in freed_ids], self._bench, sync_s)
            await self.release(race.winners)
        race.is_finished = True
        return race

    async def play_crowd(self, race: Race, calls: list[Call]) -> None:
        """Send the calls of a race at the same moment, and check the resulting state of the points.

        Each call gets a driver who holds no booking at the contested point, so that no call repeats a booking.
        """
        contested = race.points[0]
        holders = {call.driver for call in contested.holders()}
        new_drivers = (driver for driver in map(letter, count()) if driver not in holders)
        for call, driver in zip(calls, new_drivers, strict=False):
            call.driver = driver
        if await self.are_listed(race):
            async with self.turn:
                race.was_free = _is_bookable(contested) and self._has_place(contested)
                await self._release_crowd(race, calls)
                await self._read_at_once(race)
                if race.was_free and not race.has_trips and all(call.is_refused for call in calls):
                    race.was_free = await self._was_due(calls[0])
            if not race.winners and not race.has_trips:
                self._supply.drop(contested)
            await self.follow(race)
        race.is_finished = True

    def _has_place(self, point: Point) -> bool:
        """Whether a point certainly has a free place.

        Without lists, a cancellation may take ``sync_s`` to have effect, also the cancellation of a sequence.
        """
        if self._adapter.has_lists:
            return point.most_holders() < point.room
        since_s = time.perf_counter() - self._servers.settings.sync_s
        if point.most_holders(since_s) >= point.room:
            return False
        copies = (race.points[0] for race in self.races if race.steps and race.points[0].id == point.id)
        return not any(copy.most_holders(since_s) > copy.most_holders() for copy in copies)

    async def _was_due(self, refused: Call) -> bool:
        """Whether a driver of a wholly refused crowd should have won.

        If the cause may be the driver's account, or a booking from before the run, the driver asks again alone, and
        then a new driver.
        """
        is_known_free = refused.points[0].creation is not None or self._adapter.has_lists
        if is_known_free and self._adapter.login is None:
            return True
        call = await self._servers.book(
            Call("reserve", refused.target, refused.points, refused.driver, refused.variant)
        )
        last_try = await self._servers.confirm_refusal(call)
        await self._servers.release([last_try])
        if last_try.is_refused:
            self._bench.warnings.append(
                f"a point was refused to a crowd, and to one driver alone: {call.last.outcome_text}"
            )
        return call.is_accepted and refused.last.status != HTTPStatus.UNAUTHORIZED

    async def are_listed(self, race: Race) -> bool:
        """Wait until the asked servers list a race's new points. Return False if any server doesn't."""
        newest = {point.owner: point for point in race.points if point.creation is not None}.values()
        readings = await together(
            self._servers.watch(target, point)
            for point in newest
            for target in self._listing(point)
            if target in (*race.through, point.owner)
        )
        return all(reading.is_right for reading in readings)

    async def _release_crowd(self, race: Race, calls: list[Call]) -> None:
        race.attempts += calls
        await self._servers.send_together(calls, self._servers.book)

    async def _read_at_once(self, race: Race) -> None:
        """Read the lists of the won point's owner and of the winner's server, right after the race.

        Trips with stops of several owners are skipped, because another server's stop may be confirmed later.
        """
        if not self._adapter.has_lists or not race.winners:
            return
        won = race.winners[0]
        owner = won.points[0].owner
        if any(point.owner != owner for point in won.points):
            return
        points = list(won.points)
        for target in dict.fromkeys((owner, won.target)):
            if (owner, target) in self._bench.lists:
                call = await self._servers.read_list(target, points)
                race.at_once += [Reading.of(call, point) for point in points]

    async def follow(self, race: Race) -> None:
        """Check the grants and refusals, by the lists or else by recounts. Then cancel the race's bookings."""
        if not race.overbookings():
            race.in_the_end += await self._watch(race, everywhere=bool(race.winners))
            refused = [call for call in race.attempts if call.function == "trip" and call.is_refused]
            if not self._adapter.has_lists:
                race.recounts += await recount_stops(refused, self._bench, self._servers.settings.sync_s)
        await self._cancel_all(race, rebooks=False)

    async def _watch(self, race: Race, *, everywhere: bool) -> list[Reading]:
        """Poll the owners' lists until each of the race's points is shown with the right number of taken places.

        Polling of a list also ends after the scenario's ``race.sync_s`` seconds. With ``everywhere``, granted points
        are polled in all other lists too. Returns the last reading of each point in each list.
        """
        points = dict.fromkeys([*race.points, *(point for call in race.winners for point in call.points)])
        return await together(
            self._servers.watch(target, point)
            for point in points
            for target in self._listing(point)
            if target == point.owner or (everywhere and any(call.is_accepted for call in point.bookings))
        )

    async def release(self, bookings: Sequence[Call]) -> None:
        """Cancel bookings.

        Without lists, the stops of trips are then recounted, because ``cancel`` may not free the stops.
        """
        await self._servers.release(bookings)
        if not self._adapter.has_lists:
            await recount_stops(
                (call for call in bookings if call.function == "trip" and call.cancellations), self._bench
            )

    async def _cancel_all(self, race: Race, *, rebooks: bool) -> None:
        """Cancel a race's bookings, and check that the points are free again. A trip's cancellation isn't checked."""
        async with self.turn:
            await self.release(race.winners)
        cancelled = [call for call in race.winners if call.cancellations]
        if not cancelled or race.overbookings():
            return
        readings = await self._watch(race, everywhere=True)
        if race.has_trips:
            return
        race.after_cancelling += readings
        if not rebooks:
            return
        for point in race.points:
            if any(won.was_cancelled(point) for won in cancelled) and point.most_holders() < point.room:
                race.rebookings.append(await self.rebook(point))

    async def rebook(self, point: Point) -> Call:
        """Book a point that should be free within ``sync_s``, and cancel the booking. Returns the last try."""
        variant = next((call.variant for call in reversed(point.bookings) if call.is_accepted), 0)
        call = await self._servers.book(Call("reserve", point.owner, [point], letter(point.room + 1), variant))
        call = await self._servers.confirm_refusal(call, self._servers.settings.sync_s)
        await self._servers.release([call])
        return call

    def _listing(self, point: Point) -> list[str]:
        """Return the servers whose lists show a point."""
        return [target for target in self._servers.targets if (point.owner, target) in self._bench.lists]

    # Cancellations

    async def hand_over(self, owner: str, hold_s: float) -> Race | None:
        """Let a second driver take and keep a place right after a cancellation, while a third driver keeps asking.

        A server that releases the place twice lets the third driver in.
        """
        points = await self._supply.take(owner)
        if not points:
            return None
        (point,) = points
        race = self.begin(Kind.HANDOVER, owner, points)
        if await self.are_listed(race):
            race.attempts += await self._bench.overfill(point, owner)
        if race.winners and len(point.holders()) == point.room and not self._servers.chooses_points:
            is_cancelled = asyncio.Event()
            steps = self._give_up(race.winners[-1], is_cancelled), self._take_over(race, is_cancelled)
            has_successor = all(await together(steps))
            intruder = self._servers.new_driver()
            for _ in range(_HANDOVER_CHECKS if has_successor else 0):
                await asyncio.sleep(hold_s / _HANDOVER_CHECKS)
                if not (await self._attempt(race, intruder)).is_refused:
                    break
        await self._cancel_all(race, rebooks=False)
        race.is_finished = True
        return race

    async def _give_up(self, won: Call, is_cancelled: asyncio.Event) -> bool:
        """Cancel a reservation, and then set the event. Returns whether the server has confirmed the cancellation."""
        (cancellation,) = await self._servers.cancel(won)
        is_cancelled.set()
        return cancellation.is_accepted

    async def _take_over(self, race: Race, is_cancelled: asyncio.Event) -> bool:
        """Let a new driver ask for the race's point again and again. Return whether the point was granted.

        The driver stops at the first try that isn't refused, or ``sync_s`` after the holder's cancellation. ``sync_s``
        is the scenario's ``race.sync_s``: the seconds that a server may take to show a change, here the freed place.
        """
        successor = self._servers.new_driver()
        until_s = inf
        while True:
            if is_cancelled.is_set():
                until_s = min(until_s, time.perf_counter() + self._servers.settings.sync_s)
            await asyncio.sleep(_HANDOVER_PAUSE_S)
            call = await self._attempt(race, successor)
            if call.sent_s > until_s or not call.is_refused:
                return call.is_accepted

    async def _attempt(self, race: Race, driver: str) -> Call:
        """Reserve a race's point at the point's owner."""
        race.attempts.append(Call("reserve", race.owner, race.points[:1], driver))
        return await self._servers.book(race.attempts[-1])

    async def churn(self, owner: str, through: Sequence[str], for_s: float) -> Race | None:
        """Let drivers reserve and cancel a few points, so that cancellations meet reservations."""
        points = await self._supply.take(owner, _CHURN_POINTS)
        if not points:
            return None
        race = self.begin(Kind.CHURN, owner, points, through)
        if await self.are_listed(race):
            until_s = time.perf_counter() + for_s
            drivers = range(self._servers.settings.crowd + max(point.room for point in points) - 1)
            await together(self._come_and_go(race, letter(number), until_s) for number in drivers)
            calls = [call for attempt in race.attempts for call in (attempt, *attempt.cancellations.values())]
            if not any(call.is_unanswered for call in calls):
                # A driver whose cancellation was refused must still hold the place.
                for point in filter(Point.holders, points):
                    race.attempts += await self._bench.overfill(point, owner)
                await self._cancel_all(race, rebooks=True)
        race.is_finished = True
        return race

    async def _come_and_go(self, race: Race, driver: str, until_s: float) -> None:
        """Reserve and cancel until the time is over, or the server is too busy for a decision."""
        rng = random.Random(driver)  # noqa: S311 - no secret
        while time.perf_counter() < until_s and len(race.attempts) < _CHURN_CALLS_MAX:
            call = Call("reserve", rng.choice(race.through), [rng.choice(race.points)], driver, rng.choice(VARIANTS))
            race.attempts.append(call)
            await self._servers.book(call)
            if call.is_accepted:
                if not all(cancellation.is_accepted for cancellation in await self._servers.cancel(call)):
                    return
            elif not call.is_refused and not call.is_crashed:
                return


def _is_bookable(point: Point) -> bool:
    """Whether the server is known to grant a point. An existing point may be closed, or belong to another server."""
    return point.is_fresh or any(call.is_accepted for call in point.bookings)
