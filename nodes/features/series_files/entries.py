"""A value of a series with its interval, and operations on lists of such values."""

from bisect import bisect_left, bisect_right
from itertools import pairwise
from math import fsum, inf, isnan
from statistics import median_low
from typing import NamedTuple

HOUR_S = 3_600
SHORTEST_DAY_S = 23 * HOUR_S
_PAUSE_FACTOR = 1.5
"""Multiple of the usual interval above which a row is missing, and not only late."""
_HELD_S_MAX = 1_800
"""Longest time between two snapshots of power that is no gap."""


class Entry(NamedTuple):
    """A value with its time interval, in seconds since 1970, and its line in the file."""

    from_s: float
    line: int
    until_s: float
    """The end of the interval, or ``inf`` if the file states no end."""
    value: float
    """The value; ``nan`` for an empty cell, until such entries are left out."""


def less(entries: list[Entry], others: list[Entry]) -> list[Entry]:
    """Subtract from each entry's power the mean power of ``others`` in the same interval.

    A gap in ``others`` counts as 0.
    """
    starts_s = [other.from_s for other in others]
    result = []
    for entry in entries:
        until_s = entry.until_s if entry.until_s < inf else entry.from_s + 1
        meanwhile = others[max(0, bisect_right(starts_s, entry.from_s) - 1) : bisect_left(starts_s, until_s)]
        shared_s = (max(0, min(other.until_s, until_s) - max(other.from_s, entry.from_s)) for other in meanwhile)
        energy = fsum(other.value * length_s for other, length_s in zip(meanwhile, shared_s, strict=True))
        result.append(entry._replace(value=round(entry.value - energy / (until_s - entry.from_s), 6)))
    return result


def added(parts: list[list[Entry]]) -> list[Entry]:
    """Return the sum of several series of power, whose intervals may differ. The sum has a gap where all parts have one."""
    entries = [entry for part in parts for entry in part]
    edges_s = sorted({edge_s for entry in entries for edge_s in (entry.from_s, entry.until_s)})
    covering: list[list[Entry]] = [[] for _ in edges_s[1:]]
    for entry in entries:
        for at in range(bisect_left(edges_s, entry.from_s), bisect_left(edges_s, entry.until_s)):
            covering[at].append(entry)
    return [
        Entry(from_s, terms[0].line, until_s, fsum(term.value for term in terms))
        for (from_s, until_s), terms in zip(pairwise(edges_s), covering, strict=True)
        if terms
    ]


def held(snapshots: list[Entry]) -> list[Entry]:
    """Let each snapshot of power last until the next. A late snapshot, or an empty row of another sensor, is no gap."""
    starts_s = [entry.from_s for entry in snapshots if not isnan(entry.value)]
    ends_s = {from_s: next_s for from_s, next_s in pairwise(starts_s) if next_s - from_s <= _HELD_S_MAX}
    result = []
    covered_s = -inf
    for entry in snapshots:
        if entry.from_s >= covered_s:
            result.append(entry._replace(until_s=ends_s.get(entry.from_s, inf)))
            covered_s = ends_s.get(entry.from_s, entry.from_s)
    return result


def with_pauses(entries: list[Entry], step_s: float, *, is_at_end: bool) -> list[Entry]:
    """Limit entries to their usual interval, because a channel such as a controlled load has no rows while it is off.

    ``step_s`` is the interval if no two entries are within an hour. ``is_at_end`` says whether the file's times are ends.
    """
    stamps_s = [entry.until_s if is_at_end else entry.from_s for entry in entries]
    steps_s = [after - before for before, after in pairwise(stamps_s)]
    usual_s = median_low([length_s for length_s in steps_s if length_s <= HOUR_S] or [step_s])
    result = []
    distances_s = [inf, *steps_s] if is_at_end else [*steps_s, inf]
    for at, (entry, distance_s) in enumerate(zip(entries, distances_s, strict=True)):
        is_repeated = distances_s[max(0, at - 1) : at + 2].count(distance_s) > 1
        is_longer_interval = is_repeated and distance_s <= HOUR_S
        is_held_snapshot = not is_at_end and entry.until_s < inf
        if distance_s <= _PAUSE_FACTOR * usual_s or is_longer_interval or is_held_snapshot:
            result.append(entry)
        elif is_at_end:
            result.append(entry._replace(from_s=max(entry.from_s, entry.until_s - usual_s)))
        else:
            result.append(entry._replace(until_s=entry.from_s + usual_s))
    return result


def hours_of(entries: list[Entry]) -> float:
    """Return the time that entries cover, without an entry that has no end."""
    return fsum(entry.until_s - entry.from_s for entry in entries if entry.until_s < inf) / HOUR_S


def dark_times(entries: list[Entry], from_s: float, until_s: float) -> list[Entry]:
    """Return an entry with the value 0 for each gap that may be a night, in the period from ``from_s`` to ``until_s``.

    Many files of solar power have no rows at night. A gap counts as a night if it is longer than an hour, and shorter than
    a day. ``entries`` are in the order of time, and not empty.
    """
    # A gap has no line in the file, so it takes the line of the entry before it, or else of the first entry.
    gaps = [Entry(from_s=from_s, until_s=entries[0].from_s, value=0.0, line=entries[0].line)]
    for before, after in pairwise(entries):
        gaps.append(Entry(from_s=before.until_s, until_s=after.from_s, value=0.0, line=before.line))
    gaps.append(Entry(from_s=entries[-1].until_s, until_s=until_s, value=0.0, line=entries[-1].line))
    return [gap for gap in gaps if HOUR_S < gap.until_s - gap.from_s < SHORTEST_DAY_S]
