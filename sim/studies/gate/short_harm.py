"""The second rule: a handful of drivers met something far worse than the baseline's worst around that time.

The rule knows no slices, because luck decides which of them a crash hits.
"""

from collections.abc import Sequence
from math import inf
from typing import NamedTuple

from sim.measure.observations import Label, Series
from sim.studies.gate.sources import BLOCKS, BLOCKS_OF_A_TENTH, Leeway, Pairs, Source, block_of

_DRIVERS_MIN = 5
"""Fewer drivers may have met one hiccup of a machine."""
_DRIVERS_PER_SPARED = 3
"""Each driver who fared far better raises ``_DRIVERS_MIN`` by this number, because a fault may only have moved."""
_FACTOR = 3
_MARGINS = 100
"""A value is far worse if it exceeds ``_FACTOR`` times the baseline's worst by so many of the source's margins."""


class Hit(NamedTuple):
    """A driver's worst observation, and the baseline's worst within a tenth of the load before or after."""

    value: float
    at: float
    label: Label
    worst_before: float


def short_harm(pairs: Pairs, source: Source, leeway: Leeway) -> list[Hit]:
    """Return the observations of a short harm, one for each driver; none if there is no such harm."""
    before, after = ([run[source] for run in side] for side in zip(*pairs, strict=True))
    factor = max(_FACTOR, 1 + leeway.tolerance)
    margin = _MARGINS * leeway.margin(source)
    hits = _far_worse(before, after, factor, margin)
    spared = _far_worse(after, before, factor, margin)
    return hits if len(hits) >= _DRIVERS_MIN + _DRIVERS_PER_SPARED * len(spared) else []


def _far_worse(baseline: Sequence[Series], judged: Sequence[Series], factor: float, margin: float) -> list[Hit]:
    worst: dict[int, float] = {}
    for series in baseline:
        for block, value in zip(map(block_of, series.at), series.value, strict=True):
            worst[block] = max(worst.get(block, 0), value)
    worst_around = [
        max((value for other, value in worst.items() if abs(other - block) <= BLOCKS_OF_A_TENTH), default=inf)
        for block in range(BLOCKS)
    ]
    hits: dict[tuple[int, int], Hit] = {}
    for number, series in enumerate(judged):
        for at, driver, value, label in zip(series.at, series.driver, series.value, series.label, strict=True):
            worst_before = worst_around[block_of(at)]
            if value > factor * worst_before + margin:
                hit = Hit(value, at, series.labels[label], worst_before)
                hits[number, driver] = max(hit, hits.get((number, driver), hit))
    return list(hits.values())
