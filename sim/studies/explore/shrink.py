"""Delta debugging: reduces a failing scenario to the smallest that still fails in the same way."""

from collections.abc import Callable, Sequence
from hashlib import blake2b
from itertools import pairwise

import orjson

from sim.records.history import Json
from sim.studies.explore import simplify

type FirstThatFails[T] = Callable[[Sequence[list[T]]], int | None]
"""Test function: given lists, returns the index of the first list that still fails, or None."""


def ddmin[T](items: Sequence[T], first_that_fails: FirstThatFails[T]) -> list[T]:
    """Return a 1-minimal part of ``items`` that still fails: no single item can be left out. The order is kept.

    The algorithm is *ddmin* (Zeller and Hildebrandt, Simplifying and Isolating Failure-Inducing Input, IEEE TSE 28(2),
    2002). ``items`` itself is assumed to fail. The empty list is tested first.
    """
    kept = list(items)
    if not kept or first_that_fails([[]]) == 0:
        return []
    parts = 2
    while len(kept) > 1:
        # Test each chunk alone, then the list without each chunk. With two chunks these are the same.
        chunks = _chunks(kept, parts)
        without = [[item for other in chunks if other is not chunk for item in other] for chunk in chunks]
        candidates = chunks + (without if parts > 2 else [])
        place = first_that_fails(candidates)
        if place is None:  # none fails: use smaller chunks, until they are single items
            if parts >= len(kept):
                break
            parts = min(len(kept), 2 * parts)
        else:  # reduce to the list that fails; after removing one chunk, the others keep their size
            parts = 2 if place < len(chunks) else max(2, parts - 1)
            kept = candidates[place]
    return kept


def _chunks[T](items: list[T], parts: int) -> list[list[T]]:
    """Split into ``parts`` chunks of almost equal length."""
    bounds = [len(items) * part // parts for part in range(parts + 1)]
    return [items[start:end] for start, end in pairwise(bounds)]


TRIES_MAX = 300
"""Maximum number of scenarios run per shrinking. Each takes from a fraction of a second to a few seconds."""
_SHARES = (0.125, 0.25, 0.5, 0.75, 0.9)
"""Fractions of a duration that are tried as shorter durations."""
_SHORTEST_S = 1.0
"""Shortest duration that is tried."""

Oracle = Callable[[Sequence[Json]], int | None]
"""Test function: given scenarios, returns the index of the first scenario that still fails in the same way, or None."""

Suspects = Callable[[], Sequence[Sequence[int]]]
"""Returns groups of vehicles that may suffice to reproduce the last failure."""


class OutOfTries(Exception):
    """The limit of tries or of time is reached. An ``Oracle`` may raise this exception too."""


class Shrinker:
    """Simplifies a scenario as long as the oracle still reports the failure. Deterministic if the oracle is."""

    def __init__(self, data: Json, oracle: Oracle, tries_max: int = TRIES_MAX) -> None:
        self.smallest = data
        self.tries = 0
        self.is_cut_short = False
        """Whether the tries or the time ran out."""
        self._oracle = oracle
        self._tries_max = tries_max
        self._seen = {_fingerprint(data)}

    def shrink(self, suspects: Suspects = tuple) -> Json:
        """Return the smallest scenario found. ``suspects`` is called again after progress."""
        try:
            self._remove_large_parts(suspects)
            # Fewer vehicles may make a fault unnecessary, and the other way round, so rounds repeat.
            before_round = None
            while self.smallest is not before_round:
                before_round = self.smallest
                self._reduce_each_dimension(suspects)
        except OutOfTries:
            self.is_cut_short = True
        return self.smallest

    def _remove_large_parts(self, suspects: Suspects) -> None:
        """Try the scenarios that are cheapest to run: few vehicles, no faults, the simplest world."""
        self._adopt_first_failing(self._with_only(suspects(), self.smallest))
        self._adopt_first_failing(simplify.coarse_candidates(self.smallest))
        self._try_suspects(suspects())

    def _reduce_each_dimension(self, suspects: Suspects) -> None:
        """Reduce the faults, the settings, the vehicles and the time, one after the other."""
        before = self.smallest
        self._minimise(simplify.faults_of(before), simplify.with_faults)
        self._minimise(simplify.settings_of(before), simplify.with_settings)
        self._try_suspects(suspects())
        self._minimise(simplify.vehicles_of(self.smallest), simplify.with_vehicles)
        self._end_earlier()

    def _with_only(self, groups: Sequence[Sequence[int]], *scenarios: Json) -> list[Json]:
        """Return each scenario with only the vehicles of each group, for the groups that would make progress."""
        vehicles = len(simplify.vehicles_of(self.smallest))
        smaller = [sorted(group) for group in groups if len(group) < vehicles]
        return [simplify.with_vehicles(scenario, group) for group in smaller for scenario in scenarios]

    def _try_suspects(self, groups: Sequence[Sequence[int]]) -> None:
        """Try each group of vehicles alone.

        A few vehicles may meet none of the random events that the failure needs. So if no group fails, the groups are
        tried again with more frequent events.
        """
        if self._adopt_first_failing(self._with_only(groups, self.smallest)) is None:
            self._adopt_first_failing(self._with_only(groups, *simplify.provoked_more(self.smallest)))

    def _minimise[T](self, items: list[T], with_items: Callable[[Json, list[T]], Json]) -> None:
        """Reduce ``items`` with ddmin. ``with_items`` returns the scenario with a subset of the items."""
        start = self.smallest
        ddmin(items, lambda lists: self._adopt_first_failing([with_items(start, kept) for kept in lists]))

    def _end_earlier(self) -> None:
        """Let vehicles stop arriving earlier, then shorten the time to finish."""
        if simplify.can_end_earlier(self.smallest):
            self._shorten(lambda data: float(data["time"]["duration_s"]), simplify.with_end)
        self._adopt_first_failing([simplify.with_drain(self.smallest, 0)])
        self._shorten(lambda data: float(data["time"].get("drain_s", 3_600)), simplify.with_drain)

    def _shorten(self, time_of: Callable[[Json], float], with_time: Callable[[Json, float], Json]) -> None:
        """Try shorter durations, as long as a shorter scenario still fails."""
        while (now_s := time_of(self.smallest)) > _SHORTEST_S:
            times_s = [float(round(now_s * share)) for share in _SHARES]
            shorter = [
                with_time(self.smallest, time_s) for time_s in times_s if _SHORTEST_S <= time_s < now_s - _SHORTEST_S
            ]
            if self._adopt_first_failing(shorter) is None:
                return

    def _adopt_first_failing(self, candidates: Sequence[Json]) -> int | None:
        """Test the untried candidates. The first failing candidate becomes the smallest scenario; return its index."""
        # The lists above repeat themselves between rounds: a scenario that was tested is not run again.
        fresh = [
            (place, candidate)
            for place, candidate in enumerate(candidates)
            if _fingerprint(candidate) not in self._seen
        ]
        left = self._tries_max - self.tries
        asked = fresh[:left]
        found = self._oracle([candidate for _, candidate in asked]) if asked else None
        # Only candidates up to the first that fails count, so that the number of tries does not depend on the workers.
        tried = asked if found is None else asked[: found + 1]
        self.tries += len(tried)
        self._seen.update(_fingerprint(candidate) for _, candidate in tried)
        if found is not None:
            place, self.smallest = asked[found]
            return place
        if len(fresh) > left:
            raise OutOfTries
        return None


def _fingerprint(data: Json) -> bytes:
    return blake2b(orjson.dumps(data, option=orjson.OPT_SORT_KEYS), digest_size=16).digest()
