"""The placement: how the map is divided into cells, and which two nodes hold each.

Each node publishes a *sample*, the places of up to 64 of its points. The map is halved again and again, until no cell has
more points than a node owns on average. A hash then assigns the holders, and gives no node much more than an equal share.

Every node computes the placement from the samples of the living nodes, so nodes with the same knowledge agree without a
vote.
"""

import heapq
from bisect import bisect_left
from collections.abc import Callable, Iterator
from functools import lru_cache
from hashlib import blake2b
from itertools import accumulate

from nodes.domain.cells import DEPTH, Area, Sample

COPIES = 2
_LOAD_MAX = 1.2
"""Maximum number of points held by a node, relative to the mean.

A lower bound moves more cells when a node comes or goes.
"""
_TRIES = 64
"""Number of nodes tried for a cell. If all are full, the least loaded node takes the cell."""

Members = tuple[tuple[str, Sample], ...]
"""Nodes with their samples, sorted by id."""


class Placement:
    """A division of the world into cells, with the holders of each cell.

    A cell has at most as many points as a node owns on average, so dense cities have small cells.
    """

    def __init__(self, members: Members) -> None:
        self.members = members
        self.holders: dict[int, tuple[str, ...]] = {}
        """The nodes that hold each cell."""
        weights = _divide(members)
        loads = {node_id: 0.0 for node_id, _ in members}
        load_max = _LOAD_MAX * COPIES * sum(weights.values()) / len(members)
        ring = sorted((_hash(node_id), node_id) for node_id in loads)
        # Consistent hashing with bounded loads (Mirrokni, Thorup and Zadimoghaddam, 2018), with a new hash for each try
        for cell, weight in sorted(weights.items()):
            candidates = _candidates(ring, cell)  # the search for the second holder continues that for the first
            chosen: list[str] = []
            while len(chosen) < min(COPIES, len(members)):
                for node_id in candidates:
                    if node_id not in chosen and loads[node_id] + weight <= load_max:
                        break
                else:
                    others = (other for other in loads if other not in chosen)
                    node_id = min(others, key=loads.__getitem__)
                loads[node_id] += weight
                chosen.append(node_id)
            self.holders[cell] = tuple(chosen)

    def area_of(self, node_id: str) -> Area:
        """Return the area held by a node."""
        return Area.of(cell for cell, holders in self.holders.items() if node_id in holders)

    def holders_of(self, cell: int) -> tuple[str, ...]:
        """Return the nodes that hold all of a cell; no nodes if the cell is divided."""
        while cell and cell not in self.holders:
            cell >>= 1
        return self.holders.get(cell, ())

    def nearest(self, within: int, distance_m: Callable[[int], float], radius_m: float) -> Iterator[tuple[float, int]]:
        """Yield the cells in a circle with distances, nearest first. The cell ``within`` contains the whole circle."""
        waiting = [(0.0, within)]
        while waiting:
            away_m, cell = heapq.heappop(waiting)
            # The first cell may be a part of a held one. Below it, the search stops at the held cells themselves.
            if cell in self.holders or (cell == within and self.holders_of(cell)):
                yield away_m, cell
                continue
            for half in (2 * cell, 2 * cell + 1):
                if (away_m := distance_m(half)) <= radius_m:
                    heapq.heappush(waiting, (away_m, half))


@lru_cache(maxsize=4)
def placement_of(members: Members) -> Placement:
    """Return the placement of these nodes. Cached, because all nodes of a simulation compute the same."""
    return Placement(members)


def _candidates(ring: list[tuple[bytes, str]], cell: int) -> Iterator[str]:
    """Yield the nodes to try for a cell: for each try, the node that follows the try's hash on the ring."""
    for turn in range(_TRIES):
        position = bisect_left(ring, (_hash(f"{cell} {turn}"),))
        _, node_id = ring[position % len(ring)]
        yield node_id


def _divide(members: Members) -> dict[int, float]:
    """Return the cells, each with its estimated number of points."""
    # Each sampled place stands for an equal share of its node's points.
    samples = sorted((cell, sample.points / len(sample.cells)) for _, sample in members for cell in sample.cells)
    # The places in one cell are adjacent in that list, so a cell's weight is the difference of two running sums.
    before = list(accumulate((weight for _, weight in samples), initial=0.0))
    weight_max = before[-1] / len(members)
    weights = {}
    waiting = [1]
    while waiting:
        cell = waiting.pop()
        splits_left = DEPTH + 1 - cell.bit_length()
        first = bisect_left(samples, (cell << splits_left,))
        end = bisect_left(samples, ((cell + 1) << splits_left,))
        weight = before[end] - before[first]
        # No split helps a cell whose points are all at one place.
        if weight > weight_max and samples[first][0] != samples[end - 1][0]:
            waiting += (2 * cell, 2 * cell + 1)
        else:
            weights[cell] = weight
    return weights


def _hash(text: str) -> bytes:
    return blake2b(text.encode(), digest_size=8).digest()
