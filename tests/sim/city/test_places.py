"""Names and positions of places for the points of ``recarga up``."""

import pytest

from sim.city.city import build_city
from sim.city.places import place_points
from sim.engine.randomness import Randomness
from sim.scenario.schema import Network


@pytest.mark.parametrize(("nodes", "points"), [(3, 20), (20, 100)])
def test_points_get_places_and_keep_their_ids(nodes: int, points: int) -> None:
    """No two points have the same name or position, also when there are more points than places."""
    city = build_city(Network(nodes=nodes, points_per_node=points), 1.0, Randomness(1))
    ids = [point["id"] for file in city.files.values() for point in file["points"]]
    place_points(city)
    placed = [point for file in city.files.values() for point in file["points"]]
    assert [point["id"] for point in placed] == ids
    assert len({point["name"] for point in placed}) == nodes * points
    assert len({(point["location"]["lat"], point["location"]["lon"]) for point in placed}) == nodes * points
    assert placed[0]["name"] == "Marco Zero"
    assert all(-8.2 < point["location"]["lat"] < -7.9 for point in placed)
