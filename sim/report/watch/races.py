"""The sentence about a race, which says whether several winners got different times or booked twice."""

from collections.abc import Sequence
from itertools import combinations

from sim.measure.columns import Operations, Outcome
from sim.measure.contention.race_count import Claim, are_rivals

_WINNERS_COMPARED_MAX = 20
"""Number of a race's first winners that are compared in pairs. Without a lock, a crowd has thousands of winners."""
_RELEASES = ("cancel", "move", "stop")
"""Kinds of request by which a winner can give a time back."""


def race_result(race: Sequence[Claim], operations: Operations) -> str:
    """Return the end of the sentence about a race, such as ``and 1 got it``."""
    winners = [claim for claim in race if operations.outcome[claim.row] == Outcome.ACCEPTED]
    if len(winners) < 2:
        return "and 1 got it"
    winners.sort(key=lambda claim: operations.done_ns[claim.row])
    overlapping = [pair for pair in combinations(winners[:_WINNERS_COMPARED_MAX], 2) if are_rivals(*pair)]
    if not overlapping:
        return f"and {len(winners):,} got different times"
    at_once = [pair for pair in overlapping if not _has_release_between(*pair, operations)]
    if not at_once:
        return f"and {len(winners):,} got it in turn, each after the previous winner gave it back"
    reserve = operations.functions.get("reserve")
    if any(operations.function[first.row] == operations.function[second.row] == reserve for first, second in at_once):
        return f"and {len(winners):,} got it: a double booking"
    # A trip may get an alternative point, and a charge without a reservation ends before the next reservation.
    return f"and {len(winners):,} were accepted, not all for a fixed time and point"


def _has_release_between(first: Claim, second: Claim, operations: Operations) -> bool:
    """Whether a request that may have freed the point was sent between the responses to two winners."""
    releases = {operations.functions.get(kind) for kind in _RELEASES}
    for row in range(first.row, len(operations)):
        if operations.sent_ns[row] > operations.done_ns[second.row]:
            break
        is_release = operations.function[row] in releases and operations.outcome[row] != Outcome.REFUSED
        is_after_first = operations.sent_ns[row] >= operations.done_ns[first.row]
        if is_release and is_after_first and operations.point[row] == first.point:
            return True
    return False
