"""Search by place: the same points as by looking at all of them, for work that doesn't grow with them."""

from itertools import islice
from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from nodes.core.point_search import places
from nodes.core.point_search.places import Near, Places

LATS = st.floats(-90, 90) | st.sampled_from([-90.0, -8.0, 0.0, 89.999, 90.0])
LONS = st.floats(-180, 180) | st.sampled_from([-180.0, -34.9, 0.0, 179.999, 180.0])


@pytest.mark.slow
@settings(max_examples=300)
@given(
    located=st.dictionaries(st.text("abc", min_size=1, max_size=4), st.tuples(LATS, LONS), max_size=40),
    lat=LATS,
    lon=LONS,
    radius_m=st.floats(0.1, 20_100_000) | st.sampled_from([50.0, 20_000.0, 10_007_543.0]),
)
def test_a_circle_holds_the_points_that_are_near_enough(
    located: dict[str, tuple[float, float]], lat: float, lon: float, radius_m: float
) -> None:
    """Anywhere on the globe: over the poles, over the date line, and halfway round."""
    index = _index(located)
    near = Near(lat, lon, radius_m)
    found = list(index.nearest(near))
    distances_m = {point_id: near.distance_m(*place) for point_id, place in located.items()}
    rounding_m = 1e-6 if radius_m < 19_000_000 else 1.0  # near the antipode, a chord hardly grows with the distance
    assert {each for each in located if distances_m[each] < radius_m - rounding_m} <= set(found)
    assert all(distances_m[each] <= radius_m + rounding_m for each in found)
    order_m = [distances_m[each] for each in found]
    assert order_m == pytest.approx(sorted(order_m), abs=rounding_m)
    for place, point_id in enumerate(found):
        assert list(index.nearest(near, point_id)) == found[place + 1 :]


def test_circles_grow_until_enough_points_are_found(monkeypatch: pytest.MonkeyPatch) -> None:
    """The order is the same as without smaller circles, and so is what follows a point."""
    rng = Random(1)
    located = {f"p{n}": (rng.gauss(-8, 0.1), rng.gauss(-34.9, 0.1)) for n in range(2_000)}
    index = _index(located)
    near = Near(-8.05, -34.9, 30_000)
    found = list(index.nearest(near))
    monkeypatch.setattr(places, "_CIRCLE_POINTS", 10_000)
    assert list(index.nearest(near)) == found == sorted(found, key=lambda each: near.distance_m(*located[each]))
    monkeypatch.setattr(places, "_CIRCLE_POINTS", 3)
    assert list(index.nearest(near, found[500])) == found[501:]


def test_the_nearest_points_are_found_without_visiting_the_others() -> None:
    """Ten times the points in the same city: the same work for the first page."""
    visited = []
    for points in (2_000, 20_000):
        rng = Random(1)
        index = _index({f"p{n}": (rng.uniform(-8.1, -8), rng.uniform(-35, -34.9)) for n in range(points)})
        calls = _count_places(index)
        assert len(list(islice(index.nearest(Near(-8.05, -34.95, 20_000)), 50))) == 50
        visited.append(len(calls))
    assert visited[1] < 2 * visited[0] < 2_000


def test_a_point_moves_and_leaves() -> None:
    """Its old place is forgotten."""
    index = _index({"a": (-8.0, -34.9), "b": (-8.0, -34.9)})
    here = Near(-8.0, -34.9, 100)
    there = Near(10.0, 20.0, 100)
    index.put("a", 10.0, 20.0)
    assert (list(index.nearest(here)), list(index.nearest(there))) == (["b"], ["a"])
    index.discard("a")
    index.discard("a")
    assert list(index.nearest(there)) == []


def test_a_repeated_search_sees_what_has_changed_since() -> None:
    index = _index({"a": (-8.0, -34.9)})
    near = Near(-8.0, -34.9, 100)
    found = [list(index.nearest(near)), list(index.nearest(Near(-8.0, -34.9, 100)))]
    index.put("b", -8.0, -34.9)
    found.append(list(index.nearest(near)))
    index.put("a", 10.0, 20.0)
    found.append(list(index.nearest(near)))
    index.discard("b")
    found.append(list(index.nearest(near)))
    assert found == [["a"], ["a"], ["a", "b"], ["b"], []]


def _index(located: dict[str, tuple[float, float]]) -> Places:
    index = Places()
    for point_id, (lat, lon) in located.items():
        index.put(point_id, lat, lon)
    return index


class _Row(list[places._Place]):
    """A row that notes which places are read."""

    def __init__(self, row: list[places._Place], read: list[places._Place]) -> None:
        super().__init__(row)
        self._read = read

    def __getitem__(self, index):  # type: ignore[no-untyped-def, override]
        found = super().__getitem__(index)
        if isinstance(index, slice):  # a search also compares some by bisection
            self._read += found
        return found


def _count_places(index: Places) -> list[places._Place]:
    read: list[places._Place] = []
    for number, row in index._rows.items():
        index._rows[number] = _Row(row, read)
    return read
