"""The first rule: in some slice, clearly more observations exceed some threshold.

A *slice* is a kind of observation, alone or with one tag. The thresholds form a ladder, on which each rung is
``(1 + tolerance) * t + margin`` of the rung ``t`` below. A *question* asks of one slice whether the later run exceeds a
rung more often than the baseline exceeds the rung below.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from math import hypot, log1p

from sim.measure.observations import Series
from sim.studies.gate.sources import BLOCKS, WAIT, Leeway, Pairs, Source, block_of
from sim.studies.gate.swaps import Terms, chance_score

Slice = tuple[str, str]
"""A kind, and a tag or an empty string."""
_Tally = dict[Slice, dict[int, Counter[int]]]
"""The number of observations by slice, rung and block."""
_TOLERANCE_MIN = 0.01
"""A lower tolerance would give the ladder thousands of rungs."""
_SLOWDOWNS = (1.15, 1.2, 1.3, 1.5, 1.75, 2, 3, 5, 10)
"""The factors that are tried to tell what a pair of runs could have shown."""


class LastingRule:
    """The rule's answers about one setting."""

    def __init__(self, pairs: Pairs, sources: Collection[Source], leeway: Leeway, false_alarm_share: float) -> None:
        self._pairs = pairs
        self._leeway = replace(leeway, tolerance=max(leeway.tolerance, _TOLERANCE_MIN))
        self._asked = {
            source: list(self._questions(source, *([run[source] for run in side] for side in zip(*pairs, strict=True))))
            for source in sources
        }
        self._chance = chance_score((terms for asked in self._asked.values() for _, terms in asked), false_alarm_share)

    def harmed_slices(self, source: Source) -> dict[Slice, float]:
        """Return the slices that are clearly worse, each with its highest score."""
        found: dict[Slice, float] = {}
        for where, terms in self._asked[source]:
            if (score := sum(terms.values())) > found.get(where, self._chance):
                found[where] = score
        return found

    def smallest_slowdown(self) -> float | None:
        """Return the lowest factor on all waits of the later runs that would have been a harm; None if there is none."""
        before, after = (
            [replace(run[WAIT], labels=[label[:1] for label in run[WAIT].labels]) for run in side]
            for side in zip(*self._pairs, strict=True)
        )
        for factor in _SLOWDOWNS:
            slower = [replace(series, value=[factor * value for value in series.value]) for series in after]
            if any(sum(terms.values()) > self._chance for _, terms in self._questions(WAIT, before, slower)):
                return factor
        return None

    def _questions(
        self, source: Source, before: Sequence[Series], after: Sequence[Series]
    ) -> Iterator[tuple[Slice, Terms]]:
        early_tally = self._tally(source, before)
        late_tally = self._tally(source, after)
        step = 1 if source.unit else 0
        odds = 1 + self._leeway.tolerance
        for where in filter(late_tally.__contains__, early_tally):
            early_rungs = early_tally[where]
            late_rungs = late_tally[where]
            early = _total(early_rungs)
            late = _total(late_rungs)
            blocks = early.keys() & late.keys()
            early_over: Counter[int] = Counter()
            late_over: Counter[int] = Counter()
            rungs = early_rungs.keys() | {rung - step for rung in late_rungs}
            for rung in sorted((rung for rung in rungs if rung > 0), reverse=True):
                early_over.update(early_rungs.get(rung))
                late_over.update(late_rungs.get(rung + step))
                terms = {}
                for block in blocks:  # Mantel and Haenszel's term for "the odds are more than so many times as high"
                    worse = late_over[block] * (early[block] - early_over[block])
                    better = early_over[block] * (late[block] - late_over[block])
                    if worse or better:
                        terms[block] = (worse - odds * better) / (early[block] + late[block])
                if length := hypot(*terms.values()):
                    yield where, {block: term / length for block, term in terms.items()}

    def _tally(self, source: Source, runs: Sequence[Series]) -> _Tally:
        tally: _Tally = defaultdict(lambda: defaultdict(Counter))
        for number, series in enumerate(runs):
            first_blocks: dict[int, int] = {}  # a driver's observations share their luck, so they stay in one block
            blocks = (
                first_blocks.setdefault(driver, 0 if source.is_of_whole_run else block_of(at))
                for driver, at in zip(series.driver, series.at, strict=True)
            )
            counts = Counter(zip(series.label, self._rungs(source, series), blocks, strict=True))
            for (label, rung, block), count in counts.items():
                kind, *tags = series.labels[label]
                for tag in ("", *tags):
                    tally[kind, tag][rung][number * BLOCKS + block] += count
        return tally

    def _rungs(self, source: Source, series: Series) -> Iterator[int]:
        """Yield the highest rung that each observation reaches."""
        if not source.unit:
            return map(int, series.value)
        tolerance = self._leeway.tolerance
        margin = self._leeway.margin(source)
        return (int(log1p(value * tolerance / margin) / log1p(tolerance)) for value in series.value)


def _total(by_rung: dict[int, Counter[int]]) -> Counter[int]:
    total: Counter[int] = Counter()
    for by_block in by_rung.values():
        total.update(by_block)
    return total
