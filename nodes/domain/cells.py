"""Cells of the map, and areas made of cells.

Cell 1 is the world. The halves of cell ``n`` are ``2n`` (west or south) and ``2n + 1``, split by longitude and latitude
in turn, as in a geohash.
"""

import math
from collections.abc import Iterable
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple

_AXIS_BITS = 18
DEPTH = 2 * _AXIS_BITS
"""Number of splits from the world down to the smallest cells, which have 150 m by 75 m at the equator."""
CELL_MAX = 2 ** (DEPTH + 1) - 1
AREA_CELLS_MAX = 500
"""Maximum number of cells in an area that a node asks another for. A node holds about three."""
SAMPLE_MAX = 64
"""Maximum number of cells in a node's sample."""


class Box(NamedTuple):
    """The edges of a cell in degrees."""

    south: float
    west: float
    north: float
    east: float


class Sample(NamedTuple):
    """A summary of roughly where a node's points are."""

    points: int
    """Number of the node's points that have a location."""
    cells: tuple[int, ...]
    """A sample of the points' locations, as map cells of the smallest size."""

    @property
    def hash(self) -> int:
        """A number that tells samples apart."""
        return self.points + sum(self.cells)


@lru_cache(maxsize=1_024)
def cell_at(lat: float, lon: float) -> int:
    """Return the smallest cell at a place."""
    lon_bits = _spread((lon + 180) / 360)
    lat_bits = _spread((lat + 90) / 180)
    return (1 << DEPTH) | (lon_bits << 1) | lat_bits


def _spread(share: float) -> int:
    """Convert a share of an axis (0 to 1) to an integer position with a zero before each bit, for interleaving."""
    position = min(int(share * 2**_AXIS_BITS), 2**_AXIS_BITS - 1)
    return int(f"{position:b}", 4)  # in base 4, each binary digit takes two bits


@lru_cache(maxsize=8_192)
def box_of(cell: int) -> Box:
    """Return the edges of a cell."""
    if cell == 1:
        return Box(-90.0, -180.0, 90.0, 180.0)
    box = box_of(cell >> 1)
    is_upper_half = cell & 1
    is_split_by_latitude = cell.bit_length() % 2
    if is_split_by_latitude:
        middle = (box.south + box.north) / 2
        return box._replace(south=middle) if is_upper_half else box._replace(north=middle)
    middle = (box.west + box.east) / 2
    return box._replace(west=middle) if is_upper_half else box._replace(east=middle)


def nearest_places(cell: int, lat: float, lon: float) -> list[tuple[float, float]]:
    """Return the candidates for the place in a cell that is nearest to ``(lat, lon)`` on the sphere."""
    south, west, north, east = box_of(cell)
    if west <= lon <= east:
        return [(min(max(lat, south), north), lon)]
    # From any other longitude, the nearest place is on the nearer of the two meridians that bound the cell.
    edge = west if (west - lon) % 360 < (lon - east) % 360 else east
    along = math.cos(math.radians(edge - lon))
    if along <= 0:  # 90 degrees or more away, the distance is smallest at one of the edge's ends
        return [(south, edge), (north, edge)]
    # The shortest way to a meridian is a great circle, which meets it nearer to the pole than it starts.
    nearest_lat = math.degrees(math.atan(math.tan(math.radians(lat)) / along))
    return [(min(max(nearest_lat, south), north), edge)]


@dataclass(frozen=True, slots=True)
class Area:
    """A part of the map, as a set of cells. Create areas with ``of``, so that equal areas have equal cells."""

    cells: frozenset[int]

    @staticmethod
    def of(cells: Iterable[int]) -> Area:
        """Return the area that some cells cover. Cells within other cells are dropped, and two halves are merged."""
        kept: set[int] = set()
        for cell in sorted(cells):  # larger cells come first
            enclosing = (cell >> splits for splits in range(cell.bit_length()))
            if kept.isdisjoint(enclosing):
                whole = cell
                while whole ^ 1 in kept:  # its other half
                    kept.remove(whole ^ 1)
                    whole >>= 1
                kept.add(whole)
        return WORLD if 1 in kept else Area(frozenset(kept))

    def covers(self, cell: int) -> bool:
        """Whether all of a cell is in the area."""
        bits = cell.bit_length()
        for outer in self.cells:  # noqa: SIM110 - a loop needs no generator, and owners ask this for all their points
            if cell >= outer and cell >> (bits - outer.bit_length()) == outer:
                return True
        return False

    def has(self, lat: float | None, lon: float | None) -> bool:
        """Whether a point at these coordinates is in the area. A point without coordinates is only in ``WORLD``."""
        return self is WORLD or (lat is not None and lon is not None and self.covers(cell_at(lat, lon)))

    def __and__(self, other: Area) -> Area:
        """Return the intersection of the two areas."""
        return Area.of([*filter(other.covers, self.cells), *filter(self.covers, other.cells)])


WORLD = Area(frozenset({1}))
NOWHERE = Area(frozenset())
