"""A spatial index: finds the nearest points without looking at all points."""

import math
from bisect import bisect_left, bisect_right, insort
from collections.abc import Iterator
from typing import NamedTuple

from nodes.domain.frozen import statically_frozen

EARTH_RADIUS_M = 6_371_008.8
"""Mean radius of the earth (IUGG)."""
HALF_CIRCLE_M = math.pi * EARTH_RADIUS_M
Coordinates = tuple[float, float]
"""Latitude and longitude."""
_ROW_DEGREES = 0.02
"""Height of a row: 2.2 km, about as far as drivers search."""
_CIRCLE_POINTS = 128
"""If a circle may hold more points than this number, smaller circles are searched first."""
_RECENT_MAX = 1_000
"""Maximum number of circles whose points are cached."""
_RECENT_POINTS = 512
"""Maximum number of points of a cached circle. All cached circles together take 4 MB at most."""
_SMALLEST_M = 1.0
"""Radius of the smallest circle. Points with the same coordinates can't be divided further."""
_ANY_LAT = 91.0
"""A value above any latitude."""
_BEFORE_ALL = (-math.inf, "")
"""A sort key that precedes the key of every point."""


@statically_frozen
class Near:
    """A circle on the map: centre in WGS 84 degrees, radius in metres."""

    lat: float
    lon: float
    radius_m: float

    def distance_m(self, lat: float, lon: float) -> float:
        """Return the great-circle distance from the centre (haversine formula)."""
        north = math.radians(lat - self.lat) / 2
        east = math.radians(lon - self.lon) / 2
        chord = (
            math.sin(north) ** 2 + math.cos(math.radians(self.lat)) * math.cos(math.radians(lat)) * math.sin(east) ** 2
        )
        return 2 * EARTH_RADIUS_M * math.asin(min(1.0, math.sqrt(chord)))


class _Place(NamedTuple):
    """A point on the map, and on the unit sphere, where the length of a chord orders points by distance."""

    lon: float
    lat: float
    point_id: str
    x: float
    y: float
    z: float


class Places:
    """Locations of points, in rows of similar latitude, each sorted by longitude.

    A point's sort key is ``(squared chord, id)``. The chord is the straight line to the centre on the unit sphere,
    which orders points as their distance does.
    """

    def __init__(self) -> None:
        self._places: dict[str, _Place] = {}
        self._rows: dict[int, list[_Place]] = {}
        self._recent: dict[Near, list[str]] = {}
        """The points in recently searched circles, until a point is added, moved or removed."""

    def put(self, point_id: str, lat: float, lon: float) -> None:
        """Add or move a point."""
        known = self._places.get(point_id)
        if known is not None:
            if known.lat == lat and known.lon == lon:
                return
            self.discard(point_id)
        self._recent.clear()
        place = self._places[point_id] = _Place(lon, lat, point_id, *on_sphere(lat, lon))
        insort(self._rows.setdefault(_row(lat), []), place)

    def discard(self, point_id: str) -> None:
        """Remove a point, if present."""
        place = self._places.pop(point_id, None)
        if place is not None:
            self._recent.clear()
            row = self._rows[_row(place.lat)]
            del row[bisect_left(row, place)]
            if not row:
                del self._rows[_row(place.lat)]

    def nearest(self, near: Near, after: str = "", after_at: Coordinates | None = None) -> Iterator[str]:
        """Return the points in the circle, nearest first, after the point ``after``; all if no such point is in the
        circle.

        ``after_at`` is the location of the point ``after``, which then need not be in this index. No point may be added
        or removed during the iteration.
        """
        if after:
            known_place = self._places.get(after)
            return self._search(near, after, after_at or (known_place and (known_place.lat, known_place.lon)))
        # Drivers who find nothing free look again from the same place.
        known = self._recent.get(near)
        if known is None:
            if len(self._places) > _RECENT_POINTS and self._count(near, near.radius_m) > _RECENT_POINTS:
                return self._search(near, after)
            if len(self._recent) >= _RECENT_MAX:
                del self._recent[next(iter(self._recent))]
            known = self._recent[near] = list(self._search(near, after))
        return iter(known)

    def _search(self, near: Near, after: str, after_at: Coordinates | None = None) -> Iterator[str]:
        """Yield the points in the circle, nearest first, and only those behind ``after`` if that point is in the circle.

        Searches growing circles, so that a caller who needs few points doesn't pay for all.
        """
        last_key = _BEFORE_ALL
        done_m = 0.0
        if after_at is not None:
            done_m = near.distance_m(*after_at)
            if done_m <= near.radius_m:
                last_key = squared_chord(near, *after_at), after
        for radius_m in self._radii(near, done_m):
            keys = self._sort_keys(near, radius_m)
            for _, point_id in keys[bisect_right(keys, last_key) :]:  # a smaller circle had those before
                yield point_id
            if len(keys) == len(self._places):  # larger circles have no further ones
                return
            if keys:
                last_key = max(last_key, keys[-1])

    def _sort_keys(self, near: Near, radius_m: float) -> list[tuple[float, str]]:
        """Return the squared chord and the id of each point within a radius of the centre, nearest first."""
        x, y, z = on_sphere(near.lat, near.lon)
        longest = (2 * math.sin(min(math.pi, radius_m / EARTH_RADIUS_M) / 2)) ** 2
        south = near.lat - _degrees(radius_m)
        north = near.lat + _degrees(radius_m)
        keys = []
        for row, first, last in self._around(near, radius_m):
            for _, lat, point_id, px, py, pz in row[first:last]:
                if south <= lat <= north:
                    # The same as ``squared_chord``, without a call for each point.
                    dx = px - x
                    dy = py - y
                    dz = pz - z
                    chord = dx * dx + dy * dy + dz * dz
                    if chord <= longest:
                        keys.append((chord, point_id))
        return sorted(keys)

    def _radii(self, near: Near, done_m: float) -> Iterator[float]:
        """Yield the radii of growing circles, up to the radius of ``near``.

        The first has few points beyond ``done_m``.
        """
        radius_m = near.radius_m
        if len(self._places) <= _CIRCLE_POINTS:
            yield radius_m
            return
        while radius_m / 2 > max(done_m, _SMALLEST_M) and self._count(near, radius_m) > _CIRCLE_POINTS:
            radius_m /= 2
        while radius_m < near.radius_m:
            yield radius_m
            radius_m *= 2
        yield near.radius_m

    def _count(self, near: Near, radius_m: float) -> int:
        """Return an upper bound on the number of points in a circle of the given radius."""
        return sum(last - first for _, first, last in self._around(near, radius_m))

    def _around(self, near: Near, radius_m: float) -> Iterator[tuple[list[_Place], int, int]]:
        """Yield rows, each with the range of points that may be in a circle of the given radius."""
        if len(self._places) <= _CIRCLE_POINTS:  # comparing all takes less time than looking for the range
            yield from ((row, 0, len(row)) for row in self._rows.values())
            return
        height = _degrees(radius_m)
        width = _width(near, radius_m)
        if width == math.inf:
            sides = [(-180.0, 180.0)]
        else:
            west = near.lon - width
            east = near.lon + width
            # A circle across 180° has a second range of longitudes on the other side.
            sides = [(west, east)]
            if west < -180:
                sides.append((west + 360, 180.0))
            if east > 180:
                sides.append((-180.0, east - 360))
        south = _row(near.lat - height)
        north = _row(near.lat + height)
        numbers = range(south, north + 1)
        # Go through the circle's rows or through the existing rows, whichever are fewer.
        for number in numbers if len(numbers) < len(self._rows) else self._rows:
            if south <= number <= north and (row := self._rows.get(number)):
                for west, east in sides:
                    first = bisect_left(row, (west,))
                    last = bisect_right(row, (east, _ANY_LAT))
                    if first < last:
                        yield row, first, last


def squared_chord(near: Near, lat: float, lon: float) -> float:
    """Return a place's sort key by distance from the centre, exactly as computed by a search."""
    x, y, z = on_sphere(near.lat, near.lon)
    px, py, pz = on_sphere(lat, lon)
    dx = px - x
    dy = py - y
    dz = pz - z
    return dx * dx + dy * dy + dz * dz


def box_around(near: Near) -> tuple[float, float, float, float]:
    """Return the southern, western, northern and eastern bound of a circle.

    A circle across a pole or 180° spans all longitudes.
    """
    height = _degrees(near.radius_m)
    width = _width(near, near.radius_m)
    west, east = (near.lon - width, near.lon + width) if abs(near.lon) + width <= 180 else (-180.0, 180.0)
    return max(-90.0, near.lat - height), west, min(90.0, near.lat + height), east


def _width(near: Near, radius_m: float) -> float:
    """Return how many degrees a circle reaches to the east; infinity if the circle contains a pole."""
    if abs(near.lat) + (height := _degrees(radius_m)) >= 90:
        return math.inf
    return math.degrees(math.asin(math.sin(math.radians(height)) / math.cos(math.radians(near.lat))))


def _degrees(distance_m: float) -> float:
    """Return a distance in degrees of latitude, plus about a centimetre against rounding."""
    return math.degrees(distance_m / EARTH_RADIUS_M) + 1e-7


def _row(lat: float) -> int:
    return math.floor(lat / _ROW_DEGREES)


def on_sphere(lat: float, lon: float) -> tuple[float, float, float]:
    """Return the Cartesian coordinates of a place on the unit sphere."""
    north = math.radians(lat)
    east = math.radians(lon)
    return math.cos(north) * math.cos(east), math.cos(north) * math.sin(east), math.sin(north)
