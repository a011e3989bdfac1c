"""The windows of a load, and the peak of requests in each window."""

from bisect import bisect_left, bisect_right
from collections.abc import Mapping, Sequence
from itertools import pairwise, starmap
from math import sqrt
from typing import NamedTuple

from sim.measure.headroom.load import Demand, Period

WINDOW_REQUESTS_MIN = 300
"""Fewest requests of a window. With fewer requests, the busiest window would mostly show chance."""
_PEAK_REQUESTS_MIN = 50
"""Fewest requests of a peak, apart from those of crowds. A few drivers who come together by chance send fewer."""
_CHANCE = 5
"""How many square roots of a usual count may be chance. A driver sends several requests, and many spans are tried."""
_STRIDE = 10
"""A span may begin with every crowd, and at every tenth request, which keeps the search fast."""
ROUNDING_S = 1e-6
"""Difference below which two periods are equally long."""


class Window(NamedTuple):
    """Consecutive steps in which enough requests were answered to show their cost."""

    steps: range
    period: Period


class Peak(NamedTuple):
    """The period in which the requests of a window were due fastest: the window itself, or a shorter span."""

    window: Window
    period: Period
    per_s: float
    """Requests due each second of the period, beyond chance."""


def windows_of(demand: Demand, edges_s: Sequence[float], second_s: float) -> dict[int, Window]:
    """Return the window that begins with each step in which a request was due. The last windows begin earlier.

    ``edges_s`` has the beginning of each step, and the end of the last step. ``second_s`` is a second of the scenario.
    """
    answered = [bisect_left(demand.done_s, edge_s) for edge_s in edges_s]
    windows = {}
    for step, period in enumerate(starmap(Period, pairwise(edges_s))):
        if period.count(demand.due_s):
            end = bisect_left(answered, answered[step] + WINDOW_REQUESTS_MIN)
            end = max(end, bisect_left(edges_s, demand.with_spill(period, second_s).until_s))
            end = min(end, len(edges_s) - 1)
            latest_first = bisect_right(answered, answered[end] - WINDOW_REQUESTS_MIN) - 1
            first = max(0, min(step, latest_first))
            windows[step] = Window(range(first, end), Period(edges_s[first], edges_s[end]))
    return windows


def peaks_of(
    demand: Demand, whole: Demand, windows: Mapping[int, Window], edges_s: Sequence[float], second_s: float
) -> list[Peak]:
    """Return the peak of ``demand``, which is a part of ``whole``, in each window.

    ``second_s`` is a second of the scenario, and the shortest span.
    """
    peaks = {
        step: Peak(window, window.period, window.period.count(demand.due_s) / window.period.length_s)
        for step, window in windows.items()
    }
    lengths_s = {step: window.period.length_s for step, window in windows.items()}
    for from_s in sorted({*demand.due_s[::_STRIDE], *demand.of_crowds_s}):
        first = bisect_left(demand.due_s, from_s)
        until_s = from_s + second_s
        while True:
            length_s = until_s - from_s
            requests = bisect_left(demand.due_s, until_s) - first
            # The middle request gives the step, so that a span which begins just before a crowd is judged with the crowd.
            step = bisect_right(edges_s, demand.due_s[first + requests // 2]) - 1
            peak = peaks.get(step)
            if peak is None or length_s >= lengths_s[step] - ROUNDING_S:
                break
            if requests / length_s > peak.per_s:  # the discount for chance can only lower the rate
                span = Period(from_s, until_s)
                is_small = (requests if demand is whole else span.count(whole.due_s)) < WINDOW_REQUESTS_MIN
                count = _beyond_chance(demand, span, requests, peak.window.period) if is_small else requests
                if count / length_s > peak.per_s:
                    peaks[step] = Peak(peak.window, span, count / length_s)
            until_s += length_s
    return list(peaks.values())


def _beyond_chance(demand: Demand, span: Period, requests: int, window: Period) -> float:
    """Return a span's requests, less those that chance may have added to the usual number; 0 if the span is no peak."""
    of_crowds = span.count(demand.of_crowds_s)
    of_others = requests - of_crowds
    if not of_crowds and of_others < _PEAK_REQUESTS_MIN:
        return 0
    both = Period(min(span.from_s, window.from_s), max(span.until_s, window.until_s))
    around = both.count(demand.due_s) - both.count(demand.of_crowds_s) - of_others
    usual = around / (both.length_s - span.length_s) * span.length_s
    excess = max(0, of_others - usual - _CHANCE * sqrt(usual)) if of_others >= _PEAK_REQUESTS_MIN else 0
    return of_crowds + min(of_others, usual) + excess if of_crowds or excess else 0
