"""Counts races: requests for one point and overlapping times that were under way at once."""

from array import array
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from math import inf
from typing import Any, NamedTuple

from sim.measure.columns import NOWHERE, Operations, Outcome, column, wishes_of
from sim.measure.contention.exchanges import BUSY
from sim.records.history import Json


@dataclass(frozen=True, slots=True)
class Races:
    """Counts of races.

    A race is a set of concurrent requests for the same point and overlapping times, all of which reached the point's
    owner. A race counts only if it had a winner: for time that is taken, even a broken node refuses everybody.
    """

    count: int = 0
    requests: int = 0
    """Number of requests in all races."""
    won: int = 0
    """Number of races in which a request was accepted, which equals ``count``."""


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

    row: array[int] = column("I")
    point: array[int] = column("I")
    start_ms: array[float] = column("d")
    end_ms: array[float] = column("d")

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
        return map(Claim, self.row, self.point, self.start_ms, self.end_ms, strict=False)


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
    return Races(len(races), len({claim.row for race in races for claim in race}), len(races))


def find_races(claims: Iterable[Claim], operations: Operations) -> list[list[Claim]]:
    """Return the claims of each race, in the order of sending.

    A point's claims are split wherever no request was under way, and wherever no window lies, until no gap is left.
    Comparing the claims in pairs would take minutes for a crowd of thousands.
    """

    def under_way(claim: Claim) -> tuple[float, float]:
        return operations.sent_ns[claim.row], operations.done_ns[claim.row]

    by_point: defaultdict[int, list[Claim]] = defaultdict(list)
    for claim in claims:
        if _reached_owner(operations, claim.row):
            by_point[claim.point].append(claim)
    races = []
    groups = list(by_point.values())
    while groups:
        group = groups.pop()
        parts = [part for burst in _split(group, under_way) for part in _split(burst, _window)]
        if len(parts) != 1 or len(parts[0]) < len(group):
            groups += parts
        elif _has_contested_winner(group, operations):
            races.append(sorted(group))
    return sorted(races)


def _window(claim: Claim) -> tuple[float, float]:
    return claim.start_ms, claim.end_ms


def _split(claims: list[Claim], span_of: Callable[[Claim], tuple[float, float]]) -> list[list[Claim]]:
    """Return the groups of two or more claims whose spans overlap, directly or through other claims."""
    groups: list[list[Claim]] = []
    reach = -inf
    for claim in sorted(claims, key=span_of):
        begin, end = span_of(claim)
        if begin >= reach:
            groups.append([])
        groups[-1].append(claim)
        reach = max(reach, end)
    return [group for group in groups if len(group) > 1]


def _has_contested_winner(claims: list[Claim], operations: Operations) -> bool:
    """Whether a request was accepted while a request for some of the same time was under way."""
    sent_ns = operations.sent_ns
    done_ns = operations.done_ns
    winners = (claim for claim in claims if operations.outcome[claim.row] == Outcome.ACCEPTED)
    pairs = ((winner.row, other.row) for winner in winners for other in claims if are_rivals(winner, other))
    return any(sent_ns[first] < done_ns[second] and sent_ns[second] < done_ns[first] for first, second in pairs)


def _reached_owner(operations: Operations, row: int) -> bool:
    """Whether the point's owner certainly got the request. Two requests to a node that is down don't race."""
    is_decided = operations.outcome[row] in (Outcome.ACCEPTED, Outcome.REFUSED)
    return is_decided or operations.error[row] == operations.errors.get(BUSY)


def are_rivals(first: Claim, second: Claim) -> bool:
    """Whether two claims of different requests ask for overlapping times."""
    return first.row != second.row and first.start_ms < second.end_ms and second.start_ms < first.end_ms
