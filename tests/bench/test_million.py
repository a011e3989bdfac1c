"""The script answers as nodes would: otherwise the benchmark would measure the script's mistakes."""

from bench.networks.compare_million import brute_force
from bench.networks.continent import Continent, scatter
from nodes.cluster.gossip.replication_responses import PointsHash, read_snapshot_page
from nodes.core.point_search.index import Filters
from nodes.core.point_search.places import Near
from nodes.domain.cells import Area
from nodes.features.cells.results import HeldSearch
from nodes.responses.record_json import json_bytes

OWNED = scatter(10, 100)


def test_the_pages_of_a_snapshot_are_valid_and_match_their_hash() -> None:
    continent = Continent(OWNED)
    area = Area.of([OWNED["node001"][0].cell >> 28])
    received = PointsHash()
    after = ""
    while True:
        page = read_snapshot_page("node001", json_bytes(continent.snapshot("node001", area, after, 3)))
        for point in page.items:
            received.set(point.id, point.witness)
        if page.next_after is None:
            break
        after = page.next_after
    assert list(received) == [spot.id for spot in OWNED["node001"] if area.covers(spot.cell)]
    assert received.text == page.points_hash


def test_only_its_two_holders_answer_for_a_part_of_a_cell() -> None:
    continent = Continent(OWNED)
    spot = OWNED["node001"][0]
    near = Near(spot.lat, spot.lon, 1)
    search = HeldSearch(Filters(near=near), "", 5, cells=(spot.cell,))
    responses = [response for node in OWNED if (response := continent.held(node, search))["lacks"] is not None]
    by_lat = sorted((each for spots in OWNED.values() for each in spots), key=lambda each: each.lat)
    assert [[item["id"] for item in each["items"]] for each in responses] == [brute_force(by_lat, near, 5)] * 2
    assert brute_force(by_lat, near, 5) == [spot.id]
