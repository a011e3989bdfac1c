"""Points near a place, for runs without nodes."""

from hypothesis import example, given
from hypothesis import strategies as st

from nodes.core.point_search.places import Near
from nodes.core.point_search.places import Places as NodesPlaces
from nodes.domain.point import Connector, Location, Point, PointSpec
from sim.worlds.model.places import Places

LATS = st.floats(-89.9, 89.9)
LONS = st.floats(-180, 180)


@example([(0.0, 0.0)], 0.0, 3e-179, 1.0)  # distances whose squares are both 0
@given(st.lists(st.tuples(LATS, LONS), max_size=30), LATS, LONS, st.floats(1, 200_000))
def test_finds_the_same_points_as_a_node(around, lat, lon, radius_m):
    """Some of the points are close enough to be found."""
    located = [*around, *((lat + step * radius_m / 1e6, lon) for step in range(12) if abs(lat + step / 5) < 90)]
    points = []
    nodes_places = NodesPlaces()
    for number, (north, east) in enumerate(located):
        spec = PointSpec("p", Location(lat=north, lon=east), 11_000, Connector.IEC_62196_T2, 99)
        points.append(Point(id=f"node.p{number}", spec=spec, epoch=1))
        nodes_places.put(f"node.p{number}", north, east)
    places = Places(points)
    near = list(nodes_places.nearest(Near(lat, lon, radius_m)))
    assert places.within(lat, lon, radius_m, [set(near[::2])]) == near[1::2]
    for _ in range(2):  # from the second time on, the order is remembered
        assert places.within(lat, lon, radius_m) == near
    assert places.within(lat, lon, radius_m, [set(near[1::2])]) == near[::2]
