"""The load of a site over time, from the segments of its charges: energy and peak per interval.

A segment is ``(from_s, until_s, first_w, last_w, energy_wh)``: power is constant, or falls exponentially. ``edges`` are rising
times; interval ``n`` lasts from ``edges[n]`` to just before ``edges[n + 1]``.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Sequence
from math import ceil, expm1, floor, log

Segment = Sequence[float]
Steps = Sequence[tuple[float, float]]
"""A step function, such as limits or prices, as ``(from_s, value)`` in rising order of time."""

_LAST_SHARE_MIN = 1e-9
"""Lower bound of a segment's last power, as a share of the first power.

An exponential never reaches 0, but the last power may have been rounded to 0.
"""
_MICRO = 1_000_000
"""Microwatts per watt. Sums of constant powers are kept in whole microwatts, to avoid drift over a year of changes."""


def clock_edges(from_s: float, until_s: float, step_s: float, clock_s: float) -> list[float]:
    """Return the multiples of ``step_s`` that enclose ``from_s`` to ``until_s``, on a clock showing ``clock_s`` at
    time 0.
    """
    phase_s = clock_s % step_s
    first = floor((from_s + phase_s) / step_s)
    last = ceil((until_s + phase_s) / step_s)
    return [number * step_s - phase_s for number in range(first, max(last, first + 1) + 1)]


def energies_wh(segments: Iterable[Segment], edges: Sequence[float]) -> list[float]:
    """Return the energy in each interval."""
    # Index 0 is the time before the first edge, the last index the time after the last one.
    energy_wh = [0.0] * (len(edges) + 1)
    rate_changes = [0.0] * (len(edges) + 1)
    for segment in segments:
        from_s, until_s, first_w, last_w, whole_wh = segment
        first = bisect_right(edges, from_s)
        last = bisect_left(edges, until_s)
        if first >= last:
            energy_wh[first] += whole_wh
        elif last_w >= first_w:
            # The intervals between the first and the last are filled below, for all segments at once.
            wh_per_s = whole_wh / (until_s - from_s)
            energy_wh[first] += wh_per_s * (edges[first] - from_s)
            energy_wh[last] += wh_per_s * (until_s - edges[last - 1])
            rate_changes[first + 1] += wh_per_s
            rate_changes[last] -= wh_per_s
        else:
            decay = _decay(segment)
            before_wh = 0.0
            for at in range(first, last):
                until_wh = whole_wh * expm1(decay * (edges[at] - from_s) / (until_s - from_s)) / expm1(decay)
                energy_wh[at] += until_wh - before_wh
                before_wh = until_wh
            energy_wh[last] += whole_wh - before_wh
    found = []
    wh_per_s = 0.0
    for at in range(1, len(edges)):
        wh_per_s += rate_changes[at]
        found.append(max(0.0, energy_wh[at] + wh_per_s * (edges[at] - edges[at - 1])))
    return found


def peaks_w(segments: Iterable[Segment], edges: Sequence[float]) -> list[tuple[float, float]]:
    """Return the highest total power in each interval, and the time when this power was first reached.

    No segment rises, so the total is highest where a segment or the interval begins.
    """
    changes: defaultdict[float, int] = defaultdict(int, dict.fromkeys(edges, 0))
    tapers_from: defaultdict[float, list[Segment]] = defaultdict(list)
    for segment in segments:
        from_s, until_s, first_w, last_w, _ = segment
        if last_w >= first_w:
            power_uw = int(first_w * _MICRO)
            changes[from_s] += power_uw
            changes[until_s] -= power_uw
        else:
            tapers_from[from_s].append(segment)
    peaks = [(0.0, edge) for edge in edges[:-1]]
    constant_uw = 0
    at = -1
    tapers: list[Segment] = []
    tapers_w = 0.0  # an upper bound of their total: they are evaluated only where that could be a new peak
    for now_s in sorted(changes.keys() | tapers_from.keys()):
        if now_s >= edges[-1]:
            break
        at += now_s >= edges[at + 1]
        constant_uw += changes.get(now_s, 0)
        for segment in tapers_from.get(now_s, ()):
            tapers.append(segment)
            tapers_w += segment[2]
        if at < 0 or constant_uw / _MICRO + tapers_w <= peaks[at][0]:
            continue
        tapers = [segment for segment in tapers if segment[1] > now_s]
        tapers_w = sum(_taper_w(segment, now_s) for segment in tapers)
        if constant_uw / _MICRO + tapers_w > peaks[at][0]:
            peaks[at] = constant_uw / _MICRO + tapers_w, now_s
    return peaks


def _decay(segment: Segment) -> float:
    return log(max(segment[3] / segment[2], _LAST_SHARE_MIN))


def _taper_w(segment: Segment, now_s: float) -> float:
    from_s, until_s, first_w, _, _ = segment
    return first_w * (1 + expm1(_decay(segment) * (now_s - from_s) / (until_s - from_s)))


def values_at(steps: Steps, times_s: Sequence[float]) -> list[float]:
    """Return the value of a step function at each time; 0 if the function has no steps."""
    if len(steps) < 2:
        return [steps[0][1] if steps else 0.0] * len(times_s)
    starts = [from_s for from_s, _ in steps]
    return [steps[bisect_right(starts, at_s, 1) - 1][1] for at_s in times_s]
