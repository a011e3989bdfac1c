"""Which places a search may name, and which of the points that other nodes report get onto its page."""

import orjson
import pytest

from nodes.core.point_search.index import Filters
from nodes.features.cells.replies import read_reply
from nodes.features.cells.results import HeldSearch, Results
from tests.nodes.features.cells.played_node import ME, found_point


def ids_of(points):
    return [point["id"] for point in points]


def results_of_two(after=""):
    return Results(HeldSearch(Filters(), after, 2), ME, is_foreign=lambda node_id: node_id == "rival")


@pytest.mark.parametrize("place", [(91, 0), (0, 181)])
def test_a_cursors_place_is_on_the_earth(place):
    with pytest.raises(ValueError, match="on the earth"):
        HeldSearch(Filters(), "a.p", 1, after_at=place)


def test_a_search_for_one_owner_drops_the_points_of_others():
    body = orjson.dumps({"items": [found_point("a.p"), found_point("b.p")], "next_cursor": None, "lacks": []})
    assert ids_of(read_reply(body, HeldSearch(Filters(node="b"), "", 5)).items) == ["b.p"]


def test_a_competitor_adds_no_point_of_the_company():
    results = results_of_two()
    results.add([found_point("rival.p"), found_point("sister.invented")], None, "rival")
    assert ids_of(results.page().in_order) == ["rival.p"]


@pytest.mark.parametrize(
    ("has_asked_foreign_node", "after", "ahead"), [(True, "", ["sister.p"]), (False, "", []), (True, "a.p", [])]
)
def test_the_companys_points_move_ahead_only_on_a_first_page_from_a_competitor(has_asked_foreign_node, after, ahead):
    results = results_of_two(after)
    results.has_asked_foreign_node = has_asked_foreign_node
    results.add([found_point(point_id) for point_id in ("rival.p", "rival.q", "sister.p")], None, "sister")
    assert ids_of(results.page().ahead) == ahead
