"""The area of given points."""

from sim.city.far_points import area_of, far_points_warnings
from sim.city.generated_points import Place


def test_points_in_distant_cities_get_the_largest_area_and_no_advice_to_change_it() -> None:
    places = [Place(-12.97, -38.51), Place(-8.06, -34.87), Place(-3.73, -38.52)]
    area = area_of(places)
    assert (area.lat, area.lon, area.radius_m) == (-8.06, -38.51, 200_000)
    assert list(far_points_warnings(area, 1_000, places)) == [
        "3 of 3 points are farther apart than one network.area reaches, so few searches find any; set fleet.near_points: true"
    ]
