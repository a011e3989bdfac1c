"""Counts races: requests for one point and overlapping times that were under way at once."""

from array import array
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from math import inf
from typing import Any, NamedTuple

from sim.history import Json
from sim.measure.columns import NOWHERE, Operations, Outcome, column, wishes_of
from sim.measure.exchanges import BUSY


@dataclass(frozen=True, slots=True)
class Races:
    """Counts of races.

    A race is a set of concurrent requests for the same point and overlapping times, all of which reached the point's
    owner.
    """

    count: int = 0
    requests: int = 0
    """Number of requests in all races."""
    won: int = 0
    """Number of races in which a request was accepted.

    In the other races the time was already taken, so nobody could win.
    """


class Claim(NamedTuple):
    """A window at a point that a request asks for."""

    row: int
    """Row of the request in ``Operations``."""
    point: int
    start_ms: float
    end_ms: float


@dataclass(slots=True)
class Claims:
    """The windows that reservations, stops of trips and charges without a reservation asked for, in the order of sending."""

    row: "array[int]" = column("I")
    point: "array[int]" = column("I")
    start_ms: "array[float]" = column("d")
    end_ms: "array[float]" = column("d")

    def add(self, operations: Operations, row: int, invoked: Json, now_ms: int) -> None:
        """Add the windows that a request asks for, from the request's ``invoke`` line."""
        for point_id, window in _windows(invoked):
            self.row.append(row)
            self.point.append(operations.points[point_id])
            self.start_ms.append(window.get("start_ms") or now_ms)
            self.end_ms.append(window.get("end_ms") or inf)

    def __getitem__(self, at: int) -> Claim:
        return Claim(self.row[at], self.point[at], self.start_ms[at], self.end_ms[at])

    def __iter__(self) -> Iterator[Claim]:
        return map(Claim, self.row, self.point, self.start_ms, self.end_ms)


def _windows(invoked: Json) -> list[tuple[str, Mapping[str, Any]]]:
    """Return the points that a request wants, each with the window.

    A stop with alternatives counts for the first alternative, which is asked first.
    """
    asked = invoked.get("value") or {}
    if invoked["f"] == "trip":
        stops = zip(wishes_of(asked), asked.get("stops", ()), strict=True)
        return [(points[0], stop) for points, stop in stops if points[0] != NOWHERE]
    is_walk_in = invoked["f"] == "start" and "reservation_id" not in asked
    if invoked.get("point") and (invoked["f"] == "reserve" or is_walk_in):
        return [(invoked["point"], asked)]
    return []


def count_races(claims: Claims, operations: Operations) -> Races:
    """Count the races of a run."""
    races = find_races(claims, operations)
    won = sum(any(operations.outcome[claim.row] == Outcome.ACCEPTED for claim in race) for race in races)
    return Races(len(races), len({claim.row for race in races for claim in race}), won)


def find_races(claims: Iterable[Claim], operations: Operations) -> list[list[Claim]]:
    """Return the claims of each race. ``claims`` are in the order of sending.

    A request joins the race of the first rival that is already in a race, or else begins a new race.
    """
    under_way: defaultdict[int, list[Claim]] = defaultdict(list)
    race_of: dict[Claim, Claim] = {}  # a race is known by the claim that began it
    for claim in claims:
        if not _reached_owner(operations, claim.row):
            continue
        sent_ns = operations.sent_ns[claim.row]
        others = [other for other in under_way[claim.point] if operations.done_ns[other.row] > sent_ns]
        under_way[claim.point] = [*others, claim]
        if rivals := [other for other in others if are_rivals(other, claim)]:
            race = next((race_of[rival] for rival in rivals if rival in race_of), claim)
            for member in (*rivals, claim):
                race_of.setdefault(member, race)
    members = defaultdict(list)
    for claim, race in race_of.items():
        members[race].append(claim)
    return list(members.values())


def _reached_owner(operations: Operations, row: int) -> bool:
    """Whether the point's owner certainly got the request. Two requests to a node that is down don't race."""
    is_decided = operations.outcome[row] in (Outcome.ACCEPTED, Outcome.REFUSED)
    return is_decided or operations.error[row] == operations.errors.get(BUSY)


def are_rivals(first: Claim, second: Claim) -> bool:
    """Whether two claims of different requests ask for overlapping times."""
    return first.row != second.row and first.start_ms < second.end_ms and second.start_ms < first.end_ms
