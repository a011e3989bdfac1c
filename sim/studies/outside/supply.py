"""Finds points with a free place: new points if the adapter can create points, and else the servers' existing
points.
"""

from collections import Counter, defaultdict
from collections.abc import Collection
from dataclasses import replace
from datetime import date, datetime, timedelta
from math import inf
from typing import Any

from sim.errors import TargetError
from sim.studies.outside.record import Call, Point, Reading
from sim.studies.outside.servers import Servers

PLACES_MAX = 100
"""Maximum number of places of a usable point: each race has to fill the point."""
EXISTING_MAX = 500
"""Maximum number of a server's existing points that are used."""
# Windows are on the weekdays between these two days, counted from today.
_FIRST_DAY = 2
_LAST_DAY = 90
_SATURDAY = 5
_DISTANT_WEEKS = 14
"""Number of weeks from the first day to a day well after the last day."""
_OFFERED_MAX = 100
"""Maximum number of an owner's points among which the stops of trips are chosen.

The number of pairs grows quadratically.
"""


class Supply:
    """Hands out new points, or existing points in turn.

    A race must be over before the next race takes existing points.
    """

    def __init__(self, servers: Servers) -> None:
        self.created = 0
        """Number of points that were created, or may have been."""
        self.existing: dict[str, list[Point]] = {}
        """Each owner's existing points that are still of use, in the order of use."""
        self._servers = servers
        self._adapter = servers.adapter
        self._created_ids: dict[str, set[Any]] = defaultdict(set)
        self._has_pairs_as_ids: bool | None = None
        self._days: dict[str, date] = {}
        """The last day for which each owner's points were added."""
        self._first_day = _weekday_after(datetime.now().astimezone().date() + timedelta(_FIRST_DAY - 1))
        self._offered: dict[str, list[Point]] = {}
        self._set_aside: dict[str, int] = {}
        """Number of free points that are kept for later phases, by owner."""
        self._distant_uses: Counter[Any] = Counter()

    @property
    def runs_out(self) -> bool:
        """Whether points can be neither created nor freed."""
        return self._adapter.create is None and self._adapter.cancel is None

    @property
    def is_scarce(self) -> bool:
        """Whether each point can be used only once."""
        return self.runs_out and not self._adapter.has_windows

    def free_count(self, owner: str) -> float:
        """Return how many more points an owner can hand out: infinite if points can be created or cancelled."""
        if not self.runs_out:
            return inf
        return len(self._free(owner)) + len(self._days_left(owner)) * len(self._offered[owner])

    def set_aside(self, share: float) -> None:
        """Keep a share of each owner's free points for later phases, if the points can run out."""
        counts = {owner: self.free_count(owner) for owner in self.existing}
        self._set_aside = {owner: int(share * free) for owner, free in counts.items() if free < inf}

    def has_spare(self, owner: str, count: int = 1) -> bool:
        """Whether an owner has ``count`` free points besides the points set aside."""
        return self.free_count(owner) - count >= self._set_aside.get(owner, 0)

    def use_last(self, point: Point) -> None:
        """Hand out an existing point only after all other points of the same owner."""
        self.existing[point.owner].remove(point)
        self.existing[point.owner].append(point)

    async def create(self, target: str) -> Point:
        """Ask a server to create a point with a new name. The result's ``creation`` says whether the point exists."""
        name = self._servers.new_name()
        call = await self._servers.ask("create", target, name)
        self.created += not call.is_refused
        point = Point(name, target, name if call.result is None else call.result, call)
        if call.is_accepted:
            if await self._has_places(call):
                point.id, point.places = call.result
            self._check(point)
            if point.id in self._created_ids[target]:
                advice = "for a server's existing points, write points(http) in place of create"
                raise TargetError(f"{self._adapter.file}: create has returned the id {point.id!r} twice; {advice}")
            self._created_ids[target].add(point.id)
            point.day = self._first_day if self._adapter.has_windows else None
            self._servers.points.append(point)
        return point

    async def _has_places(self, creation: Call) -> bool:
        """Whether ``create`` has returned an id and a number of places. A pair that is a key of the list is an id."""
        pair = creation.result
        if not (isinstance(pair, tuple) and len(pair) == 2 and type(pair[1]) is int):
            return False
        if self._has_pairs_as_ids is None and self._adapter.taken is not None:
            listed = await self._servers.ask("taken", creation.target)
            self._has_pairs_as_ids = isinstance(listed.result, dict) and pair in listed.result
        return not self._has_pairs_as_ids

    def _check(self, point: Point) -> None:
        try:
            hash(point.id)
        except TypeError:
            found = f"found {point.id!r:.80}"
            raise TargetError(f"{self._adapter.file}: expected a point's id, such as a text, {found}") from None
        if type(point.places) is not int or (point.creation is not None and not 0 < point.places <= PLACES_MAX):
            found = f"found {point.places!r:.80} for {point.id!r}"
            raise TargetError(f"{self._adapter.file}: expected a number of places from 1 to {PLACES_MAX}, {found}")

    async def load(self, target: str) -> Call:
        """Read the points that a server has."""
        call = await self._servers.ask("points", target)
        if not call.is_accepted:
            return call
        if not isinstance(call.result, (dict, list, tuple, range, set)):
            raise TargetError(
                f"{self._adapter.file}: expected points to return a list of ids, or a dict of their places"
            )
        if isinstance(call.result, dict):
            places = list(call.result.items())
        else:
            places = [(point_id, 1) for point_id in call.result]
        points = [Point(str(point_id), target, point_id, places=number) for point_id, number in places]
        for point in points:
            self._check(point)
        usable = {point.id: point for point in points if 0 < point.places <= PLACES_MAX}
        self._offered[target] = list(usable.values())[:EXISTING_MAX]
        self.existing[target] = []
        if not self._adapter.has_windows:
            self._add(target, self._offered[target])
        return call

    def _add(self, owner: str, points: list[Point]) -> None:
        self.existing[owner] += points
        self._servers.points += points

    def _days_left(self, owner: str) -> list[date]:
        """Return the days on which an owner's points can still be offered. Without time windows, there are none."""
        return self._days_after(self._days.get(owner, date.min))

    def day_after(self, point: Point) -> date | None:
        """Return the races' next day after a point's day; None if there is none."""
        return next(iter(self._days_after(point.day or date.max)), None)

    def _days_after(self, last_used: date) -> list[date]:
        days = (self._first_day + timedelta(later) for later in range(_LAST_DAY - _FIRST_DAY + 1))
        weekdays = self._adapter.calendar.weekdays
        return [day for day in days if self._adapter.has_windows and day.weekday() in weekdays and day > last_used]

    def add_day(self, owners: Collection[str]) -> bool:
        """Offer the existing points of some owners on a further, common day. Return False if no such day is left."""
        days = min(map(self._days_left, owners), key=len)
        if not days or self._adapter.create is not None:
            return False
        for owner in owners:
            self._days[owner] = days[0]
            self._add(owner, [replace(point, day=days[0], bookings=[]) for point in self._offered[owner]])
        return True

    def distant_day(self, point: Point) -> date:
        """Return a weekday after those of the races, and two weeks after the point's previous such day."""
        weeks = _DISTANT_WEEKS + 2 * self._distant_uses[point.id]
        self._distant_uses[point.id] += 1
        return self._first_day + timedelta(weeks=weeks)

    async def take(self, owner: str, count: int = 1) -> list[Point]:
        """Return ``count`` free points, or as many as there are."""
        if self._adapter.create is not None:
            return await self._create_some(owner, count)
        chosen = (await self._find_free(owner, count))[:count]
        self.existing[owner] = [point for point in self.existing[owner] if point not in chosen] + chosen
        return chosen

    async def offer(self, owner: str, count: int) -> list[Point]:
        """Return points to choose ``count`` from. The record tells exactly how many places of each point are taken."""
        if self._adapter.create is not None:
            return await self._create_some(owner, count)
        if not await self._find_free(owner, count):
            return []
        points = self.certainly_free(owner)
        while len(points) < count and self.add_day([owner]):
            points = self.certainly_free(owner)
        return points

    def certainly_free(self, owner: str) -> list[Point]:
        """Return an owner's existing points that have a free place by the record, and no undecided booking."""
        return [point for point in self._free(owner) if point.is_certain][-_OFFERED_MAX:]

    def full_points(self, owner: str) -> list[Point]:
        """Return existing points of an owner whose places this run holds."""
        existing = (point for point in self._servers.points if point.owner == owner and point.creation is None)
        return [point for point in existing if len(point.holders()) == point.room][-_OFFERED_MAX:]

    def was_free(self, point: Point) -> bool:
        """Whether nobody held a place of a point before the run, as far as bookings tell.

        An existing point counts as free if the run has filled this point, or every point that has refused a driver.
        """
        return point.creation is not None or point.was_filled or not self.held_by_others()

    def held_by_others(self) -> list[Point]:
        """Return the existing points that have refused a driver although the run can't have filled them.

        Places of these points were taken before the run, and no list has said so. A trip's refusal may have other
        causes.
        """
        existing = (point for point in self._servers.points if point.creation is None and not self._adapter.has_lists)
        without_trips = (point for point in existing if all(call.function != "trip" for call in point.bookings))
        return [point for point in without_trips if not point.was_filled and _has_refused_with_room(point)]

    async def _create_some(self, owner: str, count: int) -> list[Point]:
        points = []
        for _ in range(count):
            point = await self.create(owner)
            if point.creation is None or not point.creation.is_accepted:
                break
            points.append(point)
        return points

    async def _find_free(self, owner: str, count: int) -> list[Point]:
        """Return an owner's existing points with a free place. Days are added until there are ``count``."""
        if self._adapter.has_lists:
            listed = await self._servers.read_list(owner, self.existing[owner])
            if not listed.is_accepted:
                return []
            self.existing[owner] = [point for point in self.existing[owner] if _is_listed_free(listed, point)]
        free = self._free(owner)
        while len(free) < count and self.add_day([owner]):
            free = self._free(owner)
        return free

    def _free(self, owner: str) -> list[Point]:
        return [point for point in self.existing[owner] if len(point.holders()) < point.room]

    def drop(self, point: Point) -> None:
        """Use a point no more."""
        if point.creation is None:
            self.existing[point.owner] = [other for other in self.existing[point.owner] if other is not point]

    def retire(self, point: Point) -> None:
        """Use a point no more, and offer a further day if the point was its owner's last."""
        self.drop(point)
        if not self.existing.get(point.owner):
            self.add_day([point.owner])

    def share(self, owner: str, other: str) -> None:
        """Record that the same id means the same point at two servers.

        Shared points are then used only as ``owner``'s.
        """
        ids = {point.id for point in self._offered.get(owner, ())}
        if other in self.existing:
            self._offered[other] = [point for point in self._offered[other] if point.id not in ids]
            self.existing[other] = [point for point in self.existing[other] if point.id not in ids]

    def doubt_twin(self, point: Point, other: str) -> None:
        """Mark another server's point with the same id as doubtful: a booking may have taken this twin instead."""
        for twin in self._servers.points:
            twin.is_doubtful |= twin.owner == other and twin.id == point.id

    def on_restart(self, target: str) -> None:
        """Forget the ids that a restarted server has issued: the server may have lost points, and issue the ids
        again.
        """
        self._created_ids[target].clear()


def _has_refused_with_room(point: Point) -> bool:
    """Whether a point has refused a driver whom the run's own bookings, even those under way, don't explain."""
    refused = (call for call in point.bookings if call.is_refused)
    return any(point.is_doubtful or point.most_holders(call.sent_s, call.done_s) < point.room for call in refused)


def _is_listed_free(listed: Call, point: Point) -> bool:
    """Whether a list shows a free place and fits the record.

    Before a point's first use, the list sets ``taken_before``.
    """
    shown = listed.shown(point)
    if shown is None or shown[0] >= point.places:
        return False
    if not point.bookings:
        point.taken_before = max(0, shown[0])
        point.is_doubtful |= len(shown) > 1
    return Reading.of(listed, point).is_right


def _weekday_after(day: date) -> date:
    day += timedelta(1)
    return day if day.weekday() < _SATURDAY else _weekday_after(day)
