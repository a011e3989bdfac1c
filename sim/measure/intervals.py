"""Half-open intervals ``[from, until)`` of whole numbers, usually milliseconds."""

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


def mean_number(intervals: Iterable[Interval], start: int, width: int, buckets: int, digits: int = 3) -> list[float]:
    """Return how many intervals were open in each bucket, on average over its width."""
    whole = [0] * (buckets + 1)
    part = [0.0] * (buckets + 1)
    end = start + width * buckets
    for begin, until in intervals:
        low = max(begin, start) - start
        high = min(until, end) - start
        if low >= high:
            continue
        first = low // width
        last = high // width
        # Whole buckets are counted by their edges; the first and the last are corrected by the missing parts.
        whole[first] += 1
        whole[last] -= 1
        part[first] -= (low - first * width) / width
        part[last] += (high - last * width) / width
    found = []
    open_ = 0
    for at in range(buckets):
        open_ += whole[at]
        found.append(round(max(0.0, open_ + part[at]), digits))
    return found
