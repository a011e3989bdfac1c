"""The safety rule: what each point counts with, and which grants may be sent. Pure.

1. A point is *managed* once it has accepted a default. Until then, and while it disobeys, it counts with its maximum.
2. A *grant* only falls over time.
3. A grant is on disk before it is sent. It counts until a later one is acknowledged or its transaction has ended; the part
   above its tail counts until its time plus a margin. A timeout or a lost connection frees nothing, and nothing is freed
   that the meter still shows in use.
4. A point counts with the most of its default and of all grants that may be in force.
5. A count is raised only if every limit then holds at all future times.

A station that obeys never offers more than its count, so no limit that is known in advance is exceeded, whatever crashes.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from enum import Enum
from math import inf
from typing import NamedTuple

from nodes.domain.sites.allotment import Allotment, Grant
from nodes.features.site_power.limits import Loads

REACTION_MS = 60_000
"""How long a station and its car may take to follow a limit. IEC 61851-1 gives the car 5 s of that."""
CLOCK_ERROR_MS = 60_000
"""How far a station's clock may be behind the node's without that being corrected."""
ROUNDING_W = 1e-3

Lowest = Callable[[float, float], Sequence[float]]
"""Returns the lowest value of each limit from one time until before another, in seconds; the second may be ``inf``."""
Lowering = Callable[[Allotment], Allotment]
"""Returns what may be in force once a limit has been followed."""


class Outcome(Enum):
    """The outcome of an attempt to send a limit."""

    ACCEPTED = "accepted"
    REFUSED = "refused"
    NOT_SENT = "not sent"
    UNKNOWN = "unknown"
    """There was no response, or an error, so the limit may be in force."""


class Count(NamedTuple):
    """The maximum power that a point may draw, as a function of time from now on. The power never rises."""

    loads: Loads
    lasting_w: float
    lent: tuple[tuple[int, float], ...] = ()
    """Pairs of a time in ms and the watts until then."""

    def at(self, time_ms: float) -> float:
        """Return the watts at that time."""
        if not self.lent:
            return self.lasting_w
        return max([self.lasting_w, *(watts for until_ms, watts in self.lent if time_ms < until_ms)])


def is_managed(allotment: Allotment) -> bool:
    """Whether a point is trusted to keep its limits."""
    return allotment.default_w is not None and not allotment.disobeys


def floor_w(allotment: Allotment, max_w: int) -> int:
    """Return the power that a point is counted with regardless of grants."""
    return max_w if allotment.default_w is None or allotment.disobeys else allotment.default_w


def margin_ms() -> int:
    """Return for how long lent power counts after its end."""
    return CLOCK_ERROR_MS + REACTION_MS


def count(allotment: Allotment, max_w: int, loads: Loads) -> Count:
    """Return what a point counts with."""
    if not allotment.grants:  # most points of a large site
        return Count(loads, floor_w(allotment, max_w))
    lasting_w = max([floor_w(allotment, max_w), *(grant.tail_w for grant in allotment.grants)])
    lent = ((grant.until_ms + margin_ms(), grant.power_w) for grant in allotment.grants if grant.until_ms is not None)
    return Count(loads, lasting_w, tuple(lent))


def with_default(allotment: Allotment, default_w: int) -> Allotment:
    """Return what may be in force with another default."""
    return replace(allotment, default_w=default_w)


def with_grant(allotment: Allotment, grant: Grant) -> Allotment:
    """Return what may be in force once a grant is sent."""
    return replace(allotment, number=grant.number, grants=(*allotment.grants, grant))


def after_call(allotment: Allotment, grant: Grant, outcome: Outcome) -> Allotment:
    """Return the allotment after a call has ended. An accepted call frees no power yet: see ``followed``."""
    if outcome in (Outcome.REFUSED, Outcome.NOT_SENT):
        return _keeping(allotment, lambda other_grant: other_grant != grant)
    return _keeping(
        allotment, lambda other_grant: other_grant == grant or replace(other_grant, number=grant.number) != grant
    )  # repetitions


def followed(allotment: Allotment, number: int) -> Allotment:
    """Return what may be in force when a grant is acknowledged and the car has had the time to follow it."""
    return _keeping(allotment, lambda grant: grant.number >= number)


def after_end(allotment: Allotment, has_ended: Callable[[str], bool]) -> Allotment:
    """Return the allotment without the grants of sessions known to have ended."""
    return _keeping(allotment, lambda grant: not has_ended(grant.session_id))


def fits(before: Count, after: Count, others: Sequence[Count], lowest: Lowest, now_ms: int) -> bool:
    """Whether a point's count may change: wherever it rises, all limits of the point hold. A cut always fits."""
    ends_ms = sorted({end_ms for counted in (before, after, *others) for end_ms, _ in counted.lent if end_ms > now_ms})
    for from_ms, until_ms in zip([now_ms, *ends_ms], [*ends_ms, inf], strict=True):
        if after.at(from_ms) > before.at(from_ms):
            left_w = left(lowest(from_ms / 1000, until_ms / 1000), (after, *others), from_ms)
            if any(left_w[row] < -ROUNDING_W for row, _ in after.loads):
                return False
    return True


def left(limits_w: Sequence[float], counts: Iterable[Count], time_ms: float) -> list[float]:
    """Return the remaining power under each limit at ``time_ms``.

    A negative value means that the limit may be exceeded.
    """
    left_w = list(limits_w)
    for counted in counts:
        if watts := counted.at(time_ms):
            for row, share in counted.loads:
                left_w[row] -= watts * share
    return left_w


def _keeping(allotment: Allotment, is_kept: Callable[[Grant], bool]) -> Allotment:
    grants = tuple(filter(is_kept, allotment.grants))
    return allotment if len(grants) == len(allotment.grants) else replace(allotment, grants=grants)
