"""Cells, areas and the placement."""

from random import Random

import pytest

from nodes.core.point_search.places import Near
from nodes.domain.cells import NOWHERE, WORLD, Area, Sample, box_of, cell_at, nearest_places
from nodes.features.cells.placement import Placement

CITIES = [(52.37, 4.9, 0.05), (48.86, 2.35, 0.1), (60.0, 15.0, 4.0), (-17.0, 179.5, 0.3)]


def members_of(nodes: int, seed: int = 1):
    """Nodes whose points lie among one another: in two dense cities, in the country, and at the date line."""
    rng = Random(seed)

    def cell() -> int:
        lat, lon, spread = rng.choice(CITIES)
        return cell_at(rng.gauss(lat, spread), (rng.gauss(lon, spread) + 180) % 360 - 180)

    return tuple(sorted((f"n{n}", Sample(5_000, tuple(cell() for _ in range(64)))) for n in range(nodes)))


@pytest.mark.parametrize("place", [(0, 0), (90, 180), (-90, -180), (52.37, 4.9), (-8.063, -34.871)])
def test_a_place_is_in_its_cell_and_all_above(place) -> None:
    cell = cell_at(*place)
    while cell:
        south, west, north, east = box_of(cell)
        assert south <= place[0] <= north and west <= place[1] <= east
        cell >>= 1


def test_no_place_of_a_cell_is_nearer_than_its_nearest() -> None:
    rng = Random(1)
    for _ in range(500):
        near = Near(rng.uniform(-90, 90), rng.uniform(-180, 180), 0)
        cell = rng.randrange(1, 2 ** rng.randint(2, 12))
        south, west, north, east = box_of(cell)
        nearest_m = min(near.distance_m(*each) for each in nearest_places(cell, near.lat, near.lon))
        lats = [south + (north - south) * step / 20 for step in range(21)]
        assert all(near.distance_m(lat, lon) >= nearest_m - 0.01 for lat in lats for lon in (west, east))


def test_equal_areas_have_equal_cells() -> None:
    assert Area.of([4, 5, 11, 6]) == Area.of([2, 6])
    assert Area.of([4, 10, 11, 3]) is WORLD
    assert Area.of([2]) & Area.of([9, 3]) == Area.of([9])
    assert WORLD & NOWHERE == NOWHERE
    assert WORLD.has(None, None) and not Area.of([2]).has(None, None)


@pytest.mark.parametrize("nodes", [10, 200])
def test_every_place_has_two_holders_and_no_node_a_large_share(nodes: int) -> None:
    placement = Placement(members := members_of(nodes))
    assert Area.of(placement.holders) is WORLD
    assert all(len(set(holders)) == 2 for holders in placement.holders.values())
    held = [each for _, sample in members for cell in sample.cells for each in placement.holders_of(cell)]
    assert max(map(held.count, set(held))) <= 1.4 * 2 * 64


def test_a_death_leaves_most_nodes_their_areas() -> None:
    members = members_of(200)
    before = Placement(members)
    after = Placement(members[1:])
    assert sum(before.area_of(node_id) != after.area_of(node_id) for node_id, _ in after.members) < 80


def test_points_at_one_place_or_none_at_all_end_the_division() -> None:
    for sample in (Sample(0, ()), Sample(9, (cell_at(1, 1),) * 9)):
        assert list(Placement(tuple((f"n{n}", sample) for n in range(12))).holders) == [1]
