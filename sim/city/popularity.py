"""Draws of different points, weighted by popularity. All ways here have the same distribution, and differ in cost."""

import math
from bisect import bisect_right
from collections.abc import Mapping, Sequence
from itertools import accumulate, repeat
from random import Random

_UNKNOWN_WEIGHT = 1e-9
"""Weight of a point that the scenario doesn't know."""
_FEW_POINTS = 50
_FEW_CHOICES = 8
"""Up to 8 choices from more than 50 points are drawn in turn, all others by sorting."""
_SMALL_GROUP = 200
"""Largest group for which a draw simply goes through all points."""
_REDRAWS_MAX = 30
"""Maximum number of draws that hit an already chosen point. The remaining points are then drawn by sorting."""


def choose(weights: Mapping[str, float], ids: Sequence[str], count: int, rng: Random) -> list[str]:
    """Draw up to ``count`` different points of ``ids``, the first choice first."""
    if len(ids) > _FEW_POINTS and 0 < count <= _FEW_CHOICES:
        return _in_turn(weights, ids, count, rng)
    return _by_keys(weights, ids, count, rng)


class PointGroup:
    """A fixed set of points for repeated weighted draws. A draw from a large group takes O(log n)."""

    def __init__(self, weights: Mapping[str, float], ids: Sequence[str]) -> None:
        self._weights = weights
        self._ids = ids
        self._ends = list(accumulate(map(weights.__getitem__, ids)))

    def __len__(self) -> int:
        return len(self._ids)

    def choose(self, count: int, rng: Random, without: Sequence[str] = ()) -> list[str]:
        """Draw up to ``count`` different points that are not in ``without``, the first choice first."""
        ids = self._ids
        ends = self._ends
        chosen = list(without)
        wanted = len(without) + count
        if len(ids) > _SMALL_GROUP:
            # A point that is drawn twice is drawn anew. Where one has nearly all the weight, that would never end.
            for _ in range(count + _REDRAWS_MAX):
                if len(chosen) == wanted:
                    return chosen[len(without) :]
                drawn = ids[bisect_right(ends, rng.random() * ends[-1], 0, len(ends) - 1)]
                if drawn not in chosen:
                    chosen.append(drawn)
        left = [point_id for point_id in ids if point_id not in chosen]
        return chosen[len(without) :] + _by_keys(self._weights, left, wanted - len(chosen), rng)


def _by_keys(weights: Mapping[str, float], ids: Sequence[str], count: int, rng: Random) -> list[str]:
    """Sort by exponential keys (Efraimidis and Spirakis, 2006). Takes a random number for each of ``ids``."""
    random = rng.random
    if count == 0:
        for _ in ids:
            random()
        return []
    log = math.log
    weight = weights.get
    keys = [-log(1.0 - random()) / weight(identifier, _UNKNOWN_WEIGHT) for identifier in ids]
    if count == 1:
        return [ids[keys.index(min(keys))]] if keys else []
    return [ids[at] for at in sorted(range(len(keys)), key=keys.__getitem__)[:count]]


def _in_turn(weights: Mapping[str, float], ids: Sequence[str], count: int, rng: Random) -> list[str]:
    """Draw one point after the other from cumulative weights. For a few of many points."""
    left = list(ids)
    weights_left = list(map(weights.get, ids, repeat(_UNKNOWN_WEIGHT)))
    chosen = []
    for _ in range(count):
        ends = list(accumulate(weights_left))
        at = bisect_right(ends, rng.random() * ends[-1], 0, len(ends) - 1)
        chosen.append(left.pop(at))
        del weights_left[at]
    return chosen
