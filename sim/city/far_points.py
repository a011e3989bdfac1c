"""Warns of drivers who come where no charging points are."""

from collections.abc import Iterator, Sequence

from sim.city.generated_points import Place
from sim.scenario.schema import Area
from sim.util.wording import count

_LAT_MAX = 85
_RADIUS_M_MAX = 200_000
"""Upper bounds of an ``Area``'s latitude and radius."""


def far_points_warnings(area: Area, look_radius_m: float, places: Sequence[Place]) -> Iterator[str]:
    """Yield a warning if most points are farther from the area than its drivers search.

    That happens with points files, because the area's default is a fixed place.
    """
    centre = Place(area.lat, area.lon)
    far = sum(centre.distance_m(place) > area.radius_m + look_radius_m for place in places)
    if far * 2 <= len(places):
        return
    own = area_of(places)
    if own == area:
        yield f"{far:,} of {len(places):,} points are farther apart than one network.area reaches, so few searches find any; set fleet.near_points: true"
        return
    yield (
        f"{far:,} of {count(len(places), 'point')} {'is' if far == 1 else 'are'} out of reach of the drivers, who come to network.area; set fleet.near_points: true, or for the points' own "
        f"area, write area: {{lat: {own.lat}, lon: {own.lon}, radius_m: {own.radius_m:.0f}}}"
    )


def area_of(places: Sequence[Place]) -> Area:
    """Return the area around the median of the places that holds nine in ten of them, as far as an area can."""
    lats = sorted(place.lat for place in places)
    lons = sorted(place.lon for place in places)
    middle = Place(round(lats[len(lats) // 2], 4), round(lons[len(lons) // 2], 4))
    distances = sorted(middle.distance_m(place) for place in places)
    radius_m = min(_RADIUS_M_MAX, max(100, round(distances[len(distances) * 9 // 10], -2)))
    return Area(lat=max(-_LAT_MAX, min(_LAT_MAX, middle.lat)), lon=middle.lon, radius_m=radius_m)
