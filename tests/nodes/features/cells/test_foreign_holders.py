"""Whatever a competitor replies as the holder of a cell, a company's drivers find the company's points."""

from types import SimpleNamespace

import orjson
import pytest

from nodes.core.point_search.index import Filters, Near
from nodes.domain.cells import NOWHERE
from nodes.features.cells.replies import read_reply
from nodes.features.cells.results import HELD_SEARCH, HeldSearch
from nodes.features.cells.search import NetworkSearch
from nodes.features.trips.preparation import locate_stops
from nodes.requests.actions import PlanTrip, StopWish
from nodes.responses.response import Response
from tests.nodes.features.cells.played_node import DOWN, Actor, alive, found_point, view_of
from tests.nodes.manual_clock import ManualClock

HERE = Filters(near=Near(10, 10, 5_000))
OWN = found_point("me.far", lat=10.02)
SIBLINGS = found_point("sister.far", lat=10.01)
INVENTED = [found_point(f"rival.air-{number:02}") for number in range(12)]


def body_of(items, next_cursor=None):
    return orjson.dumps({"items": items, "next_cursor": next_cursor, "lacks": []})


class Network:
    """This node, its company's node ``sister``, and ``rival``. The two ``holders`` hold the whole map."""

    def __init__(self, rivals_points, holders=("rival", "rival2")):
        self.points = {"sister": [SIBLINGS], "rival": rivals_points, "rival2": rivals_points}
        self.asked = []
        view = view_of(alive("sister"), alive("rival"), alive("rival2"))
        view.area = NOWHERE
        view.is_foreign = lambda node_id: node_id.startswith("rival")
        placement = SimpleNamespace(nearest=lambda *_: iter([(0.0, 1)]), holders_of=lambda _cell: holders)
        holding = SimpleNamespace(placement=placement, former=[])
        index = SimpleNamespace(page=lambda *_: ([OWN], None))
        actor = Actor()
        self.search = NetworkSearch(actor.config, actor.journal, index, view, holding, ManualClock(), self._ask)

    async def _ask(self, request):
        self.asked.append(request.point_id)
        search = HELD_SEARCH.validate_python(request.action.search)
        points = self.points[request.point_id]
        if points is None:
            return DOWN
        later = [point for point in points if point["id"] > search.after or point is SIBLINGS]
        has_more = len(later) > search.limit
        return Response(200, body_of(later[: search.limit], later[search.limit - 1]["id"] if has_more else None))

    async def ids(self, after="", limit=8):
        found = await self.search.find(HERE, after, limit)
        return [item["id"] for item in found.items], found


async def test_a_holder_cannot_hide_or_falsify_the_companys_points():
    network = Network([found_point("sister.far", witness=[9, 9], name="Closed"), found_point("sister.invented")])
    ids, found = await network.ids()
    assert (ids, found.items[0]["name"], found.missing) == (["sister.far", "me.far"], "Quay", [])


async def test_invented_points_leave_a_quarter_of_the_first_page_and_no_point_comes_twice():
    network = Network(INVENTED)
    first, found = await network.ids()
    assert first == [*(point["id"] for point in INVENTED[:6]), "sister.far", "me.far"]
    second, found = await network.ids(found.next_cursor)
    assert (second, found.next_cursor) == ([point["id"] for point in INVENTED[6:]], None)


async def test_a_trip_tries_the_companys_nearest_point_second():
    plan = PlanTrip("ana", (StopWish(0, 1, (), SimpleNamespace(lat=10, lon=10, radius_m=5_000, min_power_w=None)),))
    located = await locate_stops(Network(INVENTED).search, 10, plan, None)
    assert located.stops[0].points[:3] == ("rival.air-00", "sister.far", "rival.air-01")


async def test_the_companys_points_are_found_while_the_holders_are_down_and_a_sister_that_is_down_is_named():
    ids, found = await Network(None).ids()
    assert (ids, len(found.missing)) == (["sister.far", "me.far"], 1)
    network = Network([])
    network.points["sister"] = None
    _, found = await network.ids()
    assert [lack["node"] for lack in found.missing] == ["sister"]


async def test_a_holder_of_the_own_company_is_preferred_and_is_the_only_node_asked():
    network = Network(INVENTED, holders=("rival", "sister"))
    await network.ids()
    await network.ids()
    assert network.asked == ["sister", "sister"]


async def test_an_incomplete_point_is_not_passed_on():
    ids, found = await Network([{"id": "rival.torso", "witness": [1, 1], "location": {"lat": 10, "lon": 10}}]).ids()
    assert ids == ["sister.far", "me.far"]
    assert "doesn't match the request" in found.missing[0]["detail"]


@pytest.mark.parametrize(
    "flaw", [{"id": "no id"}, {"witness": [1e30, 0]}, {"status": "FINE"}, {"name": 7}, {"next_free": None}]
)
def test_a_reply_with_an_invalid_point_is_refused(flaw):
    with pytest.raises(ValueError, match=next(iter(flaw))):
        read_reply(body_of([found_point("rival.p") | flaw]), HeldSearch(HERE, "", 5))


def test_a_reply_keeps_only_known_members_of_the_points_that_were_asked_for():
    told = [
        found_point("rival.near", lat=10.01, node="me", distance_m=0, script="<b>"),
        found_point("rival.outside", lat=11),
        found_point("other.near"),
    ]
    search = HeldSearch(Filters(near=HERE.near, nodes=frozenset({"rival"})), "", 5)
    (item,) = read_reply(body_of(told), search).items
    assert (item["id"], item["node"], item["distance_m"], "script" in item) == ("rival.near", "rival", 1_112, False)
