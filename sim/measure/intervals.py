"""Half-open intervals ``[from, until)`` of whole milliseconds."""

from collections.abc import Iterable

Interval = tuple[int, int]


def clipped(intervals: Iterable[Interval], bounds: Interval) -> list[Interval]:
    """Return the non-empty parts of the intervals within the bounds."""
    low, high = bounds
    cut = [
        (begin, end) if low <= begin and end <= high else (max(low, begin), min(high, end)) for begin, end in intervals
    ]
    return [(begin, end) for begin, end in cut if begin < end]


def union(intervals: Iterable[Interval]) -> list[Interval]:
    """Return the union, as disjoint intervals in rising order."""
    merged: list[Interval] = []
    for begin, end in sorted(intervals):
        if merged and begin <= merged[-1][1]:
            if end > merged[-1][1]:
                merged[-1] = (merged[-1][0], end)
        else:
            merged.append((begin, end))
    return merged


def overlaps(intervals: Iterable[Interval]) -> list[Interval]:
    """Return the parts covered by two or more intervals."""
    found: list[Interval] = []
    covered_until: int | None = None
    for begin, end in sorted(intervals):
        if covered_until is not None and begin < covered_until:
            found.append((begin, min(end, covered_until)))
        covered_until = end if covered_until is None else max(covered_until, end)
    return union(found)


def length(intervals: Iterable[Interval]) -> int:
    """Return the total length."""
    return sum(end - begin for begin, end in intervals)


def on_grid(intervals: Iterable[Interval], origin: int, step: int) -> list[Interval]:
    """Return the intervals rounded to whole steps from the origin, dropping intervals that become empty."""
    steps = (((begin - origin + step // 2) // step, (end - origin + step // 2) // step) for begin, end in intervals)
    return [(begin, end) for begin, end in steps if begin < end]


def covering_grid(intervals: Iterable[Interval], origin: int, step: int) -> list[Interval]:
    """Return all steps from the origin that the intervals touch, so that no interval disappears."""
    return union(((begin - origin) // step, -((origin - end) // step)) for begin, end in intervals)
