"""Cells of the map, and areas made of them.

Cell 1 is the world. The halves of cell ``n`` are ``2n`` (west or south) and ``2n + 1``, split by longitude and latitude in
turn, as in a geohash.
"""

import math
from collections.abc import Iterable
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple

_AXIS_BITS = 18
DEPTH = 2 * _AXIS_BITS
"""Splits down to the smallest cells, which have 150 m by 75 m at the equator."""
CELL_MAX = 2 ** (DEPTH + 1) - 1
AREA_CELLS_MAX = 500
"""Cells in an area that a node asks another for. A node holds about three."""
SAMPLE_MAX = 64
"""Cells in a node's sample."""


class Box(NamedTuple):
    """The edges of a cell in degrees."""

    south: float
    west: float
    north: float
    east: float


class Sample(NamedTuple):
    """Where a node's points are, roughly."""

    points: int
    """Number of its points that have a location."""
    cells: tuple[int, ...]
    """The smallest cells of some of them."""

    @property
    def hash(self) -> int:
        """A number that tells samples apart."""
        return self.points + sum(self.cells)


@lru_cache(maxsize=1_024)
def cell_at(lat: float, lon: float) -> int:
    """Return the smallest cell at a place."""
    return 1 << DEPTH | _spread((lon + 180) / 360) << 1 | _spread((lat + 90) / 180)


def _spread(share: float) -> int:
    """Return a position on an axis, with a zero before each bit."""
    return int(f"{min(int(share * 2**_AXIS_BITS), 2**_AXIS_BITS - 1):b}", 4)


@lru_cache(maxsize=8_192)
def box_of(cell: int) -> Box:
    """Return the edges of a cell."""
    if cell == 1:
        return Box(-90.0, -180.0, 90.0, 180.0)
    box = box_of(cell >> 1)
    if cell.bit_length() % 2:
        return box._replace(**{"south" if cell & 1 else "north": (box.south + box.north) / 2})
    return box._replace(**{"west" if cell & 1 else "east": (box.west + box.east) / 2})


def nearest_places(cell: int, lat: float, lon: float) -> list[tuple[float, float]]:
    """Return places in a cell, one of which is the nearest to a place on the sphere."""
    south, west, north, east = box_of(cell)
    if west <= lon <= east:
        return [(min(max(lat, south), north), lon)]
    edge = west if (west - lon) % 360 < (lon - east) % 360 else east
    along = math.cos(math.radians(edge - lon))
    if along <= 0:
        return [(south, edge), (north, edge)]
    return [(min(max(math.degrees(math.atan(math.tan(math.radians(lat)) / along)), south), north), edge)]


@dataclass(frozen=True, slots=True)
class Area:
    """A part of the map. Make it with ``of``, so that equal areas have equal cells."""

    cells: frozenset[int]

    @staticmethod
    def of(cells: Iterable[int]) -> "Area":
        """Return the area of some cells: without those within others, and with two halves as their whole."""
        kept: set[int] = set()
        for cell in sorted(cells):
            if kept.isdisjoint(cell >> splits for splits in range(cell.bit_length())):
                whole = cell
                while whole ^ 1 in kept:
                    kept.remove(whole ^ 1)
                    whole >>= 1
                kept.add(whole)
        return WORLD if 1 in kept else Area(frozenset(kept))

    def covers(self, cell: int) -> bool:
        """Whether all of a cell is in it."""
        bits = cell.bit_length()
        for outer in self.cells:  # noqa: SIM110 - a loop needs no generator, and owners ask this for all their points
            if cell >= outer and cell >> bits - outer.bit_length() == outer:
                return True
        return False

    def has(self, lat: float | None, lon: float | None) -> bool:
        """Whether a point at a place is in it. One without a place is only in the whole world."""
        return self is WORLD or (lat is not None and lon is not None and self.covers(cell_at(lat, lon)))

    def __and__(self, other: "Area") -> "Area":
        """Return what is in both."""
        return Area.of([*filter(other.covers, self.cells), *filter(self.covers, other.cells)])


WORLD = Area(frozenset({1}))
NOWHERE = Area(frozenset())
